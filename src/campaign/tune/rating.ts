/** Rates the configurations of one network: which are within the limits, and how each compares with the best. */

import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import { UncheckedPlan } from "../../../core/result/schemas.ts";
import { hitsOf, ineffectiveFaults } from "../../../core/result.ts";
import { whyScriptIsVacuous } from "../../../core/script/step-scope.ts";
import { StoredFinding } from "../../findings/sightings.ts";
import { MARGIN } from "../../metrics/metric.ts";
import { Groups, twoGroups } from "../../metrics/statistics/groups.ts";
import { paretoFront } from "../../metrics/statistics/paired.ts";
import { fewestRequests } from "../../metrics/statistics/percentile.ts";
import { missedShare, SEEDS_FOR_RARE_EVENTS } from "../../metrics/statistics/rare.ts";
import {
  Comparison,
  type Criteria,
  compareFigures,
  fewestSeeds,
  testsAmong,
} from "../../metrics/statistics/ratio.ts";
import { findMetric, isThroughput, kindOf, metricOf, noDataFor } from "../../metrics/table.ts";
import { isDeterministic } from "../../registry.ts";
import { whyIncomplete } from "../scope.ts";
import type { ServerLimit } from "./causes/server-limits.ts";
import { differingPaths, exercisesOf, isExercised, type Runs, seedsAlike } from "./effect.ts";
import { curvesOfAll, limitedFigures, withLeaderChanges } from "./figures.ts";
import { readingsBehind, withIncident } from "./incident.ts";
import { commonest, ErrorCount } from "./load/errors.ts";
import { PooledLatencies } from "./load/latencies.ts";
import { whyRetryIsHidden } from "./load/moving-on.ts";
import { Curves, LoadFigures, meanLoad } from "./load/profile.ts";
import { Exercise } from "./mechanisms.ts";
import { FaultOutages, hasMoreOutages, outagesByFault } from "./outages.ts";
import { Reading } from "./reading.ts";
import { Server } from "./server.ts";
import { FREE_BYTES, freeSizes } from "./sizes.ts";
import { isRepeatable, type Study } from "./study.ts";
import { compared, Figures, figure, isTimedOut, limitText, named, subjectOf } from "./words.ts";

/**
 * `best` has the best mean of the goal among those within the limits. Compared with it, `as good` is equivalent within the
 * study's margin, `worse` is significantly worse, and `undecided` is not shown to be either. `bad` exceeds a limit or had
 * an invalid run, `doubtful` may exceed a limit, had no valid run or is incomplete. `measured` is for a study that is vacuous or has no goal.
 */
export const Standing = z.enum(["best", "as good", "undecided", "worse", "doubtful", "bad", "measured"]);
export type Standing = z.infer<typeof Standing>;

const RatedFields = z.object({
  ...Figures.unwrap().shape,
  network: z.string(),
  setting: z.string(),
  plan: UncheckedPlan,
  /** The system with its version, and its settings in the server's own terms. Missing before release 0.9. */
  server: Server.exactOptional(),
  standing: Standing,
  /** The reason for its standing. */
  reason: z.string(),
  /** Its goal, compared with that of the `best` in its network. */
  comparison: Comparison.exactOptional(),
  /** The metrics other than the goal in which it differs significantly from the `best`. */
  differences: z
    .record(z.string(), z.enum(["better", "worse"]))
    .readonly()
    .exactOptional(),
  /** By metric, the two groups into which its runs fall. Missing if no metric of the study has such groups. */
  groups: z.record(z.string(), Groups).readonly().exactOptional(),
  /** An event that none of its runs has shown may still hit up to this share of all runs. Missing before release 0.9. */
  missedShare: z.number().exactOptional(),
  /** The guarantees that its own settings give up. Missing if there are none, and before release 0.9. */
  givesUp: z.array(z.string()).readonly().exactOptional(),
  /** The kinds of fault that took effect in its runs. */
  faults: z.array(z.string()).readonly().exactOptional(),
  /** The typical and the longest outage of each scheduled fault, and of each kind of random fault. */
  outages: z.array(FaultOutages).readonly().exactOptional(),
  /** The faults whose limit on CPU time or bandwidth was in force, and throttled no node in any run. */
  unreachedLimits: z.array(z.string()).readonly().exactOptional(),
  /** The TTL in seconds that the server granted instead of a shorter one. */
  raisedTtl: z.number().exactOptional(),
  /** Whether it keeps all of the study's limits; missing if there are none, or if the runs do not decide that. */
  keepsLimits: z.boolean().exactOptional(),
  /** The error that most of its unserved requests got, and their number in all runs. */
  commonestError: ErrorCount.exactOptional(),
  /** If more seeds would not decide that comparison, this says why. */
  obstacle: z.string().exactOptional(),
  /** Set if its runs have left out something that a pass requires, such as a fault. The study then does not pass. */
  incomplete: z.string().exactOptional(),
  /** Its first run that broke a guarantee: the directory, the report, and the command that repeats it. */
  stored: StoredFinding.exactOptional(),
  /** No other setting in this network is better by the goal or a limit without being worse by another. */
  pareto: z.boolean(),
  /** Whether the mechanisms of the varied settings ran in any of its runs. Missing before release 0.9. */
  mechanisms: z.array(Exercise).readonly().exactOptional(),
  /** How the load went, and what the page draws. Both are means over the runs. */
  load: LoadFigures.exactOptional(),
  curves: Curves.exactOptional(),
  readings: z.array(Reading).readonly(),
});
export interface Rated extends Readonly<z.infer<typeof RatedFields>> {}
export const Rated: z.ZodType<Rated> = RatedFields;

