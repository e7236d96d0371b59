/** What "not worse" means in figures: which changes were ruled out, and why a figure that looks worse does not count. */
import { groupBy } from "../../core/history/group.ts";
import { listed } from "../../reports/html/format.ts";
import { MARGIN } from "../metrics/metric.ts";
import { COMPARED, type ComparedMetric, findMetric } from "../metrics/table.ts";
import { measureOf, nounOf } from "../metrics/words.ts";
import { hasBound, isCutOff } from "./bounds.ts";
import { type Comparison, type Difference, isUnknown, rowsIn } from "./comparison.ts";

/** `high` ends the interval of the ratio. A negligible rise is shown to be below the figure's least difference. */
export function ruledOutBy(
  { name, least }: ComparedMetric,
  high: number,
  isNegligible: boolean,
): Pick<Difference, "ruledOut"> {
  if (isNegligible && !(high <= 1 + MARGIN.simulated / 100)) return { ruledOut: measureOf(name, least) };
  return Number.isFinite(high) ? { ruledOut: percentUpTo(high) } : {};
}

/** It rounds up, so that it claims no more than the interval does. */
function percentUpTo(ratio: number): string {
  return `${Math.max(0, Math.ceil(100 * (ratio - 1)))}%`;
}

/** The sentences that qualify the answer "not worse". */
export function ruledOutIn(comparison: Comparison): string[] {
  if (comparison.worse || isUnknown(comparison)) return [];
  // A latency that has reached the timeout cannot rise, however much slower the system is.
  const rows = rowsIn(comparison).map((row) => (isCutOff(row) ? withoutBound(row) : row));
  if (comparison.kind === "runs")
    return rows.some(({ b }) => typeof b === "object")
      ? ["Two single runs can show a large slowdown, but they rule out none."]
      : [];
  return comparison.kind === "suites" ? ofSuites(rows) : ofStudies(rows);
}

function withoutBound({ ruledOut: _, change, ...row }: Difference): Difference {
  return change ? { ...row, change: { ...change, confidence: 0 } } : row;
}

function ofSuites(rows: readonly Difference[]): string[] {
  const bounds = rows.flatMap(({ name, ruledOut }) => {
    const figure = figureOf(name);
    const where = name.slice(figure?.key.length).replace(": ", " on ");
    return figure && ruledOut ? `${ruledOut} in the ${figure.noun}${where}` : [];
  });
  if (bounds.length === 0) return [];
  return [
    `For all tests together, the seeds rule out a rise of more than ${listed(bounds)}. To rule out a smaller rise, or a rise in each test, set maxSlowdown.`,
  ];
}

/** Only goals have an interval of their change. The widest interval of a goal speaks for all configurations. */
function ofStudies(rows: readonly Difference[]): string[] {
  const goals = groupBy(
    rows.filter(({ change }) => change),
    ({ name }) => name,
  );
  const bounds = [...goals].flatMap(([name, own]) => {
    const isGain = findMetric(name)?.better === "more";
    const losses = own.map(({ change }) => {
      const { confidence = 0, ratio = { low: 0, high: Infinity } } = change ?? {};
      if (confidence < 0.95) return Infinity;
      return isGain ? (ratio.low > 0 ? 2 - ratio.low : Infinity) : ratio.high;
    });
    const most = Math.max(...losses);
    return most < Infinity
      ? `a ${isGain ? "fall" : "rise"} of more than ${percentUpTo(most)} in the ${nounOf(name)}`
      : [];
  });
  return [
    bounds.length > 0
      ? `The seeds rule out ${listed(bounds)}. Any other figure may be worse than it was.`
      : "The seeds prove no loss, but they also rule out none.",
  ];
}

function figureOf(name: string): ComparedMetric | undefined {
  return COMPARED.find((each) => name === each.name || name.startsWith(each.key));
}

/** Why a figure does not count as worse, if its loss is significant or exceeds the usual margin. */
export function whyTolerated(row: Difference): string | undefined {
  const { name, a, b, change, standing } = row;
  if (hasBound(row)) return undefined;
  const figure = figureOf(name);
  const { better } = figure ?? findMetric(name) ?? {};
  if (better === undefined || typeof a !== "object" || typeof b !== "object") return undefined;
  const [low, high] = better === "less" ? [a.value, b.value] : [b.value, a.value];
  const exceeds = (percent: number): boolean => high > low * (1 + percent / 100);
  const isSignificant = change ? change.ratio.low > 1 || change.ratio.high < 1 : standing === "other";
  if (!exceeds(isSignificant ? 0.5 : MARGIN.simulated)) return undefined;
  if (figure && high - low < figure.least) return `under ${measureOf(figure.name, figure.least)}`;
  const margin = change?.margin ?? MARGIN.simulated;
  if (!exceeds(margin)) return `within ${margin}%`;
  return standing === "other" ? undefined : "not proven";
}
