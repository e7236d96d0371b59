/** The table of a study's single runs. */
import type { PlanInput } from "../../../../core/plan.ts";
import { numeric, type Section, span, type Text, toneOf } from "../../output/summary.ts";
import type { Conclusion } from "../conclusion.ts";
import { fullNameOf } from "../labels.ts";
import { leading } from "../order.ts";
import type { Rated } from "../rated.ts";
import type { Reading } from "../reading.ts";
import { sampleText } from "../words.ts";

/** Of a study with more runs, the table has the first seeds and every run that is not valid. */
const MOST_ROWS = 2_000;

/** `commandOf` gives the line that makes a run again. A run that no line repeats was stored. */
export function runsSection(
  { study, rated }: Conclusion,
  commandOf: (plan: PlanInput) => string | undefined,
): Section {
  const metric = leading(study, rated) ?? study.metrics[0] ?? "";
  const row = (each: Rated, reading: Reading): Text[] => {
    const { seed, figures, report, validity, summary, capacity } = reading;
    const sample = figures[metric];
    return [
      fullNameOf(study, each),
      seed,
      sample ? { text: sampleText(metric, sample), value: sample.value } : "no data",
      { ...span(toneOf(validity), validity), detail: validity === "valid" ? undefined : summary },
      report
        ? { text: capacity && validity !== "invalid" ? "report of the first step" : "report", path: report }
        : span("code", commandOf({ ...each.plan, ...capacity?.load, seed }) ?? ""),
    ];
  };
  const seeds = Math.ceil(MOST_ROWS / rated.length);
  const isCut = rated.some(({ readings }) => readings.length > seeds);
  return {
    title: "All runs",
    from: "page",
    columns: [
      "Configuration",
      ...numeric("Seed", metric),
      "Verdict",
      "Its report, or the command that writes it",
    ],
    rows: rated.flatMap((each) =>
      each.readings
        .filter(({ validity }, i) => i < seeds || validity !== "valid")
        .map((reading) => row(each, reading)),
    ),
    notes: isCut ? [`The valid runs after the first ${seeds} seeds are only in tuning.json.`] : [],
  };
}
