/**
 * Varies the script of a store's bug. A random run seldom meets five steps in their order, but what a partial fix leaves is
 * usually a change or two away from those steps: another victim, a longer outage, another write, or one more fault.
 * The single changes are few, so all of them run. They take turns with random combinations of changes.
 */
import { settingsOf } from "../../../core/plan/hints.ts";
import { merged } from "../../../core/plan/layers.ts";
import { nodeNames } from "../../../core/plan/services.ts";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { whyBeyondLimits } from "../../../core/script/limits.ts";
import type { Step } from "../../../core/script/steps.ts";
import { builtins } from "../../registry.ts";
import { testOf } from "../../run/assemble.ts";
import { resolve, resolveAll } from "../../run/resolve.ts";
import { isOutage, rounded, within } from "../../search/dense/outages.ts";
import { isRequest } from "../../search/dense/requests.ts";
import { LOAD_RATE, type Operations, operationsOf } from "../../search/scripts/operations.ts";
import { effectsOf } from "../explore/scripts/plans.ts";
import { SEEDS } from "../hunt/draft.ts";
import { type Space, whyRefused } from "../space/space.ts";

/** What a change draws from. */
interface Choices {
  readonly random: Random;
  /** The faults that the system is meant to survive: those that take nodes away, and an operator's requests. */
  readonly outages: readonly string[];
  readonly requests: readonly string[];
  readonly targets: readonly string[];
  readonly operations: Operations;
}

type Change = (steps: readonly Step[], choices: Choices) => readonly Step[];

/** The seconds that a script waits for service which the store does not owe. */
const OUTAGE_WAIT = 8;
/** Seconds that outlast the usual election timeouts and leases. */
const FAILOVER_WAIT = 5;
/** Seconds that also outlast the usual retries and grace periods. */
const LONG_WAIT = 35;
/** After so many draws in a row that cannot run, the plan's limits leave nothing to vary. */
const ATTEMPTS = 30;
const HEAL: Step = { heal: "all" };

const otherVictim: Change = (steps, { random, outages, targets }) =>
  withOne(
    steps,
    random,
    (step) => outages.includes(step.fault ?? "") && { ...step, target: random.pick(targets) },
  );

const otherOutage: Change = (steps, { random, outages }) =>
  withOne(
    steps,
    random,
    ({ value: _, ...step }) => outages.includes(step.fault ?? "") && { ...step, fault: random.pick(outages) },
  );

const otherLength: Change = (steps, { random }) =>
  withOne(steps, random, (step) => {
    const field = step.wait === undefined ? "duration" : "wait";
    return (
      step[field] !== undefined && { ...step, [field]: random.pick([0, 3 * step[field], seconds(random)]) }
    );
  });

const longerWait: Change = (steps, { random }) => inserted(steps, random, () => [{ wait: seconds(random) }]);

const moreWrites: Change = (steps, choices) =>
  inserted(steps, choices.random, (names) => writes(steps, names, choices));

const oneMoreOutage: Change = (steps, choices) =>
  inserted(steps, choices.random, (names) => {
    const { random, outages, targets } = choices;
    if (outages.length === 0) return [];
    const target = random.pick(names.length > 0 && random.chance(0.4) ? names : targets);
    const [outage, as] = [{ fault: random.pick(outages), target }, `extra${steps.length}`];
    return random.pick([
      [{ ...outage, duration: 0 }],
      [{ ...outage, duration: seconds(random), as }],
      [HEAL, { ...outage, as }, { wait: seconds(random) }],
      [{ ...outage, as }, ...writes(steps, [], choices), { wait: seconds(random) }, { heal: as }],
    ]);
  });

const oneMoreRequest: Change = (steps, choices) => {
  const { random, requests } = choices;
  if (requests.length === 0) return oneMoreOutage(steps, choices);
  return inserted(steps, random, () => [{ fault: random.pick(requests), duration: 0 }]);
};

const underLoad: Change = (steps, { random }) =>
  inserted(steps, random, () => [{ load: true }, { wait: 0.5 }]);

const twice: Change = (steps) => [...steps, HEAL, { wait: 2 }, ...steps];

