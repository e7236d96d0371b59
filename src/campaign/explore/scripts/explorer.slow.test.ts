/** Which scripts a store gets, and what their results make of its verdict. No script is run. */
import { expect, it } from "vitest";
import type { PlanInput } from "../../../../core/plan.ts";
import { NO_LEADER } from "../../../../core/script/cast.ts";
import { whyBeyondLimits } from "../../../../core/script/limits.ts";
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
  counts: { operations: 100, events: 1_000 },
  successes: {},
  scope: { checked: [], notCompared: [], notTried: [] },
};
const CALLS = [{ name: "fsync", target: "log", count: 3 }];
const space = spaceOf({ system: "raftkv", workload: "register" }, builtins);

async function explored(
  outcomeOf: (steps: readonly Step[], plan: PlanInput) => object = () => ({}),
  most = Infinity,
  own = space,
  isHunt = false,
) {
  const explorer = new ScriptExplorer(own, 1, isHunt);
  const run = async (_: unknown, { plan }: { plan: PlanInput }) => ({
    ...PASS,
    calls: CALLS,
    ...outcomeOf(plan.script as Step[], plan),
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

it("injects no fault that the system does not survive under the workload", async () => {
  const own = { ...space, system: { ...space.system, swarm: { notFor: { pause: ["register"] } } } };
  const faultsIn = async (each) => stepsOf(await explored(undefined, 100, each)).map(({ fault }) => fault);
  expect(await faultsIn(space)).toContain("pause");
  expect(await faultsIn(own)).not.toContain("pause");
});

it("passes with the size up to which everything was tried", async () => {
  const [early, most, all] = [
    await explored(undefined, 20),
    await explored(undefined, 100),
    await explored(),
  ];
  expect(early.doubt()).toMatch(/did not run/);
  expect([most.doubt(), most.coverage().rounds]).toEqual([undefined, 1]);
  expect(omissions(most)).toContainEqual(
    expect.stringMatching(/^\d+ random fault sequences: the time ran out/),
  );
  expect([all.doubt(), all.coverage().rounds, all.coverage().events["crash point"]]).toEqual([
    undefined,
    1,
    12,
  ]);
});

it("does not count a script whose fault found nothing to hit", async () => {
  const explorer = await explored((steps) => ({ isHit: steps.every(({ fault }) => fault !== "restart") }));
  expect(explorer.coverage().events["crash point"]).toBeUndefined();
  expect(omissions(explorer)).toContain("12 cases: a fault that was meant to happen had no effect");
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
});

it.each([
  [undefined, false],
  ["raft", true],
])("advises a store with the protocol %s to declare its leader: %s", async (protocol, isAdvised) => {
  const lack = (steps) =>
    steps.some(({ until }) => until === "leader") ? { validity: "unknown", lack: NO_LEADER } : {};
  const explorer = await explored(lack, 10, { ...space, system: { ...space.system, protocol } });
  expect(JSON.stringify(explorer.scopeOfCases()).includes("`leads`")).toBe(isAdvised);
});

it("waits no more for a successor once the store has failed to elect one", async () => {
  const explorer = await explored((steps, { essentialNodes }) =>
    steps.some(({ as }) => as === "first") && !essentialNodes
      ? { validity: "invalid", lack: "no node served a read" }
      : {},
  );
  expect(explorer.finished.filter(({ result }) => result.validity === "invalid")).toHaveLength(1);
  expect(explorer.all.at(-1).plan).toMatchObject({
    essentialNodes: expect.arrayContaining(["n1", "n2", "n3"]),
  });
});

const undeclared = {
  ...space,
  system: { ...space.system, quorum: undefined },
  fixed: { ...space.fixed, nodes: 4 },
};
const awayIn = (steps) => steps.flatMap(({ fault, target }) => (fault === "kill" ? target : [])).join();

it.each([
  ["at all", ["n3", "n3,leader"], ["n3"]],
  ["for a failover", ["n1,leader"], ["n1"]],
  ["only as a part of a majority", ["n1,leader", "n2,leader", "n3,leader", "n4,leader"], undefined],
])("learns which nodes a store needs %s", async (_, outages, essentialNodes) => {
  const outcomeOf = (steps) => ({ outages: Number(outages.includes(awayIn(steps))), longestWait: 4 });
  const { plan } = (await explored(outcomeOf, 30, undeclared)).all.at(-1);
  expect([plan.essentialNodes, plan.outageWait]).toEqual([essentialNodes, 12]);
});

it("lets a store that promises a failover wait for it", async () => {
  const { all } = await explored(undefined, 100);
  expect(all.filter(({ plan }) => plan.outageWait ?? plan.essentialNodes)).toEqual([]);
});

it.each([{ maxFaultDuration: 0.05 }, { target: "leaders" }, { target: "n2" }])(
  "keeps the limit %j in every script of a hunt",
  async (limit) => {
    const own = spaceOf({ system: "raftkv", workload: "register", ...limit }, builtins);
    const { all } = await explored(undefined, 150, own, true);
    expect(all.flatMap(({ plan }) => whyBeyondLimits(plan.script, limit) ?? [])).toEqual([]);
    if (limit.target !== "n2")
      expect(all.filter(({ plan }) => plan.faults.length > 0).length).toBeGreaterThan(10);
  },
);

it("calls a further function in its scripts only if the random load has shown that the client has it", async () => {
  const functionsIn = (explorer) => [...new Set(stepsOf(explorer).flatMap(({ f }) => f ?? []))].sort();
  expect(functionsIn(await explored(undefined, 150))).toEqual(["read", "write"]);
  const explorer = await explored(() => ({ successes: { cas: 3 } }), 250);
  const kinds = explorer.all.flatMap(({ job }) => (job.steps.some(({ f }) => f === "cas") ? job.event : []));
  expect(kinds).toEqual(expect.arrayContaining(["one round", "drawn"]));
});

it("spreads a hunt over the workloads, after the likeliest scripts of the first", async () => {
  const all = spaceOf({ system: "raftkv" }, builtins);
  const workloads = all.workloads.filter(({ name }) => ["append", "register", "watch"].includes(name));
  const names = (await explored(undefined, 200, { ...all, workloads }, true)).all.map(
    ({ plan }) => plan.workload,
  );
  expect(new Set(names.slice(0, 15))).toEqual(new Set(["register"]));
  const shares = ["register", "watch", "append"].map(
    (each) => names.filter((name) => name === each).length / 200,
  );
  expect(shares).toEqual([0.4, 0.3, 0.3].map((share) => expect.closeTo(share, 1)));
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
  const { all } = await explored(undefined, 150, own);
  const plans = all.flatMap(({ job, plan }) => (job.event === "drawn" ? plan : []));
  expect(new Set(plans.map((plan) => whyRefused(own, plan) ?? plan.workload))).toEqual(new Set(["append"]));
  const steps = plans.flatMap(({ script }) => script as Step[]);
  expect(steps.filter(({ f, load }) => (f ?? load) !== undefined)).toEqual(plans.map(() => ({ load: true })));
  expect(steps.map(({ fault }) => fault)).toEqual(
    expect.arrayContaining(["membership", "snapshot", "transfer"]),
  );
});
