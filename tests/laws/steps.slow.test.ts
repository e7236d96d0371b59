/** A script passes only if each of its steps has happened as written. This holds for every kind of step, in both kinds of script. */
import { describe, expect, it } from "vitest";
import { viewOf } from "../../core/cluster/views.ts";
import type { Place } from "../../core/place.ts";
import type { PlanInput } from "../../core/plan.ts";
import { anomaliesOf } from "../../core/result/failure.ts";
import { exitCode, ineffectiveFaults } from "../../core/result.ts";
import { run } from "../../core/runner/run.ts";
import { withOptionalSteps } from "../../core/script/outcomes.ts";
import { assemble } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";

type Script = NonNullable<PlanInput["script"]>;

interface Variant extends PlanInput {
  /** Says whether the nemesis's call fails, given how often the script has made it before. The recovery is left alone. */
  readonly fails?: (f: string, earlier: number) => boolean;
  /** For how many seconds a node leaves the question open whether it leads. */
  readonly hangs?: number;
  /** Whether the reads of the key "unheard" get no response. */
  readonly isDeaf?: boolean;
}

async function resultOf({ fails, hangs, isDeaf, ...plan }: Variant) {
  const test = assemble(resolve({ nodes: 3, concurrency: 3, seed: 1, ...plan }));
  const made: string[] = [];
  const faults = test.faults.map((fault): typeof fault => ({
    ...fault,
    open(...given) {
      const injector = fault.open(...given);
      const invoke = injector.invoke.bind(injector);
      injector.invoke = (f, value) => {
        const earlier = made.filter((each) => each === f).length;
        made.push(f);
        return fails?.(f, earlier) ? Promise.reject(new Error("refused")) : invoke(f, value);
      };
      return injector;
    },
  }));
  const place = hangs === undefined ? test.place : withSlowLookups(test.place, hangs);
  const open: typeof test.workload.open = (...given) => {
    const client = test.workload.open(...given);
    const read: (typeof client.invoke)[string] = (value, context) =>
      context.key === "unheard"
        ? Promise.resolve({ type: "fail", error: "timed out" })
        : client.invoke.read(value, context);
    return viewOf(client, { invoke: { ...client.invoke, read } });
  };
  const workload = isDeaf ? viewOf(test.workload, { open }) : test.workload;
  return (await run({ ...test, faults, place, workload }, { record() {}, messages: false })).result;
}

function withSlowLookups<Api>(place: Place<Api>, seconds: number): Place<Api> {
  return viewOf(place, {
    async boot(...given) {
      const stage = await place.boot(...given);
      const { cluster, runtime } = stage;
      const leaders = cluster.leaders.bind(cluster);
      cluster.leaders = () => new Promise((done) => runtime.timer(seconds * 1e9, () => done(leaders())));
      return stage;
    },
  });
}

const refusing = (call: string, nth?: number): Variant => ({
  fails: (f, earlier) => f === call && earlier === (nth ?? earlier),
});

/** A name, a script that passes, what disturbs it, the position of the step that then does not happen, and why. */
type Row = [string, Variant & { script: Script }, Variant, number, string];

const write = { f: "write" };
const kill = { fault: "kill", target: "n1" };
const removal = { fault: "membership", target: "follower" };
const byRoles = (...steps: Script) => ({ script: [write, ...steps] });
const unserved = (target: string, step: Script[number]) => ({
  ...byRoles({ ...kill, target }, step),
  outageWait: 1,
});
const watches = [
  { key: "watch/a", end: "", start: 1, previous: false, progress: false, fragment: false, filters: [] },
];
const watch = (seconds: number) => ({
  f: "watch",
  value: { watches, lifetime: seconds * 1e9, ask: [], until: 0, continues: false, keep: false },
});
const put = (value: string) => ({ f: "put", value: { key: "watch/a", value } });

