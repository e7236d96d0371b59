/** One case: a plan in, JSON out. */

import { z } from "zod";
import { detailOf } from "../../../checkers/details.ts";
import { comparedNothing, SERIAL } from "../../../checkers/serial/serial-runs.ts";
import { entryOf } from "../../../cluster/services/services.ts";
import type { Anomaly } from "../../../core/checker.ts";
import { AT_CALL, Case, type Course, isOutside, passingMs, type Step } from "../../../core/plan/case.ts";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import { MALFUNCTIONS, type Malfunction } from "../../../core/result/error-kinds.ts";
import type { RunResult } from "../../../core/result.ts";
import type { Run, Test } from "../../../core/runner/run.ts";
import { locationOf } from "../../findings/sightings.ts";
import { kindOf, signatureOf } from "../../findings/violation.ts";
import { resolveNames } from "../../run/assemble.ts";
import { notRepeated } from "../../run/repeatability.ts";
import { resolve } from "../../run/resolve.ts";
import type { TrialContext, TrialKind } from "../executor/executor.ts";
import { type Played, play } from "../observation/cost.ts";
import { type Observation, ObservationFields, observe } from "../observation/observation.ts";
import { Breakdown, breakdown } from "../trial.ts";
import { LONG_MS } from "./events.ts";
import { Operation, sampled } from "./operations.ts";
import { Clocks, Idle, idleIn, Profile, pollsIn, profileOf } from "./profile.ts";
import { briefly, malfunctioningIn } from "./race-errors.ts";
import { Sites, sitesIn } from "./sites.ts";
import { roomAmong } from "./variants.ts";

interface CaseTask {
  readonly plan: PlanInput;
  readonly idle: Idle;
  /** The kinds of violation for which a run is already stored. */
  readonly known: readonly string[];
  /** If the case is a race, the errors that are violations in it. */
  readonly raceFailsOn?: readonly Malfunction[] | undefined;
}

type CaseRun = Omit<Played, "cost">;

/** What a run without operations shows. */
export const Survey = z
  .object({
    operations: z.array(Operation).readonly(),
    /** The functions that read the settled state, besides the operations. */
    reads: z.array(z.string()).readonly(),
    idle: Idle,
    polls: z.array(z.string()).readonly().default([]),
    entry: z.string(),
    replicas: z.number(),
    /** The first node of each service that calls others, and is no built-in server. */
    callers: z.array(z.string()).readonly().exactOptional(),
    clocks: Clocks.exactOptional(),
    /** The simulator's events in the run, which tell what waiting costs. */
    events: z.number().exactOptional(),
  })
  .readonly();
export type Survey = z.infer<typeof Survey>;

export const Waits = Case.pick({ settleMs: true, rereadMs: true });
type Waits = z.infer<typeof Waits>;

const CaseObservation = z
  .object({
    ...ObservationFields.shape,
    /** Whether its first two faults took effect. Later ones only repeat them. */
    isHit: z.boolean(),
    /** Whether no result was left to compare with serial runs. */
    isUncompared: z.literal(true).exactOptional(),
    /** Those of the run that decided. */
    waits: Waits,
    /** Whether that run was `BARE`. */
    isBare: z.literal(true).exactOptional(),
    /** The operations of a race that ended in a malfunction. */
    malfunctioning: z.array(z.string()).readonly().exactOptional(),
    /** Whether the run that decided was that race with a brief hold. */
    isBrief: z.literal(true).exactOptional(),
    survey: Survey.exactOptional(),
    profile: Profile.exactOptional(),
    sites: Sites.exactOptional(),
  })
  .readonly();
type CaseObservation = z.infer<typeof CaseObservation>;

export const BARE: Partial<Case> = { after: [], reads: [], compare: false };

export const CaseResult = z.union([CaseObservation, Breakdown]);
export type CaseResult = z.infer<typeof CaseResult>;

/** Queues commonly take up to two minutes to notice that a worker has died, and locks as long to expire. */
const RECOVERY_MS = 120_000;
const STALE_MS = 30_000;
const MARGIN_MS = 5_000;

export const caseTrial: TrialKind<CaseTask, CaseResult> = {
  name: "case",
  reportsCpu: true,
  task: (plan) =>
    z.object({
      plan,
      idle: z.record(z.string(), z.number()),
      known: z.array(z.string()),
      raceFailsOn: z.array(z.enum(MALFUNCTIONS)).optional(),
    }),
  run: (task, context) =>
    runWhole(task, context).catch((error: unknown) => {
      context.cutoff?.signal.throwIfAborted();
      return breakdown(error);
    }),
};