export type Measurement = Runs & {
  readonly plan: PlanInput;
  /** How many seeds it was to run; by default the study's. */
  readonly planned?: number;
  /** How many more of its runs have finished, whose seeds the other configurations had no time for. */
  readonly spare?: number;
};
type Figured = Measurement & Figures;
type Rating = Pick<Rated, "standing" | "reason" | "comparison" | "obstacle" | "keepsLimits">;

/** A vacuous study ranks nothing, but still says which configurations break a limit or a guarantee. */
export function rate(
  study: Study,
  measured: readonly Measurement[],
  isVacuous: boolean,
  needsInterval = (_metric: string): boolean => true,
): Rated[] {
  const all = measured.map((each) => ({
    ...each,
    ...withIncident(study, limitedFigures(study, each.readings, needsInterval), each.readings, needsInterval),
  }));
  const { goal } = study;
  const axes = decisive(study);
  const front = paretoFront(all.map((each) => axes.map((metric) => cost(metric, each))));
  const standings = goal === undefined || isVacuous ? undefined : standingsBy(goal, study, all);
  const best = all.find((_, i) => standings?.[i]?.standing === "best");
  return all.map((each, i) => {
    const { network, setting, plan, readings, figures, lowerBounds = [], upperBounds, duringFaults } = each;
    const byLimits = flaw(study, each) ?? (isVacuous ? MEASURED : withinLimits(study, each, all));
    const { keepsLimits } = byLimits;
    const rating = standings?.[i] ?? byLimits;
    const violation = violationIn(each);
    const groups = groupsIn(study, readings).filter(([metric]) => !isBound(metric, each));
    const incomplete = violation ? undefined : whyUntested(each);
    const load = meanLoad(readings.flatMap((reading) => reading.load ?? []));
    const [commonestError] = commonest(readings.flatMap(({ errors = [] }) => errors));
    const outages = outagesByFault(readings.flatMap((reading) => reading.outages ?? []));
    const hits = readings.flatMap(({ faults = [] }) => faults.filter((count) => hitsOf(count) > 0));
    const unreachedLimits = unreachedIn(readings).filter((name) => !hits.some(({ fault }) => fault === name));
    const mechanisms = exercisesOf(study, readings);
    const raisedTtl = readings.find((reading) => reading.raisedTtl)?.raisedTtl;
    // Which later runs were stored too depends on the number of jobs and shards.
    const isShown = (reading: Reading): boolean =>
      reading === readings[0] || reading === violation || !isRepeatable(plan);
    return {
      network,
      setting,
      plan,
      ...(readings[0]?.server && { server: readings[0].server }),
      figures,
      ...(lowerBounds.length > 0 && { lowerBounds }),
      ...(upperBounds && { upperBounds }),
      ...(duringFaults && { duringFaults }),
      ...rating,
      ...(keepsLimits !== undefined && { keepsLimits }),
      ...(groups.length > 0 && { groups: Object.fromEntries(groups) }),
      missedShare: missedShare(readings.length),
      ...(unreachedLimits.length > 0 && { unreachedLimits }),
      ...(raisedTtl !== undefined && { raisedTtl }),
      ...(best && best !== each && { differences: differencesOf(study, each, best, all.length) }),
      ...(readings.every(({ faults }) => faults) && { faults: [...new Set(hits.map(({ fault }) => fault))] }),
      ...(outages.length > 0 && { outages }),
      ...(mechanisms.length > 0 && { mechanisms }),
      ...(commonestError && { commonestError }),
      ...(incomplete !== undefined && { incomplete }),
      ...(violation?.stored && { stored: violation.stored }),
      pareto: axes.length > 0 && front[i] === true && rating.standing !== "bad" && !isVacuous && !incomplete,
      ...(load && { load, curves: curvesOfAll(readings) }),
      readings: readings.map((reading) => {
        const { seed, samples, validity, summary, stored, capacity, outages, isLate, serverLimit } = reading;
        const report = stored && isShown(reading) && { report: stored.report };
        return {
          ...report,
          seed,
          samples,
          validity,
          summary,
          ...(capacity && { capacity }),
          ...(outages && { outages }),
          ...(isLate && { isLate }),
          ...(serverLimit && { serverLimit }),
        };
      }),
    };
  });
}