/** Each change, and the share of the variations that have it. Victims change last, so that a second round gets others. */
const CHANGES: readonly (readonly [Change, number])[] = [
  [twice, 0.15],
  [otherOutage, 0.3],
  [otherLength, 0.25],
  [oneMoreOutage, 0.45],
  [oneMoreRequest, 0.2],
  [moreWrites, 0.4],
  [longerWait, 0.35],
  [underLoad, 0.1],
  [otherVictim, 0.5],
];

/**
 * Yields nothing if the plan has no script by roles, or if no change of that script is sure to be survivable. `served` are
 * the functions that have succeeded in some run so far, since a client need not have all functions of its workload.
 */
export function* variedScripts(
  plan: Plan,
  space: Space,
  served: ReadonlySet<string>,
  random: Random,
): Generator<PlanInput, undefined> {
  const { scriptSteps, future: _, ...shrunk } = plan;
  const { fixed, system, faults, workloads } = space;
  // The shrinker drops the settings and the nodes that the bug does not need, but a changed script may need them.
  const settings = merged<PlanInput>(shrunk, { ...fixed, workloadOptions: workloads[0]?.fixed ?? {} });
  const size = space.nodes.toSorted((a, b) => a - b).find((each) => each >= plan.nodes) ?? plan.nodes;
  if (scriptSteps === undefined || !mayVary(scriptSteps, settings, space)) return undefined;
  const resolved = resolveAll(plan, space.registry);
  const operations = operationsOf(testOf(resolved).workload, builtins.workloads.includes(resolved.workload));
  const original = scriptSteps.map((step) => unpinned(step, operations));
  // A second call, or the random load, might use a value again that a checker needs to be unique.
  if (original.some(({ f, value }) => f !== undefined && value !== undefined)) return undefined;
  const usual = resolve({ ...fixed, workload: plan.workload, faults: [] }, space.registry);
  const optionsOf = (each: Plan): string => JSON.stringify(settingsOf(each, system.name));
  // Options that the system has drawn for some faults may be unsafe under others.
  const keepsFaults = system.swarm?.draw !== undefined && optionsOf(plan) !== optionsOf(usual);
  const allowed = faults.filter(({ name }) => !keepsFaults || effectsOf(scriptSteps).includes(name));
  const choicesFor = (nodes: number): Choices => ({
    random,
    operations: { ...operations, further: operations.further.filter((f) => served.has(f)) },
    outages: allowed.filter(isOutage).map(({ name }) => name),
    requests: allowed.filter(isRequest).map(({ name }) => name),
    targets: targetsFor(scriptSteps, nodes),
  });
  const singles = random.shuffle(singleChanges(original, choicesFor(size)));
  for (let turn = 0, refused = 0; refused++ < ATTEMPTS; turn++) {
    const single = turn % 3 === 2 ? undefined : singles.pop();
    const nodes = single === undefined && random.chance(0.2) ? random.pick(space.nodes) : size;
    const choices = choicesFor(nodes);
    const steps = [...(single ?? combinedChanges(original, choices)), ...ending(choices)];
    const varied = merged<PlanInput>(settings, {
      nodes,
      seed: random.below(SEEDS),
      concurrency: fixed.concurrency ?? Math.max(plan.concurrency, 2 * nodes),
      rate: fixed.rate ?? (scriptSteps.some(({ load }) => load) ? plan.rate : LOAD_RATE),
      outageWait: plan.outageWait ?? OUTAGE_WAIT,
      faults: [...new Set(steps.flatMap(({ fault }) => fault ?? []))],
      script: steps,
    });
    if ((whyBeyondLimits(steps, { ...fixed, nodes }) ?? whyRefused(space, varied)) !== undefined) continue;
    refused = 0;
    yield varied;
  }
  return undefined;
}

/** Each outage gets each other victim and kind, and a long wait or a restart follows each step. */
function singleChanges(steps: readonly Step[], { outages, targets }: Choices): Step[][] {
  const crash = ["power", "kill"].find((fault) => outages.includes(fault));
  return steps.flatMap((step, position) => {
    const { value: _, ...plain } = step;
    const others = [
      ...targets.flatMap((target) => (target === step.target ? [] : { ...step, target })),
      ...outages.flatMap((fault) => (fault === step.fault ? [] : { ...plain, fault })),
    ];
    const target = steps.slice(0, position + 1).findLast(({ as }) => as)?.as ?? "all";
    const longer = step.duration === undefined ? step : { ...step, duration: step.duration + LONG_WAIT };
    return [
      ...(outages.includes(step.fault ?? "") ? others.map((other) => [other]) : []),
      [longer, { wait: LONG_WAIT }],
      ...(crash ? [[step, { fault: crash, target, duration: 0 }, { wait: 1 }]] : []),
    ].map((changed) => steps.toSpliced(position, 1, ...changed));
  });
}

