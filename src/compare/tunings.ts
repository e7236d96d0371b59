/** Two tunings, as `faultline tune --json` writes them: the figures of each setting in each network. */

import { groupBy } from "../../core/history/group.ts";
import type { Scope } from "../../core/scope.ts";
import type { Interval } from "../../core/statistics.ts";
import { counted } from "../../reports/html/format.ts";
import { Conclusion } from "../campaign/tune/conclusion.ts";
import type { Rated } from "../campaign/tune/rating/rated.ts";
import { label } from "../campaign/tune/rating/standing.ts";
import { isTimedOut } from "../campaign/tune/words.ts";
import { isMuchHigher, MARGIN, type Metric } from "../metrics/metric.ts";
import { fewestPairs, interval } from "../metrics/statistics/paired.ts";
import { type Pairable, paired } from "../metrics/statistics/pairs.ts";
import { compare, criteriaFor, type Pair, shownRatio } from "../metrics/statistics/ratio.ts";
import { COMPARED, findMetric, kindOf, possible } from "../metrics/table.ts";
import { movement, nounOf } from "../metrics/words.ts";
import { isDeterministic } from "../registry.ts";
import { declarePlan } from "../store/masks.ts";
import { parseStored } from "../store/stored-json.ts";
import { boundsIn, mostOf, timedOutIn } from "./bounds.ts";
import { type Difference, namesIn, type Section, type Standing, scopeOfBoth } from "./comparison.ts";
import { differingSettings, SETTINGS } from "./settings.ts";

export type Tuning = Pick<Conclusion, "study" | "rated" | "methods">;

/** What both tunings are compared by, so that a change of the study alone makes neither worse. */
interface Yardstick {
  /** The goals of both studies. If neither has one, every metric is a goal. */
  readonly goals: readonly string[];
  /** Those of B, and those that only A has. */
  readonly limits: ReadonlyMap<string, number>;
  /** The metrics that B tried to measure. */
  readonly asked: readonly string[];
  readonly margin: number;
  /** How many goals are compared in all configurations together. */
  readonly tests: number;
  readonly looksOnce: boolean;
  /** Whether both releases have measured a metric by the same method. */
  hasOneMethod(metric: string): boolean;
}

/** A goal that is worse by this factor leaves a doubt, however much its seeds vary. */
const LARGE = 1.5;
/** With fewer seeds, the intervals of one of many figures may be apart by luck. */
const FEWEST_APART = 5;

/** Throws UsageError that begins with `source`. */
export function parseTuning(value: unknown, source: string): Tuning {
  return parseStored(Conclusion, value, source);
}

/** A setting is worse if it violates a limit or a guarantee that it kept, or if a figure is worse. */
export function compareTunings(a: Tuning, b: Tuning): readonly Section[] {
  const [before, after, yardstick] = [named(a), named(b), yardstickOf(a, b)];
  const configurations = namesIn(before.keys(), after.keys()).map((name) => ({
    title: name,
    differences: differences(before.get(name), after.get(name), yardstick, standingOf(name, a, b)),
  }));
  return [...configurations, { title: SETTINGS, differences: settings(a, b) }];
}

/** The JSON keeps the stored standings, and a reader gets the words of `tune`. */
function standingOf(name: string, ...sides: readonly [Tuning, Tuning]): Difference {
  const [a, b] = sides.map((side) => named(side).get(name));
  const labels = { a: a ? label(a, sides[0].rated) : "", b: b ? label(b, sides[1].rated) : "" };
  const standing = labels.a === labels.b ? "same" : "other";
  return { name: "standing", a: a?.standing ?? "", b: b?.standing ?? "", standing, labels };
}

