/**
 * The figures of a night's single runs, which later nights compare themselves with. They have a small file of their own,
 * since the trials of thirty nights may be far too many to read.
 */

import { z } from "zod";
import { digestOf } from "../../../cluster/digest.ts";
import { groupBy } from "../../../core/history/group.ts";
import { isObject } from "../../../core/history/json.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { WATCHED } from "../../metrics/table.ts";
import type { Shelf } from "../../store/campaign-files.ts";
import { type Cell, isSimulated } from "./suite.ts";
import type { Reading } from "./trend/change-points.ts";
import type { Trial } from "./trial.ts";

const CellReadings = z.object({
  id: z.string(),
  /** The digest of the cell's settings. Only nights with the same one are compared. */
  settings: z.string(),
  isReal: z.boolean(),
  figures: z.record(z.string(), z.array(z.tuple([z.number(), z.number().min(0)]).readonly()).readonly()),
  /** For a metric, the seeds whose readings are only lower bounds. Missing before release 0.9. */
  lowerBounds: z.record(z.string(), z.array(z.number()).readonly()).exactOptional(),
});
export type CellReadings = z.infer<typeof CellReadings>;

export const READINGS: Shelf<readonly CellReadings[]> = {
  folder: "suites",
  file: "readings.json",
  schema: z.array(CellReadings),
  indent: 0,
};

/** How many runs of a cell a night keeps the figures of. */
const MOST_RUNS = 50;
/** Stored digests begin with this text, so it stays the same in later releases. */
const DIGEST_FORMAT = "0.7.0";

/**
 * `written` is the cell's plan as the suite has it. The system's defaults are left out, since a commit that changes one
 * changes the system.
 */
export function digestOfSettings(written: PlanInput, system: string, place: string): string {
  const ordered = (_: string, value: unknown): unknown =>
    isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
  return digestOf(JSON.stringify([DIGEST_FORMAT, system, place, written], ordered), 12);
}

/** A hunt draws other plans each night, and scenarios and explored cases are too short to measure. */
export function isMeasured({ hunt, explore, scenario }: Cell): boolean {
  return !hunt && !explore && scenario === undefined;
}

/** Only valid runs count, since a run that fails may end early. */
export function readingsOf(
  cells: readonly Cell[],
  trials: readonly Trial[],
  settingsOf: (cell: Cell) => string,
): readonly CellReadings[] {
  const byCell = groupBy(
    trials.filter(({ status }) => status === "valid"),
    ({ cell }) => cell,
  );
  return cells.filter(isMeasured).flatMap((cell) => {
    const own = byCell.get(cell.id)?.slice(0, MOST_RUNS);
    if (own === undefined) return [];
    const of = (figure: string): Reading[] =>
      own.flatMap(({ seed, figures = {} }) => {
        const value = figures[figure];
        return value === undefined ? [] : [[seed, Number(value.toPrecision(4))] as const];
      });
    const figures = Object.fromEntries(WATCHED.map((figure) => [figure, of(figure)]));
    const bounds = WATCHED.map(
      (metric) =>
        [
          metric,
          own.flatMap(({ seed, lowerBounds }) => (lowerBounds?.includes(metric) ? seed : [])),
        ] as const,
    );
    const lowerBounds = Object.fromEntries(bounds.filter(([, seeds]) => seeds.length > 0));
    return { id: cell.id, settings: settingsOf(cell), isReal: !isSimulated(cell), figures, lowerBounds };
  });
}