function combinedChanges(original: readonly Step[], choices: Choices): readonly Step[] {
  return CHANGES.reduce(
    (steps, [change, share]) => (choices.random.chance(share) ? change(steps, choices) : steps),
    original,
  );
}

/** A longer outage may rightly exceed a bound in seconds, and a fault that destroys data may be survivable only once. */
function mayVary(steps: readonly Step[], { availability }: PlanInput, space: Space): boolean {
  const { deterministic, system, faults, mayStall } = space;
  const isSurvived = (fault: string): boolean =>
    (fault === "stall" && mayStall) || faults.some(({ name, destructive }) => name === fault && !destructive);
  const isBounded = (availability?.outage ?? availability?.recovery) !== undefined;
  return deterministic && !system.services && !isBounded && effectsOf(steps).every(isSurvived);
}

/** After a change, a call may rightly have another result, and a written value must still be unique. */
function unpinned({ expect: _, ...step }: Step, { single, further }: Operations): Step {
  const { value: __, ...drawn } = step;
  return step.f !== undefined && [single?.write, ...further].includes(step.f) ? drawn : step;
}

/** A script that names no role may be that of a store without a leader. */
function targetsFor(steps: readonly Step[], nodes: number): string[] {
  const hasRoles = steps.some(({ target, on, until }) => /leader|follower/.test([target, on, until].join()));
  const names = nodeNames(nodes);
  if (hasRoles) return ["leader", "follower", "followers", "all", ...names.map((node) => `leader,${node}`)];
  return [
    ...names,
    "all",
    ...names.flatMap((node, i) => names.slice(i + 1).map((other) => `${node},${other}`)),
  ];
}

/** Damage may show only after a failover, or once a damaged node has to serve. */
function ending({ random, operations: { single }, outages, targets }: Choices): Step[] {
  const read = single ? [{ f: single.read, on: "all" }] : [];
  const later = [{ wait: FAILOVER_WAIT }, ...read];
  if (outages.length === 0) return read;
  const outage = { fault: random.pick(outages), target: random.pick(targets) };
  return [...read, ...random.pick([later, later, [HEAL, { wait: 2 }, outage, ...later]])];
}

function writes(steps: readonly Step[], names: readonly string[], { random, operations }: Choices): Step[] {
  const { single, further, keyed } = operations;
  if (single === undefined) return [{ load: true }, { wait: 1 }];
  const f = further.length > 0 && random.chance(0.5) ? random.pick(further) : single.write;
  const key = keyed.includes(f) && random.pick([undefined, ...steps.flatMap((step) => step.key ?? [])]);
  const on =
    random.chance(0.3) && random.pick([undefined, ...names, ...steps.flatMap((step) => step.on ?? [])]);
  const times = f === single.write ? random.pick([1, 1, 1, 4, 25, on ? 1 : 150]) : 1;
  return [{ f, ...(key && { key }), ...(on && { on }), times }];
}

function seconds(random: Random): number {
  return rounded(within([0.3, 30], random));
}

/** Changes one of the steps for which `change` gives a new step. */
function withOne(
  steps: readonly Step[],
  random: Random,
  change: (step: Step) => Step | false,
): readonly Step[] {
  for (const [position, step] of random.shuffle([...steps.entries()])) {
    const changed = change(step);
    if (changed) return steps.with(position, changed);
  }
  return steps;
}

/** `make` gets the names that the steps before the drawn position have given to nodes. */
function inserted(steps: readonly Step[], random: Random, make: (names: string[]) => Step[]): Step[] {
  const position = random.between(0, steps.length);
  return steps.toSpliced(position, 0, ...make(steps.slice(0, position).flatMap(({ as }) => as ?? [])));
}
