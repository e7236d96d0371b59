/** An outage whose length is only a guess breaks a limit by its lower bound alone, and keeps one by its upper bound alone. */
import type { Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { type Duration, isPrecise } from "../../core/timeline/outages.ts";
import type { Sample } from "./metric.ts";

const WIDE_SECONDS = 1;

function isGuessed(outage: Duration): boolean {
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

/** The sample at one of its bounds. Without an upper bound, it stays as it is. */
export function atBound(sample: Sample, end: "least" | "most"): Sample {
  return { ...sample, value: sample.bounds?.[end] ?? sample.value };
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
