/**
 * An etcd in Kubernetes, watched by testdata/witness.cjs, and runs of Faultline against it. The runs have only the roles
 * of examples/kubernetes/rbac.yaml.
 */
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, vi } from "vitest";
import { parse, parseAllDocuments, stringify } from "yaml";
import { program } from "../../../cluster/installation.ts";
import type { Kubernetes } from "./cluster.ts";
import { manifest } from "./manifests.ts";

export const PODS = ["etcd-0", "etcd-1", "etcd-2"];
export const PATIENCE = { timeout: 120_000, interval: 500 };
/** The only pod of another StatefulSet, whose name and labels resemble those of the store. */
export const BYSTANDER = "etcd-1-0";
export const SETTING = {
  statefulSet: "etcd",
  port: 2379,
  container: "etcd",
  agent: { image: "localhost/faultline-agent:1" },
};
/** An entry of a schedule that sets a node's clock an hour ahead. */
export const skew = (target: string) => ({
  fault: "clock",
  value: { target, kind: "jump-forward", byMs: 3_600_000 },
});

const WITNESS = join(import.meta.dirname, "../testdata/witness.cjs");
const RBAC = join(import.meta.dirname, "../../../examples/kubernetes/rbac.yaml");

/** Times of the wall clock, in milliseconds. */
interface Span {
  readonly since: number;
  readonly at: number;
}

/** A line of the witness, or a change of a pod that the API shows. */
interface Fact extends Span {
  readonly kind: "processes" | "link" | "store" | "sidecar" | "hook" | "pod";
  readonly pod?: string;
  readonly from?: string;
  readonly processes?: { readonly [pod: string]: { readonly pid: string; readonly isStopped: boolean } };
  readonly isHealthy?: boolean;
  readonly hoursAhead?: number;
  readonly container?: { readonly ready: boolean };
}

interface RunOptions {
  readonly attach?: object;
  /** "stopper" has only the role faultline-tester. */
  readonly user?: "tester" | "stopper";
  /** Runs with the same name share their temporary directory. */
  readonly machine?: string;
  readonly flags?: readonly string[];
  /** Another command than `run`. */
  readonly command?: string;
}

/** The store's container comes second, and has a preStop hook that calls the collector. */
function witnessed(name: string, replicas: number, added: object = {}, hasServices = false): string {
  const [service, set] = parseAllDocuments(manifest("etcd", { name, replicas })).map((each) => each.toJS());
  const { metadata, spec } = set.spec.template;
  const [store] = spec.containers;
  const pods = Array.from({ length: replicas }, (_, n) => `${name}-${n}`);
  const peers = pods.map((pod) => `${hasServices ? pod : `${pod}.${name}`}.default.svc.cluster.local`);
  const ofPods = (hasServices ? pods : []).map((pod) => ({
    ...{ apiVersion: "v1", kind: "Service", metadata: { name: pod } },
    spec: {
      publishNotReadyAddresses: true,
      selector: { "statefulset.kubernetes.io/pod-name": pod },
      ports: [{ port: 7000, protocol: "UDP" }],
    },
  }));
  const command = ["etcdctl", "--endpoints=10.240.0.1:7000", "--command-timeout=1s", "get", "hook"];
  metadata.labels["app.kubernetes.io/name"] = "etcd";
  // All machines share this folder, so a pod can move with its data, as with a network disk.
  set.spec.volumeClaimTemplates = undefined;
  spec.volumes = [{ name: "data", hostPath: { path: "/run/cluster/data", type: "DirectoryOrCreate" } }];
  store.args = store.args.map((word: string) => word.replace(/^--data-dir=.*/, "$&-$(POD)"));
  Object.assign(store, { lifecycle: { preStop: { exec: { command } } }, ...added });
  spec.containers.unshift({
    name: "witness",
    image: SETTING.agent.image,
    args: ["node", "-e", fs.readFileSync(WITNESS, "utf8")],
    env: [store.env[0], { name: "PEERS", value: peers.join() }],
  });
  return [service, ...ofPods, set]
    .map((object) => stringify(object, { aliasDuplicateObjects: false }))
    .join("---\n");
}

export class WitnessedStore {
  readonly #cluster: Kubernetes;
  readonly #folder = fs.mkdtempSync(join(tmpdir(), "faultline-witnessed-"));
  readonly #facts: Fact[] = [];

  constructor(cluster: Kubernetes) {
    this.#cluster = cluster;
  }