/** Counts of events are left out, since any two counts would form two groups. */
function groupsIn({ metrics }: Study, readings: readonly Reading[]): (readonly [string, Groups])[] {
  return metrics.flatMap((metric) => {
    const { unit, compared } = findMetric(metric) ?? {};
    if (!["s", "ms", "/s"].includes(unit ?? "") && compared === undefined) return [];
    const values = readings.flatMap(({ seed, samples: { [metric]: own } }) =>
      own ? { seed, value: own.value } : [],
    );
    const groups = twoGroups(values, compared?.notable);
    return groups ? [[metric, groups] as const] : [];
  });
}

/** Adds `keepsLimits`, which releases up to 0.7.0 did not store. */
export function withLimitsChecked(study: Study, all: readonly Rated[]): Rated[] {
  return all.map((each) => {
    const { keepsLimits } = flaw(study, each) ?? withinLimits(study, each, all);
    return keepsLimits === undefined || each.standing === "doubtful" ? each : { ...each, keepsLimits };
  });
}

/** Without a goal, any metric may make the answer, so all of them share the level of significance. */
function criteriaOf(
  { margin, addsSeeds, goal, metrics }: Study,
  metric: string,
  configurations: number,
): Criteria {
  const tests = testsAmong(configurations, goal === undefined ? metrics.length : 1);
  const { better } = metricOf(metric);
  return { better, margin, configurations, tests, ignoresSmallDifferences: true, looksOnce: !addsSeeds };
}

/** Together, these comparisons get half of the goal's level of significance. */
function differencesOf(
  study: Study,
  own: Figured,
  best: Figured,
  count: number,
): NonNullable<Rated["differences"]> {
  const others = withLeaderChanges(study.metrics).filter((metric) => metric !== study.goal);
  const tests = 2 * others.length * testsAmong(count);
  return Object.fromEntries(
    others.flatMap((metric) => {
      if (isOrderUnknown(metric, own, best)) return [];
      const criteria = { ...criteriaOf(study, metric, count), tests };
      const { verdict } = compareFigures(metricOf(metric), own, best, criteria);
      return verdict === "better" || verdict === "worse" ? [[metric, verdict]] : [];
    }),
  );
}

/** Whether a figure is missing, or the smaller figure is only a lower bound that may really be the greater one. */
export function isOrderUnknown(metric: string, own: Figures, other: Figures): boolean {
  const [mine, theirs] = [own, other].map(({ figures }) => figures[metric]?.value);
  if (mine === undefined || theirs === undefined) return true;
  const smaller = mine > theirs ? other : own;
  return isBound(metric, smaller) && mostOf(metric, smaller) >= Math.max(mine, theirs);
}

function isBound(metric: string, { lowerBounds }: Figures): boolean {
  return lowerBounds?.includes(metric) === true;
}