async function runWhole(task: CaseTask, context: TrialContext): Promise<CaseObservation> {
  const seen = await runCase(task, context);
  const { raceFailsOn = [] } = task;
  // A new finding of the comparison says more than the error does.
  if (!seen.malfunctioning?.length || raceFailsOn.length === 0 || seen.stored !== undefined) return seen;
  const exploredCase = briefly(Case.parse(task.plan.exploredCase));
  const plan = { ...task.plan, failOn: [...raceFailsOn], exploredCase };
  const brief = await runCase({ ...task, plan }, context);
  const decides = brief.stored !== undefined || (brief.validity === "invalid" && seen.validity !== "invalid");
  return decides ? { ...brief, isBrief: true } : seen;
}

async function runCase(task: CaseTask, context: TrialContext): Promise<CaseObservation> {
  const isKnown =
    task.known.length === 0
      ? undefined
      : (anomaly: Anomaly) => task.known.includes(kindOfDifference(anomaly));
  const { cost: _, ...run } = await play(resolve(task.plan, context.project), { ...context, isKnown });
  return decided(task, run, context);
}

/** Follows a run of the case with those that its verdict still needs. */
async function decided(task: CaseTask, run: CaseRun, context: TrialContext): Promise<CaseObservation> {
  const longer = run.result.cutShort ? undefined : longerWaits(run, task.idle);
  const seen = observed(task, run, context);
  const isNew = hasNew(seen, task);
  if (longer === undefined) return isNew ? kept(task, seen, run, context) : seen;
  const exploredCase = { ...(run.test.plan.exploredCase as Case), ...longer };
  const patient = { ...task, plan: { ...task.plan, exploredCase } };
  if (!isNew) return runCase(patient, context);
  const suspects = seen.violations.map(({ signature }) => signature);
  context.suspect?.(suspects);
  const outcome = await recorded(patient, run.test, context);
  const shown = outcome.violations.map(({ signature }) => signature);
  context.dismiss?.(suspects.filter((each) => !shown.includes(each)));
  return outcome;
}

/** Runs a case that is likely to show a new difference straight into the store, which saves a boot. */
async function recorded(
  task: CaseTask,
  earlier: Test<unknown>,
  context: TrialContext,
): Promise<CaseObservation> {
  const test = { ...earlier, plan: resolve(task.plan, context.project) };
  let run: CaseRun | undefined;
  const stored = await context.keepIf(task.plan, (finished) => {
    run = { ...finished, test };
    const seen = observed(task, run, context);
    return differs(seen) && hasNew(seen, task) && longerWaits(run, task.idle) === undefined;
  });
  if (stored === undefined) return decided(task, run as CaseRun, context);
  const seen = observed(task, run as CaseRun, context);
  // If its replay has differed, the failure may have been chance.
  const { result } = stored.result.nondeterminism ? await play(test.plan, context) : stored;
  if (result.validity !== "invalid") throw vanished(stored.result, seen);
  return { ...seen, stored: locationOf(stored) };
}

function vanished(result: RunResult, { summary }: Observation): Error {
  return notRepeated(result, `two runs of one case differ: only the first was invalid (${summary})`);
}

function hasNew({ violations }: Observation, { known }: CaseTask): boolean {
  return violations.some((each) => !known.includes(kindOf(each)));
}

/** Whether the comparison with serial runs has failed. */
function differs({ violations }: Observation): boolean {
  return violations.some(({ failure }) => failure.checker === SERIAL);
}

function observed(task: CaseTask, run: CaseRun, context: TrialContext): CaseObservation {
  const { plan } = run.test;
  const given = plan.exploredCase as Case;
  const { course, result } = run;
  const { coverage: _, ...uncovered } = run;
  const aimed = result.faults.find(({ fault }) => fault === AT_CALL);
  return {
    ...observe(plan.workload, uncovered),
    features: [],
    isHit: (aimed === undefined ? 0 : aimed.hits) >= Math.min(2, given.faults.length),
    ...(result.verdicts.some(comparedNothing) && { isUncompared: true }),
    waits: { settleMs: given.settleMs, rereadMs: given.rereadMs },
    ...(course && task.raceFailsOn && { malfunctioning: malfunctioningIn(course) }),
    ...(course && learnedFrom(course, run, task, context)),
  };
}

