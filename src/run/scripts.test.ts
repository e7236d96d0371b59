/** Scripts by roles, played on the simulated Raft KV. */
import { describe, expect, it } from "vitest";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { PlanInput } from "../../core/plan.ts";
import { exitCode } from "../../core/result.ts";
import { run } from "../../core/runner/run.ts";
import { failuresOf } from "../../core/shrink/failure.ts";
import { shrink } from "../../core/shrink/shrink.ts";
import { builtins } from "../registry.ts";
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

describe("a condition that never holds", () => {
  it("is a violation if a majority had to serve", async () => {
    const script = [{ f: "write" }, { fault: "kill", target: "leader" }, { until: "writable" }];
    const test = assemble(resolve({ nodes: 3, script }));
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
    const { result } = await run(
      { ...test, workload: { ...test.workload, open } },
      { record, messages: false },
    );
    expect(failuresOf(result)).toContainEqual({ checker: "conditions", anomaly: "no failover" });
    expect(exitCode((await play(script)).result)).toBe(0);
  });

  it.each<[string, Script]>([
    ["no node served a write", [{ fault: "kill", target: "followers" }, { until: "writable" }]],
    ["no node took over", [{ fault: "partition", target: "follower" }, { until: "new-leader" }]],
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

it("runs the workload's load only while the script asks for it", async () => {
  const script = [{ wait: 1 }, { load: true }, { wait: 2 }, { load: false }, { wait: 2 }];
  const { history, result } = await play(script, { workload: "set" });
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
