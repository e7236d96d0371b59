/** The figure of a study: for each network, what the configurations measured, and their ratios to the best. */
import type { Html } from "../../../reports/html/html.ts";
import { axisOf, chartOf, type Estimate, type Panel } from "./chart.ts";
import {
  type Conclusion,
  factor,
  inUnit,
  label,
  leading,
  measure,
  metricOf,
  type Rated,
  ranked,
  type Standing,
  violationIn,
} from "./conclusion.ts";
import { anchorOf } from "./runs.ts";
import type { Study } from "./study.ts";

/** The tables have all. */
const MOST_NETWORKS = 4;
const MOST_ROWS = 8;

export const TONES: { readonly [standing in Standing]: "valid" | "unknown" | "invalid" | "muted" | "ok" } = {
  best: "valid",
  "as good": "valid",
  undecided: "unknown",
  worse: "muted",
  doubtful: "unknown",
  bad: "invalid",
  measured: "ok",
};

/** Unlike a badge, an entry of a legend is told by its colour alone. */
const COLOURS = { ...TONES, "as good": "ok", undecided: "info", doubtful: "node4", bad: "fail" };

/** Undefined if nothing was measured. */
export async function figureOfTuning({ study, rated }: Conclusion): Promise<Html | undefined> {
  const metric = leading(study, rated);
  if (metric === undefined) return undefined;
  const panels = study.networks
    .slice(0, MOST_NETWORKS)
    .flatMap((network) => panelsOf(study, metric, network, rated));
  const isPartial = study.networks.length > MOST_NETWORKS || rated.length > MOST_ROWS * study.networks.length;
  const caption = [
    `The chart shows ${metric}: ${metricOf(metric).summary}. A dot is a mean, its line is the confidence interval, and a tick is one run, to which a click leads.`,
    panels.some(({ margin }) => margin !== undefined) &&
      `The verdicts come from the ratios, which pair the runs of each seed. The band is the margin of equivalence.`,
    isPartial && "The tables below have the rest.",
  ];
  return chartOf(panels, caption.filter(Boolean).join(" "));
}

function panelsOf(study: Study, metric: string, network: string, rated: readonly Rated[]): Panel[] {
  const all = rated.filter((each) => each.network === network);
  const isRuledOut = ({ standing }: Rated): number => Number(standing === "bad" || standing === "doubtful");
  const shown = ranked(metric, all)
    .toSorted((a, b) => isRuledOut(a) - isRuledOut(b))
    .slice(0, MOST_ROWS);
  const entry = (each: Rated): Pick<Estimate, "name" | "kind" | "colour"> => ({
    name: each.setting,
    ...(violationIn(each)
      ? { kind: "broke a guarantee", colour: "invalid" }
      : {
          kind: each.standing === "bad" ? "beyond a limit" : label(each, all),
          colour: COLOURS[each.standing],
        }),
  });
  const means = shown.flatMap((each): Estimate[] => {
    const mean = each.figures[metric];
    const samples = each.readings.flatMap((reading) => {
      const value = reading.samples[metric]?.value;
      const title = `seed ${reading.seed}: ${inUnit(metric, value)}`;
      return value === undefined ? [] : { value, title, anchor: anchorOf(rated, each, reading) };
    });
    return mean === undefined ? [] : [{ ...entry(each), ...mean, text: measure(metric, each), samples }];
  });
  const measured = { title: `Network ${network}: ${metric}`, axis: axisOf(metric), rows: means };
  const hasRatio = ({ comparison }: Rated): boolean => !Number.isNaN(comparison?.ratio.value ?? Number.NaN);
  if (!shown.some((each) => hasRatio(each) && each.standing !== "bad")) return [measured];
  const ratios = shown
    .filter((each) => each.standing === "best" || hasRatio(each))
    .map((each): Estimate => {
      const ratio = each.comparison?.ratio ?? { value: 1, low: 1, high: 1 };
      return { ...entry(each), ...ratio, text: `${factor(ratio.value)}×` };
    });
  const axis = `× the best mean ${metric}`;
  return [
    measured,
    { title: `Network ${network}: compared with the best mean`, axis, rows: ratios, margin: study.margin },
  ];
}
