/** An outage whose length is only a guess breaks a limit by its lower bound alone, and keeps one by its upper bound alone. */
import type { Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { type Duration, isPrecise } from "../../core/timeline/outages.ts";
import type { Sample } from "./metric.ts";

export function isGuessed(outage: Duration): boolean {
  return outage.length > 0 && (outage.least === 0 || !isPrecise(outage));
}

/** The length of an outage, or its lower bound if the length is a guess. */
export function provenLength(outage: Duration): Nanos {
  return isGuessed(outage) ? outage.least : outage.length;
}

/** `figureOf` makes the metric from the lengths of the outages. */
export function boundsOf(
  outages: readonly Duration[],
  figureOf: (lengths: readonly Nanos[]) => Nanos,
  isRough = isGuessed,
): Pick<Sample, "bounds"> {
  if (!outages.some(isRough)) return {};
  const at = (end: "least" | "most"): number =>
    figureOf(outages.map((each) => (isRough(each) ? each[end] : each.length))) / SECOND;
  const most = at("most");
  return { bounds: { least: at("least"), ...(Number.isFinite(most) && { most }) } };
}

/** A rough sample as what its requests prove and allow, so that nothing can take the guess for a measurement. */
export function withoutGuess(sample: Sample): Sample {
  const { bounds, most: own, ...rest } = sample;
  if (bounds === undefined) return sample;
  const most = Math.max(bounds.most ?? Infinity, sample.isLowerBound ? (own ?? Infinity) : 0);
  if (most === bounds.least) return { ...rest, value: most };
  return { ...rest, value: bounds.least, isLowerBound: true, ...(Number.isFinite(most) && { most }) };
}

/** If a metric of a night's run is only a lower bound, the run's figures have its upper bound under this name, if there is one. */
export function upperBoundOf(metric: string): string {
  return `most-${metric}`;
}
