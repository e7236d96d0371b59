/** Everything that a hunt may draw for a system on a backend, and what it has to leave out. */

import { z } from "zod";
import { simulatedBackend } from "../../../cluster/simulator/backend.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { SLOW_FAULTS } from "../../../core/cluster/waits.ts";
import type { Fault } from "../../../core/fault.ts";
import type { Json } from "../../../core/history/op.ts";
import { suits } from "../../../core/plan/hints.ts";
import { lookUp } from "../../../core/plan/names.ts";
import { sizesFor } from "../../../core/plan/regions.ts";
import { nodeNames } from "../../../core/plan/services.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { AnyJson, unchecked } from "../../../core/result/schemas.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { STALL } from "../../../core/runtime/stalls.ts";
import { optionsOf } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { WorkloadFactory } from "../../../core/workload.ts";
import { SLOW_COMMIT } from "../../../nemesis/dependency/slow-commit.ts";
import { watchOutage } from "../../../nemesis/dependency/watch-outage.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { HookError } from "../../../systems/hooks/settings.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { ownRequestsOf } from "../../../systems/requests.ts";
import { OF_SERVICES, REGIONAL, survivedFaults, USUAL } from "../../../systems/swarm.ts";
import { OWN_CLIENT } from "../../../workloads/clients.ts";
import {
  builtins,
  clientOf,
  isDeterministic,
  type Registry,
  workloadOf,
  workloadsFor,
} from "../../registry.ts";
import { testOf } from "../../run/assemble.ts";
import { excusingAllBut } from "../../run/fault-schedule.ts";
import { frameOf, resolveAll } from "../../run/resolve.ts";
import { drawPlan, plainChooser } from "./draw.ts";

type Options = { readonly [name: string]: Json };

export interface Space {
  readonly registry: Registry;
  readonly system: SystemDefinition;
  readonly place: string;
  /** Whether runs are simulated, and so repeat exactly. */
  readonly deterministic: boolean;
  /** What every plan has: what the user set, over the system's defaults. */
  readonly fixed: PlanInput;
  readonly workloads: readonly WorkloadChoice[];
  readonly faults: readonly Fault[];
  /** Whether a store's scripts may hold single threads, although `faults` has only `pause`. Random trials do not. */
  readonly mayStall?: boolean;
  /** The further faults for the trials that break a program's watches. Random trials do not have them. */
  readonly faultsOfWatches?: readonly Fault[];
  /** Whether the user named the faults. */
  readonly namedFaults: boolean;
  /** Sizes of the cluster. */
  readonly nodes: readonly number[];
  /** For each service, the numbers of replicas to draw from. */
  readonly replicas?: { readonly [service: string]: readonly number[] };
  readonly leftOut: readonly LeftOut[];
}

export const WorkloadChoice = z
  .object({
    name: z.string(),
    weight: z.number(),
    /** Values to draw from, by option. */
    options: z.record(z.string(), z.array(AnyJson).readonly()).readonly(),
    fixed: unchecked<Options>(),
    /** The sets of options that a dense run may draw. */
    mixes: z.array(z.record(z.string(), AnyJson)).readonly().exactOptional(),
    /** Whether anything is checked after a service was restored from an older backup. */
    allowsForRollbacks: z.boolean().exactOptional(),
  })
  .readonly();
export type WorkloadChoice = z.infer<typeof WorkloadChoice>;

const LeftOutFields = z.object({ kind: z.enum(["workload", "fault"]), name: z.string(), reason: z.string() });
export interface LeftOut extends Readonly<z.infer<typeof LeftOutFields>> {}
export const LeftOut: z.ZodType<LeftOut> = LeftOutFields;

/** The reason for leaving out a fault that could be run. */
export const UNDECLARED = "not declared in swarm.faults";

const REASONS: ReadonlyMap<string, string> = new Map([
  [UNDECLARED, "the system does not list these faults in swarm.faults"],
  ["destructive", "these faults destroy data, so they are injected only if --faults names them"],
  ["too few nodes", "these faults need a larger cluster"],
  ["for other workloads", "these faults affect none of the workloads that ran"],
]);

export function hasOwnSystem({ system }: Space): boolean {
  return builtins.systems.every(({ name }) => name !== system.name);
}

/** Whether the user has written this fault or workload, or has declared it for a system of their own. */
export function isAskedFor(space: Space, kind: LeftOut["kind"], name: string): boolean {
  const isIn = (registry: Registry): boolean => registry[`${kind}s`].some((each) => each.name === name);
  if (isIn(space.registry) && !isIn(builtins)) return true;
  return hasOwnSystem(space) && (kind === "workload" || space.system.swarm?.faults?.includes(name) === true);
}