// biome-ignore format: one row for each way to miss a step
const BY_ROLES: Row[] = [
  ["a call to a node that is down", byRoles(kill, { f: "read", on: "n2" }), byRoles(kill, { f: "read", on: "n1" }), 2, "n1 was down"],
  ["a call that no node serves", { ...byRoles(kill, { f: "read" }), outageWait: 1 }, byRoles({ ...kill, target: "all" }, { f: "read" }), 2, "was down"],
  ["a call that is cut short", { workload: "watch", timeout: 9, script: [put("1"), watch(7)] }, { timeout: 5 }, 1, "cut short"],
  ["a call that a lookup delays", { ...byRoles({ f: "read", on: "leader" }), hangs: 2.1 }, { hangs: 5 }, 1, "5.0 s late"],
  ["a fault that a lookup delays", { ...byRoles({ ...kill, target: "follower" }), hangs: 2.1 }, { hangs: 5 }, 1, "5.0 s late"],
  ["a fault that two lookups delay", { ...byRoles({ ...kill, target: "leader,follower" }), hangs: 1.1 }, { hangs: 2.1 }, 1, "4.2 s late"],
  ["a fault that its own lookup delays", { ...byRoles({ fault: "transfer" }), hangs: 2.1 }, { hangs: 5 }, 1, "5.0 s late"],
  ["a condition that a lookup delays", { ...byRoles({ until: "leader" }, write), hangs: 2.1 }, { hangs: 5 }, 1, "5.0 s late"],
  ["a call whose lookup outlasts a fault", { ...byRoles({ ...kill, duration: 1.5 }, { f: "read", on: "follower" }), hangs: 0.1 }, { hangs: 2.1 }, 2, "after the end of the kill"],
  ["a condition that is never met", unserved("n1", { until: "writable" }), unserved("leader,follower", { until: "writable" }), 2, "no node served"],
  ["a condition without an essential node", byRoles({ ...kill, target: "n1,n2", duration: 2 }, { until: "writable" }), { essentialNodes: ["n1"] }, 2, "no node served"],
  ["a fault whose role no node has", unserved("n1", { fault: "pause", target: "leader" }), unserved("leader,follower", { fault: "pause", target: "leader" }), 2, "no node served"],
  ["a call whose role no node has", unserved("n1", { ...write, on: "leader" }), unserved("leader,follower", { ...write, on: "leader" }), 2, "no node served"],
  ["a fault that fails", byRoles({ ...kill, duration: 0 }, kill), refusing("start-kill", 1), 2, "its kill failed"],
  ["a fault without an effect", byRoles(kill, { ...kill, target: "n2" }), byRoles(kill, kill), 2, "no effect"],
  ["a heal that fails", byRoles(kill, { heal: "kill" }), refusing("heal-kill", 0), 2, "heal of kill failed"],
  ["a heal after a duration", byRoles({ ...kill, duration: 1 }), refusing("heal-kill", 0), 1, "heal of kill failed"],
  ["a heal at the end", byRoles(kill), refusing("heal-kill", 0), 1, "heal of kill failed"],
  ["a member's return", byRoles(removal, { heal: "membership" }), { fails: (f, earlier) => f === "heal-membership" && earlier < 16 }, 2, "heal of membership failed"],
  ["a member's return at the end", byRoles(removal), refusing("heal-membership"), 1, "heal of membership failed"],
  ["a load without time", byRoles({ load: true }, { wait: 1 }), byRoles({ load: true }), 1, "made no request"],
  ["a load that no node serves", byRoles(kill, { wait: 1 }, { load: true }, { wait: 2 }), byRoles({ ...kill, target: "all" }, { wait: 1 }, { load: true }, { wait: 2 }), 3, "no node served"],
];