/** The most that a figure can truly be. */
function mostOf(metric: string, own: Figures): number {
  return (isBound(metric, own) ? own.upperBounds?.[metric] : own.figures[metric]?.value) ?? Infinity;
}

/** Whether it depends on where two figures lie between their bounds that one exceeds the other by the margin. */
function isBlurred(metric: string, { margin }: Study, own: Figures, other: Figures): boolean {
  const leastOf = ({ figures }: Figures): number => figures[metric]?.value ?? 0;
  const factor = 1 + margin / 100;
  const mayExceed = (a: Figures, b: Figures): boolean =>
    mostOf(metric, a) > factor * leastOf(b) && leastOf(a) <= factor * mostOf(metric, b);
  return mayExceed(own, other) || mayExceed(other, own);
}

/** `count` is the number of configurations that compete. */
export function compareBy(
  goal: string,
  study: Study,
  own: Figured,
  best: Figured,
  count: number,
): Comparison {
  const metric = metricOf(goal);
  const comparison = compareFigures(metric, own, best, criteriaOf(study, goal, count));
  const lack = comparison.seedsNeeded && lackOfRequests(study, goal, best);
  if (lack) {
    const seeds = Math.ceil((best.readings.length * lack.needed) / lack.made);
    return { ...comparison, seedsNeeded: Math.max(comparison.seedsNeeded ?? 0, seeds) };
  }
  const isNil = (each: Figured): boolean =>
    cost(goal, each) === 0 && each.readings.length >= fewestSeeds(count);
  return metric.better === "less" && isNil(own) && isNil(best)
    ? { ...comparison, verdict: "equivalent" }
    : comparison;
}

/** The figure as something that should be small; Infinity without data. No configuration gains by what it has not seen. */
function cost(metric: string, { figures, upperBounds }: Figures): number {
  const mean = upperBounds?.[metric] ?? figures[metric]?.value;
  if (mean === undefined) return Number.POSITIVE_INFINITY;
  return metricOf(metric).better === "less" ? mean : -mean;
}

function standingsBy(goal: string, study: Study, all: readonly Figured[]): Rating[] {
  const within = all.filter((each) => flaw(study, each) === undefined);
  const flaws = all.map(
    (each) =>
      flaw(study, each) ?? gainByFailing(goal, study, each, within) ?? gainByMoreOutages(goal, each, within),
  );
  const sound = all.filter((_, i) => flaws[i] === undefined);
  const order = [...withLeaderChanges([goal]), ...study.metrics];
  const [best] = sound.toSorted(
    (a, b) => order.map((metric) => cost(metric, a) - cost(metric, b)).find(Boolean) ?? 0,
  );
  return all.map((each, i): Rating => {
    const flawed = flaws[i];
    if (best === undefined || each.figures[goal] === undefined) return flawed as Rating;
    if (each === best) return { standing: "best", reason: named(goal, each) };
    const comparison = compareBy(goal, study, each, best, all.length);
    const obstacle = obstacleTo(comparison, goal, study, each, best);
    if (obstacle === undefined)
      return {
        standing: STANDINGS[comparison.verdict],
        reason: compared(study, comparison, each, best),
        ...flawed,
        comparison,
      };
    const { ratio, confidence } = comparison;
    const open: Comparison = { verdict: "undecided", ratio, confidence };
    return {
      standing: "undecided",
      reason: compared(study, open, each, best),
      ...flawed,
      comparison: open,
      obstacle,
    };
  });
}

/** A configuration that fails this share of its requests more than another does not simply win on latency. */
const MORE_FAILURES = 0.05;

/** A system can make its responses fast by failing requests. A limit on `unserved` says how much of that is acceptable. */
function gainByFailing(
  goal: string,
  { limits }: Study,
  own: Figured,
  others: readonly Figured[],
): Rating | undefined {
  if (!metricOf(goal).percentile || Object.keys(limits).some((name) => name.startsWith("unserved")))
    return undefined;
  const failing = ({ readings }: Figured): number =>
    readings.reduce((sum, { load }) => sum + (load ? load.lost + load.rejected : 0), 0) / readings.length;
  const bound = 1 + MARGIN.simulated / 100;
  const other = others.find(
    (each) => failing(own) > failing(each) + MORE_FAILURES && cost(goal, own) < bound * cost(goal, each),
  );
  if (other === undefined) return undefined;
  const [more, fewer] = [own, other].map((each) => figure(100 * failing(each)));
  const reason = `it fails ${more}% of its requests, against ${fewer}% for ${other.setting}; if that is acceptable, set a limit on unserved`;
  return { standing: "doubtful", reason };
}

