/** The order of configurations by their figures. */

import { metricOf } from "../../metrics/table.ts";
import type { Rated } from "./rated.ts";
import type { Study } from "./study.ts";
import type { Figures } from "./words.ts";

export function isBound(metric: string, { lowerBounds }: Figures): boolean {
  return lowerBounds?.includes(metric) === true;
}

/** The figure as something that should be small; Infinity without data. */
export function cost(metric: string, { figures }: Figures): number {
  const mean = figures[metric]?.value;
  if (mean === undefined) return Number.POSITIVE_INFINITY;
  return metricOf(metric).better === "less" ? mean : -mean;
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
