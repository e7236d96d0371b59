/**
 * Racing, as in irace: a study runs in rounds, and after each round only the configurations that may still win get more
 * seeds. A round depends only on the results of the earlier rounds, so neither the number of jobs nor a resumption changes
 * the answer. Only the length of a search for events that no run has shown depends on the time.
 */

import { SEEDS_FOR_RARE_EVENTS } from "../../metrics/statistics/rare.ts";
import { fewestSeeds } from "../../metrics/statistics/ratio.ts";
import { metricOf } from "../../metrics/table.ts";
import { isDeterministic } from "../../registry.ts";
import { asksForLimits } from "./answer/conditions.ts";
import { baselineOf, changesOf } from "./baseline.ts";
import { withEffects } from "./effect.ts";
import { roomOf } from "./figures.ts";
import { isUnchecked } from "./rating/flaws.ts";
import { isUnseen, unprovenLimits } from "./rating/limits.ts";
import { decisive } from "./rating/order.ts";
import { rate } from "./rating/rate.ts";
import type { Measurement, Rated } from "./rating/rated.ts";
import { isClose, isOpen } from "./rating/standing.ts";
import type { Study } from "./study.ts";

const GROWTH = 1.3;
/** The results of all runs stay in memory. */
const MOST_SEEDS = 1_000;
/** After so many `seeds`, a rival within the margin is too close to call if a verdict would take more than `needed`. */
const FUTILE = { seeds: 100, needed: 400 };

export function firstRound({ addsSeeds, seeds, settings }: Study): number {
  return addsSeeds ? fewestSeeds(Object.keys(settings).length) : seeds;
}

/** Whether the study has its answer, so that further runs only look for events that no run has shown. */
export function isSettled(study: Study, measured: readonly Measurement[]): boolean {
  return nextRound(study, measured, false).every((seeds, i) => seeds === measured[i]?.readings.length);
}

/** How many seeds each configuration should have after the next round. The study is over if none gets more. */
export function nextRound(study: Study, runs: readonly Measurement[], seeksUnseen = true): number[] {
  const seeds = runs.map(({ readings }) => readings.length);
  if (!study.addsSeeds) return seeds;
  const { measured, vacuous } = withEffects(study, runs);
  const least = leastSeeds(study, measured);
  if (vacuous) return seeds.map((count) => Math.max(count, least));
  const hasBaseline = decisive(study).length === 0;
  for (const network of study.networks) {
    const own = measured.filter((each) => each.network === network);
    const rated = rate(
      hasBaseline ? study : { ...study, metrics: [...decisive(study)] },
      own,
      false,
      (metric) => metric in study.limits,
    );
    const wanted = seedsWanted(study, rated, least, seeksUnseen);
    for (const [i, each] of own.entries()) seeds[measured.indexOf(each)] = wanted[i] as number;
  }
  return seeds;
}

/**
 * The seeds that a configuration needs before the study recommends it. A few very slow runs can decide a mean or a tail,
 * but hardly move a median or a throughput. On real nodes, the budget would seldom hold enough runs to wait for them.
 */
export function leastSeeds(study: Study, measured: readonly Pick<Measurement, "plan">[]): number {
  const deciding = decisive(study).length > 0 ? decisive(study) : study.metrics;
  const waitsForRareEvents =
    study.addsSeeds &&
    deciding.map(metricOf).some(({ better, percentile }) => better === "less" && percentile !== 0.5) &&
    measured.every(({ plan }) => isDeterministic(plan));
  return Math.max(study.seeds, waitsForRareEvents ? SEEDS_FOR_RARE_EVENTS : 0);
}

