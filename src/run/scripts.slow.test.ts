/** Scripts by roles, played on the simulated Raft KV. */
import { describe, expect, it } from "vitest";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { Json } from "../../core/history/op.ts";
import { unmetIn } from "../../core/history/unmet.ts";
import type { PlanInput } from "../../core/plan.ts";
import { failuresOf } from "../../core/result/failure.ts";
import { exitCode, ineffectiveFaults } from "../../core/result.ts";
import { run } from "../../core/runner/run.ts";
import { withOptionalSteps } from "../../core/script/outcomes.ts";
import { builtins } from "../registry.ts";
import { shrink } from "../search/shrink/shrink.ts";
import { assemble } from "./assemble.ts";
import { resolve } from "./resolve.ts";
import { runInMemory } from "./stored-run.ts";

type Script = NonNullable<PlanInput["script"]>;

const play = (script: Script, plan: PlanInput = {}) =>
  runInMemory({ nodes: 3, seed: 1, script, ...plan }, builtins);

const DEPOSED: Script = [
  { f: "write", key: "x", value: 1 },
  { fault: "partition", target: "leader", as: "old" },
  { until: "new-leader" },
  { f: "write", key: "x", value: 2, on: "leader" },
  { f: "read", key: "x", on: "old" },
];
const STALE = { checker: "linearizable", anomaly: "stale read" };

describe("the script of a deposed leader", () => {
  it.each([
    [1, 3, 10],
    [2, 3, 3],
    [3, 5, 40],
  ])("does the same with seed %i, %i nodes and %i election ticks", async (seed, nodes, electionTicks) => {
    const plan = { seed, nodes, raftkv: { checkQuorum: false, electionTicks } };
    expect(failuresOf((await play(DEPOSED, { ...plan, bug: "read-without-quorum" })).result)).toContainEqual(
      STALE,
    );
    expect(exitCode((await play(DEPOSED, plan)).result)).toBe(0);
  });

  it("injects no further fault after the stale read", async () => {
    const plan = { bug: "read-without-quorum", raftkv: { checkQuorum: false } };
    const { history, result } = await play([...DEPOSED, { fault: "pause", target: "all" }], plan);
    expect(history.nemesis.map(({ f }) => f)).not.toContain("start-pause");
    expect(result.missedSteps).toMatchObject([{ step: DEPOSED.length }]);
  });

  it("shrinks to the steps that it needs, and stays a script by roles", async () => {
    const script = [
      { fault: "kill", target: "follower", duration: 0 },
      ...DEPOSED,
      { fault: "pause", target: "all" },
    ];
    const plan = resolve({ nodes: 3, script, bug: "read-without-quorum", raftkv: { checkQuorum: false } });
    const small = await shrink(plan, { run: (each) => runInMemory(each, builtins), spent: () => 0 });
    expect(small.plan.faults).toEqual(["partition"]);
    expect(small.plan.scriptSteps).toEqual(DEPOSED.slice(1).filter(({ until }) => !until));
  });
});

it("waits for a call to a node that is cut off before it heals that", async () => {
  const { history } = await play([{ f: "write" }, ...DEPOSED.slice(1, 2), { f: "read", on: "old" }]);
  const heal = history.nemesis.find(({ f }) => f === "heal-partition");
  expect(history.byFunction("read")[0]?.completeIndex).toBeLessThan(heal?.index ?? 0);
});

it("waits for a successor before it sends a write to a follower that has served", async () => {
  const { history } = await play([
    { f: "write" },
    { f: "read", on: "follower" },
    { fault: "pause", target: "leader" },
    { f: "write", value: 77 },
  ]);
  expect(history.byFunction("write").filter(({ input }) => input === 77)).toMatchObject([{ type: "ok" }]);
});

it("lets two spans of one fault overlap, and heals each by itself", async () => {
  const { history, result } = await play(
    [
      { fault: "kill", target: "follower", as: "a" },
      { wait: 1 },
      { fault: "kill", target: "follower", duration: 3 },
      { f: "write" },
      { wait: 1 },
      { heal: "a" },
      { wait: 5 },
    ],
    { nodes: 5 },
  );
  const [first, second] = faultSpans(history);
  expect(first?.nodes).not.toEqual(second?.nodes);
  expect([first, second].map((span) => Math.round(((span?.until ?? 0) - (span?.from ?? 0)) / 1e9))).toEqual([
    2, 3,
  ]);
  expect(result).toMatchObject({ validity: "valid", faults: [{ fault: "kill", starts: 2, hits: 2 }] });
});

