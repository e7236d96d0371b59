/** The verdicts of each command on StatefulSets that are known to be correct or broken. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { install } from "../testing/installation.ts";
import { bootKubernetes, type Kubernetes, lacksKubernetes } from "./testing/cluster.ts";
import { manifest } from "./testing/manifests.ts";
import { PATIENCE } from "./testing/witnessed-store.ts";

const OWN_CLIENT = `
import { defineSystem } from "faultline";
const encoded = (value) => Buffer.from(String(value)).toString("base64");
export default defineSystem({
  name: "gateway",
  attached: { kubernetes: { statefulSet: "store", port: 2379, agent: { image: "localhost/faultline-agent:1" } } },
  clients: {
    register: ({ http }) => ({
      async read(key) {
        const { kvs } = await http.post("/v3/kv/range", { key: encoded(key) });
        return kvs ? Number(Buffer.from(kvs[0].value, "base64")) : null;
      },
      write: (key, value) => http.post("/v3/kv/put", { key: encoded(key), value: encoded(value) }),
    }),
  },
});`;

describe.skipIf(lacksKubernetes())("a StatefulSet", { timeout: 400_000 }, () => {
  let cluster: Kubernetes;
  let home: string;

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), "faultline-kubernetes-"));
    install(home, []);
    const kubernetes = { statefulSet: "store", port: 2379, agent: { image: "localhost/faultline-agent:1" } };
    writeFileSync(join(home, "store.json"), JSON.stringify({ kubernetes }));
    writeFileSync(
      join(home, "named.json"),
      JSON.stringify({ kubernetes: { ...kubernetes, container: "etcd" } }),
    );
    cluster = await bootKubernetes();
    await cluster.apply(
      readFileSync(new URL("../../examples/kubernetes/rbac.yaml", import.meta.url), "utf8"),
    );
    const account = ["--clusterrole=faultline-agent", "--serviceaccount=faultline:faultline-agent"];
    await cluster.kubectl("create", "rolebinding", "faultline-agent", ...account);
  }, 400_000);
  afterEach(async () => {
    // Pods that are deleted with their StatefulSet would use up their grace period.
    await cluster.kubectl("delete", "statefulset/store", "--cascade=orphan");
    await cluster.kubectl("delete", "pods,persistentvolumeclaims", "--all", "--now");
  }, 120_000);
  afterAll(async () => {
    await cluster?.close();
    rmSync(home, { recursive: true });
  });

  async function deploy(store, variant = {}) {
    await cluster.apply(manifest(store, { name: "store", ...variant }));
    await cluster.ready("store");
  }

  /** Deploys an etcd, after `change` has changed the spec of its pods. */
  async function deployChanged(change, variant = {}) {
    const objects = parseAllDocuments(manifest("etcd", { name: "store", ...variant })).map((each) =>
      each.toJS(),
    );
    change(objects[1].spec.template.spec);
    for (const object of objects) await cluster.apply(JSON.stringify(object));
    await cluster.ready("store");
  }

  const script = (name, code) => ({
    name,
    image: "localhost/faultline-agent:1",
    command: ["node", "-e", code],
  });
  const podsHave = (path) => cluster.kubectl("get", "pods", `--output=jsonpath={.items[*].${path}}`);
  const patch = (spec) => cluster.kubectl("patch", "statefulset/store", "--patch", JSON.stringify({ spec }));
  const staged = (value) => ({
    template: { spec: { containers: [{ name: "etcd", env: [{ name: "STAGED", value }] }] } },
  });

  async function expectRun(line: string, status: number, pattern: RegExp) {
    const main = join(home, "node_modules/faultline/dist/src/cli/main.js");
    const consent = line.startsWith("doctor") ? [] : ["--yes"];
    const ended = await cluster.run([process.execPath, main, ...line.split(" "), ...consent], { cwd: home });
    const text = ended.stderr + ended.stdout;
    expect.soft(ended.status, text).toBe(status);
    expect.soft(text).toMatch(pattern);
  }

  it("of etcd passes a suite and a client of one's own, and a hunt finds its stale reads", async () => {
    await deploy("etcd");
    const faultSchedule = [
      { at: 1, fault: "partition", target: "isolate-one", duration: 4 },
      { at: 6, fault: "kill", target: "one", duration: 1 },
    ];
    const plan = { faultSchedule, duration: 10, rate: 30, timeout: 1 };
    const matrices = [
      { name: "both", base: { system: "etcd", ...plan }, vary: { workload: ["set", "lock"] } },
    ];
    writeFileSync(join(home, "suite.json"), JSON.stringify({ name: "pods", matrices }));
    await expectRun("suite suite.json --attach store.json", 0, /2 (tests|runs)/);

    writeFileSync(join(home, "own.mjs"), OWN_CLIENT);
    writeFileSync(join(home, "plan.json"), JSON.stringify(plan));
    await expectRun("run --system ./own.mjs --plan plan.json", 0, /kill x1/);

    const stale = "--workload register --faults partition --set workloadOptions.consistency=serializable";
    await expectRun(`hunt --system etcd --attach store.json --seed 1 --budget 4m ${stale}`, 1, /stale read/i);
  });

  it("of the Raft KV passes with all faults", async () => {
    await deploy("raftkv");
    const line =
      "run --system raftkv --attach store.json --seed 1 --rate 30 --duration 30s --fault-interval 5s";
    await expectRun(line, 0, /^(?=.*kill x)(?=.*stop x)(?=.*pause x)(?=.*partition x)(?=.*clock x)/m);
  });

  it("with an emptyDir loses its writes, and the question before the run warns of that", async () => {
    await deploy("etcd", { emptyDir: true });
    const faultSchedule = [{ at: 3, fault: "kill", target: "all", duration: 1 }];
    writeFileSync(
      join(home, "plan.json"),
      JSON.stringify({ workload: "set", rate: 20, duration: 8, faultSchedule }),
    );
    await expectRun(
      "run --system etcd --attach store.json --plan plan.json",
      1,
      /claims no volumes.*INVALID.*lost.*claims no volumes/is,
    );
  });

  it("with a sidecar that ignores SIGTERM is back when its kill counts as healed", async () => {
    await deployChanged((spec) => {
      spec.terminationGracePeriodSeconds = 300;
      spec.containers.push(script("sidecar", "process.on('SIGTERM', () => {}); setInterval(() => {}, 1e3)"));
    });
    const faultSchedule = [{ at: 2, fault: "kill", target: "all", duration: 1 }];
    writeFileSync(join(home, "plan.json"), JSON.stringify({ rate: 20, duration: 25, faultSchedule }));
    await expectRun("run --system etcd --attach named.json --plan plan.json", 0, /VALID/);

    const lines = (file) =>
      readFileSync(join(home, "store/latest", file), "utf8")
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line));
    const trace = lines("trace.jsonl");
    const began = trace.find(({ kind }) => kind === "began").detail.wall;
    const healed = lines("history.jsonl").find(({ f, type }) => f === "heal-kill" && type === "ok").time;
    const { items } = JSON.parse(await cluster.kubectl("get", "pods", "--output=json"));
    const starts = trace.filter(({ kind }) => kind === "start");
    expect(starts).toHaveLength(3);
    for (const { node, time } of starts) {
      const { state } = items[Number(node.slice(1)) - 1].status.containerStatuses.find(
        ({ name }) => name === "etcd",
      );
      expect(began + time / 1e6).toBeGreaterThanOrEqual(Date.parse(state.running.startedAt));
      expect(healed).toBeGreaterThanOrEqual(time);
    }

    await expectRun("repro split-brain --system etcd --attach named.json", 0, /made for 4 nodes.*VALID/s);
  });

  it("with a pending update keeps its pods, and is unknown if a held pod is updated", async () => {
    await deploy("etcd", { replicas: 1 });
    const uids = await podsHave("metadata.uid");
    const run = "run --system etcd --attach store.json --rate 10";
    await patch({ updateStrategy: { rollingUpdate: { partition: 1 } }, ...staged("1") });
    await expectRun(`${run} --faults stop`, 254, /pending\s+update/);
    await patch({ updateStrategy: { type: "OnDelete", rollingUpdate: null } });
    await expectRun(`${run} --faults kill`, 254, /pending\s+update/);
    await expectRun("doctor --system etcd --attach store.json", 0, /kill, stop.*pending\s+update/s);
    await expectRun(`${run} --duration 10s --fault-interval 2s --seed 1`, 0, /kills\s+and\s+stops/);
    expect(await podsHave("metadata.uid")).toBe(uids);

    await cluster.kubectl("delete", "pod/store-0");
    await expect.poll(() => podsHave("status.phase"), PATIENCE).toBe("Running");
    const kill = { fault: "kill", target: "n1" };
    const faultSchedule = [{ ...kill, at: 1, duration: 8 }];
    writeFileSync(join(home, "plan.json"), JSON.stringify({ duration: 10, faultSchedule }));
    const held = expectRun(`${run} --plan plan.json`, 2, /returned\s+with\s+another\s+revision/);
    await expect.poll(() => podsHave("metadata.deletionTimestamp"), PATIENCE).not.toBe("");
    await patch(staged("2"));
    await held;

    const updated = await podsHave("metadata.uid");
    const late = [{ ...kill, at: 12, duration: 1 }];
    writeFileSync(join(home, "plan.json"), JSON.stringify({ duration: 14, faultSchedule: late }));
    const jobs = () => cluster.kubectl("get", "jobs", "--namespace=faultline", "--output=name");
    await expect.poll(jobs, PATIENCE).toBe("");
    const spared = expectRun(`${run} --plan plan.json`, 2, /pending\s+update/);
    await expect.poll(jobs, PATIENCE).not.toBe("");
    await patch(staged("3"));
    await spared;
    expect(await podsHave("metadata.uid")).toBe(updated);
  });

  it("with sidecars needs the store's name, and reports those that end or do not start", async () => {
    const proxy = `const net = require("net");
      net.createServer((a) => require("stream").pipeline(a, net.connect(2379), a, () => {})).listen(8379)`;
    await cluster.kubectl("create", "configmap", "proxy");
    await deployChanged(
      (spec) => {
        spec.initContainers = [script("prepare", "")];
        spec.containers.push(
          {
            ...script("proxy", proxy),
            ports: [{ containerPort: 8379 }],
            envFrom: [{ configMapRef: { name: "proxy" } }],
          },
          script("exporter", "require('net').createServer(() => process.exit(3)).listen(9100)"),
        );
      },
      { replicas: 1 },
    );
    const run = "run --system etcd --attach proxy.json --rate 10 --plan plan.json";
    const kubernetes = { statefulSet: "store", port: 8379, agent: { image: "localhost/faultline-agent:1" } };
    const faultSchedule = [{ at: 1, fault: "kill", target: "n1", duration: 1 }];
    writeFileSync(join(home, "plan.json"), JSON.stringify({ duration: 20, faultSchedule }));
    writeFileSync(join(home, "proxy.json"), JSON.stringify({ kubernetes }));
    await expectRun(run, 254, /containers etcd, proxy, exporter.*kubernetes\.container/s);

    const named = { kubernetes: { ...kubernetes, container: "etcd" } };
    writeFileSync(join(home, "proxy.json"), JSON.stringify(named));
    const uid = await podsHave("metadata.uid");
    const reported = expectRun(
      run,
      0,
      /^(?!.*container\s+(prepare|proxy)).*container\s+exporter\s+of\s+pod\s+store-0/s,
    );
    await expect.poll(() => podsHave("metadata.uid"), PATIENCE).not.toMatch(new RegExp(`^(${uid})?$`));
    const connect = async () => {
      const code = `require("net").connect(9100, "${await podsHave("status.podIP")}")`;
      return (await cluster.run([process.execPath, "-e", code])).status;
    };
    await expect.poll(() => podsHave("status.phase"), PATIENCE).toBe("Running");
    await expect.poll(connect, PATIENCE).toBe(0);
    await reported;

    await expect.poll(() => podsHave("status.containerStatuses[*].ready"), PATIENCE).toBe("true true true");
    await cluster.kubectl("delete", "configmap", "proxy");
    writeFileSync(join(home, "plan.json"), JSON.stringify({ duration: 3, faultSchedule }));
    writeFileSync(join(home, "proxy.json"), JSON.stringify({ ...named, patience: 25 }));
    await expectRun(run, 2, /not\s+started\s+container\s+proxy/);
  });

  it("is unknown after an error at a pod's start, and invalid after a panic there", async () => {
    const failing = `import fs from "node:fs";
      fs.appendFileSync("/var/lib/raftkv/starts", ".");
      const starts = fs.statSync("/var/lib/raftkv/starts").size;
      if (starts === 2) process.exit(1);
      if (starts === 4) throw new Error("the log is corrupt");`;
    const objects = parseAllDocuments(manifest("raftkv", { name: "store", replicas: 1 })).map((each) =>
      each.toJS(),
    );
    const preload = `--import=data:text/javascript,${encodeURIComponent(failing)}`;
    objects[1].spec.template.spec.containers[0].command = ["node", preload, "/faultline-kv.mjs"];
    for (const object of objects) await cluster.apply(JSON.stringify(object));
    await cluster.ready("store");
    const faultSchedule = [{ at: 1, fault: "kill", target: "n1", duration: 1 }];
    writeFileSync(join(home, "plan.json"), JSON.stringify({ rate: 10, duration: 4, faultSchedule }));
    const run = "run --system raftkv --attach store.json --plan plan.json";
    await expectRun(run, 2, /logs\.expectedExit/);
    await expectRun(run, 1, /INVALID.*log\s+is\s+corrupt/s);
  });

  it("with a planted bug fails the scenario split-brain", async () => {
    const raftkv = { snapshotEvery: 10, catchUpEntries: 2 };
    await deploy("raftkv", { replicas: 4, bug: "quorum-half", raftkv });
    await expectRun("repro split-brain --attach store.json", 1, /tests them as they run.*INVALID/s);
  });
});
