/** An outage whose length is only a guess breaks a limit by its lower bound alone, and keeps one by its upper bound alone. */
import type { Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { type Duration, isPrecise } from "../../core/timeline/outages.ts";
import type { Sample } from "./metric.ts";

const WIDE_SECONDS = 1;

export function isGuessed(outage: Duration): boolean {
  return outage.length > 0 && (outage.least === 0 || !isPrecise(outage));
}

/** `figureOf` makes the metric from the lengths of the outages. */
export function boundsOf(
  outages: readonly Duration[],
  figureOf: (lengths: readonly Nanos[]) => Nanos,
): Pick<Sample, "bounds"> {
  if (!outages.some(isGuessed)) return {};
  const at = (end: "least" | "most"): number =>
    figureOf(outages.map((each) => (isGuessed(each) ? each[end] : each.length))) / SECOND;
  const most = at("most");
  return { bounds: { least: at("least"), ...(Number.isFinite(most) && { most }) } };
}

/** A rough sample as what its requests prove and allow, so that nothing can take the guess for a measurement. */
export function withoutGuess(sample: Sample): Sample {
  const { bounds, most: own, ...rest } = sample;
  if (bounds === undefined) return sample;
  const most = Math.max(bounds.most ?? Infinity, sample.isLowerBound ? (own ?? Infinity) : 0);
  return { ...rest, value: bounds.least, isLowerBound: true, ...(Number.isFinite(most) && { most }) };
}

/** A night's figures have the lower bound of a metric under this name, if the requests prove less than half of its value. */
export function leastOf(metric: string): string {
  return `least-${metric}`;
}

/** Whether less than half of the value is proven, and the bounds are far apart. */
export function isMostlyUnproven({ value, bounds }: Sample): boolean {
  return (
    bounds !== undefined &&
    2 * bounds.least < value &&
    (bounds.most ?? Infinity) - bounds.least > WIDE_SECONDS
  );
}
