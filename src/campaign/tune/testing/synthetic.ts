/** A study that decides by itself, on figures that are drawn instead of measured. */
import { type Random, seededRandom } from "../../../../core/runtime/random.ts";
import { metricOf } from "../../../metrics/table.ts";
import type { Measured } from "../rated.ts";
import type { Reading } from "../reading.ts";
import { roundFrom } from "../rounds.ts";
import { parseStudy, type Study, type StudyInput } from "../study.ts";

type Draw = (configuration: number, random: Random, seed: number) => { readonly [metric: string]: number };

const RUN_HOURS = 0.01;
/** It stands for the budget. */
const MOST_SEEDS = 160;

export async function race(
  count: number,
  draw: Draw,
  fields: Partial<StudyInput> = {},
): Promise<[Study, Measured[]]> {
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
      figures: Object.fromEntries(
        values.map(([metric, value]) => [
          metric,
          { value, ...(metricOf(metric).unit === "/h" && { exposure: RUN_HOURS }) },
        ]),
      ),
    };
  };
  let measured: Measured[] = [];
  const runsUpTo = (seeds: readonly number[]): Measured[] | undefined => {
    if (Math.max(...seeds) > Math.max(MOST_SEEDS, study.seeds)) return undefined;
    measured = seeds.map((planned, i) => ({
      ...{ network: "lan", setting: `c${i}`, plan: {}, planned },
      readings: Array.from(
        { length: planned },
        (_, seed) => measured[i]?.readings[seed] ?? readingOf(i, study.first + seed),
      ),
    }));
    return measured;
  };
  const first = { seeds: Array(count).fill(study.seeds), earlier: [] };
  runsUpTo(first.seeds);
  await roundFrom(first, study, runsUpTo);
  return [study, measured];
}