/** The mean outage leaves harmless faults out, so a configuration can lower it by turning those into short outages. */
function gainByMoreOutages(goal: string, own: Figured, others: readonly Figured[]): Rating | undefined {
  if (!metricOf(goal).isMeanOfOutages) return undefined;
  const bound = 1 + MARGIN.simulated / 100;
  const other = others.find(
    (each) => cost(goal, own) < bound * cost(goal, each) && hasMoreOutages(own.readings, each.readings),
  );
  const reason = `more faults interrupt it than ${other?.setting}, and it is down for longer in all`;
  return other && { standing: "doubtful", reason };
}

/** Only a configuration with a flaw can be better than the best, and the flaw then gives its standing. */
const STANDINGS = {
  better: "undecided",
  worse: "worse",
  equivalent: "as good",
  undecided: "undecided",
} as const;

/** Every run exercises these settings, since Faultline itself applies them. */
const ALWAYS_EXERCISED =
  /^(system|nodes|workload|workloadOptions|client|rate|concurrency|duration|faults|regions|cpuLimit|bandwidthLimit|valueSize|initialData|initialKeys)(\.|$)/;

const SAME_RUN = "both had the very same run";

/** Why the statistics of a comparison do not mean what they say; undefined if they do. */
function obstacleTo(
  { verdict }: Comparison,
  goal: string,
  study: Study,
  own: Figured,
  best: Figured,
): string | undefined {
  const isNear =
    Math.abs(cost(goal, own) - cost(goal, best)) <= (Math.abs(cost(goal, best)) * study.margin) / 100;
  if ((verdict === "equivalent" || isNear) && freeSizes([own, best]).length > 0) return FREE_BYTES;
  const [alike, seeds] = [seedsAlike(own, best), Math.min(own.readings.length, best.readings.length)];
  if (alike === seeds || (verdict === "equivalent" && 2 * alike > seeds))
    return `${SAME_RUN} with ${alike} of ${seeds} seeds, so the runs do not exercise the difference between them`;
  const variesRetry = differingPaths(study, [own.setting, best.setting]).some((path) =>
    /^retry\b/.test(path),
  );
  const load = meanLoad(own.readings.flatMap((reading) => reading.load ?? []));
  const hidden = variesRetry && load && whyRetryIsHidden(goal, { ...own, load });
  if ((verdict === "equivalent" || isNear) && hidden) return hidden;
  const [isOwnBound, isBestBound] = [own, best].map(({ lowerBounds }) => lowerBounds?.includes(goal));
  if (isOwnBound && own.readings.some(({ samples }) => samples[goal]?.isCongested))
    return `the requests of ${own.setting} waited until they timed out, so its capacity is unknown`;
  if (isThroughput(goal) && (isOwnBound || (isBestBound && verdict === "equivalent")))
    return own.readings.some(({ capacity }) => capacity)
      ? "the load could not be raised until they fell behind"
      : "both kept up with the fixed rate, so the study measured only the offered load";
  const isBestOpen = mostOf(goal, best) === Infinity;
  const isOwnOpen = mostOf(goal, own) === Infinity;
  const isHidden = isBestOpen || (isOwnOpen ? verdict === "equivalent" : isBlurred(goal, study, own, best));
  if (!isThroughput(goal) && isHidden) {
    const bounded = isBestOpen || !isOwnBound ? best : own;
    const blindSpot = blindSpotOf(goal, bounded);
    if (blindSpot) return `with ${bounded.setting}, ${blindSpot}`;
    return isTimedOut(goal, bounded)
      ? `so many requests failed or timed out that the ${goal} could not be measured`
      : `with ${bounded.setting}, the requests give only ${bounded.upperBounds?.[goal] === undefined ? "a lower bound" : "bounds"} of the ${subjectOf(goal)}`;
  }
  if (verdict !== "equivalent" || isDeterministic(own.plan)) return undefined;
  const unproven = differingPaths(study, [own.setting, best.setting]).filter(
    (path) =>
      !ALWAYS_EXERCISED.test(path) && ![own, best].every(({ readings }) => isExercised(path, readings)),
  );
  const criteria = {
    margin: study.margin,
    configurations: 2,
    tests: 2 * study.metrics.length,
    looksOnce: !study.addsSeeds,
  };
  const hasEffect = study.metrics.some((metric) => {
    const other = compareFigures(metricOf(metric), own, best, { ...criteria, better: "less" });
    return other.verdict === "better" || other.verdict === "worse";
  });
  return unproven.length === 0 || hasEffect
    ? undefined
    : `their ${goal} is within ${study.margin}%, but on real nodes Faultline cannot tell whether any run exercised ${unproven.join(" or ")}`;
}

