/** Each fault and each heal, as a witness outside Faultline sees them, and the ends that no fault has caused. */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { extracted } from "../../reports/html/html.ts";
import { bootKubernetes, type Kubernetes, lacksKubernetes } from "./testing/cluster.ts";
import { PATIENCE, PODS, SETTING, skew, WitnessedStore } from "./testing/witnessed-store.ts";

const LINKS = ["0>1", "0>2", "1>0", "1>2", "2>0", "2>1"];
const SIGTERM = /received terminated signal/g;
const BOOT = /etcd Version/g;
const httpGet = { path: "/version", port: "client" };
/** The kubelet restarts an etcd that stays paused for about 12 s. */
const livenessProbe = {
  ...{ httpGet, periodSeconds: 2 },
  ...{ timeoutSeconds: 2, failureThreshold: 6, terminationGracePeriodSeconds: 1 },
};
/** An etcd that starts in a minority does not serve. */
const startupProbe = { httpGet, periodSeconds: 1, failureThreshold: 600 };

const distinct = (values) => [...new Set(values)].filter((value) => value !== undefined);
const count = (text, pattern) => text.match(pattern)?.length ?? 0;

describe.skipIf(lacksKubernetes() !== undefined)("a StatefulSet under test", () => {
  let cluster: Kubernetes;
  let store: WitnessedStore;
  const latest = (pod) => store.seen("pod", { since: 0 }, pod).at(-1);
  const pidsOf = (pod, span) =>
    distinct(store.seen("processes", span).map(({ processes }) => processes[pod]?.pid));
  /** How the container that ran at the beginning of the span has ended. */
  const exitCodes = (pod, span) => {
    const { containerID } = store.seen("pod", { since: 0, at: span.since }, pod).at(-1).container;
    const ends = store
      .seen("pod", span, pod)
      .flatMap(({ container }) => [container?.state, container?.lastState]);
    return distinct(
      ends.map((end) => (end?.terminated?.containerID === containerID ? end.terminated.exitCode : undefined)),
    );
  };
  /** The part of the span after the pod's replacement has started. */
  const afterReplacement = (pod, span) => {
    const [old] = pidsOf(pod, span);
    const first = store.seen("processes", span).find(({ processes }) => (processes[pod]?.pid ?? old) !== old);
    expect(first, `${pod} has been replaced`).toBeDefined();
    return { since: first.at, at: span.at };
  };
  const hoursAhead = (pod, span) => store.seen("store", span, pod).map((fact) => fact.hoursAhead);
  const cordon = async (...machines) => {
    await cluster.kubectl("cordon", ...machines);
    onTestFinished(async () => void (await cluster.kubectl("uncordon", ...machines)));
  };
  /** Resolves when the run's clients have written. */
  const underLoad = () =>
    expect
      .poll(
        () => cluster.output(["etcdctl", "--endpoints=etcd-2.etcd:2379", "get", "--prefix", "", "--limit=1"]),
        PATIENCE,
      )
      .toContain("faultline_");

  beforeAll(async () => {
    cluster = await bootKubernetes({ nodes: 2 });
    store = new WitnessedStore(cluster);
    await cluster.kubectl("cordon", "node-2");
    await store.deploy({ container: { livenessProbe, startupProbe } });
    await store.healthy();
    await cluster.kubectl("uncordon", "node-2");
  });
  beforeEach(() => store.healthy());
  afterAll(async () => {
    await cluster?.close();
    store?.remove();
  });

  it("keeps the partition and the skew of a pod that moves to a machine without an agent", async () => {
    await cordon("node-1");
    const run = await store.pass({
      duration: 42,
      faultSchedule: [
        { at: 1, fault: "partition", target: "n1|n2", duration: 30 },
        // If n2 leads, the new n1 serves only after the partition, and only then shows its time.
        { at: 1, ...skew("n1"), duration: 40 },
        { at: 4, fault: "kill", target: "n1", duration: 1 },
      ],
    });
    const [[partition], [clock]] = [run.spans("partition"), run.spans("clock")];
    expect(PODS.map((pod) => latest(pod).machine)).toEqual(["node-2", "node-1", "node-1"]);
    // The pod may start before the agent of its new machine does.
    expect(run.output).toContain("a partition may have reached it late");
    expect(store.links({ ...partition, since: partition.at - 4_000 })).toEqual(["0>2", "1>2", "2>0", "2>1"]);
    expect(hoursAhead("etcd-0", afterReplacement("etcd-0", clock)).at(-1)).toBe(1);
    await store.healthy();
  });

  it("keeps a partition while one or both of its pods are replaced, and passes a skew on", async () => {
    const run = await store.pass({
      duration: 32,
      faultSchedule: [
        { at: 1, fault: "partition", target: "n1|n2,n3", duration: 30 },
        { at: 1, ...skew("n2"), duration: 30 },
        { at: 4, fault: "kill", target: "n1", duration: 3 },
        { at: 4, fault: "kill", target: "n2", duration: 3 },
      ],
    });
    const [[partition], [clock]] = [run.spans("partition"), run.spans("clock")];
    for (const span of [partition, ...["etcd-0", "etcd-1"].map((pod) => afterReplacement(pod, partition))])
      expect(store.links(span)).toEqual(["1>2", "2>1"]);
    const health = store.seen("store", afterReplacement("etcd-0", partition), "etcd-0");
    expect(health.filter(({ isHealthy }) => isHealthy)).toEqual([]);
    expect(hoursAhead("etcd-1", afterReplacement("etcd-1", clock)).at(-1)).toBe(1);
    expect(distinct(hoursAhead("etcd-1", clock))).toEqual([1]);
    expect(distinct(hoursAhead("etcd-2", run))).toEqual([0]);
    await store.healthy();
  });

  it("is killed, stopped and paused in earnest, and keeps the logs of all lives", async () => {
    const before = PODS.map(latest);
    const run = await store.pass({
      duration: 22,
      faultSchedule: [
        { at: 2, fault: "pause", target: "n3", duration: 3 },
        { at: 6, fault: "stop", target: "n2", duration: 8 },
        { at: 10, fault: "kill", target: "n1", duration: 8 },
      ],
    });
    const [[kill], [stop], [pause]] = ["kill", "stop", "pause"].map((fault) => run.spans(fault));
    const logs = ["n1", "n2", "n3"].map((node) => run.read(`members/${node}.log`));
    expect([store.states("etcd-0", kill), store.states("etcd-1", stop)]).toEqual([["absent"], ["absent"]]);
    expect(PODS.map((pod) => exitCodes(pod, run))).toEqual([[137], [0], []]);
    expect(logs.map((log) => count(log, SIGTERM))).toEqual([0, 1, 0]);
    expect(distinct(store.seen("hook", run).map(({ address }) => address))).toEqual([before[1].address]);

    expect(store.states("etcd-2", pause)).toEqual(["stopped"]);
    expect(store.states("etcd-2", run)).toEqual(["running", "stopped", "running"]);
    expect(store.seen("store", pause, "etcd-2")).toEqual([]);
    expect(store.seen("sidecar", pause, "etcd-2")).not.toEqual([]);

    expect(logs.map((log) => count(log, BOOT))).toEqual([1, 1, 0]);
    const shown = JSON.stringify(extracted(run.read("report.html"), "viewer-data", 1 << 28));
    expect([SIGTERM, BOOT].map((pattern) => count(shown, pattern))).toEqual([1, 2]);
    expect(run.result.nodeEnds).toEqual([]);
  });

  it("has all victims of a kill frozen before any pod is deleted", async () => {
    const pids = PODS.map((pod) => pidsOf(pod, { since: 0 }).at(-1));
    const watch = "kubectl get --raw '/api/v1/namespaces/default/pods?watch=1'";
    const look = `for pid in ${pids.join(" ")}; do grep -E '^(State|ShdPnd)' /proc/$pid/status | xargs; done`;
    const [seen] = await Promise.all([
      cluster.output(["sh", "-c", `${watch} | { grep -q '"deletionTimestamp"'; ${look}; }`]),
      store.pass({ duration: 4, faultSchedule: [{ at: 2, fault: "kill", target: "all", duration: 1 }] }),
    ]);
    // A process that has got its SIGKILL runs once more, in order to exit.
    const isHalted = /State: T|ShdPnd: \w*[13579bdf]\w\w$|^$/;
    expect(seen.split("\n").filter((line) => !isHalted.test(line))).toEqual([]);
  });

  it("loses exactly the links that each shape of partition names, until the heal", async () => {
    const run = await store.pass({
      duration: 27,
      faultSchedule: [
        { at: 1, fault: "partition", target: "n1", duration: 4 },
        { at: 7, fault: "partition", target: "n2|n3", duration: 3 },
        { at: 13, fault: "one-way", value: { shape: "mute", target: "n2" }, duration: 3 },
        { at: 19, fault: "one-way", value: { shape: "deaf", target: "n3" }, duration: 3 },
      ],
    });
    const spans = [...run.spans("partition"), ...run.spans("one-way")];
    expect(spans.map((span) => LINKS.filter((link) => !store.links(span).includes(link)))).toEqual([
      ["0>1", "0>2", "1>0", "2>0"],
      ["1>2", "2>1"],
      ["1>0", "1>2"],
      ["0>2", "1>2"],
    ]);
    for (const [i, { at }] of spans.entries())
      expect(store.links({ since: at, at: spans[i + 1]?.since ?? run.at })).toEqual(LINKS);
    expect(store.seen("store", spans[0], "etcd-0").filter(({ isHealthy }) => isHealthy)).toEqual([]);
  });

  it("meets no back-off after repeated kills, and starts once after each", async () => {
    // A kill spares a node whose pod does not run yet.
    const kill = (_, i) => ({ at: 1 + 4 * i, fault: "kill", target: "n1", duration: 0.5, optional: true });
    const run = await store.pass({ duration: 40, faultSchedule: Array.from({ length: 10 }, kill) });
    const [{ hits }] = run.result.faults;
    const log = run.read("members/n1.log");
    expect(hits).toBeGreaterThanOrEqual(4);
    // The kubelet tries to restart a container that is killed soon after its start.
    expect([count(log, BOOT), count(log, SIGTERM), store.seen("hook", run)]).toEqual([hits, 0, []]);
    const reasons = store.seen("pod", run).map(({ container }) => container?.state.waiting?.reason);
    expect(reasons).not.toContain("CrashLoopBackOff");
  });

  it("restarts one pod at a time", async () => {
    const run = await store.pass({
      duration: 40,
      faultSchedule: [{ at: 1, fault: "rolling-restart", value: { downMs: 100 }, duration: 38 }],
    });
    expect(PODS.map((pod) => store.states(pod, run).join())).toEqual(
      PODS.map(() => "running,absent,running"),
    );
    expect(
      Math.min(...store.seen("processes", run).map(({ processes }) => Object.keys(processes).length)),
    ).toBe(2);
  });

  it("is stopped gracefully without the agent, by a user who has only the role faultline-tester", async () => {
    const run = await store.pass(
      { duration: 8, faultSchedule: [{ at: 2, fault: "stop", target: "n1", duration: 1 }] },
      { user: "stopper", attach: { kubernetes: { ...SETTING, agent: undefined } } },
    );
    expect(pidsOf("etcd-0", run)).toHaveLength(2);
    expect([SIGTERM, BOOT].map((pattern) => count(run.read("members/n1.log"), pattern))).toEqual([1, 1]);
    expect(run.output).toMatch(/kills,\s+pauses,\s+partitions/);
  });

  it("tells a restart by a liveness probe from a deletion by somebody else", async () => {
    const { ended } = store.start({
      duration: 30,
      faultSchedule: [{ at: 2, fault: "pause", target: "n1", duration: 27 }],
    });
    await underLoad();
    await cluster.kubectl("delete", "pod", "etcd-1", "--wait=false");
    const run = await ended;
    expect([run.status, run.output]).toEqual([2, expect.stringMatching(/not\s+by\s+this\s+run/)]);
    expect(latest("etcd-0").container.restartCount).toBe(1);
    expect(run.result.nodeEnds).toMatchObject([
      { node: "n2", kind: "exit", reason: expect.stringContaining("not by Faultline") },
      { node: "n1", kind: "exit", reason: expect.stringContaining("failed its liveness probe") },
    ]);
    expect(run.output).toMatch(/liveness\s+probe/);
  });

  it("is invalid if the store crashes", async () => {
    const { ended } = store.start({ duration: 12, faults: [] });
    await underLoad();
    await cluster.output(["kill", "-ABRT", pidsOf("etcd-1", { since: 0 }).at(-1)]);
    const run = await ended;
    expect(run.status, run.output).toBe(1);
    expect(run.result.nodeEnds).toMatchObject([
      { node: "n2", kind: "crash", reason: "ended by itself (2): SIGABRT: abort" },
    ]);
  });

  const quota = async () => {
    await cluster.kubectl("create", "quota", "full", "--hard=pods=2");
    onTestFinished(async () => {
      await cluster.kubectl("delete", "quota", "full");
      // Any change ends the controller's back-off.
      await cluster.kubectl("annotate", "statefulset/etcd", "quota=gone");
    });
  };

  it.each([
    ["schedule", () => cordon("node-1", "node-2"), "Unschedulable"],
    ["create", quota, "no replacement"],
  ])("is unknown if Kubernetes cannot %s a pod", async (_, hinder, reason) => {
    await hinder();
    const run = await store.start(
      { duration: 4, faultSchedule: [{ at: 2, fault: "kill", target: "n1", duration: 1 }] },
      { attach: { patience: 15 } },
    ).ended;
    expect(run.status, run.output).toBe(2);
    expect(run.result).toMatchObject({ validity: "unknown", summary: expect.stringContaining(reason) });
  });

  it("is unknown if Kubernetes keeps all pods down for longer than the patience, and then starts them", async () => {
    await cordon("node-1", "node-2");
    const span = { since: Date.now() };
    const { ended } = store.start(
      { duration: 32, faultSchedule: [{ at: 2, fault: "kill", target: "all", duration: 1 }] },
      { attach: { patience: 15 } },
    );
    await expect.poll(() => store.seen("pod", span).some(({ machine }) => !machine), PATIENCE).toBe(true);
    await sleep(17_000);
    await cluster.kubectl("uncordon", "node-1", "node-2");
    const run = await ended;
    expect(run.status, run.output).toBe(2);
    expect(run.result.summary).toContain("half the patience");
  });

  // The store stays down, so this test comes last.
  it("is invalid if Kubernetes replaces pods in order, and the first is never ready without the others", async () => {
    const { apiVersion, kind, spec } = JSON.parse(
      await cluster.kubectl("get", "statefulset/etcd", "-o=json"),
    );
    const ordered = {
      apiVersion,
      kind,
      metadata: { name: "etcd" },
      spec: { ...spec, podManagementPolicy: "OrderedReady" },
    };
    await cluster.kubectl("delete", "statefulset/etcd", "--cascade=orphan");
    await cluster.apply(JSON.stringify(ordered));
    await cluster.ready("etcd");
    const run = await store.start(
      { duration: 4, faultSchedule: [{ at: 2, fault: "kill", target: "all", duration: 1 }] },
      { attach: { patience: 15 } },
    ).ended;
    expect(run.status, run.output).toBe(1);
    expect(run.output).toMatch(/Liveness violation.*no\s+replacement/s);
  });
});
