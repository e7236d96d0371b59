/** The order of configurations by their figures, as far as bounds allow one. */

import { metricOf } from "../../../metrics/table.ts";
import type { Study } from "../study.ts";
import type { Figures } from "../words.ts";
import type { Rated } from "./rated.ts";

/** Whether a figure is missing, or the smaller figure is only a lower bound that may really be the greater one. */
export function isOrderUnknown(metric: string, own: Figures, other: Figures): boolean {
  const [mine, theirs] = [own, other].map(({ figures }) => figures[metric]?.value);
  if (mine === undefined || theirs === undefined) return true;
  const smaller = mine > theirs ? other : own;
  return isBound(metric, smaller);
}

export function isBound(metric: string, { lowerBounds }: Figures): boolean {
  return lowerBounds?.includes(metric) === true;
}

/** The most that a figure can truly be. */
export function mostOf(metric: string, own: Figures): number {
  return isBound(metric, own) ? Infinity : (own.figures[metric]?.value ?? Infinity);
}

/** The figure as something that should be small; Infinity without data. */
export function cost(metric: string, { figures }: Figures): number {
  const mean = figures[metric]?.value;
  if (mean === undefined) return Number.POSITIVE_INFINITY;
  return metricOf(metric).better === "less" ? mean : -mean;
}

/** The least and the greatest cost that the figure's bounds allow. */
export function costsOf(metric: string, own: Figures): Readonly<Record<"atBest" | "atWorst", number>> {
  const [least, most] = [own.figures[metric]?.value, mostOf(metric, own)];
  if (least === undefined) return { atBest: Infinity, atWorst: Infinity };
  return metricOf(metric).better === "less"
    ? { atBest: least, atWorst: most }
    : { atBest: -most, atWorst: -least };
}

/** The goal and the limited metrics. */
export function decisive({ goal, limits }: Pick<Study, "goal" | "limits">): readonly string[] {
  return [...new Set([...(goal === undefined ? [] : [goal]), ...Object.keys(limits)])];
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