/** A difference that all common configurations have is named once, and any other with its configuration. */
function settings(a: Tuning, b: Tuning): readonly Difference[] {
  const after = named(b);
  const each = [...named(a)].flatMap(([where, { plan }]) => {
    const other = after.get(where)?.plan;
    if (plan === undefined || other === undefined) return [];
    for (const each of [plan, other]) declarePlan(each);
    return [differingSettings(plan, other).map((row) => ({ where, row }))];
  });
  return [...groupBy(each.flat(), ({ row }) => JSON.stringify(row)).values()].flatMap((same) =>
    same.length === each.length
      ? same[0].row
      : same.map(({ where, row }) => ({ ...row, name: `${row.name} (${where})` })),
  );
}

/** A configuration that both have counts as checked only if a guarantee, a goal or a limit could be compared. */
export function scopeOfTunings(a: Tuning, b: Tuning): Scope {
  const [before, after, yardstick] = [named(a), named(b), yardstickOf(a, b)];
  const omitted = [...before].flatMap(([what, x]) => {
    const y = after.get(what);
    const why = y && whyOmitted(x, y, yardstick);
    return why ? [{ what, why }] : [];
  });
  const compared = (side: typeof before): string[] =>
    [...side.keys()].filter((name) => omitted.every(({ what }) => what !== name));
  const scope = scopeOfBoth("configuration", compared(before), compared(after));
  return { ...scope, notCompared: [...omitted, ...scope.notCompared] };
}

function named({ rated }: Tuning): ReadonlyMap<string, Rated> {
  return new Map(rated.map((each) => [`${each.setting}, ${each.network}`, each]));
}

function yardstickOf(a: Tuning, b: Tuning): Yardstick {
  const measured = ({ study, rated }: Tuning): string[] =>
    rated
      .flatMap(({ figures }) => Object.keys(figures))
      .filter((name) => study.metrics?.includes(name) ?? true);
  const stated = [b.study.goal ?? [], a.study.goal ?? []].flat();
  const goals = namesIn(stated.length > 0 ? stated : measured(a), []);
  const after = named(b);
  const [x, y] = [a, b].map(({ methods }) => methods);
  const shared = [...named(a).keys()].filter((name) => after.has(name));
  return {
    goals,
    limits: new Map(Object.entries({ ...a.study.limits, ...b.study.limits })),
    asked: b.study.metrics ?? [],
    margin: b.study.margin,
    tests: Math.max(2, shared.length * goals.length),
    looksOnce: !a.study.addsSeeds && !b.study.addsSeeds,
    hasOneMethod: (metric) => x?.[metric] === y?.[metric],
  };
}

function validityOf({ readings }: Rated): "valid" | "invalid" | "unknown" {
  if (readings.some(({ validity }) => validity === "invalid")) return "invalid";
  return readings.length > 0 && readings.every(({ validity }) => validity !== "valid") ? "unknown" : "valid";
}

function whyOmitted(a: Rated, b: Rated, { goals, limits }: Yardstick): string | undefined {
  const [x, y] = [validityOf(a), validityOf(b)];
  if (y === "unknown") return "no run could be checked in B";
  if (x === "invalid" || y === "invalid") return x === y ? "broke a guarantee in both" : undefined;
  const isShared = (metric: string): boolean => Boolean(figureOf(a, metric) && figureOf(b, metric));
  return [...goals, ...limits.keys()].some(isShared) ? undefined : "no goal or limit was measured in both";
}

function figureOf(rated: Rated | undefined, metric: string): Interval | undefined {
  const values = rated?.readings.flatMap(({ samples }) => samples[metric]?.value ?? []) ?? [];
  const figure = rated?.figures[metric] ?? (values.length > 0 ? interval(values) : undefined);
  return figure && possible(metric, figure);
}

/** The most that a figure can be, if it is only a lower bound. */
function upperBoundIn(rated: Rated | undefined, metric: string): number | undefined {
  if (rated === undefined) return undefined;
  if (metric in rated.figures)
    return rated.lowerBounds?.includes(metric) ? (rated.upperBounds?.[metric] ?? Infinity) : undefined;
  return rated.readings.some(({ samples }) => samples[metric]?.isUnfinished) ? Infinity : undefined;
}

