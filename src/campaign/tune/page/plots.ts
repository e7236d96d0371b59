/** Chooses the plots that explain a study's answer. Each compares the configurations of one network. */
import { groupBy } from "../../../../core/history/group.ts";
import { playOf } from "../../../../core/script/play.ts";
import { capital, counted } from "../../../../reports/html/format.ts";
import {
  type Axis,
  type Line,
  type Plot,
  type Rule,
  type Series,
  showsSomething,
} from "../../../../reports/study/plots.ts";
import { isThroughput, metricOf } from "../../../metrics/table.ts";
import { headingOf, nounOf } from "../../../metrics/words.ts";
import { axesOf, coordinatesOf, nameOf, shortPath } from "../labels.ts";
import type { Curve, Curves } from "../load/profile.ts";
import { isBound } from "../order.ts";
import type { Rated } from "../rated.ts";
import type { Study } from "../study.ts";
import { isBeyondLimit, measure, sampleText } from "../words.ts";
import { coloursOf, type Group, mainMetric } from "./tables.ts";

type Plotted = Rated & Series;

const MOST_CELLS_ACROSS = 8;
const MOST_RUNS = 50;
/** A fault has left no mark on a timeline whose highest and lowest values are within this factor. */
const STEADY = 1.3;

const RATES: { readonly [unit: string]: string } = {
  "/s": "per second",
  "/h": "per hour",
  "/run": "per run",
  "/M": "per million",
};

/** `plots` are about the metric of the answer, and the most telling comes first. */
export function plotsOf(study: Study, group: Group): { plots: Plot[]; otherPlots: Plot[] } {
  const metric = mainMetric(study, group.all);
  if (metric === undefined) return { plots: [], otherPlots: [] };
  const isGrid = group.all.every((each) => coordinatesOf(study, each).length > 0);
  const colours = coloursOf(study, group);
  const all = group.all.flatMap((each): Plotted[] => {
    const colour = colours.get(each.setting);
    return colour
      ? [
          {
            ...each,
            name: (isGrid ? valuesOf : nameOf)(study, each),
            colour,
            isChosen: each === group.chosen[0],
          },
        ]
      : [];
  });
  const { percentile = 0, awaits } = metricOf(metric);
  const [isOfLatency, isOfTail] = [percentile > 0, percentile > 0.5];
  const ofPercentiles = study.metrics.some((name) => name.startsWith("latency")) ? [percentiles(all)] : [];
  const ofRuns = [singleRuns(study, metric, all)];
  const hasGroups = all.some(({ groups }) => groups?.[metric]);
  const candidates: [explains: boolean, plots: Plot[]][] = [
    // An average would hide that the runs fall into two groups.
    [true, hasGroups ? ofRuns : []],
    [true, heatMap(study, metric, group.all)],
    [isOfLatency || isThroughput(metric), loadPlots(study, metric, all)],
    [awaits === "outage" || metric.startsWith("unserved"), timeline("servedAroundFault", all)],
    [true, tradeOffs(study, all)],
    [true, isOfTail ? ofPercentiles : []],
    [true, hasGroups ? [] : ofRuns],
    [isOfLatency, isOfTail ? [] : ofPercentiles],
    [isOfLatency, timeline("latencyAroundFault", all)],
  ];
  const legend = isGrid
    ? axesOf(study)
        .map((path) => shortPath(study, path))
        .join(", ")
    : undefined;
  const place = study.networks.length > 1 ? `Network ${all[0]?.network}: ` : "";
  const those = (wanted: boolean): Plot[] =>
    candidates
      .flatMap(([explains, plots]) => (explains === wanted ? plots.filter(showsSomething) : []))
      .map((plot) => ({ legend, ...plot, title: capital(`${place}${plot.title}`) }));
  return { plots: those(true), otherPlots: those(false) };
}

/** The legend names the settings once, unless some configurations have names of their own. */
function valuesOf(study: Study, own: Rated): string {
  return coordinatesOf(study, own)
    .map(([, value]) => value)
    .join(", ");
}

function axisOf({ limits }: Study, metric: string): Axis {
  const at = limits[metric];
  const rules = at === undefined ? [] : [{ at, label: "limit" }];
  const { unit } = metricOf(metric);
  return { title: `${headingOf(metric)} ${RATES[unit] ?? `(${unit})`}`, rules };
}

function linesOf(all: readonly Plotted[], curve: keyof Curves): Line[] {
  return all.map((each) => ({ ...each, points: each.curves?.[curve] ?? [] }));
}

