/** Which scripts a store gets, and what their results make of its verdict. No script is run. */
import { expect, it } from "vitest";
import type { PlanInput } from "../../../../core/plan.ts";
import { seededRandom } from "../../../../core/runtime/random.ts";
import { requiredIn } from "../../../../core/scope.ts";
import { NO_LEADER } from "../../../../core/script/cast.ts";
import { whyBeyondLimits } from "../../../../core/script/limits.ts";
import type { Step } from "../../../../core/script/steps.ts";
import { builtins } from "../../../registry.ts";
import type { Engine } from "../../engine.ts";
import { MORE_TIME, MORE_TRIALS } from "../../scope.ts";
import { spaceOf, whyRefused } from "../../space/space.ts";
import type { CaseEntry } from "../explorer.ts";
import { RANKS } from "./cases.ts";
import { type FinishedScript, ScriptExplorer } from "./explorer.ts";
import { ScriptOrder } from "./order.ts";
import { unrunByHunt } from "./scope.ts";

const PASS = {
  validity: "valid",
  isHit: true,
  summary: "",
  points: ["become-leader"],
  faults: [{ fault: "kill", starts: 1, hits: 1 }],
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
    20,
  ]);
});

it("does not count a script whose fault found nothing to hit", async () => {
  const explorer = await explored((steps) => ({ isHit: steps.every(({ fault }) => fault !== "restart") }));
  expect(explorer.coverage().events["crash point"]).toBeUndefined();
  expect(omissions(explorer)).toContain("20 cases: a fault that was meant to happen had no effect");
});

it("does not count a drawn script whose condition was not met", async () => {
  const explorer = await explored((steps) => ({ isUnmet: steps.some(({ until }) => until !== undefined) }));
  const drawn = explorer.finished.filter(({ job }) => job.rank === RANKS.drawn);
  const unmet = drawn.filter(({ result }) => Object(result).isUnmet).length;
  expect(omissions(explorer)).toContain(
    `${unmet} cases: a step waited in vain for a node to serve or to lead`,
  );
});

it("is unknown if a script is", async () => {
  const explorer = await explored((steps) =>
    steps.some(({ fault }) => fault === "clock") ? { validity: "unknown", summary: "no idea" } : {},
  );
  expect(explorer.doubt()).toMatch(/no idea/);
});

it("leaves out the scripts that contain a failing round", async () => {
  const explorer = await explored((steps) =>
    steps.some(({ fault, target, as }) => `${fault} ${target} ${as}` === "partition leader first")
      ? { validity: "invalid" }
      : {},
  );
  expect(explorer.superseded.map(({ names }) => names.join())).toEqual([
    "partition leader",
    "partition leader + clock back",
  ]);
});

