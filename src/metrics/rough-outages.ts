/** An outage whose length is only a guess breaks a limit by its lower bound alone, and keeps one by its upper bound alone. */
import type { Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { type Duration, isPrecise } from "../../core/timeline/outages.ts";
import type { Sample } from "./metric.ts";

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