/** Explains a stored reason of `leftOut` that is too short for a reader. */
export function reasonInWords(reason: string): string {
  return REASONS.get(reason) ?? reason;
}

const SIZES = { simulated: [3, 3, 3, 3, 5, 5, 4, 7], real: [3, 3, 3, 3, 5] };
/** Aimed variants of the usual faults. A system that survives the usual ones survives these too. */
const AIMED = ["call-hunt", "ack-hunt", "io-hunt"];
/** The same for the events that Raft's messages show. */
const OF_RAFT = ["depose", "leader-hunt", "commit-hunt", "voter-restart", "truncation-hunt", "event-hunt"];
/** Not every service gives these anything to hit. A hunt learns that, and a sweep does not. */
const OF_DEPENDENCIES = ["error-reply", "split-reply", "cut-reply", "demote", "new-address", ...SLOW_FAULTS];
/** The built-in services whose commits can be held. */
const SQL_SERVERS = ["postgres", "mariadb"];
/** What an operator does to a store. Only a service with that part of `admin`, or a plan with an upgrade, has them. */
const OF_STORES = ["compact", "restore", "transfer", "membership", "defragment", "quota", "upgrade"];
/** An operator's requests to a system that is a store. It has them if it declares them in `admin`. */
const REQUESTS = ["snapshot", "transfer", "transfer-cut", "membership"];
/** What a simulated store of programs gets too, if it says that a majority serves. */
const OF_REPLICAS = ["disk-slow", "disk-error"];
/** After this many failed draws, a workload or fault counts as impossible with the fixed settings. */
const ATTEMPTS = 8;

/** What `input` sets stays fixed; its faults are those to draw from. Throws UsageError if no plan can be run. */
export function spaceOf(input: PlanInput, registry: Registry): Space {
  if (input.script !== undefined)
    throw new UsageError("script: a hunt draws its own operations and faults; use faultline run or sweep");
  if (input.faultSchedule !== undefined)
    throw new UsageError("faultSchedule: a hunt draws its own faults; use faultline run or sweep");
  const { input: whole, plan, system: declared } = frameOf({ ...input, faults: [], swarm: false }, registry);
  const { place } = plan;
  const swarm = lookUp("backend", place, registry.backends).swarm?.(declared);
  const system = swarm === undefined ? declared : { ...declared, swarm };
  // A system's defaults may have a schedule, of which a hunt plays only the faults that it draws.
  const { workload: _, workloadOptions: __, faults: ___, seed: ____, ...rest } = excusingAllBut([], whole);
  const { duration, faultInterval } = input;
  const deterministic = isDeterministic({ place });
  const nodes = input.nodes ?? (system.swarm?.nodes === undefined ? whole.nodes : undefined);
  const open: Space = {
    registry,
    system,
    place,
    deterministic,
    fixed: defined({ ...rest, system: system.name, place, nodes, duration, faultInterval }),
    workloads: workloadsOf(input, system, registry, deterministic && simulatedBackend.runs(system)).map(
      (each) => withOpenMixes(each, system, plan),
    ),
    faults: [],
    namedFaults: input.faults !== undefined,
    nodes:
      nodes === undefined
        ? sizesFor(whole, system.swarm?.nodes ?? SIZES[deterministic ? "simulated" : "real"])
        : [nodes],
    replicas: Object.fromEntries(
      Object.entries(system.swarm?.replicas ?? {}).filter(
        ([name]) => input.services?.[name]?.replicas === undefined,
      ),
    ),
    leftOut: [],
  };
  return withWatchOutages(withStalls(withFaults(withRunnableWorkloads(open), input.faults)));
}

/** A system of services that survives `outage` survives two in a row, unless `swarm.allFaultsExcept` names that fault. */
function withWatchOutages(space: Space): Space {
  const { system, faults, workloads, namedFaults, deterministic } = space;
  const has = (fault: string): boolean => faults.some(({ name }) => name === fault);
  if (!system.services || !deterministic || namedFaults || !has("outage") || has(watchOutage.name))
    return space;
  if (system.swarm?.allFaultsExcept?.includes(watchOutage.name)) return space;
  return whyImpossible(space, workloads, [watchOutage]) === undefined
    ? { ...space, faultsOfWatches: [watchOutage] }
    : space;
}