function kindOfDifference({ name, facts }: Anomaly): string {
  return kindOf({ signature: signatureOf({ checker: SERIAL, anomaly: name }), detail: detailOf(facts) });
}

/** Stores a case with a new violation. */
async function kept(
  task: CaseTask,
  seen: CaseObservation,
  run: CaseRun,
  context: TrialContext,
): Promise<CaseObservation> {
  const given = run.test.plan.exploredCase as Case;
  // Only the comparison may need more reads and writes to show what is wrong.
  if (given.after.length + given.reads.length > 0 && !differs(seen)) {
    const shorter = { ...task.plan, exploredCase: { ...given, ...BARE } };
    const bare = await runCase({ ...task, plan: shorter }, context).catch((error: unknown) => {
      // The violation counts, even if no time is left to look for a shorter case.
      if (context.cutoff?.cause === undefined) throw error;
      return undefined;
    });
    if (bare?.stored !== undefined) return { ...bare, isBare: true };
  }
  const again = await context.keep(task.plan, run);
  if (again.result.validity !== "invalid") throw vanished(again.result, seen);
  return { ...seen, stored: locationOf(again) };
}

function learnedFrom(
  course: Course,
  run: CaseRun,
  { idle }: CaseTask,
  context: TrialContext,
): Pick<CaseObservation, "survey" | "profile" | "sites"> {
  const { plan } = run.test;
  const { before, during, faults } = plan.exploredCase as Case;
  const clocks = clocksOf(run);
  const { events } = run.result.counts;
  if (during.length === 0)
    return { survey: { ...surveyOf(plan, run.test, course, context), clocks, events } };
  if (!isOutside(during[0])) return { profile: { ...profileOf(course, idle), clocks } };
  if (faults.length > 0) return {};
  const waitedMs = before.length === 0 ? passingMs(during[0] as Step) : 0;
  return { sites: { all: sitesIn(course), events, ...(waitedMs > 0 && { idle: idleIn(course, waitedMs) }) } };
}

function clocksOf({ clocks }: Run): Clocks {
  const longest = (seconds: readonly number[] = []): number => 1_000 * Math.max(0, ...seconds);
  return {
    timerMs: longest(clocks?.timers),
    leaseMs: longest(clocks?.leases),
    ...(clocks?.watches && { hasWatches: true }),
    ...(clocks?.hasLonger && { hasLonger: true }),
  };
}

/** Waiting costs CPU time, so a case first settles briefly. A difference counts only after the whole time. */
function longerWaits({ result, test: { plan, workload } }: CaseRun, idle: Idle): Waits | undefined {
  const given = plan.exploredCase as Case;
  const [anomaly] = result.verdicts.find(({ checker }) => checker === SERIAL)?.anomalies ?? [];
  const part = anomaly?.facts?.part;
  if (part === undefined) return undefined;
  const mayRecover =
    part === "after" ||
    anomaly?.name === "lasting failure" ||
    given.isAsynchronous ||
    Object.values(idle).some((periodMs) => periodMs <= LONG_MS);
  const { staleMs = mayRecover ? RECOVERY_MS : STALE_MS } = workload.exploring?.().intended ?? {};
  const settleMs = Math.max(given.settleMs, staleMs + MARGIN_MS);
  const rereadMs = part === "reread" ? settleMs : given.rereadMs;
  return settleMs === given.settleMs && rereadMs === given.rereadMs ? undefined : { settleMs, rereadMs };
}

function surveyOf(
  plan: Plan,
  { workload }: Test<unknown>,
  course: Course,
  { project }: TrialContext,
): Survey {
  const { services } = resolveNames(plan, project);
  const { name, nodes } = entryOf(services);
  const listed = workload.operations?.() ?? [];
  return {
    operations: listed.map((each) => ({
      ...sampled(
        each,
        plan.seed,
        undefined,
        workload.isGenerated?.(each.f) ? roomAmong(listed.length) : undefined,
      ),
      isGenerated: workload.isGenerated?.(each.f),
    })),
    reads: workload.exploring?.().reads ?? [],
    idle: idleIn(course, (plan.exploredCase as Case).settleMs),
    polls: pollsIn(course),
    entry: name,
    replicas: nodes.length,
    callers: services.flatMap((each) => (each.dependsOn.length > 0 ? each.nodes.slice(0, 1) : [])),
  };
}
