/**
 * The figures of a night's single runs. They have a small file of their own, since the trials of a night may be far too
 * many to read, or may have been deleted.
 */

import { z } from "zod";
import { digestOf } from "../../../cluster/digest.ts";
import { groupBy } from "../../../core/history/group.ts";
import { isObject } from "../../../core/history/json.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { Measurement } from "../../decide/measurement.ts";
import { LOOKS } from "../../decide/race.ts";
import type { Figure } from "../../metrics/metric.ts";
import { COMPARED } from "../../metrics/table.ts";
import type { Shelf } from "../../store/campaign-files.ts";
import { withFormats } from "../../store/formats.ts";
import { MIGRATIONS } from "../../store/migrations/table.ts";
import type { Cell } from "./suite.ts";
import { hasFigures, type Trial } from "./trial.ts";

const Readings = z.object({
  tests: z
    .array(
      z.object({
        id: z.string(),
        probeInterval: z.number().optional(),
        runs: z.array(Measurement).readonly(),
      }),
    )
    .readonly(),
});

export const READINGS: Shelf<z.infer<typeof Readings>> = {
  folder: "suites",
  file: "readings.json",
  schema: withFormats(Readings, MIGRATIONS.readings),
  indent: 0,
};

/** Every stored digest includes this text, so it must not change. */
const DIGEST_FORMAT = "0.7.0";

/**
 * `written` is the cell's plan as the suite has it. The system's defaults are left out, since a commit that changes one
 * changes the system.
 */
export function digestOfSettings(written: PlanInput, system: string, place: string): string {
  return digestOf(canonicalJson([DIGEST_FORMAT, system, place, written]), 12);
}

/** The order of an object's fields makes no difference. */
export function canonicalJson(whole: unknown): string {
  return JSON.stringify(whole, (_, value: unknown) =>
    isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value,
  );
}

export function kindOf({ hunt, explore, scenario }: Cell) {
  return hunt ? "hunt" : explore ? "explore" : scenario ? "scenario" : "plan";
}

/** A hunt draws other plans each night, and scenarios and explored cases are too short to measure. */
export function isMeasured(cell: Cell): boolean {
  return kindOf(cell) === "plan";
}

/** The runs that give a test its figures: its measuring runs, or the runs that it has if there are none. */
export function runsWithFigures(trials: readonly Trial[]): readonly Trial[] {
  const measuring = trials.filter(({ isMeasuring }) => isMeasuring);
  return measuring.length > 0 ? measuring : trials;
}

export function measurementOf(trial: Trial): Measurement {
  const { seed, figures = {}, lowerBounds = [], histograms, missing } = trial;
  if (!hasFigures(trial)) return { seed, figures: {} };
  const own = COMPARED.flatMap(({ name }): [string, Figure][] => {
    const value = figures[name];
    return value === undefined
      ? []
      : [[name, { value, ...(lowerBounds.includes(name) && { isUnfinished: true }) }]];
  });
  return {
    seed,
    figures: Object.fromEntries(own),
    ...(histograms && { histograms }),
    ...(missing && { missing }),
  };
}

/** The measurements of these trials, by their tests. */
export function measurementsOf(
  trials: readonly Trial[],
): Map<string, { readonly runs: readonly Measurement[] }> {
  return new Map(
    [...groupBy(trials, ({ cell }) => cell)].map(([id, own]) => [id, { runs: own.map(measurementOf) }]),
  );
}

/** No question looks at more runs than are kept. */
export function readingsOf(cells: readonly Cell[], trials: readonly Trial[]): z.infer<typeof Readings> {
  const byTest = groupBy(trials, ({ cell }) => cell);
  const tests = cells.filter(isMeasured).map(({ id, plan: { probeInterval } }) => ({
    id,
    probeInterval,
    runs: runsWithFigures(byTest.get(id) ?? [])
      .filter(hasFigures)
      .slice(0, LOOKS.at(-1))
      .map(measurementOf),
  }));
  return { tests: tests.filter(({ runs }) => runs.length > 0) };
}
