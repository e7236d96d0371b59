/** The table of a study's single runs, to which the ticks of its chart lead. */
import type { PlanInput } from "../../../core/plan.ts";
import { numeric, type Section, span, type Text } from "../output/summary.ts";
import { MOST_SAMPLES } from "./chart.ts";
import { type Conclusion, inUnit, leading, type Rated, type Reading } from "./conclusion.ts";

export function anchorOf(all: readonly Rated[], rated: Rated, { seed }: Reading): string {
  return `run-${all.indexOf(rated)}-${seed}`;
}

/** `commandOf` gives the line that makes a run again. A run that no line repeats was stored. */
export function runsSection(
  { study, rated }: Conclusion,
  commandOf: (plan: PlanInput) => string | undefined,
): Section {
  const metric = leading(study, rated) ?? "";
  const row = (each: Rated, reading: Reading): Text[] => {
    const { seed, samples, report } = reading;
    const name = study.networks.length > 1 ? `${each.setting} (${each.network})` : each.setting;
    return [
      { text: name, anchor: anchorOf(rated, each, reading) },
      seed,
      inUnit(metric, samples[metric]?.value),
      report ? { text: report, path: report } : span("code", commandOf({ ...each.plan, seed }) ?? ""),
    ];
  };
  return {
    title: "Runs",
    from: "page",
    columns: ["Configuration", ...numeric("Seed", metric), "Its report, or the command that writes it"],
    rows: rated.flatMap((each) =>
      each.readings
        .filter(({ samples }) => metric in samples)
        .slice(0, MOST_SAMPLES)
        .map((reading) => row(each, reading)),
    ),
  };
}