it("names nodes if no leader is known", async () => {
  const explorer = await explored((steps) =>
    steps.some(({ until }) => until === "leader") ? { validity: "unknown", lack: NO_LEADER } : {},
  );
  expect(stepsOf(explorer).filter(({ target = "" }) => /leader|follower/.test(target))).toEqual([]);
  expect(explorer.doubt()).toBeUndefined();
  expect(explorer.coverage().events["crash point"]).toBe(16);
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
  const { all, order } = await explored(outcomeOf, 30, undeclared);
  const { plan } = all.at(-1);
  expect(order.isConsensusGroup).toBe(essentialNodes === undefined);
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

it("runs the whole opening and draws as many scripts in a short hunt, whatever further workloads a store has", async () => {
  const wide = spaceOf({ system: "raftkv", faults: ["partition", "kill", "power", "pause"] }, builtins);
  const hunted = (others: string[]) => {
    const workloads = wide.workloads.filter(({ name }) => ["register", ...others].includes(name));
    // Each further workload needs at most two runs that show the functions of its client.
    return explored(undefined, 60 + 2 * others.length, { ...wide, workloads }, true);
  };
  const jobsOf = ({ all }, rank) => all.flatMap(({ job }) => (job.rank === rank ? job : []));
  const openingOf = (hunt) => new Set(jobsOf(hunt, RANKS.telling).map(({ key }) => key));
  const alone = await hunted([]);
  expect([...alone.open.values()].filter(({ rank }) => rank <= RANKS.telling)).toEqual([]);
  for (const count of [1, 2, 3, 4, 5]) {
    const others = seededRandom(count).shuffle(["set", "counter", "append", "watch", "lock"]).slice(0, count);
    const hunt = await hunted(others);
    const drawn = jobsOf(hunt, RANKS.drawn);
    expect(openingOf(hunt)).toEqual(openingOf(alone));
    expect(drawn.length).toBeGreaterThanOrEqual(jobsOf(alone, RANKS.drawn).length);
    expect(drawn.filter(({ plan }) => plan.workload === "register").length).toBeGreaterThan(drawn.length / 2);
    expect(new Set(drawn.map(({ plan }) => plan.workload))).toEqual(new Set(["register", ...others]));
    expect(unrunByHunt(hunt).at(-1).what).toMatch(/repetitions .* under other workloads/);
  }
  expect(unrunByHunt(alone)).toMatchObject([{ what: `at least ${alone.open.size - 1} small test cases` }]);
});

it("deals the opening out to the workloads that have single calls", () => {
  const subjects = ["register", "set"].map((workload) => ({
    workload,
    style: {},
    operations: { single: {} },
  }));
  const order = new ScriptOrder(subjects as never, {} as never, true);
  const keys = [..."abcde"];
  const waiting = new Set(
    subjects.flatMap((subject) => keys.map((key) => ({ subject, key, rank: RANKS.telling }))),
  );
  const jobs = keys.map(() => {
    const job = order.next([...waiting] as never);
    waiting.delete(job);
    order.begin(job);
    order.end(job, 1);
    return job;
  });
  expect(jobs.map(({ key }) => key)).toEqual(keys);
  expect(jobs.filter(({ subject }) => subject.workload === "set")).toHaveLength(2);
});

it("lists the scripts for requests with built-in names too", async () => {
  const { all } = await explored(undefined, 60);
  const requested = all.flatMap(({ job, plan }) => (job.event === "request" ? plan.faults : []));
  expect(requested).toEqual(expect.arrayContaining(["snapshot", "compact"]));
  const compacting = all.filter(({ plan }) => plan.faults.includes("compact"));
  expect(compacting.flatMap(({ plan }) => whyRefused(space, plan) ?? [])).toEqual([]);
});

it("calls a function only under the options that leave it to the client", async () => {
  const own = { ...space, system: { ...space.system, swarm: { options: { preVote: [true, false] } } } };
  const outcomeOf = (_, { raftkv }) => ({ successes: raftkv?.preVote === false ? {} : { cas: 3 } });
  const { all } = await explored(outcomeOf, 200, own, true);
  const optionsOf = (scripts) => new Set(scripts.map(({ plan }) => plan.raftkv?.preVote));
  expect(optionsOf(all.filter(({ job }) => job.event === "drawn"))).toContain(false);
  expect(optionsOf(all.filter(({ job }) => job.steps.some(({ f }) => f === "cas")))).toEqual(
    new Set([undefined, true]),
  );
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
  expect(omissions(explorer)).toContainEqual(expect.stringMatching(/^power: /));
  expect(omissions(explorer)).toContainEqual(expect.stringMatching(/crashes.*need the fault partition$/));
});

it("holds messages in a script if the user has named that fault", async () => {
  const own = spaceOf({ system: "raftkv", workload: "register", faults: ["hold"] }, builtins);
  const explorer = await explored(() => ({}), 40, own);
  expect(stepsOf(explorer)).toContainEqual(expect.objectContaining({ fault: "hold" }));
});

it("advises more trials, and not more time, once the trials have run out", async () => {
  const explorer = await explored(() => ({}), 40);
  const advice = (end) => explorer.scope(end).notTried.filter(({ why }) => why === "no script got to this");
  expect(advice("budget")).toContainEqual(expect.objectContaining({ remedy: MORE_TIME }));
  expect(advice("trials")).toContainEqual(expect.objectContaining({ remedy: MORE_TRIALS }));
  expect(advice("trials")).not.toContainEqual(expect.objectContaining({ remedy: MORE_TIME }));
});

it.each([
  [["kill"], []],
  [["kill", "disk-full"], ["disk-full"]],
])("requires of the named faults %j those that no case has injected", async (faults, required) => {
  const scope = { ...PASS.scope, checked: [{ kind: "fault", what: "kill", count: 1 }] };
  const own = spaceOf({ system: "raftkv", workload: "register", faults }, builtins);
  const explorer = await explored(() => ({ scope }), 40, own);
  expect(explorer.doubt()).toBeUndefined();
  expect(requiredIn(explorer.scope("budget")).map(({ what }) => what)).toEqual(required);
});

it.each([
  [["kill", "power"], "power all"],
  [["kill"], "restart all"],
])("restarts all nodes in one listed script under the faults %j", async (faults, name) => {
  const { all } = await explored(
    undefined,
    30,
    spaceOf({ ...space.fixed, workload: "register", faults }, builtins),
  );
  expect(all.flatMap(({ job }) => (job.round?.target === "all" ? job.names : []))).toEqual([name]);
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