/** The result of a script on a store that refuses every write from its first kill on. */
async function stuck(script: Script, plan: PlanInput = {}) {
  const test = assemble(resolve({ nodes: 3, script, ...plan }));
  let isStuck = false;
  const refusing = { write: async () => ({ type: "fail", error: "no leader" }) as const };
  const open: typeof test.workload.open = (...given) => {
    const client = test.workload.open(...given);
    const write: typeof client.invoke.write = (...call) =>
      (isStuck ? refusing : client.invoke).write?.(...call);
    return { ...client, invoke: { ...client.invoke, write } };
  };
  const record = ({ f }: { f: string }) => {
    isStuck ||= f === "start-kill";
  };
  return run({ ...test, workload: { ...test.workload, open } }, { record, messages: false });
}

describe("a condition that never holds", () => {
  const NO_FAILOVER = { checker: "conditions", anomaly: "no failover" };
  const FAILOVER: Script = [{ f: "write" }, { fault: "kill", target: "leader" }, { until: "writable" }];

  it("is a violation if a majority had to serve", async () => {
    expect(failuresOf((await stuck(FAILOVER)).result)).toContainEqual(NO_FAILOVER);
    expect(exitCode((await play(FAILOVER)).result)).toBe(0);
  });

  it("is waited for as long as the plan allows for a failover", async () => {
    const { history } = await stuck(FAILOVER, { availability: { minority: 70 } });
    expect(unmetIn(history)?.waited).toBeGreaterThanOrEqual(70e9);
  });

  it("is no violation if the majority came back during the wait", async () => {
    const outage = { fault: "kill", target: "followers", duration: 30 };
    const { history } = await stuck([{ f: "write" }, outage, { f: "write", value: 7 }]);
    expect(unmetIn(history)).toMatchObject({ step: 2, away: [], isOwed: false });
  });

  it("gets its whole bound again after a crash at a call", async () => {
    const value = { afterSystemCall: { name: "receive", target: "vote" }, downMs: 48_700 };
    const script = FAILOVER.toSpliced(1, 0, { fault: "restart", target: "followers", value });
    const { history, result } = await stuck(script);
    const { event, waited = 0 } = unmetIn(history) ?? {};
    expect(Number(event?.time) - waited).toBeGreaterThan(48.7e9);
    expect(failuresOf(result)).toContainEqual(NO_FAILOVER);
    expect(exitCode((await play(script)).result)).toBe(0);
  });

  it.each<[string, Script]>([
    ["no node served a write", [{ fault: "kill", target: "followers" }, { until: "writable" }]],
    ["no node took over", [{ fault: "partition", target: "follower" }, { until: "new-leader" }]],
    ["no node took over", [{ until: "new-leader" }]],
    [
      "no node took over",
      [{ fault: "clock", target: "n1", value: { kind: "drift", rate: 1.01 } }, { until: "new-leader" }],
    ],
    ["no node was left for the role", Array(3).fill({ fault: "kill", target: "follower" })],
    ["no node reported snapshot-restored", [{ until: "snapshot-restored" }]],
  ])("is otherwise unknown: %s", async (lack, steps) => {
    const { result } = await play([{ f: "write" }, ...steps, { f: "write", key: "later" }]);
    expect(result).toMatchObject({ validity: "unknown", summary: expect.stringContaining(lack) });
  });
});

describe("a restart at a call", () => {
  const at = (name: string, target: string): Script => [
    { f: "write" },
    { fault: "restart", target: "followers", value: { afterSystemCall: { name, target } } },
    { f: "write" },
    { heal: "restart" },
    { fault: "pause", target: "follower" },
  ];

  it("hits only the node that makes it", async () => {
    const { trace, result } = await play(at("receive", "append"));
    expect(trace.filter(({ kind }) => kind === "process-ended")).toHaveLength(1);
    expect(exitCode(result)).toBe(0);
  });

  it("makes the run vacuous if the call never comes", async () => {
    expect((await play(at("receive", "snapshot"))).result).toMatchObject({
      validity: "valid",
      vacuous: true,
    });
  });
});