function blindSpotOf(metric: string, { readings }: Measurement): string | undefined {
  return readings.map(({ samples }) => samples[metric]?.blindSpot).find(Boolean);
}

/** Its first run that broke a guarantee, or else the first that is invalid for lack of space. */
export function violationIn({ readings }: Pick<Rated, "readings">): Reading | undefined {
  const invalid = readings.filter(({ validity }) => validity === "invalid");
  return invalid.find(({ serverLimit }) => serverLimit === undefined) ?? invalid[0];
}

/** The limit of the server that rules it out, unless it has broken a guarantee too. */
export function serverLimitIn(own: Pick<Rated, "readings">): ServerLimit | undefined {
  const telling = violationIn(own) ?? (isUnchecked(own) ? own.readings[0] : undefined);
  return telling?.serverLimit;
}

function unreachedIn(readings: readonly Reading[]): string[] {
  return [...new Set(readings.flatMap(({ unreachedLimits = [] }) => unreachedLimits))];
}

/** The rules by which a test of a suite is vacuous. A configuration that is spared a fault would win by that. */
function whyUntested({ plan, readings }: Measurement): string | undefined {
  const unreached = unreachedIn(readings);
  const needsEffect = (fault: string): boolean => !unreached.includes(fault);
  const runs = readings.flatMap(({ faults, missedSteps }) =>
    faults ? { faults: faults.filter(({ fault }) => needsEffect(fault)), missedSteps } : [],
  );
  const asked = { ...plan, ...(plan.faults && { faults: plan.faults.filter(needsEffect) }) };
  const ineffective = ineffectiveFaults(runs, asked).join(", ");
  return (
    whyIncomplete(readings) ??
    (ineffective ? (whyScriptIsVacuous(runs, asked) ?? `${ineffective} never took effect`) : undefined)
  );
}

/** Why a candidate is ruled out, whatever the others do. */
function flaw({ limits, goal }: Study, candidate: Figured): Rating | undefined {
  const broken = violationIn(candidate);
  const reached = serverLimitIn(candidate);
  if (reached !== undefined)
    return {
      standing: "bad",
      reason: broken
        ? `out of space with seed ${broken.seed}, and refused writes from then on: ${reached.error}`
        : `the server refused requests for their size: ${reached.error}`,
    };
  if (broken !== undefined)
    return {
      standing: "bad",
      reason: `invalid with seed ${broken.seed}: ${broken.headline ?? broken.summary}`,
    };
  const incomplete = whyUntested(candidate);
  if (incomplete !== undefined) return { standing: "doubtful", reason: incomplete };
  if (goal !== undefined && candidate.figures[goal] === undefined)
    return { standing: "bad", reason: noDataFor(goal) };
  let doubt: Rating | undefined = candidate.readings.some(({ validity }) => validity === "valid")
    ? undefined
    : { standing: "doubtful", reason: `no run could be checked: ${candidate.readings[0]?.summary}` };
  for (const metric of decisive({ limits, goal })) {
    const blind = candidate.readings.find(
      ({ validity, samples, isLate }) => validity === "unknown" && !isLate && !(metric in samples),
    );
    if (blind)
      doubt ??= {
        standing: "doubtful",
        reason: `seed ${blind.seed} has no data for ${metric}: ${blind.summary}`,
      };
  }
  for (const [metric, limit] of Object.entries(limits)) {
    const known = candidate.figures[metric];
    if (known === undefined) return { standing: "doubtful", reason: noDataFor(metric) };
    const { better } = metricOf(metric);
    const [least, most] = better === "less" ? [known.low, known.value] : [-known.high, -known.value];
    const bound = better === "less" ? limit : -limit;
    const against = `${named(metric, candidate)}, ${better === "less" ? "above" : "below"} the limit of ${limitText(metric, limit)}`;
    // A lower bound shows neither that a maximum is kept, nor that a minimum is missed.
    const isBounded = (candidate.upperBounds?.[metric] ?? Infinity) <= limit;
    if (candidate.lowerBounds?.includes(metric) && !isBounded && most > bound === (better === "more"))
      doubt ??= {
        standing: "doubtful",
        reason: [
          `${named(metric, candidate)}, which may not keep the limit of ${limitText(metric, limit)}`,
          blindSpotOf(metric, candidate) ?? [],
        ]
          .flat()
          .join(", since "),
      };
    // No further run brings a mean back to 0.
    else if (least > bound || (bound === 0 && most > 0))
      return { standing: "bad", reason: against, keepsLimits: false };
    else if (most > bound) doubt ??= { standing: "doubtful", reason: `${against}, but not significantly` };
    else if (better === "less" && metricOf(metric).ofRequests && isBehind(candidate))
      doubt ??= {
        standing: "doubtful",
        reason: `${named(metric, candidate)}, but it fell behind the load, so a longer run may break the limit of ${limitText(metric, limit)}`,
      };
  }
  return doubt;
}