/** A stall is a pause of one thread, so whoever allows `pause` allows it, unless `swarm.allFaultsExcept` names it. */
function withStalls(space: Space): Space {
  const { system, faults, registry, leftOut, workloads } = space;
  const has = (fault: string): boolean => faults.some(({ name }) => name === fault);
  if (system.services || !space.deterministic || !has("pause") || has(STALL)) return space;
  if (system.swarm?.allFaultsExcept?.includes(STALL)) return space;
  const plan = { ...space.fixed, workload: workloads[0]?.name, faults: [] };
  if (!resolveAll(plan, registry).faultTable().can.includes(STALL)) return space;
  return { ...space, mayStall: true, leftOut: leftOut.filter(({ name }) => name !== STALL) };
}

function defined(input: PlanInput): PlanInput {
  return Object.fromEntries(Object.entries(input).filter(([, value]) => value !== undefined));
}

function workloadsOf(
  input: PlanInput,
  system: SystemDefinition,
  registry: Registry,
  isModel: boolean,
): WorkloadChoice[] {
  const weightOf = ({ swarm }: WorkloadFactory<unknown>): number =>
    (isModel ? undefined : swarm?.realWeight) ?? swarm?.weight ?? 1;
  const { workload, client = system.defaults?.client } = input;
  const named = workload === undefined ? system.swarm?.workloads : [workload];
  const factories =
    named?.map((name) => workloadOf({ system: system.name, workload: name, client }, registry)) ??
    workloadsFor(system, registry).filter(
      (each) => weightOf(each) !== 0 && (client === undefined || clientOf(each) === client),
    );
  if (factories.length === 0)
    throw new UsageError(`system ${system.name} has no workload to draw; name one with --workload`);
  return factories.map((factory) => ({
    name: factory.name,
    weight: weightOf(factory) || 1,
    options: factory.swarm?.options ?? {},
    mixes: factory.swarm?.mixes ?? [],
    allowsForRollbacks: clientOf(factory) === OWN_CLIENT,
    // The system's defaults may state a weaker guarantee, which holds for its other workloads too.
    fixed: {
      ...accepted(factory, (system.defaults?.workloadOptions ?? {}) as Options),
      ...(input.workloadOptions as Options),
    },
  }));
}

/** The options of a mix belong together, so a mix is left out if the user or the system sets any of them. */
function withOpenMixes(workload: WorkloadChoice, system: SystemDefinition, plan: PlanInput): WorkloadChoice {
  const { name, fixed, mixes = [] } = workload;
  const set = { ...unlessThrown(() => system.workloadDefaults?.(name, optionsOf(system, plan))), ...fixed };
  return { ...workload, mixes: mixes.filter((mix) => Object.keys(mix).every((option) => !(option in set))) };
}

/** The `options` that the workload has. */
function accepted(factory: WorkloadFactory<unknown>, options: Options): Options {
  const takes = (some: Options): boolean =>
    refusalOf(() =>
      factory.create({
        nodes: nodeNames(3),
        concurrency: 10,
        timeout: SECOND,
        random: seededRandom(0),
        options: some,
      }),
    ) === undefined;
  if (Object.keys(options).length === 0 || takes(options)) return options;
  return Object.fromEntries(Object.entries(options).filter(([name, value]) => takes({ [name]: value })));
}

function withRunnableWorkloads(space: Space): Space {
  const refusals = space.workloads.map((workload) => whyImpossible(space, [workload], []));
  if (!refusals.includes(undefined)) throw new UsageError(refusals[0]);
  return {
    ...space,
    workloads: space.workloads.filter((_, i) => refusals[i] === undefined),
    leftOut: space.workloads.flatMap(({ name }, i): LeftOut[] => {
      const reason = refusals[i];
      return reason === undefined ? [] : [{ kind: "workload", name, reason }];
    }),
  };
}

