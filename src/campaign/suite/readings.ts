/**
 * The figures of a night's single runs. They have a small file of their own, since the trials of a night may be far too
 * many to read, or may have been deleted.
 */

import { z } from "zod";
import { digestOf } from "../../../cluster/digest.ts";
import { isObject } from "../../../core/history/json.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { WATCHED } from "../../metrics/table.ts";
import { type Registry, systemOf } from "../../registry.ts";
import type { Shelf } from "../../store/campaign-files.ts";
import { OutsideCode } from "./outside-code.ts";
import { type Cell, cellsOf, isSimulated, type Suite } from "./suite.ts";
import { hasFigures, type Trial } from "./trial.ts";

/** What one run has measured. */
export const Measurement = z.object({
  seed: z.number(),
  figures: z.record(z.string(), z.number().min(0)).readonly().exactOptional(),
  /** The metrics among `figures` whose true values may be far higher. */
  lowerBounds: z.array(z.string()).readonly().exactOptional(),
});
export type Measurement = z.infer<typeof Measurement>;

const CellReadings = z.object({
  id: z.string(),
  /** The digest of the cell's settings. */
  settings: z.string(),
  isReal: z.boolean(),
  figures: z.record(z.string(), z.array(z.tuple([z.number(), z.number().min(0)]).readonly()).readonly()),
  /** For a metric, the seeds whose readings are only lower bounds. */
  lowerBounds: z.record(z.string(), z.array(z.number()).readonly()).exactOptional(),
  /** How many further runs have not passed. */
  dropped: z.int().min(0).exactOptional(),
  /** What the runs have run from outside the repository, if anything. */
  outside: z.array(OutsideCode).readonly().exactOptional(),
});
type CellReadings = z.infer<typeof CellReadings>;

export const READINGS: Shelf<readonly CellReadings[]> = {
  folder: "suites",
  file: "readings.json",
  schema: z.array(CellReadings),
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

/** The figures are rounded as they are stored. */
export function measurementOf(trial: Trial): Measurement {
  const { seed, figures = {}, lowerBounds } = trial;
  const rounded = WATCHED.flatMap((name) =>
    name in figures ? [[name, Number(figures[name]?.toPrecision(4))]] : [],
  );
  return hasFigures(trial)
    ? { seed, figures: Object.fromEntries(rounded), ...(lowerBounds && { lowerBounds }) }
    : { seed };
}

export function readingsOf(
  tests: readonly (readonly [Cell, readonly Measurement[], (readonly OutsideCode[])?, number?])[],
  suite: Suite,
  project: Registry,
): readonly CellReadings[] {
  const written = new Map(cellsOf(suite, () => {}).map(({ id, plan }) => [id, plan]));
  return tests.flatMap(([cell, runs, outside = [], dropped]) => {
    const { id, plan } = cell;
    const settings = digestOfSettings(
      written.get(id) ?? {},
      systemOf(plan, project).name,
      plan.place ?? "simulated",
    );
    const readings = (name: string) =>
      runs.flatMap(({ seed, figures }) =>
        figures?.[name] === undefined ? [] : [[seed, figures[name]] as const],
      );
    const bounds = (name: string) =>
      runs.flatMap(({ seed, lowerBounds }) => (lowerBounds?.includes(name) ? seed : []));
    const cutOff = WATCHED.filter((name) => bounds(name).length > 0);
    const figures = Object.fromEntries(WATCHED.map((name) => [name, readings(name)]));
    const lowerBounds = Object.fromEntries(cutOff.map((name) => [name, bounds(name)]));
    return runs.length === 0
      ? []
      : {
          id,
          settings,
          isReal: !isSimulated(cell),
          figures,
          lowerBounds,
          ...(dropped !== undefined && { dropped }),
          ...(outside.length > 0 && { outside }),
        };
  });
}

/** Lowest seed first. */
export function measurementsIn({ figures, lowerBounds = {} }: CellReadings): readonly Measurement[] {
  const bySeed = new Map<number, Record<string, number>>();
  for (const [name, readings] of Object.entries(figures))
    for (const [seed, value] of readings) bySeed.set(seed, { ...bySeed.get(seed), [name]: value });
  const boundsOf = (seed: number) =>
    Object.keys(lowerBounds).filter((name) => lowerBounds[name]?.includes(seed));
  return [...bySeed]
    .sort(([a], [b]) => a - b)
    .map(([seed, own]) => ({ seed, figures: own, lowerBounds: boundsOf(seed) }));
}
