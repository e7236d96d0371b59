/** The figures of a study as text. */

import { z } from "zod";
import type { Json } from "../../../core/history/op.ts";
import { Interval } from "../../../core/statistics.ts";
import { metricOf } from "./metrics.ts";
import type { Comparison } from "./ratio.ts";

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

export function factor(ratio: number): string {
  return ratio === Infinity ? "∞" : figure(ratio);
}

/** The value of a setting, which a configuration may have left out. */
export function valueText(value: Json | undefined): string {
  if (value === undefined) return "default";
  return typeof value === "string" ? value : JSON.stringify(value);
}

export function inUnit(metric: string, value = Number.NaN): string {
  const { unit } = metricOf(metric);
  return `${figure(value)}${unit.startsWith("/") ? unit : ` ${unit}`}`;
}

/** "1.3 s", or "at least 5000 ms". */
export function measure(metric: string, { figures, lowerBounds }: Figures): string {
  return `${lowerBounds?.includes(metric) ? "at least " : ""}${inUnit(metric, figures[metric]?.value)}`;
}

/** "outage 1.3 s". */
export function named(metric: string, known: Figures): string {
  return `${metric} ${measure(metric, known)}`;
}

/** "2.1× the outage (97.5% confidence interval 0.9 to 3.4); about 20 seeds would decide (--trials 20)". */
export function compared(
  { goal, seeds = 0 }: { readonly goal?: string | undefined; readonly seeds?: number },
  { ratio, confidence, seedsNeeded }: Omit<Comparison, "verdict">,
): string {
  if (Number.isNaN(ratio.value))
    return `no seed measured ${goal} above 0, so there is no ratio; use longer runs`;
  const [value, low, high] = [ratio.value, ratio.low, ratio.high].map(factor);
  const remedy = (needed: number): string =>
    needed <= seeds ? `, so let the study finish all ${seeds}` : ` (--trials ${needed})`;
  const more =
    seedsNeeded === undefined ? "" : `; about ${seedsNeeded} seeds would decide${remedy(seedsNeeded)}`;
  return `${value}× the ${goal} (${Math.floor(1_000 * confidence) / 10}% confidence interval ${low} to ${high})${more}`;
}
