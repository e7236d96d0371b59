/** A study that decides by itself, on figures that are drawn instead of measured. */
import { type Random, seededRandom } from "../../../../core/runtime/random.ts";
import { metricOf } from "../../../metrics/table.ts";
import { firstRound, nextRound } from "../race.ts";
import type { Measurement } from "../rating/rated.ts";
import type { Reading } from "../reading.ts";
import { parseStudy, type Study, type StudyInput } from "../study.ts";

type Draw = (configuration: number, random: Random, seed: number) => { readonly [metric: string]: number };

const RUN_HOURS = 0.01;
/** It stands for the budget. */
const MOST_SEEDS = 100;

export function race(count: number, draw: Draw, fields: Partial<StudyInput> = {}): [Study, Measurement[]] {
  const settings = Object.fromEntries(Array.from({ length: count }, (_, i) => [`c${i}`, {}]));
  const study = parseStudy(
    { name: "s", question: "?", settings, metrics: ["outage"], goal: "outage", ...fields },
    "s",
  );
  const readingOf = (i: number, seed: number): Reading => {
    const values = Object.entries(draw(i, seededRandom(seed).fork(i), seed));
    return {
      seed,
      validity: "valid",
      summary: "",
      samples: Object.fromEntries(
        values.map(([metric, value]) => [
          metric,
          { value, ...(metricOf(metric).unit === "/h" && { exposure: RUN_HOURS }) },
        ]),
      ),
    };
  };
  for (let seeds: number[] = Array(count).fill(firstRound(study)); ;) {
    const measured = seeds.map((planned, i) => ({
      network: "lan",
      setting: `c${i}`,
      plan: {},
      planned,
      readings: Array.from({ length: planned }, (_, seed) => readingOf(i, study.first + seed)),
    }));
    const next = nextRound(study, measured).map((each) => Math.min(MOST_SEEDS, each));
    if (next.join() === seeds.join()) return [study, measured];
    seeds = next;
  }
}
