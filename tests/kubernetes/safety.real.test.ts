/** However a run ends, the cluster is as it was before, and no other StatefulSet is touched. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { bootKubernetes, type Kubernetes, lacksKubernetes } from "./testing/cluster.ts";
import { BYSTANDER, PATIENCE, PODS, skew, WitnessedStore } from "./testing/witnessed-store.ts";

/** No test lasts until these faults end by themselves. */
const ALL_FAULTS = {
  duration: 900,
  faultSchedule: [
    { at: 1, fault: "partition", target: "n2|n3" },
    { at: 1, ...skew("n3") },
    { at: 1, fault: "pause", target: "n2" },
    { at: 1, fault: "kill", target: "n1" },
  ],
};
const ANNOTATED =
  "-o=jsonpath={.items[?(@.metadata.annotations.faultline\\.test/may-have-faults)].metadata.name}";
const NOTHING = { finalizers: "", annotated: "", jobs: "", rules: [], stopped: [] };

describe.skipIf(lacksKubernetes() !== undefined)("a cluster that others share", () => {
  let cluster: Kubernetes;
  let store: WitnessedStore;
  let deployed: { since: number };
  const processes = () => store.seen("processes", deployed).at(-1).processes;
  const signal = (name, ...pids) => cluster.output(["kill", `-${name}`, "--", ...pids.map(String)]);
  const pidsOf = async (pattern) =>
    (await cluster.run(["pgrep", "-f", pattern])).stdout.split("\n").filter(Boolean);
  /** An agent's first program decodes the agent's code. */
  const agents = () => pidsOf("^node -e .*base64");
  const keys = async () =>
    (
      await cluster.run([
        "etcdctl",
        "--endpoints=etcd-2.etcd:2379",
        "get",
        "--prefix",
        "",
        "--keys-only",
        "--consistency=s",
      ])
    ).stdout.trim();

  async function traces() {
    const own = Object.entries(processes());
    const rules = [];
    for (const [pod, { pid }] of own)
      if ((await cluster.run(["nsenter", "-t", pid, "-n", "nft", "list", "ruleset"])).stdout) rules.push(pod);
    return {
      finalizers: await cluster.kubectl("get", "pods", "-o=jsonpath={..finalizers}"),
      annotated: await cluster.kubectl("get", "pods", ANNOTATED),
      jobs: await cluster.kubectl("get", "jobs,pods", "--namespace=faultline", "-o=name"),
      rules: rules.sort(),
      stopped: own.flatMap(([pod, { isStopped }]) => (isStopped ? pod : [])),
    };
  }

  async function expectAllFaults() {
    const span = { since: Date.now() };
    await expect.poll(() => store.seen("store", span, "etcd-2").at(-1)?.hoursAhead, PATIENCE).toBe(1);
    await expect.poll(() => processes()["etcd-0"], PATIENCE).toBeUndefined();
    expect(await traces()).toEqual({
      finalizers: expect.stringContaining("faultline"),
      annotated: "etcd-0 etcd-1 etcd-2",
      jobs: expect.stringContaining("job.batch/faultline-agent"),
      rules: ["etcd-1", "etcd-2"],
      stopped: ["etcd-1"],
    });
    expect(await keys()).toContain("faultline_");
  }

  async function amidFaults() {
    const run = store.start(ALL_FAULTS);
    await Promise.race([expectAllFaults(), run.ended.then(({ output }) => expect.fail(output))]);
    return run;
  }

  async function expectHealed() {
    await store.healthy();
    await expect.poll(traces, PATIENCE).toEqual(NOTHING);
  }

  async function expectAsBefore() {
    await expectHealed();
    await expect.poll(keys, PATIENCE).toBe("theirs");
    await expect.poll(() => pidsOf("kubectl.* --context=|/reaper.js"), PATIENCE).toEqual([]);
  }

  beforeAll(async () => {
    cluster = await bootKubernetes();
    store = new WitnessedStore(cluster);
    await store.deploy({ hasBystander: true });
    await store.healthy();
    await cluster.output(["etcdctl", "--endpoints=etcd-2.etcd:2379", "put", "theirs", "kept"]);
    deployed = { since: Date.now() };
  });
  beforeEach(() => store.healthy());
  afterEach(() => {
    expect(store.states(BYSTANDER, deployed)).toEqual(["running"]);
    expect(new Set(store.seen("store", deployed, BYSTANDER).map(({ hoursAhead }) => hoursAhead))).toEqual(
      new Set([0]),
    );
    expect(store.seen("pod", deployed, BYSTANDER)).toEqual([]);
  });
  afterAll(async () => {
    await cluster?.close();
    store?.remove();
  });

  it("gets no fault and no Job without consent", async () => {
    const run = await store.start(ALL_FAULTS, { flags: [] }).ended;
    expect(run.status, run.output).toBe(254);
    expect(run.output).toContain("--yes");
    expect(await cluster.kubectl("get", "jobs,pods,events", "--namespace=faultline", "-o=name")).toBe("");
    expect(PODS.flatMap((pod) => store.states(pod, run))).toEqual(["running", "running", "running"]);
    await expectAsBefore();
  });

  it("refuses a run from another machine during a first, and is as before after SIGKILL of the tester", async () => {
    const first = await amidFaults();
    const second = await store.start(ALL_FAULTS, { machine: "other" }).ended;
    expect(second.status, second.output).toBe(254);
    expect(second.output).toMatch(/another\s+run/);
    expect(PODS.flatMap((pod) => store.states(pod, second))).toEqual(["absent", "stopped", "running"]);
    await expectAllFaults();
    first.child.kill("SIGKILL");
    await expectAsBefore();
  });

  it("lets at most one of two runs begin that start together on two machines", async () => {
    const plan = { duration: 45, faultSchedule: [{ at: 1, fault: "pause", target: "n1", duration: 1 }] };
    const runs = ["own", "other"].map((machine) => store.start(plan, { machine }));
    const first = await Promise.race(runs.map(({ ended }) => ended));
    expect(first.status, first.output).toBe(254);
    expect(first.output).toMatch(/another\s+run/);
    for (const { child } of runs) child.kill("SIGTERM");
    await expectAsBefore();
  });

  it.each([
    ["Ctrl-C", (tester) => signal("INT", -tester)],
    ["SIGTERM", (tester) => signal("TERM", tester)],
  ])("is as before after %s", async (_, interrupt) => {
    const { pids, ended } = await amidFaults();
    await interrupt(pids().tester);
    expect([0, 1]).not.toContain((await ended).status);
    await expectAsBefore();
  });

  it("is healed by the agent after SIGKILL of the tester and its reaper, and the next run removes the keys", async () => {
    const { tester, reaper } = (await amidFaults()).pids();
    await signal("KILL", reaper, tester);
    await expectHealed();
    expect(await keys()).toContain("faultline_");
    await store.pass({ duration: 2, faults: [] });
    await expectAsBefore();
  });

  it("is healed by the agent when the tester falls silent, and that run does not pass", async () => {
    const { child, pids, ended } = await amidFaults();
    const { reaper } = pids();
    await signal("STOP", reaper);
    child.kill("SIGSTOP");
    await expectHealed();
    await signal("CONT", reaper);
    child.kill("SIGCONT");
    const run = await ended;
    expect(run.status, run.output).toBe(2);
    expect(run.output).toMatch(/Faultline\s+itself\s+was\s+suspended/);
    await expectAsBefore();
  });

  it("is healed after SIGKILL of the agent, and that run does not pass", async () => {
    const { ended } = await amidFaults();
    await signal("KILL", ...(await agents()));
    const run = await ended;
    expect(run.status, run.output).toBe(2);
    expect(run.output).toMatch(/agent\s+on\s+machine\s+node-1\s+was\s+lost/);
    await expectAsBefore();
  });

  it("is healed by the next run after SIGKILL of the tester, its reaper and the agent", async () => {
    const { tester, reaper } = (await amidFaults()).pids();
    await signal("KILL", reaper, ...(await agents()), tester);
    await expect.poll(traces, PATIENCE).toMatchObject({ jobs: "", stopped: ["etcd-1"] });
    const calm = await store.start({ duration: 2, faults: [] }).ended;
    expect([calm.status, calm.output]).toEqual([254, expect.stringMatching(/--faults\s+pause\s+heals/)]);
    await store.pass({ duration: 6, faultSchedule: [{ at: 3, fault: "pause", target: "n1", duration: 1 }] });
    await expectAsBefore();
  });

  it("is refused while a killed agent's skew is left in a pod's replacement, although every pod serves", async () => {
    const span = { since: Date.now() };
    const faultSchedule = [
      { at: 1, ...skew("n3") },
      { at: 2, fault: "kill", target: "n3", duration: 1 },
    ];
    const { pids } = store.start({ duration: 900, faultSchedule });
    await expect.poll(() => store.states("etcd-2", span).join(), PATIENCE).toMatch(/absent,running$/);
    const back = { since: Date.now() };
    await expect.poll(() => store.seen("store", back, "etcd-2").at(-1)?.hoursAhead, PATIENCE).toBe(1);
    await signal("KILL", pids().reaper, ...(await agents()), pids().tester);
    await expect.poll(traces, PATIENCE).toMatchObject({ jobs: "" });
    const refusal = [
      254,
      expect.stringMatching(/in\s+force\s+in\s+etcd-0,\s+etcd-1,\s+etcd-2.*--faults\s+pause/s),
    ];
    for (const command of [undefined, "doctor --system etcd", "preflight"]) {
      const { status, output } = await store.start({ duration: 2, faults: [] }, { command, flags: [] }).ended;
      expect([status, output]).toEqual(refusal);
    }
    await store.pass({ duration: 4, faultSchedule: [{ at: 2, fault: "pause", target: "n1", duration: 1 }] });
    await expectAsBefore();
  });
});
