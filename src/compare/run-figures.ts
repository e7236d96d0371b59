/**
 * Compares the figures of two single runs. Equal slices of the load take the place of seeds: a fault slows all requests of
 * its time, so requests are no independent measurements, but slices nearly are.
 */
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { estimate } from "../decide/estimate.ts";
import { type Measurement, measure } from "../decide/measurement.ts";
import { MeasuredRun } from "../metrics/measured-run.ts";
import { COMPARED } from "../metrics/table.ts";
import type { Difference } from "./comparison.ts";
import { rowOf, shownOf } from "./figure.ts";

const SLICES = 10;
/** The other metrics have one value for a whole run, which is shown and decides nothing. */
const SLICED = COMPARED.flatMap(({ name, isDiluted }) => (isDiluted ? name : []));

interface Side {
  readonly whole: Measurement | undefined;
  readonly runs: readonly Measurement[];
}

export function compareFiguresOfRuns(a: FinishedRun, b: FinishedRun): readonly Difference[] {
  if (a.result?.onlyObserves || b.result?.onlyObserves) return [];
  const [against, arm] = [sideOf(a), sideOf(b)];
  // A system can be fast by breaking a guarantee, so such a run is no baseline, and no result.
  const isSound = [a, b].every(({ result }) => result?.validity !== "invalid");
  return COMPARED.flatMap(({ name: metric, key: name, noun, margin }): Difference[] => {
    const shown = shownOf(figureOf(metric, against), figureOf(metric, arm));
    if (shown.a === "" && shown.b === "") return [];
    if (!isSound || !SLICED.includes(metric)) return [{ name, ...shown, standing: "same" }];
    const { standing, doubt } = rowOf(
      { metric, arm, against, margin: margin.simulated },
      { among: SLICED.length, shown, subject: `the ${noun}`, evidence: "two runs" },
    );
    return [{ name, ...shown, standing, ...(doubt && { doubt }) }];
  });
}

function sideOf({ result, ...run }: FinishedRun): Side {
  if (result === undefined) return { whole: undefined, runs: [] };
  const measured = new MeasuredRun({ ...run, result });
  const { from, sentUntil, until } = measured;
  const startOf = (slice: number): number =>
    slice < SLICES ? from + (slice * (sentUntil - from)) / SLICES : until;
  return {
    whole: measure(
      measured,
      COMPARED.map(({ name }) => name),
    ),
    runs: Array.from({ length: SLICES }, (_, i) => ({
      ...measure(measured, SLICED, [{ from: startOf(i), until: startOf(i + 1) }]),
      seed: i,
    })),
  };
}

/** The run's own figure, as its report, its study and its night have it. The slices give only the interval. */
function figureOf(metric: string, { whole, runs }: Side) {
  const figure = whole?.figures[metric];
  const { low = 0, high = Infinity } = estimate(metric, runs) ?? {};
  return figure && { ...figure, low: Math.min(low, figure.value), high: Math.max(high, figure.value) };
}
