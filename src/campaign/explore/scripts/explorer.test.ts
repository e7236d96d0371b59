/** Which scripts a store gets, and what their results make of its verdict. No script is run. */
import { expect, it } from "vitest";
import type { PlanInput } from "../../../../core/plan.ts";
import { NO_LEADER } from "../../../../core/script/cast.ts";
import type { Step } from "../../../../core/script/steps.ts";
import { builtins } from "../../../registry.ts";
import type { Engine } from "../../engine.ts";
import { spaceOf, whyRefused } from "../../hunt/space.ts";
import type { CaseEntry } from "../explorer.ts";
import { type FinishedScript, ScriptExplorer } from "./explorer.ts";

const PASS = {
  validity: "valid",
  isHit: true,
  summary: "",
  points: ["become-leader"],
  faults: [{ fault: "kill", starts: 1, bites: 1 }],
  counts: { operations: 100 },
  scope: { checked: [], notCompared: [], notTried: [] },
};
const CALLS = [{ name: "fsync", target: "log", count: 3 }];
const space = spaceOf({ system: "raftkv", workload: "register" }, builtins);

async function explored(
  outcomeOf: (steps: readonly Step[]) => object = () => ({}),
  most = Infinity,
  own = space,
) {
  const explorer = new ScriptExplorer(own, 1);
  const run = async (_: unknown, { plan }: { plan: PlanInput }) => ({
    ...PASS,
    calls: CALLS,
    ...outcomeOf(plan.script as Step[]),
  });
  const all: FinishedScript[] = [];
  const record = (entry: CaseEntry) => all.push(...[explorer.absorb(entry) ?? []].flat());
  const engine = { executor: { run }, spent: () => ({ seconds: 0, cpuSeconds: 0 }), record };
  while (explorer.open.size > 0 && explorer.finished.length < most)
    await explorer.next(engine as unknown as Engine<CaseEntry>, []);
  return Object.assign(explorer, { all });
}

const stepsOf = ({ all }: { all: FinishedScript[] }) => all.flatMap(({ job }) => job.steps);
const omissions = (explorer: ScriptExplorer) =>
  explorer.scope("budget").notTried.map(({ what, why }) => `${what}: ${why}`);

it.each([3, 5])("writes different scripts that can all be run on %i nodes", async (nodes) => {
  const own = { ...space, fixed: { ...space.fixed, nodes } };
  const { all: finished } = await explored(undefined, Infinity, own);
  expect(finished.flatMap(({ plan }, i) => (i % 7 === 0 ? (whyRefused(own, plan) ?? []) : []))).toEqual([]);
  const plans = finished.map(({ plan: { script, disk, seed } }) => JSON.stringify([script, disk, seed]));
  expect(new Set(plans).size).toBe(plans.length);
});

it("passes with the size up to which everything was tried", async () => {
  const [early, most, all] = [
    await explored(undefined, 20),
    await explored(undefined, 100),
    await explored(),
  ];
  expect(early.doubt()).toMatch(/did not run/);
  expect([most.doubt(), most.coverage().rounds]).toEqual([undefined, 1]);
  expect(omissions(most)).toContainEqual(expect.stringMatching(/^\d+ drawn scripts: out of time/));
  expect([all.doubt(), all.coverage().rounds, all.coverage().events["crash point"]]).toEqual([
    undefined,
    1,
    12,
  ]);
});

it("does not count a script whose fault found nothing to hit", async () => {
  const explorer = await explored((steps) => ({ isHit: steps.every(({ fault }) => fault !== "restart") }));
  expect(explorer.coverage().events["crash point"]).toBeUndefined();
  expect(omissions(explorer)).toContain("12 scripts: a fault found nothing to hit");
});

it("is unknown if a script is", async () => {
  const explorer = await explored((steps) =>
    steps.some(({ fault }) => fault === "clock") ? { validity: "unknown", summary: "no idea" } : {},
  );
  expect(explorer.doubt()).toMatch(/no idea/);
});

it("leaves out the scripts that contain a failing round", async () => {
  const explorer = await explored((steps) =>
    steps.some(({ fault }) => fault === "pause") ? { validity: "invalid" } : {},
  );
  expect(
    explorer.finished.filter(({ job, result }) => job.round && result.validity === "invalid"),
  ).toHaveLength(2);
  expect(explorer.superseded.length).toBeGreaterThan(3);
});

it("names nodes if no leader is known", async () => {
  const explorer = await explored((steps) =>
    steps.some(({ until }) => until === "leader") ? { validity: "unknown", lack: NO_LEADER } : {},
  );
  expect(stepsOf(explorer).filter(({ target = "" }) => /leader|follower/.test(target))).toEqual([]);
  expect(explorer.doubt()).toBeUndefined();
  expect(explorer.coverage().events["crash point"]).toBe(8);
  expect(explorer.scopeOfCases().notTried.map(({ why }) => why)).toContain("no node was known to lead");
});

it("asks for no successor of a leader if the store does not fail over", async () => {
  const explorer = await explored((steps) =>
    steps.some(({ as }) => as === "last") ? { validity: "unknown", lack: "no node served a write" } : {},
  );
  const drawn = explorer.all.filter(({ job }) => job.event === "drawn").flatMap(({ job }) => job.steps);
  expect([drawn.length > 0, drawn.filter(({ as }) => as?.startsWith("old"))]).toEqual([true, []]);
  expect(explorer.doubt()).toBeUndefined();
});

it("reads only from the leader if followers fail without a fault", async () => {
  const explorer = await explored((steps) =>
    steps.some(({ on }) => on === "all") ? { validity: "invalid" } : {},
  );
  expect(explorer.finished.filter(({ result }) => result.validity === "invalid")).toHaveLength(1);
  expect(explorer.finished.length).toBeGreaterThan(300);
});

it("has only the faults that were named", async () => {
  const explorer = await explored(
    undefined,
    Infinity,
    spaceOf({ system: "raftkv", faults: ["kill"] }, builtins),
  );
  expect(new Set(stepsOf(explorer).flatMap(({ fault }) => fault ?? []))).toEqual(new Set(["kill"]));
  expect(omissions(explorer)).toContainEqual(expect.stringMatching(/^partition: /));
});

it("draws faults and requests beside the load of another workload", async () => {
  const own = spaceOf({ system: "raftkv", workload: "append" }, builtins);
  const { all } = await explored(undefined, 60, own);
  const plans = all.flatMap(({ job, plan }) => (job.event === "drawn" ? plan : []));
  expect(new Set(plans.map((plan) => whyRefused(own, plan) ?? plan.workload))).toEqual(new Set(["append"]));
  const steps = plans.flatMap(({ script }) => script as Step[]);
  expect(steps.filter(({ f, load }) => (f ?? load) !== undefined)).toEqual(plans.map(() => ({ load: true })));
  expect(steps.map(({ fault }) => fault)).toEqual(
    expect.arrayContaining(["membership", "snapshot", "transfer"]),
  );
});

it("says why another workload gets no drawn scripts", async () => {
  const own = spaceOf({ system: "raftkv", workload: "append" }, builtins);
  const explorer = await explored(undefined, 60, { ...own, system: { ...own.system, quorum: undefined } });
  expect(omissions(explorer)).toContainEqual(expect.stringMatching(/^drawn scripts: .*quorum/));
});