  /** `container` has further fields for the store's container. With `hasServices`, the witnesses use a Service for each pod. */
  async deploy({ container = {}, hasBystander = false, hasServices = false } = {}): Promise<void> {
    const cluster = this.#cluster;
    const binding = (role: string, namespace: string, ...subjects: object[]): string =>
      stringify({
        ...{ apiVersion: "rbac.authorization.k8s.io/v1", kind: "RoleBinding", subjects },
        metadata: { name: role, namespace },
        roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role },
      });
    const user = (name: string): object => ({ kind: "User", name });
    const agent = { kind: "ServiceAccount", name: "faultline-agent", namespace: "faultline" };
    await cluster.apply(
      [
        fs.readFileSync(RBAC, "utf8"),
        binding("faultline-agent", "default", agent),
        binding("faultline-tester", "default", user("tester"), user("stopper")),
        binding("faultline-agent-starter", "faultline", user("tester")),
        witnessed("etcd", 3, container, hasServices),
        ...(hasBystander ? [witnessed("etcd-1", 1)] : []),
      ].join("---\n"),
    );
    this.#follow(["node", WITNESS], JSON.parse);
    const pods = ["kubectl", "get", "--raw", "/api/v1/namespaces/default/pods?watch=1"];
    this.#follow(pods, (line) => {
      const { metadata, spec, status } = JSON.parse(line).object;
      const container = status.containerStatuses?.find(({ name }: { name: string }) => name === "etcd");
      const place = { machine: spec.nodeName, address: status.podIP };
      return { kind: "pod", pod: metadata.name, since: Date.now(), at: Date.now(), container, ...place };
    });
    const config = parse(await cluster.output(["cat", "/run/cluster/kubeconfig"]));
    for (const user of ["tester", "stopper"]) {
      config.users[0].user.as = user;
      fs.writeFileSync(join(this.#folder, user), stringify(config));
    }
    if (hasBystander) await cluster.ready("etcd-1");
  }

  remove(): void {
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }

  /** The facts of one kind that lie wholly within the span. */
  seen(kind: Fact["kind"], { since, at = Infinity }: Pick<Span, "since"> & Partial<Span>, pod?: string) {
    return this.#facts.filter(
      (fact) => fact.kind === kind && fact.since >= since && fact.at <= at && (pod ?? fact.pod) === fact.pod,
    );
  }

  /** What the pod's etcd process was in turn: "running", "stopped" or "absent". */
  states(pod: string, span: Parameters<WitnessedStore["seen"]>[1]): string[] {
    return this.seen("processes", span)
      .map(({ processes: { [pod]: own } = {} }) => (own ? (own.isStopped ? "stopped" : "running") : "absent"))
      .filter((state, i, all) => state !== all[i - 1]);
  }

  /** The links that have carried a datagram, such as "0>2" from etcd-0 to etcd-2. */
  links(span: Parameters<WitnessedStore["seen"]>[1]): string[] {
    const links = this.seen("link", span).map(({ from = "", pod = "" }) => `${from.at(-1)}>${pod.at(-1)}`);
    return [...new Set(links)].sort();
  }

  /** Resolves when every pod is ready, its etcd is healthy and has the true time, and every link works. */
  async healthy(): Promise<void> {
    const span = { since: Date.now() };
    const isWell = (pod: string): unknown => {
      const { isHealthy, hoursAhead } = this.seen("store", span, pod).at(-1) ?? {};
      return isHealthy && hoursAhead === 0 && this.seen("pod", { since: 0 }, pod).at(-1)?.container?.ready;
    };
    await vi.waitFor(
      () => expect([PODS.filter(isWell), this.links(span).length]).toEqual([PODS, 6]),
      PATIENCE,
    );
  }

  /** Starts `faultline run`, in a process group of its own. */
  start(plan: object, options: RunOptions = {}) {
    const {
      attach,
      user = "tester",
      machine = "own",
      flags = ["--yes"],
      command = "run --plan plan.yaml",
    } = options;
    const [cwd, TMPDIR] = [fs.mkdtempSync(join(this.#folder, "run-")), join(this.#folder, machine)];
    const usual = { system: "etcd", workload: "set", rate: 10, concurrency: 3, seed: 1 };
    fs.mkdirSync(TMPDIR, { recursive: true });
    fs.writeFileSync(join(cwd, "plan.yaml"), stringify({ ...usual, ...plan }));
    fs.writeFileSync(join(cwd, "attach.yaml"), stringify({ kubernetes: SETTING, ...attach }));
    const words = [...command.split(" "), "--attach", "attach.yaml", ...flags];
    const child = this.#cluster.spawn(["setsid", process.execPath, program("src/cli/main"), ...words], {
      cwd,
      env: { TMPDIR, KUBECONFIG: join(this.#folder, user) },
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (more) => (output += more));
    const since = Date.now();
    return {
      child,
      /** The IDs that the tester and its reaper have beside the cluster. */
      pids(): { readonly tester: number; readonly reaper: number } {
        const [claim = ""] = fs
          .readdirSync(TMPDIR)
          .filter((name) => /^faultline-attached-.*json$/.test(name));
        return JSON.parse(fs.readFileSync(join(TMPDIR, claim), "utf8"));
      },
      /** The reaper shares the tester's output, so this also waits for the reaper. */
      ended: once(child, "close").then(([status]) => new Run(status, output, cwd, since)),
    };
  }

  /** Makes a run that has to pass. */
  async pass(plan: object, options?: RunOptions): Promise<Run> {
    const run = await this.start(plan, options).ended;
    expect(run.status, run.output).toBe(0);
    return run;
  }

  #follow(command: readonly string[], factOf: (line: string) => Fact): void {
    const input = this.#cluster.spawn(command).stdout;
    // The last line may be cut off when the cluster ends.
    createInterface({ input }).on("line", (line) => line.endsWith("}") && this.#facts.push(factOf(line)));
  }
}

class Run implements Span {
  readonly status: number | null;
  readonly output: string;
  readonly since: number;
  readonly at = Date.now();
  readonly #folder: string;

  constructor(status: number | null, output: string, folder: string, since: number) {
    this.status = status;
    this.output = output;
    this.#folder = folder;
    this.since = since;
  }

  get result() {
    return JSON.parse(this.read("result.json"));
  }

  read(file: string): string {
    return fs.readFileSync(join(this.#folder, "store/latest", file), "utf8");
  }

  /** When the history says that each injection of the fault was in force: from its completion to the call of its heal. */
  spans(fault: string): Span[] {
    const lines = (file: string) =>
      this.read(file)
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line));
    const began = lines("trace.jsonl").find(({ kind }) => kind === "began");
    const times = (f: string): number[] =>
      lines("history.jsonl").flatMap((op) =>
        op.f === f ? began.detail.wall + (op.time - began.time) / 1e6 : [],
      );
    const [starts, stops] = [times(`start-${fault}`), times(`heal-${fault}`)];
    return starts.flatMap((since, i) => (i % 2 === 1 ? { since, at: stops[i - 1] as number } : []));
  }
}