/** A row with bounds keeps its standing only if that holds for every value within them. */
function withinBounds(whole: Difference, { goals, limits, margin }: Yardstick): Difference {
  const { change: _, doubt, ...row } = whole;
  const { name, a, b, bounds, standing } = row;
  if (bounds === undefined || typeof a !== "object" || typeof b !== "object") return whole;
  const [mostA, mostB] = [mostOf(row, "a"), mostOf(row, "b")];
  const isRanked = standing === "worse" || standing === "better";
  if (isRanked && (b.value > mostA || a.value > mostB)) return row;
  const isAlike = a.value === b.value && mostA === mostB;
  const mayRise = findMetric(name)?.better === "less" && mostB > a.value * (1 + margin / 100);
  const keepsLimit = !goals.includes(name) && mostB <= (limits.get(name) ?? Infinity);
  const isOpen = standing === "worse" || doubt !== undefined || (mayRise && !isAlike && !keepsLimit);
  return {
    ...row,
    standing: "same",
    ...(isOpen && { doubt: `the ${nounOf(name)} may be worse in B, but the runs give only bounds for it` }),
  };
}

/** A figure that the study has reported is a percentile of all runs together. */
function timedOutShare(rated: Rated | undefined, metric: string): number {
  if (rated === undefined || findMetric(metric)?.percentile === undefined) return 0;
  if (metric in rated.figures) return Number(isTimedOut(metric, rated));
  const all = rated.readings.flatMap(({ samples }) => samples[metric] ?? []);
  return all.filter(({ isUnfinished }) => isUnfinished).length / Math.max(1, all.length);
}

function differences(
  a: Rated | undefined,
  b: Rated | undefined,
  yardstick: Yardstick,
  standing: Difference,
): Difference[] {
  const [x = "", y = ""] = [a, b].map((rated) => rated && validityOf(rated));
  // What was measured while a guarantee was broken is no baseline, and no result.
  const isSound = a && b && x !== "invalid" && y !== "invalid";
  const common = COMPARED.flatMap(({ name }) => (isSound && pairsOf(name, a, b).length > 0 ? name : []));
  const names = namesIn(Object.keys({ ...a?.figures, ...b?.figures }), common);
  const isNamed = (name: string): boolean => [...yardstick.asked, ...yardstick.goals].includes(name);
  const figures = names
    .filter((name) => kindOf(name) === undefined || isNamed(name))
    .map((name): Difference => {
      const [before, after] = [figureOf(a, name), figureOf(b, name)];
      const pairs = a && b ? pairsOf(name, a, b) : [];
      const standing = before && after && areApart(before, after, pairs) ? "other" : "same";
      const metric = findMetric(name);
      const assessment = isSound && metric ? assessed(metric, a, b, yardstick) : {};
      const beside = isSound && before && after ? besideGoal(name, [a, b], before, after, yardstick) : {};
      const decisive = assessment.standing === "worse" ? {} : beside;
      const cutOff = timedOutIn((side) => timedOutShare(side === "a" ? a : b, name));
      const row = {
        name,
        a: before ?? "",
        b: after ?? "",
        standing,
        ...cutOff,
        ...boundsIn((side) => upperBoundIn(side === "a" ? a : b, name)),
        ...assessment,
        ...decisive,
      } as const;
      const isAlike =
        yardstick.hasOneMethod(name.split(".")[0] ?? name) && (!metric?.ofRequests || areMeasuredAlike(a, b));
      const proven = withinBounds(row, yardstick);
      return isAlike ? proven : acrossMethods(proven);
    });
  return [
    ...(x === "invalid" || y === "invalid" || y === "unknown" ? [guarantees(x, y)] : []),
    standing,
    ...figures,
  ];
}