function isBehind({ readings }: Measurement): boolean {
  return meanLoad(readings.flatMap(({ load }) => load ?? []))?.isBehind === true;
}

const MEASURED: Rating = { standing: "measured", reason: "" };

/** The rating of a candidate without a flaw, by the limits alone. */
function withinLimits(study: Study, own: Figured, all: readonly Figured[]): Rating {
  const metrics = Object.keys(study.limits);
  if (metrics.length === 0) return MEASURED;
  const within = (metric: string): string =>
    `${named(metric, own)}, within the limit of ${limitText(metric, study.limits[metric] as number)}`;
  const reason = metrics.map(within).join("; ");
  if (all.some((other) => freeSizes([own, other]).length > 0))
    return { standing: "undecided", reason: `${reason}, but ${FREE_BYTES}`, obstacle: FREE_BYTES };
  const [open] = unprovenLimits(study, own);
  if (open === undefined) return { standing: "measured", reason, keepsLimits: true };
  const lack = lackOfRequests(study, open, own);
  const duration = own.duringFaults?.includes(open) ? "duration of the faults" : "duration";
  const doubt = lack
    ? `${lack.made} requests are too few for that percentile, which takes ${lack.needed}; raise the rate, the ${duration} or the seeds`
    : restsOnAbsence(study, open, own)
      ? "the runs cannot rule out rare events"
      : (own.upperBounds?.[open] ?? own.figures[open]?.value) === 0
        ? `${own.readings.length} runs are too few to show that; it takes ${SEEDS_FOR_RARE_EVENTS} (--trials)`
        : "not significantly";
  return { standing: "undecided", reason: `${within(open)}, but ${doubt}` };
}

/** For a percentile, the requests that a configuration has made and those that an upper bound takes, if it has too few. */
function lackOfRequests(
  study: Study,
  metric: string,
  own: Figured,
): { made: number; needed: number } | undefined {
  const { percentile } = metricOf(metric);
  const readings = readingsBehind(study, metric, own);
  if (percentile === undefined || readings.some(({ latencies }) => !latencies)) return undefined;
  const runs = readings.map(({ latencies = {} }) => latencies);
  const pool = new PooledLatencies(runs, kindOf(metric));
  const [made, needed] = [pool.requests, fewestRequests(percentile)];
  return made < needed ? { made, needed } : undefined;
}

/** The limited metrics whose intervals reach beyond their limits. No number of runs proves a maximum of 0. */
export function unprovenLimits({ limits }: Study, { figures }: Figures): string[] {
  return Object.entries(limits).flatMap(([metric, limit]) => {
    const { low = 0, high = Infinity } = figures[metric] ?? {};
    return (metricOf(metric).better === "less" ? high <= limit && limit > 0 : low >= limit) ? [] : metric;
  });
}