/** Every node is asked to write first, since only the leader may agree. */
const timed = (...calls: Script) => ({
  script: [
    ...calls,
    ...[0, 1, 2].map((thread) => ({ at: 2, thread, f: "write", key: "x", value: thread })),
    { at: 14, f: "conclude" },
  ],
});
const start = (at: number, target: string, fault = "kill") => ({
  at,
  f: `start-${fault}`,
  value: { target },
});
const read = (at: number, thread: number) => ({ at, thread, f: "read", key: "x" });
const heal = (at: number) => ({ at, f: "heal-kill" });
const watched = (...calls: Script) => ({
  workload: "watch",
  script: [...calls, { at: 2, thread: 2, ...put("1") }, { at: 14, f: "conclude" }],
});
const behindWatch = (seconds: number, rival: Script[number]) =>
  watched({ at: 3, thread: 0, ...watch(seconds) }, { at: 4, thread: 0, ...put("2") }, { ...rival, at: 5 });
const afterWrite = (at: number) => ({
  at,
  f: "start-pause",
  value: { target: "n3", after: { event: "call-begun", f: "write" } },
});
const lateKill = (at: number) =>
  timed(afterWrite(3), start(4, "n1"), read(5, 1), heal(12), {
    at,
    thread: 1,
    f: "write",
    key: "x",
    value: 7,
  });
const lateRead = (...faults: Script) => ({
  script: [
    { ...read(20, 0), key: "unheard" },
    ...faults,
    ...timed().script.with(-1, { at: 31, f: "conclude" }),
  ],
});

// biome-ignore format: one row for each way to miss a step
const AT_FIXED_TIMES: Row[] = [
  ["a call to a node that is down", timed(start(3, "n1"), read(4, 1)), timed(start(3, "n1"), read(4, 0)), 1, "n1 was down"],
  ["a read on a paused node", timed(start(3, "n1", "pause"), read(4, 1)), timed(start(3, "n1", "pause"), read(4, 0)), 1, "stayed paused"],
  ["a call that is cut short", { ...watched({ at: 3, thread: 0, ...watch(7) }), timeout: 9 }, { timeout: 5 }, 0, "cut short"],
  ["a call that a fault overtakes", behindWatch(0.5, start(0, "n2")), behindWatch(4, start(0, "n2")), 1, "step 3 overtook it"],
  ["a call that another overtakes", behindWatch(0.5, { thread: 1, ...put("3") }), behindWatch(4, { thread: 1, ...put("3") }), 1, "step 3 overtook it"],
  ["a fault that fails", timed(start(3, "n1"), heal(4), start(5, "n2")), refusing("start-kill", 1), 2, "its kill failed"],
  ["a fault without an effect", timed(start(3, "n1", "pause"), start(4, "n2"), start(5, "n2")), timed(start(3, "n1", "pause"), start(4, "n2"), start(5, "n1")), 2, "no effect"],
  ["a fault that is late", lateKill(3.5), { script: lateKill(7).script.with(3, heal(6)) }, 1, "late"],
  ["a fault that its lookup delays", { ...timed(start(3, "leaders", "pause"), read(4, 0), { at: 9, f: "heal-pause" }), hangs: 0.1 }, { hangs: 5 }, 0, "5.00 s late"],
  ["silence long after a heal", { ...lateRead(start(19, "n2,n3"), heal(30)), isDeaf: true }, lateRead(start(3, "n2,n3"), heal(4)), 0, "did not respond"],
  ["silence beside a fault of another node", { ...lateRead(start(3, "n2,n3"), heal(30)), isDeaf: true }, lateRead(start(3, "n2"), heal(30)), 0, "did not respond"],
  ["a heal that fails", timed(start(3, "n1"), heal(4)), refusing("heal-kill", 0), 1, "heal of kill failed"],
];

describe.each([
  ["by roles", BY_ROLES],
  ["with fixed times", AT_FIXED_TIMES],
])("a script %s", (_, rows) => {
  it.each(rows)("does not pass with %s, unless that is optional", async (_, plan, disturbance, step, why) => {
    const undisturbed = await resultOf(plan);
    expect([exitCode(undisturbed), undisturbed.missedSteps], undisturbed.summary).toEqual([0, undefined]);
    const disturbed = { ...plan, ...disturbance } as typeof plan;
    const result = await resultOf(disturbed);
    expect(result.missedSteps, result.summary).toEqual([{ step, why: expect.stringContaining(why) }]);
    expect(result).toMatchObject({ validity: "valid", vacuous: true });
    expect(result.summary).toContain(`step ${step + 1} of the script`);
    expect(ineffectiveFaults([result], disturbed)).toEqual([`script.${step}`]);
    const script = withOptionalSteps(disturbed.script, result.missedSteps);
    expect(exitCode(await resultOf({ ...disturbed, script }))).toBe(0);
  });
});