/** Whatever the goal is, B can be worse by a figure of clients, or by another metric of its study. */
function besideGoal(
  name: string,
  [a, b]: readonly [Rated, Rated],
  before: Interval,
  after: Interval,
  { goals, asked, margin: stated, tests, looksOnce }: Yardstick,
): Assessment {
  const figure = COMPARED.find((each) => each.name === name.split(".")[0]);
  const { better = "less", unit, margin: usual = MARGIN, ofRequests, percentile } = findMetric(name) ?? {};
  if (goals.includes(name) || !(figure || asked.includes(name))) return {};
  if (ofRequests && name !== "unserved" && !areMeasuredAlike(a, b)) return {};
  // A search for the capacity measures each side's latency at another load.
  if (percentile && [...a.readings, ...b.readings].some(({ capacity }) => capacity)) return {};
  const margin = isDeterministic(b.plan ?? {}) ? stated : Math.max(stated, usual.real);
  const [low, high] = better === "less" ? [before.value, after.value] : [after.value, before.value];
  if (high <= low * (1 + margin / 100) || high - low < (figure?.least ?? 0)) return {};
  const pairs = pairsOf(name, a, b);
  const isMaximum = findMetric(name)?.isMaximum;
  const criteria = {
    better,
    margin,
    configurations: 2,
    tests: tests * COMPARED.length,
    looksOnce,
    isMaximum,
  };
  const isLarge = figure ? isMuchHigher(figure, low, high) : high > LARGE * low;
  const isConsistent = pairs.every(([own, other]) => (better === "less" ? own > other : own < other));
  const isPlain = isLarge && isConsistent && pairs.length >= FEWEST_APART && areApart(before, after, pairs);
  if (isPlain || compare(pairs, criteria, shownRatio({ percentile }, after, before)).verdict === "worse")
    return { standing: "worse" };
  return isLarge ? { doubt: unproven(name, unit, before, after, pairs) } : {};
}

function unproven(
  name: string,
  unit: string | undefined,
  a: Interval,
  b: Interval,
  pairs: readonly Pair[],
): string {
  const seeds = counted(pairs.length, "seed");
  return `the ${nounOf(name)} ${movement(a.value, b.value, unit)}, but ${seeds} cannot prove that B is worse; run both studies with more seeds`;
}

/** If both plans have `clientFailover`, it is a setting like any other. */
function areMeasuredAlike(a: Rated | undefined, b: Rated | undefined): boolean {
  return loadOf(a) === loadOf(b) || [a, b].every((each) => each?.plan?.clientFailover !== undefined);
}

/** Without faults, it hardly matters whether clients move on to another node. */
function loadOf(rated: Rated | undefined): "from sending" | "pinned" | "moving on" {
  if (rated?.load === undefined) return "from sending";
  return rated.plan?.clientFailover && rated.plan.faults?.length ? "moving on" : "pinned";
}

/** The new way of measuring alone can change a figure, so such a change says nothing about the system. */
function acrossMethods(row: Difference): Difference {
  if (row.standing !== "worse" && row.standing !== "better") return row;
  const { change: _, ...rest } = row;
  const doubt = `the ${row.name} differs, but A and B measured it in different ways; run the older study again`;
  return { ...rest, standing: "other", doubt };
}

/** A sentence for each stored study whose latencies an earlier release has measured. */
export function remarksOnTunings(a: Tuning, b: Tuning): readonly string[] {
  const isOld = ({ load, figures }: Rated): boolean =>
    load === undefined && Object.keys(figures).some((name) => findMetric(name)?.ofRequests);
  const sides = Object.entries({ A: a, B: b }).flatMap(([side, { rated }]) =>
    rated.some(isOld) ? side : [],
  );
  if (sides.length === 0) return [];
  return [
    `${sides.join(" and ")} measured latency in the old way: from sending a request, with clients that waited for each response, and without failed requests. That hides stalls, and also affects throughput and unserved. Run ${sides.length > 1 ? "the studies" : "that study"} again to measure what users feel.`,
  ];
}