/** Whether its limits are unproven only because they are on events that none of its runs has shown. */
export function isUnseen(study: Study, own: Rated): boolean {
  const open = unprovenLimits(study, own);
  return (
    !["bad", "doubtful"].includes(own.standing) &&
    own.obstacle !== FREE_BYTES &&
    open.length > 0 &&
    open.every((metric) => restsOnAbsence(study, metric, own))
  );
}

/** Whether no run has shown an event, and the limit is 0, a rate of such events, or below what the runs rule out. Any other limit just needs more runs. */
function restsOnAbsence(
  { limits }: Study,
  metric: string,
  { figures, readings, lowerBounds }: Figured,
): boolean {
  const { better, unit } = metricOf(metric);
  const isOfManyRuns = readings.length >= SEEDS_FOR_RARE_EVENTS && !lowerBounds?.includes(metric);
  return (
    figures[metric]?.value === 0 &&
    better === "less" &&
    (limits[metric] === 0 || unit === "/h" || unit === "/M" || isOfManyRuns)
  );
}

/** The goal and the limited metrics. */
export function decisive({ goal, limits }: Pick<Study, "goal" | "limits">): readonly string[] {
  return [...new Set([...(goal === undefined ? [] : [goal]), ...Object.keys(limits)])];
}

/** Whether the runs leave open that it should be chosen instead of the best. */
export function isOpen({ standing, comparison }: Rated): boolean {
  const mayWin = comparison?.verdict === "better" || comparison?.verdict === "undecided";
  return mayWin && standing !== "bad";
}

/** Whether it is undecided only for lack of seeds, and its goal was measured within the margin of the best. */
export function isClose({ margin }: Study, { standing, comparison, obstacle }: Rated): boolean {
  const ratio = comparison?.ratio.value ?? Number.NaN;
  return standing === "undecided" && obstacle === undefined && Math.max(ratio, 1 / ratio) < 1 + margin / 100;
}

/** Whether it ran like the best configuration, so that no number of seeds could tell the two apart. */
export function isTwin({ standing, comparison, obstacle }: Rated): boolean {
  const isEqual = [1, Number.NaN].includes(comparison?.ratio.value ?? 0);
  return standing === "undecided" && isEqual && obstacle?.startsWith(SAME_RUN) === true;
}

/** The best mean may be luck while a comparison is open. Twins that beat another configuration share the first place. */
function shownStanding(own: Rated, rated: readonly Rated[]): Standing {
  const all = rated.filter(({ network }) => network === own.network);
  const open = all.filter(isOpen);
  if (open.every(isTwin) && all.some(hasLost)) return isTwin(own) ? "as good" : own.standing;
  return own.standing === "best" && open.length > 0 ? "undecided" : own.standing;
}

export function hasLost({ standing }: Rated): boolean {
  return standing === "worse" || standing === "bad";
}

/** The standing as users read it. */
export function label(own: Rated, all: readonly Rated[]): string {
  const [standing, { network, keepsLimits }] = [shownStanding(own, all), own];
  if (standing === "measured" && keepsLimits) return "good";
  const others = all.filter((each) => each.network === network && each.standing !== "best");
  const isTie =
    others.length > 0 &&
    others.every(
      (each) => each.standing === "as good" && !Object.values(each.differences ?? {}).includes("worse"),
    );
  return standing === "as good" || (standing === "best" && isTie) ? "equivalent" : standing;
}

/** The goal, or else the first metric that has data. Limited metrics come first. */
export function leading({ goal, limits, metrics }: Study, rated: readonly Rated[]): string | undefined {
  return (
    goal ??
    [...Object.keys(limits), ...metrics].find((metric) =>
      rated.some(({ figures }) => figures[metric] !== undefined),
    )
  );
}

/** From the best configuration to the worst by one metric; those without data come last. */
export function ranked(metric: string, rated: readonly Rated[]): readonly Rated[] {
  return rated.toSorted((a, b) => cost(metric, a) - cost(metric, b) || 0);
}

/** Whether none of its runs has reached a verdict. */
export function isUnchecked({ readings }: Pick<Rated, "readings">): boolean {
  return readings.every(({ validity }) => validity === "unknown");
}
