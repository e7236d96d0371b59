/** The figures of a suite's trials, as the measurements on which a comparison decides. */
import { groupBy } from "../../core/history/group.ts";
import { hasFigures, type Trial } from "../campaign/suite/trial.ts";
import type { Measurement } from "../decide/measurement.ts";
import type { ComparedCell, Measured } from "./assessment.ts";

export type Figured = Pick<Trial, "cell" | "seed" | "status" | "isWhole" | "figures" | "lowerBounds">;

/** A hunt draws other plans on each side, and scenarios and explored cases are too short to measure. */
export function measuredIn(
  trials: readonly Figured[],
  cells: readonly ComparedCell[],
): Map<string, Measured> {
  const searches = new Set(cells.flatMap(({ id, tested }) => (tested && tested.kind !== "plan" ? id : [])));
  const counted = trials.filter((trial) => hasFigures(trial) && !searches.has(trial.cell));
  return new Map(
    [...groupBy(counted, ({ cell }) => cell)].map(([id, own]) => [id, { runs: own.map(measurementOf) }]),
  );
}

function measurementOf({ seed, figures = {}, lowerBounds = [] }: Figured): Measurement {
  const entries = Object.entries(figures).map(([name, value]) => [
    name,
    { value, ...(lowerBounds.includes(name) && { isUnfinished: true }) },
  ]);
  return { seed, figures: Object.fromEntries(entries) };
}