describe("a step that did not happen", () => {
  const crash = (target: string): Script => [
    { fault: "restart", target: "followers", value: { afterSystemCall: { name: "receive", target } } },
    { f: "write" },
    { heal: "restart" },
  ];
  const kill = { fault: "kill", target: "follower", as: "down" };
  const transfer = { fault: "transfer", target: "follower", duration: 0 };

  it.each<[string, Script, number]>([
    ["a call that never came", [...crash("append"), ...crash("none")], 3],
    ["a call that never came", [...crash("none"), ...crash("append")], 0],
    ["down or paused already", [kill, { fault: "kill", target: "down" }], 1],
    ["down or paused already", [kill, { fault: "kill", target: "down,leader", duration: 0 }], 1],
    ["its transfer failed", [transfer, kill, { ...transfer, on: "down" }], 2],
    ["was down during its read", [kill, { f: "read", on: "down" }], 1],
    ["stayed paused", [{ ...kill, fault: "pause" }, { f: "read", on: "down" }, { wait: 7 }], 1],
  ])("makes the run vacuous, unless it is optional: %s", async (why, steps, position) => {
    const { result } = await play([{ f: "write" }, ...steps]);
    expect(result).toMatchObject({ validity: "valid", vacuous: true, missedSteps: [{ step: position + 1 }] });
    expect(result.summary).toMatch(
      new RegExp(`step ${position + 2} of the script.* did not happen, since .*${why}`),
    );
    const optional = withOptionalSteps([{ f: "write" }, ...steps], result.missedSteps);
    expect(exitCode((await play(optional)).result)).toBe(0);
    const inCampaign = (script: Script) => ineffectiveFaults([result, result], { script });
    expect([[{ f: "write" }, ...steps], optional].map(inCampaign)).toEqual([[`script.${position + 1}`], []]);
  });

  it("may be the only fault of its kind, if it is optional", async () => {
    const script = withOptionalSteps([...crash("none"), kill], [{ step: 0, why: "" }]);
    expect(exitCode((await play([{ f: "write" }, ...script])).result)).toBe(0);
  });

  it("is neither a call that some nodes heard, nor a second heal", async () => {
    const script = [{ f: "write" }, kill, { f: "read", on: "all" }, { heal: "down" }, { heal: "down" }];
    expect(exitCode((await play(script)).result)).toBe(0);
  });

  it("may be an entry of a schedule", async () => {
    const faultSchedule = [1.5, 1].map((at) => ({ at, fault: "kill", target: "n1", duration: 1 }));
    const { result } = await runInMemory(
      { nodes: 3, seed: 1, duration: 3, rate: 5, faultSchedule },
      builtins,
    );
    expect(result).toMatchObject({
      vacuous: true,
      summary: expect.stringContaining("faultSchedule.0 did not"),
    });
  });
});

describe("a call of a workload without probes", () => {
  const lease: Script = [
    { f: "grant", value: { ttl: 60, lease: "7" } },
    { f: "put", value: { lease: "7", key: "lease/a" } },
  ];
  const late = { f: "put", value: { lease: "7", key: "lease/b" } };
  const outage = { fault: "kill", target: "all" };

  it("is repeated until the cluster is back, and does not count if it stays down", async () => {
    const back = await play([...lease, { ...outage, duration: 1 }, late], { workload: "lease" });
    expect(back.history.byFunction("put").at(-1)?.type).toBe("ok");
    const down = await play([...lease, outage, late], { workload: "lease", outageWait: 1 });
    expect(down.result).toMatchObject({ vacuous: true, missedSteps: [{ step: 3 }] });
  });

  it("is made once if the store refuses what it asks", async () => {
    const unknown = { f: "put", value: { lease: "8", key: "lease/b" } };
    const { history, result } = await play([...lease, unknown], { workload: "lease" });
    expect(history.byFunction("put").map(({ type }) => type)).toEqual(["ok", "fail"]);
    expect(result.missedSteps).toBeUndefined();
  });

  it.each<[Json, string]>([
    [{}, "invalid"],
    [{ "lease/a": null }, "invalid"],
    [{ "lease/b": null }, "valid"],
  ])("can expect that a key is absent: %j is %s", async (leases, validity) => {
    const { result } = await play([...lease, { f: "read", expect: { leases } }], { workload: "lease" });
    expect(result.validity).toBe(validity);
  });

  const watches = [
    { key: "watch/a", end: "", start: 1, previous: false, progress: false, fragment: false, filters: [] },
  ];
  const watch = { watches, lifetime: 10e9, ask: [], until: 0, continues: false, keep: false };
  const acquire = { f: "acquire", value: { ttl: 60 }, on: "n1" };

  it.each<[string, Script]>([
    ["watch", [{ f: "put" }, { f: "watch", on: "leader", value: watch }]],
    ["lock", [acquire, { f: "increment", on: "n1", value: { think: 10e9 } }]],
    ["lock", [acquire, { f: "acquire", on: "n2", value: { ttl: 5, patienceMs: 10_000 } }]],
  ])("does not count if the timeout cuts it short: %s %j", async (workload, script) => {
    const { missedSteps } = (await play(script, { workload })).result;
    expect(missedSteps).toEqual([{ step: 1, why: expect.stringContaining("set timeout: ") }]);
    expect((await play(script, { workload, timeout: 14 })).result.missedSteps).toBeUndefined();
  });

  it.each<[Script]>([
    [[{ f: "put" }]],
    [
      [
        { at: 2, thread: 0, f: "put", value: { key: "watch/a", value: "v1" } },
        { at: 3, f: "conclude" },
      ],
    ],
  ])("is followed by a closing watch that has ended before it would request progress: %j", async (script) => {
    const { history } = await play(script, { workload: "watch" });
    const lengths = history.byFunction("watch").map((each) => Number(each.completeTime) - each.invokeTime);
    const asks = history.byFunction("watch").flatMap(({ input }) => Object(input).ask);
    expect(lengths).not.toEqual([]);
    expect(Math.max(...lengths)).toBeLessThan(Math.min(...asks));
  });

  it("is followed by a closing watch that notices a lost last event", async () => {
    const script = [
      { f: "put", value: { key: "watch/a", value: "v1" } },
      { f: "delete", value: { key: "watch/a", end: "" } },
      { f: "compact", value: { revision: 3 } },
    ];
    const timed = [...script.map((step, i) => ({ ...step, at: 2 + i, thread: 0 })), { at: 5, f: "conclude" }];
    for (const each of [script, timed]) {
      const { result } = await play(each, { workload: "watch", bug: "compaction-drops-tombstone" });
      expect(failuresOf(result)).toContainEqual({ checker: "watch", anomaly: "missed event" });
    }
  });
});