function guarantees(a: string, b: string): Difference {
  const row = { name: "guarantees", a, b };
  if (a === b || a === "" || b === "") return { ...row, standing: a === b ? "same" : "other" };
  if (b === "unknown") return { ...row, standing: "other", doubt: "no run of B could be checked" };
  return { ...row, standing: b === "invalid" ? "worse" : "better" };
}

/** The interval of a figure of 0 allows for events that no run has shown. Those cannot explain a change in many seeds. */
function areApart(a: Interval, b: Interval, pairs: readonly Pair[]): boolean {
  const changed = pairs.filter(([own, other]) => own !== other).length;
  const highOf = ({ value, high }: Interval): number => (value === 0 && changed >= fewestPairs(1) ? 0 : high);
  return highOf(a) < b.low || highOf(b) < a.low;
}

type Assessment = Partial<Pick<Difference, "standing" | "change" | "doubt" | "limit">>;

function assessed(metric: Metric, a: Rated, b: Rated, yardstick: Yardstick): Assessment {
  const { name, better } = metric;
  const [isGoal, limit] = [yardstick.goals.includes(name), yardstick.limits.get(name)];
  const [before, after] = [figureOf(a, name), figureOf(b, name)];
  if (after === undefined)
    return (isGoal || limit !== undefined) && yardstick.asked.includes(name)
      ? { standing: "other", doubt: `B has no data for ${name}` }
      : {};
  if (before === undefined) return {};
  const byGoal = isGoal ? changeOf(metric, [a, b], before, after, yardstick) : {};
  if (limit === undefined) return byGoal;
  const isBeyond = ({ low, high }: Interval): boolean => (better === "less" ? low > limit : high < limit);
  const isCrossed = isBeyond(before) !== isBeyond(after) && byGoal.standing !== "worse";
  return { ...byGoal, limit, ...(isCrossed && { standing: isBeyond(after) ? "worse" : "better" }) };
}

function pairsOf(metric: string, a: Rated, b: Rated): readonly Pair[] {
  const runsOf = ({ readings }: Rated): Pairable[] =>
    readings.flatMap(({ seed, samples: { [metric]: own } }) =>
      own ? { seed, figures: { [metric]: own.value } } : [],
    );
  return paired(metric, runsOf(a), runsOf(b)).map((pair) => [pair.b, pair.a]);
}

/** Pairs show a smaller change than means do, which decide only if their intervals are apart. */
function changeOf(
  metric: Metric,
  [a, b]: readonly [Rated, Rated],
  before: Interval,
  after: Interval,
  { margin, tests, looksOnce }: Yardstick,
): Assessment {
  const { name, better, unit } = metric;
  const pairs = pairsOf(name, a, b);
  const criteria = {
    better,
    margin,
    configurations: 2,
    tests,
    looksOnce,
    ignoresSmallDifferences: true,
    ...criteriaFor(metric),
  };
  const { verdict, ratio, confidence } = compare(pairs, criteria, shownRatio(metric, after, before));
  const change = Number.isNaN(ratio.value) ? {} : { change: { ratio, confidence, margin } };
  if (verdict !== "undecided") return { standing: verdict === "equivalent" ? "same" : verdict, ...change };
  const [least, most] = [Math.min(before.value, after.value), Math.max(before.value, after.value)];
  if (most <= least * (1 + margin / 100)) return { standing: "same", ...change };
  const standing: Standing = (after.value < before.value ? "less" : "more") === better ? "better" : "worse";
  // The interval of a maximum knows nothing of rare runs, so every seed has to agree with that interval.
  const isOpposed = criteria.isMaximum && ratio.low <= 1 && ratio.high >= 1;
  if (areApart(before, after, pairs) && !isOpposed) return { standing, ...change };
  return {
    standing: "same",
    ...change,
    ...(standing === "worse" && { doubt: unproven(name, unit, before, after, pairs) }),
  };
}