/** At most `MOST_RUNS` of the ticks, at even steps of rank, with both extremes among them. */
function thinned<Tick extends { readonly at: number }>(ticks: readonly Tick[]): readonly Tick[] {
  if (ticks.length <= MOST_RUNS) return ticks;
  const sorted = ticks.toSorted((a, b) => a.at - b.at);
  const step = (sorted.length - 1) / (MOST_RUNS - 1);
  return Array.from({ length: MOST_RUNS }, (_, i) => sorted[Math.round(i * step)] as Tick);
}

/** A bound has no place on an axis. */
function measuredIn(own: Rated, metric: string): number | undefined {
  return isBound(metric, own) ? undefined : own.figures[metric]?.value;
}

/** The end of the caption of a plot that shows these metrics. */
function leftOut(all: readonly Rated[], ...metrics: readonly string[]): string {
  return all.some((each) => metrics.some((metric) => isBound(metric, each)))
    ? " What is known only within bounds is left out."
    : "";
}

function singleRuns(study: Study, metric: string, all: readonly Plotted[]): Plot {
  const rows = all
    .filter((each) => !isBound(metric, each))
    .flatMap((each) => {
      const runs = each.readings.flatMap(({ seed, figures: { [metric]: sample } }) => {
        const text = sampleText(metric, sample);
        return sample && !sample.isUnfinished ? { at: sample.value, label: `seed ${seed}: ${text}` } : [];
      });
      const known = each.figures[metric];
      const groups = (each.groups?.[metric] ?? []).map(({ mean, runs }) => ({
        at: mean,
        label: counted(runs, "run"),
      }));
      return known ? { ...known, name: each.name, colour: each.colour, runs: thinned(runs), groups } : [];
    });
  const isThinned = all.some(({ readings }) => readings.length > MOST_RUNS);
  return {
    kind: "estimates",
    title: `the ${nounOf(metric)} in single runs`,
    caption: `A tick is one run${isThinned ? `, and a row shows at most ${MOST_RUNS} runs, evenly from the lowest to the highest` : ""}. The dot is the table's figure, and the line is its confidence interval.${leftOut(all, metric)}`,
    x: axisOf(study, metric),
    rows,
  };
}

function percentiles(all: readonly Plotted[]): Plot {
  return {
    kind: "lines",
    title: "latency by percentile",
    caption: "A line ends where the remaining requests failed, or are too few to measure.",
    x: { title: "share of all requests", scale: "percentiles" },
    y: { title: "latency (ms)" },
    lines: linesOf(all, "percentiles"),
  };
}

function timeline(curve: "servedAroundFault" | "latencyAroundFault", all: readonly Plotted[]): Plot[] {
  const curves = linesOf(all, curve);
  const heights = curves.map(({ points }) => points.map(([, y]) => y));
  if (!heights.some((ys) => Math.max(...ys) > STEADY * Math.min(...ys))) return [];
  const [only = "fault", ...others] = new Set(all.flatMap(({ faults = [] }) => faults));
  const end = Math.max(...curves.flatMap(({ points }) => points.map(([x]) => x)));
  const scheduled = scheduledFaults(all, end);
  // The axis has the times of the schedule, as the table of outages does.
  const start = scheduled[0]?.at ?? 0;
  const lines = curves.map((line) => ({
    ...line,
    points: line.points.map(([x, y]) => [start + x, y] as const),
  }));
  const rules =
    scheduled.length > 0 ? scheduled : [{ at: 0, label: others.length > 0 ? "first fault" : only }];
  const around = `around the ${rules.length > 1 ? "faults" : "fault"}`;
  const shared = {
    kind: "lines",
    lines,
    x: {
      title: `seconds since the ${scheduled.length > 0 ? "load" : "first fault"} began`,
      rules,
      scale: "linear",
      least: Math.max(0, start - 1),
    },
  } as const;
  if (curve === "latencyAroundFault") {
    const caption = "The median latency of the requests that were due at each moment, in a typical run.";
    return [{ ...shared, title: `latency ${around}`, caption, y: { title: "latency (ms)" } }];
  }
  // The burst in which a queue is worked off would flatten everything else.
  const most = 2 * Math.max(...all.map(({ load }) => load?.rate ?? 0)) || undefined;
  const caption =
    "Averaged over the runs. A dip is an outage, and a peak is waiting requests being served. The axis ends at twice the load.";
  const y = { title: "requests a second", scale: "linear", most } as const;
  return [{ ...shared, title: `requests served ${around}`, caption, y }];
}