it.each<[Script, number]>([
  [[{ fault: "kill", target: "follower", duration: 1 }, { wait: 2 }], 0],
  [[{ fault: "kill", target: "follower" }, { heal: "kill" }], 1],
  [[{ fault: "kill", target: "follower" }], 0],
])("counts no heal that fails: %j", async (script, step) => {
  const test = assemble(resolve({ nodes: 3, script }));
  let heals = 0;
  const faults = test.faults.map((fault): typeof fault => ({
    ...fault,
    open(...given) {
      const injector = fault.open(...given);
      const heal = injector.heal.bind(injector);
      // A start heals first, and the recovery tries again.
      injector.heal = () => (++heals === 2 ? Promise.reject(new Error("refused")) : heal());
      return injector;
    },
  }));
  const { result } = await run({ ...test, faults }, { record() {}, messages: false });
  expect(result.missedSteps).toEqual([{ step, why: expect.stringContaining("the heal of kill failed") }]);
});

it("runs the workload's load only while the script asks for it", async () => {
  const script = [{ wait: 1 }, { load: true }, { wait: 2 }, { load: false }, { wait: 2 }];
  const { history, result } = await play(script, { workload: "set", scriptTiming: "exact" });
  const times = history
    .byFunction("add")
    .map(({ invokeTime }) => (invokeTime - Number(result.phases.load)) / 1e9);
  expect([Math.round(Math.min(...times)), Math.round(Math.max(...times))]).toEqual([1, 3]);
});

it.each<[Script, RegExp]>([
  [[{ fault: "kill", until: "leader" }], /script.0: it has both fault and until/],
  [[{ wait: 1, on: "leader" }], /script.0: a step with wait has no on/],
  [[{ f: "read", on: "old" }], /script.0: no role, name or node is called "old"/],
  [[{ fault: "kill", target: "leeder" }], /script.0: .*leeder/],
  [[{ fault: "kill", target: "leader|follower" }], /takes nodes/],
  [[{ fault: "depose", target: "leader" }], /takes no target/],
  [[{ fault: "kill", target: "leader", as: "rest" }], /rest is a role/],
  [[{ fault: "clock", target: "leader", value: { kind: "jump-back" } }], /script.0.value: byMs is missing/],
  [[{ until: "new-leeder" }], /script.0.until: there is no condition new-leeder.*; did you mean new-leader/],
  [[{ heal: "old" }], /script.0: no earlier fault is called old/],
])("refuses %j", (script, error) => {
  expect(() => assemble(resolve({ script }))).toThrow(error);
});
