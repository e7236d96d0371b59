/** The figures of a study as text. */

import { z } from "zod";
import type { Json } from "../../../core/history/op.ts";
import { Interval } from "../../../core/statistics.ts";
import type { Comparison } from "../../metrics/statistics/ratio.ts";
import { findMetric, metricOf } from "../../metrics/table.ts";
import { nounOf, withUnit } from "../../metrics/words.ts";
import type { Study } from "./study.ts";

/** What a configuration has measured. */
export const Figures = z
  .object({
    /** By metric; without those that have no data. */
    figures: z.record(z.string(), Interval).readonly(),
    /** The metrics whose true value is at least their figure, and may be far more. */
    lowerBounds: z.array(z.string()).readonly().exactOptional(),
  })
  .readonly();
export type Figures = z.infer<typeof Figures>;

/** Rounds to three digits, which is as precise as such measurements are. */
export function figure(value: number): string {
  if (!Number.isFinite(value)) return "?";
  const size = Math.abs(value);
  return size >= 100 || size === 0
    ? String(Math.round(value))
    : String(Number(value.toPrecision(size < 1 ? 2 : 3)));
}

function factor(ratio: number): string {
  return ratio === Infinity ? "∞" : figure(ratio);
}

/** The value of a setting, which a configuration may have left out. */
export function valueText(value: Json | undefined): string {
  if (value === undefined) return "default";
  return typeof value === "string" ? value : JSON.stringify(value);
}

export function inUnit(metric: string, value = Number.NaN): string {
  return withUnit(figure(value), metricOf(metric).unit);
}

/** A limit is shown as the user gave it, without rounding. */
export function limitText(metric: string, limit: number): string {
  return withUnit(limit, metricOf(metric).unit);
}

/** "latency ≤ 50 ms". */
export function boundsOf(limits: { readonly [metric: string]: number }): string[] {
  return Object.entries(limits).map(
    ([metric, limit]) =>
      `${metric} ${metricOf(metric).better === "less" ? "≤" : "≥"} ${limitText(metric, limit)}`,
  );
}

/** "the limit of 2 % on unserved requests", or "the limits" if there are several. */
export function limitsInWords(limits: readonly (readonly [metric: string, limit: number])[]): string {
  const [only] = limits;
  if (only === undefined || limits.length > 1) return "the limits";
  return `the limit of ${limitText(...only)} on ${nounOf(only[0]).replace(/^(share|number|rate) of /, "")}`;
}

/** How many configurations of a kind an answer names. */
const RIVALS = 3;

export function few(items: readonly string[], ending: string): readonly string[] {
  return items.length > RIVALS + 1
    ? [...items.slice(0, RIVALS), `${items.length - RIVALS} more${ending}`]
    : items;
}

/** Whether the figure is a percentile that falls among the requests without a response. */
export function isTimedOut(metric: string, { lowerBounds }: Pick<Figures, "lowerBounds">): boolean {
  return lowerBounds?.includes(metric) === true && findMetric(metric)?.percentile !== undefined;
}

export function lowerBound(metric: string, value: number | undefined): string {
  return metricOf(metric).percentile ? "over the timeout" : `at least ${inUnit(metric, value)}`;
}

/** "1.3 s", "at least 500/s", or "over the timeout". */
export function measure(metric: string, { figures, lowerBounds }: Figures): string {
  return (lowerBounds?.includes(metric) ? lowerBound : inUnit)(metric, figures[metric]?.value);
}

/** The ratio that a reader gets by dividing the two figures as they are printed. */
export function shownRatio(metric: string, own: Figures, other: Figures): number {
  const shown = ({ figures }: Figures): number => Number(figure(figures[metric]?.value ?? Number.NaN));
  return shown(own) / shown(other);
}

/** "outage 1.3 s". */
export function named(metric: string, known: Figures): string {
  return `${metric} ${measure(metric, known)}`;
}

/** One or two pairs of runs give less confidence than this. */
const LEAST_CONFIDENCE = 0.75;

/** "; about 20 seeds would decide (--trials 20)", or nothing if no number of seeds would. */
export function moreSeeds({ seeds, addsSeeds }: Study, needed = Infinity): string {
  if (needed === Infinity) return "";
  const ofFixed = needed <= seeds ? `, so let the study finish all ${seeds}` : ` (--trials ${needed})`;
  return `; about ${needed} seeds would decide${addsSeeds ? ` (--trials ${needed}, with enough --budget)` : ofFixed}`;
}

/** "2.1× the outage (97.5% confidence interval 0.9 to 3.4); about 20 seeds would decide (--trials 20)". */
export function compared(study: Study, comparison: Comparison, own: Figures, best: Figures): string {
  const { goal = "" } = study;
  const { ratio, confidence, seedsNeeded } = comparison;
  if (Number.isNaN(ratio.value))
    return own.figures[goal]?.value === 0
      ? `${named(goal, own)} in every run`
      : `no seed measured ${goal} above 0, so there is no ratio; use longer runs`;
  const [shown, more] = [shownRatio(goal, own, best), moreSeeds(study, seedsNeeded)];
  if (ratio.low === 1 && ratio.high === 1) return `the same ${nounOf(goal)} with every seed${more}`;
  if (!Number.isFinite(shown * ratio.value) || isTimedOut(goal, own)) return `${named(goal, own)}${more}`;
  if (confidence < LEAST_CONFIDENCE)
    return `${named(goal, own)} (too little data for a confidence interval)${more}`;
  // The test pairs single runs, and only of the seeds that both have run.
  const basis = Math.abs(shown / ratio.value - 1) > 0.05 ? "seed by seed, " : "";
  const times = factor(shown) === "1" ? "about the same" : `${factor(shown)}× the`;
  return `${times} ${nounOf(goal)} (${basis}${Math.floor(1_000 * confidence) / 10}% confidence interval ${factor(ratio.low)} to ${factor(ratio.high)})${more}`;
}