function seedsWanted(study: Study, rated: readonly Rated[], least: number, seeksUnseen: boolean): number[] {
  const seedsOf = ({ readings }: Rated): number => readings.length;
  const baseline = baselineOf(study, rated);
  const mayBeWorse = (each: Rated): boolean => {
    const changes = changesOf(study, each, rated);
    return (
      changes.every(({ verdict }) => verdict !== "worse") &&
      changes.some(
        ({ verdict, seedsNeeded = Infinity }) =>
          verdict === "undecided" && (seedsOf(each) < FUTILE.seeds || seedsNeeded <= FUTILE.needed),
      )
    );
  };
  const isUnsettled = (each: Rated): boolean => {
    const { standing, comparison, obstacle, incomplete } = each;
    if (standing === "bad" || incomplete || isUnchecked(each)) return false;
    if (seeksUnseen && restsOnUnseen(study, each)) return true;
    if (asksForLimits(study) && (seedsOf(each) < least || needsSeedsForLimits(study, each))) return true;
    if (baseline !== undefined) return seedsOf(each) < least || mayBeWorse(each);
    if (study.goal === undefined || comparison?.verdict === "worse") return false;
    if (seedsOf(each) < least) return true;
    if (
      seedsOf(each) >= FUTILE.seeds &&
      isClose(study, each) &&
      (comparison?.seedsNeeded ?? Infinity) > FUTILE.needed
    )
      return false;
    if (standing === "doubtful")
      return mayCrossLimit(study, each) && (comparison === undefined || isOpen(each));
    return standing === "best" ? mayCrossLimit(study, each) : isOpen(each) && obstacle === undefined;
  };
  const unsettled = rated.filter(isUnsettled);
  // A configuration that was dropped comes back if the one that beat it turns out to be bad, and then has to catch up.
  const fewest = Math.min(...unsettled.map(seedsOf));
  // Jobs are idle at the end of each round, so a winner without open rivals skips the rounds that cannot prove its limit.
  const next = unsettled.every((each) => each.standing === "best" && lacksRoom(study, each))
    ? Math.max(least, SEEDS_FOR_RARE_EVENTS)
    : Math.min(Math.ceil(GROWTH * fewest), fewest < least ? least : MOST_SEEDS);
  const runs = (each: Rated): boolean =>
    unsettled.includes(each) || ((each.standing === "best" || each === baseline) && unsettled.length > 0);
  return rated.map((each) => Math.max(seedsOf(each), runs(each) ? next : 0));
}

/** Whether a figure is so close to its limit that only `SEEDS_FOR_RARE_EVENTS` can prove that limit. */
function lacksRoom({ limits }: Study, { figures, readings }: Rated): boolean {
  return Object.entries(limits).some(([metric, limit]) => {
    const value = figures[metric]?.value ?? 0;
    return value <= limit && limit < value * roomOf(metric, readings.length);
  });
}

/** A limit that is too strict to be proven gets as many runs as any looser limit could, or it would look better kept. */
function restsOnUnseen(study: Study, own: Rated): boolean {
  const open = unprovenLimits(study, own);
  const isAsked =
    asksForLimits(study) || (own.standing === "best" && open.some((metric) => study.limits[metric] === 0));
  const isRate = open.some((metric) => own.figures[metric]?.high !== 0);
  return isAsked && isUnseen(study, own) && (isRate || own.readings.length < FUTILE.seeds);
}

/** It could take days of runs to prove a limit on events that no run has shown, so the answer only mentions that. */
function mayCrossLimit({ limits }: Study, { figures }: Rated): boolean {
  return Object.entries(limits).some(([metric, limit]) => {
    const known = figures[metric];
    return known !== undefined && known.value > 0 && known.low <= limit && limit < known.high;
  });
}

/** Whether a limit is undecided, and a feasible number of seeds could decide it. */
function needsSeedsForLimits(study: Study, own: Rated): boolean {
  const seeds = own.readings.length;
  return (
    own.obstacle === undefined &&
    unprovenLimits(study, own).some((metric) => {
      const [known, limit] = [own.figures[metric], study.limits[metric] as number];
      if (known === undefined || limit < known.low || limit > known.high) return false;
      if (known.value === 0) return limit > 0 && known.high * seeds <= limit * MOST_SEEDS;
      return seeds < FUTILE.seeds || Math.abs(known.value / limit - 1) > study.margin / 100;
    })
  );
}
