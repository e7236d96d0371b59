/** Which scripts a store gets, and what their results make of its verdict. No script is run. */
import { expect, it } from "vitest";
import type { PlanInput } from "../../../../core/plan.ts";
import { NO_LEADER } from "../../../../core/script/cast.ts";
import type { Step } from "../../../../core/script/steps.ts";
import { builtins } from "../../../registry.ts";
import type { Engine } from "../../engine.ts";
import { spaceOf, whyRefused } from "../../hunt/space.ts";
import type { CaseEntry } from "../explorer.ts";
import { ScriptExplorer } from "./explorer.ts";

const PASS = {
  validity: "valid",
  isHit: true,
  summary: "",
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
  const record = (entry: CaseEntry) => explorer.absorb(entry);
  const engine = { executor: { run }, spent: () => ({ seconds: 0, cpuSeconds: 0 }), record };
  while (explorer.open.size > 0 && explorer.finished.length < most)
    await explorer.next(engine as unknown as Engine<CaseEntry>, []);
  return explorer;
}

const stepsOf = (explorer: ScriptExplorer) => explorer.finished.flatMap(({ job }) => job.steps);
const omissions = (explorer: ScriptExplorer) =>
  explorer.scope("budget").notTried.map(({ what, why }) => `${what}: ${why}`);

it.each([3, 5])("writes different scripts that can all be run on %i nodes", async (nodes) => {
  const own = { ...space, fixed: { ...space.fixed, nodes } };
  const { finished } = await explored(undefined, Infinity, own);
  expect(finished.flatMap(({ plan }, i) => (i % 7 === 0 ? (whyRefused(own, plan) ?? []) : []))).toEqual([]);
  const plans = finished.map(({ plan: { script, disk } }) => JSON.stringify([script, disk]));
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
  expect(omissions(most)).toContainEqual(expect.stringMatching(/^\d+ scripts of two rounds: out of time/));
  expect([all.doubt(), all.coverage().rounds, all.coverage().events["crash point"]]).toEqual([
    undefined,
    2,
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
  expect(explorer.finished.filter(({ result }) => result.validity === "invalid")).toHaveLength(2);
  expect(explorer.superseded.length).toBeGreaterThan(20);
});

it("names nodes if no leader is known", async () => {
  const explorer = await explored((steps) =>
    steps.some(({ until }) => until === "leader") ? { validity: "unknown", lack: NO_LEADER } : {},
  );
  expect(stepsOf(explorer).filter(({ target = "" }) => /leader|follower/.test(target))).toEqual([]);
  expect(explorer.doubt()).toBeUndefined();
  expect(omissions(explorer)).toContainEqual(expect.stringContaining("no node was known to lead"));
});

it("asks for no successor of a leader if the store does not fail over", async () => {
  const explorer = await explored((steps) =>
    steps.some(({ as }) => as === "last") ? { validity: "unknown", lack: "no node served a write" } : {},
  );
  const asksAgain = ({ job }: (typeof explorer.finished)[number]) =>
    job.rounds?.[0]?.lasts && job.rounds[0].target === "leader" && job.rounds[1]?.target.includes("leader");
  expect(explorer.finished.filter(asksAgain)).toEqual([]);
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