function withFaults(space: Space, named: readonly string[] | undefined): Space {
  const { registry, system, workloads, deterministic } = space;
  const quiet = { ...space.fixed, workload: workloads[0]?.name, faults: [] };
  const known = resolveAll(quiet, registry)
    .faultTable({ thorough: true })
    .rows.map(({ general }) => general);
  if (named !== undefined) {
    const faults = [...new Set(named)].map((name) => lookUp("fault", name, known));
    for (const fault of faults) {
      const refusal = whyImpossible(space, workloads, [fault]);
      if (refusal !== undefined) throw new UsageError(refusal);
    }
    return { ...space, faults };
  }
  const plain = system.services ? OF_SERVICES : deterministic ? USUAL : parsePlan({}).faults;
  const usual = [
    ...plain,
    ...REGIONAL,
    ...AIMED,
    ...(system.protocol ? OF_RAFT : []),
    ...OF_DEPENDENCIES,
    ...(system.services ? OF_STORES : REQUESTS),
    ...(deterministic && !system.services && system.quorum === "majority" ? OF_REPLICAS : []),
  ];
  // A system survives its operator's own requests, unless it lists what it survives.
  const own = (system.swarm?.faults ?? system.swarm?.allFaultsExcept) ? [] : ownRequestsOf(system);
  const hasSql = Object.values(system.services ?? {}).some(({ name }) => SQL_SERVERS.includes(name ?? ""));
  const isSlowCommit = ({ name, isOptIn }: Fault): boolean => name === SLOW_COMMIT && isOptIn === true;
  const offered = known.map((fault) =>
    hasSql && isSlowCommit(fault) ? { ...fault, isOptIn: false } : fault,
  );
  const survived = [
    ...survivedFaults(system, offered, hasSql && known.some(isSlowCommit) ? [...usual, SLOW_COMMIT] : usual),
    ...own,
  ];
  for (const name of survived) lookUp("fault", name, known);
  const sample = { ...quiet, nodes: Math.max(...space.nodes) };
  const { rows } = resolveAll(sample, registry).faultTable();
  const whyNot = (fault: Fault): string | undefined => {
    const { name, destructive } = fault;
    const { lack } = lookUp("fault", name, rows);
    if (lack !== undefined) return lack || "not available on this backend";
    const isDeclared = survived.includes(name);
    if (!isDeclared && destructive === true) return "destructive";
    if (!isDeclared && fault.isOptIn) return "injected only if --faults or swarm.faults names them";
    if (system.swarm?.allFaultsExcept?.includes(name)) return "named in swarm.allFaultsExcept";
    if (fault.leastNodes > Math.max(...space.nodes)) return "too few nodes";
    if (!workloads.some((workload) => applies(space, fault, workload.name))) return "for other workloads";
    return whyImpossible(space, workloads, [fault]) ?? (isDeclared ? undefined : UNDECLARED);
  };
  const faults: Fault[] = [];
  const leftOut = [...space.leftOut];
  for (const fault of offered) {
    // A system without a database has no commits, so the fault is not even left out.
    // Only the runs show whether a system has watches.
    if ((isSlowCommit(fault) || fault === watchOutage) && !survived.includes(fault.name)) continue;
    const reason = whyNot(fault);
    if (reason === undefined) faults.push(fault);
    else leftOut.push({ kind: "fault", name: fault.name, reason });
  }
  return { ...space, faults: system.protocol ? withElections(faults) : faults, leftOut };
}

/** Where the leadership cannot be transferred, a fault that waits for an election gets one by deposing the leader. */
function withElections(faults: readonly Fault[]): readonly Fault[] {
  if (faults.some(({ name }) => name === "transfer")) return faults;
  return faults.map((fault) =>
    fault.provokedBy === "transfer" ? { ...fault, provokedBy: "depose" } : fault,
  );
}

/** The space in which each replicated store has one size. Its members talk all the time, so waiting costs with each. */
export function withMembers(space: Space, choose: (...sizes: number[]) => number): Space {
  const sizes = Object.entries(space.replicas ?? {}).map(([name, all]) => [
    name,
    space.system.services?.[name]?.quorum === "majority" ? [choose(...all)] : all,
  ]);
  return { ...space, replicas: Object.fromEntries(sizes) };
}

/** Whether each trial boots a real cluster of its own. */
export function bootsRealClusters({ deterministic, place }: Space): boolean {
  return !deterministic && place !== "attached";
}

/** Whether the system says that the fault can be drawn for the workload. */
export function applies(
  { system, workloads, namedFaults }: Space,
  { name }: Fault,
  workload: string,
): boolean {
  const isBlinding = name === "restore" && system.services !== undefined && !namedFaults;
  if (isBlinding && !workloads.some((each) => each.name === workload && each.allowsForRollbacks))
    return false;
  return suits(system.swarm, name, workload);
}

function whyImpossible(
  space: Space,
  workloads: readonly WorkloadChoice[],
  faults: readonly Fault[],
): string | undefined {
  const largest = { ...space, nodes: [Math.max(...space.nodes)] };
  let first: string | undefined;
  for (let seed = 0; seed < ATTEMPTS; seed++) {
    const workload = workloads[seed % workloads.length] as WorkloadChoice;
    const refusal = whyRefused(space, drawPlan(largest, workload, seed, plainChooser(seed, faults)));
    if (refusal === undefined) return undefined;
    first ??= refusal;
  }
  return first;
}

/** Why the plan cannot be run; undefined if it can. */
export function whyRefused({ registry }: Space, plan: PlanInput): string | undefined {
  return refusalOf(() => testOf(resolveAll(plan, registry)));
}

function refusalOf(attempt: () => unknown): string | undefined {
  try {
    attempt();
    return undefined;
  } catch (error) {
    if (error instanceof UsageError && !(error instanceof HookError)) return error.message;
    throw error;
  }
}