/** The starts of faults up to `end` seconds after the first, if they are the same in every run. */
function scheduledFaults(all: readonly Plotted[], end: number): Rule[] {
  const schedules = all.map(({ plan, faults = [] }): Rule[] => {
    const play = playOf(plan);
    const steps = ((play.kind === "load" && play.schedule) || []).toSorted((a, b) => a.at - b.at);
    if (steps.some(({ fault, optional }) => optional || !faults.includes(fault))) return [];
    return [...groupBy(steps, ({ at }) => at)]
      .filter(([at]) => at - (steps[0]?.at ?? 0) <= end)
      .map(([at, same]) => ({ at, label: [...new Set(same.map(({ fault }) => fault))].join(", ") }));
  });
  return new Set(schedules.map((each) => JSON.stringify(each))).size === 1 ? (schedules[0] ?? []) : [];
}

/** The load differs either between the steps of a search for the capacity, or between the configurations. */
function loadPlots(study: Study, main: string, all: readonly Plotted[]): Plot[] {
  const besidesRate = (each: Rated): string =>
    coordinatesOf(study, each).length === 0 ? each.setting : nameOf(study, each).replace(/(^| )rate=\S+/, "");
  const byRate = (metric: string): Line[] =>
    [...groupBy(all, besidesRate)].map(([name, same]) => ({
      name,
      colour: name === "" ? "var(--muted)" : same[0].colour,
      points: same.flatMap((each): Curve => {
        // A throughput is a lower bound of the capacity, but it measures what was served.
        const value = isThroughput(metric) ? each.figures[metric]?.value : measuredIn(each, metric);
        return each.load?.rate && value !== undefined ? [[each.load.rate, value]] : [];
      }),
    }));
  const isRamped = all.some(({ curves }) => curves?.servedByLoad);
  const asked = [main, ...study.metrics].find((name) => name.startsWith("latency"));
  const latency = isRamped || asked === undefined ? "latency-p99" : asked;
  const shared = {
    kind: "lines",
    x: { title: "offered requests a second" },
    ...(!isRamped && { legend: undefined }),
  } as const;
  return [
    {
      ...shared,
      title: "throughput against offered load",
      caption: "A line bends where the system falls behind.",
      y: { title: "served a second" },
      lines: isRamped ? linesOf(all, "servedByLoad") : byRate("throughput"),
    },
    {
      ...shared,
      title: "latency against offered load",
      caption: `Once the system falls behind, requests queue, and their latency grows.${isRamped ? "" : leftOut(all, latency)}`,
      y: axisOf(study, latency),
      lines: isRamped ? linesOf(all, "latencyByLoad") : byRate(latency),
    },
  ];
}

/** A limit that rules nothing out does not explain the answer. */
function tradeOffs(study: Study, all: readonly Plotted[]): Plot[] {
  const { goal, limits } = study;
  if (goal === undefined) return [];
  return Object.keys(limits)
    .filter((metric) => metric !== goal && all.some((each) => isBeyondLimit(study, metric, each)))
    .map((metric) => ({
      kind: "dots",
      title: `the ${nounOf(goal)} against the limit on ${headingOf(metric)}`,
      caption: `A configuration ${metricOf(metric).better === "less" ? "above" : "below"} the dashed line breaks the limit.${leftOut(all, goal, metric)}`,
      x: axisOf(study, goal),
      y: axisOf(study, metric),
      lines: all.map((each): Line => {
        const [x, y] = [measuredIn(each, goal), measuredIn(each, metric)];
        return { ...each, points: x === undefined || y === undefined ? [] : [[x, y]] };
      }),
    }));
}

function heatMap(study: Study, metric: string, all: readonly Rated[]): Plot[] {
  const axes = axesOf(study);
  if (axes.length !== 2 || axes.some((path) => (study.vary[path]?.length ?? 0) > MOST_CELLS_ACROSS))
    return [];
  const sign = metricOf(metric).better === "more" ? 1 : -1;
  const cells = all.flatMap((each) => {
    const [[x, y], known, isBad] = [
      coordinatesOf(study, each),
      each.figures[metric],
      each.standing === "bad",
    ];
    if (!x || !y || !known) return [];
    const text = `${measure(metric, each)}${isBad ? " ✕" : ""}`;
    const merit = isBad || isBound(metric, each) ? undefined : sign * known.value;
    return { x: x[1], y: y[1], text, merit, isRuledOut: isBad };
  });
  const [x, y] = axes.map((path) => ({ title: shortPath(study, path) })) as [Axis, Axis];
  const crosses = cells.some(({ isRuledOut }) => isRuledOut)
    ? " A cross marks a configuration that is ruled out."
    : "";
  const caption = `A stronger green is better.${crosses}`;
  return [{ kind: "heat map", title: `the ${nounOf(metric)} for each pair of values`, caption, x, y, cells }];
}
