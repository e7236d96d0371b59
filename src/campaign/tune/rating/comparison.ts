/** Chooses the best configuration by the goal, and compares the others with it. */

import { MARGIN } from "../../../metrics/metric.ts";
import {
  type Comparison,
  type Criteria,
  compareFigures,
  fewestSeeds,
  testsAmong,
} from "../../../metrics/statistics/ratio.ts";
import { metricOf } from "../../../metrics/table.ts";
import { withLeaderChanges } from "../figures.ts";
import type { LoadFigures } from "../load/profile.ts";
import type { Study } from "../study.ts";
import { compared, figure, named } from "../words.ts";
import { flaw } from "./flaws.ts";
import { lackOfRequests } from "./limits.ts";
import { obstacleTo } from "./obstacles.ts";
import { cost, isOrderUnknown } from "./order.ts";
import type { Figured, Rated, Rating } from "./rated.ts";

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
export function differencesOf(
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

export function standingsBy(goal: string, study: Study, all: readonly Figured[]): Rating[] {
  const within = all.filter((each) => flaw(study, each) === undefined);
  const flaws = all.map((each) => flaw(study, each) ?? gainByFailing(goal, study, each, within));
  const sound = all.filter((_, i) => flaws[i] === undefined);
  const order = [...withLeaderChanges([goal]), ...study.metrics];
  const [best] = sound.toSorted(
    (a, b) => order.map((metric) => cost(metric, a) - cost(metric, b)).find(Boolean) ?? 0,
  );
  return all.map((each, i): Rating => {
    const flawed = flaws[i];
    if (best === undefined || each.figures[goal] === undefined || each.idle) return flawed as Rating;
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

/** The ways in which a request can end without a latency of success, each with the metric whose limit allows for them. */
const FAILURES = [
  { verb: "fails", limit: "unserved", shareIn: ({ lost, rejected }: LoadFigures) => lost + rejected },
  { verb: "has conflicts in", limit: "throughput", shareIn: ({ conflicted = 0 }: LoadFigures) => conflicted },
];

/** A system can make its responses fast by failing requests. A limit says how much of that is acceptable. */
function gainByFailing(
  goal: string,
  { limits }: Study,
  own: Figured,
  others: readonly Figured[],
): Rating | undefined {
  if (!metricOf(goal).percentile) return undefined;
  const bound = 1 + MARGIN.simulated / 100;
  for (const { verb, limit, shareIn } of FAILURES) {
    if (Object.keys(limits).some((name) => name.startsWith(limit))) continue;
    const failing = ({ readings }: Figured): number =>
      readings.reduce((sum, { load }) => sum + (load ? shareIn(load) : 0), 0) / readings.length;
    const other = others.find(
      (each) => failing(own) > failing(each) + MORE_FAILURES && cost(goal, own) < bound * cost(goal, each),
    );
    if (other === undefined) continue;
    const [more, fewer] = [own, other].map((each) => figure(100 * failing(each)));
    const reason = `it ${verb} ${more}% of its requests, against ${fewer}% for ${other.setting}; if that is acceptable, set a limit on ${limit}`;
    return { standing: "doubtful", reason };
  }
  return undefined;
}

/** Only a configuration with a flaw can be better than the best, and the flaw then gives its standing. */
const STANDINGS = {
  better: "undecided",
  worse: "worse",
  equivalent: "as good",
  undecided: "undecided",
} as const;