it("passes with fixed times if a fault lets a call hang, and so delays the next", async () => {
  const cut = { at: 3, f: "start-partition", value: { shape: "n1|n2|n3" } };
  const calls = [0, 1, 2].flatMap((thread) => [read(3.01, thread), read(3.02, thread)]);
  const result = await resultOf({
    ...timed(cut, ...calls, { at: 6, f: "heal-partition" }),
    raftkv: { checkQuorum: false },
  });
  expect(exitCode(result), result.summary).toBe(0);
});

it("has no verdict if a condition never holds, and the plan does not let the script go on", async () => {
  expect((await resultOf(byRoles({ ...kill, target: "n1,n2" }, { until: "writable" }))).validity).toBe(
    "unknown",
  );
});

describe("an entry of a schedule", () => {
  const pause = (target: string) => ({ at: 3, fault: "pause", target, duration: 1 });
  const scheduled = (faultSchedule: PlanInput["faultSchedule"], hangs?: number) =>
    resultOf({ faultSchedule, duration: 15, rate: 10, ...(hangs && { hangs }) });
  const cut = (duration: number) => ({ at: 1, fault: "partition", target: "all", duration });

  it.each(["leader", "follower", "leaders", "followers"])(
    "does not happen if the lookup of %s delays it",
    async (target) => {
      const [timely, late] = [await scheduled([pause(target)], 2.1), await scheduled([pause(target)], 5)];
      expect([exitCode(timely), exitCode(late)]).toEqual([0, 2]);
      expect(late.missedSteps).toEqual([{ step: 0, why: expect.stringContaining("5.0 s late") }]);
    },
  );

  it("does not happen if the lookup of an optional entry delays it", async () => {
    const result = await scheduled(
      [
        { ...pause("leader"), optional: true },
        { ...kill, at: 4 },
      ],
      5,
    );
    expect([exitCode(result), result.summary]).toEqual([2, expect.stringContaining("faultSchedule.1")]);
  });

  it("does not happen if an election outlasts the fault that it was to overlap", async () => {
    const { missedSteps } = await scheduled([cut(4), pause("leader")]);
    expect(missedSteps).toEqual([
      { step: 1, why: expect.stringContaining("after the end of the partition") },
    ]);
  });

  it("is named if it has only waited long for an election", async () => {
    const result = await resultOf({
      faultSchedule: [
        { ...pause("leader"), at: 2 },
        { ...kill, at: 1, target: "leader", duration: 13 },
      ],
      duration: 20,
      rate: 10,
      nodes: 5,
      raftkv: { electionTicks: 50 },
    });
    expect([exitCode(result), result.scope?.notTried.map(({ what }) => what)]).toEqual([
      0,
      expect.arrayContaining(["faultSchedule.0 at its time"]),
    ]);
  });
});

it("calls no element lost without the final reads", async () => {
  const script = [
    { at: 3, f: "start-partition", value: { shape: "n1|n2,n3" } },
    ...[1, 2].map((thread) => ({ at: 6, thread, f: "add", value: thread })),
    { at: 7, thread: 0, f: "read" },
  ];
  const anomalies = async (...end: Script) =>
    anomaliesOf(
      await resultOf({ workload: "set", bug: "follower-reads-locally", script: [...script, ...end] }),
      "set",
    );
  expect((await anomalies())[0]).toMatchObject({ name: "lost element", facts: { mayReturn: true } });
  expect((await anomalies({ at: 8, f: "conclude" }))[0]).toMatchObject({ name: "stale read" });
});
