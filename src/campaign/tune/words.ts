/** The figures of a study as text. */

import { z } from "zod";
import type { Json } from "../../../core/history/op.ts";
import { Interval, sumOf } from "../../../core/statistics.ts";
import { amount, counted } from "../../../reports/html/format.ts";
import type { Figure } from "../../metrics/metric.ts";
import { findMetric, metricOf } from "../../metrics/table.ts";
import { nounOf, withUnit } from "../../metrics/words.ts";
import type { Reading } from "./reading.ts";
import type { Study } from "./study.ts";

/** What a configuration has measured. */
export const Figures = z
  .object({
    /** By metric; without those that have no data. */
    figures: z.record(z.string(), Interval).readonly(),
    /** The metrics whose true value is at least their figure, and may be far more. */
    lowerBounds: z.array(z.string()).readonly().exactOptional(),
    /** The limited metrics whose figure covers only the time of the scheduled faults, since it was worse then. */
    duringFaults: z.array(z.string()).readonly().exactOptional(),
  })
  .readonly();
export type Figures = z.infer<typeof Figures>;

/** Rounds to three digits, which is as precise as such measurements are. */
export function figure(value: number): string {
  if (!Number.isFinite(value)) return "?";
  const size = Math.abs(value);
  return size >= 100 || size === 0
    ? String(Math.round(value))
    : String(Number(value.toPrecision(size < 1 ? 2 : 3)));
}

/** The value of a setting, which a configuration may have left out. */
export function valueText(value: Json | undefined): string {
  if (value === undefined) return "default";
  return typeof value === "string" ? value : JSON.stringify(value);
}

export function inUnit(metric: string, value = Number.NaN): string {
  return withUnit(figure(value), metricOf(metric).unit);
}

/** A limit is shown as the user gave it, without rounding. */
export function limitText(metric: string, limit: number): string {
  const { unit } = metricOf(metric);
  return withUnit(limit, { "/run": "per run", "/M": "per million" }[unit] ?? unit);
}

/** "latency ≤ 50 ms". */
export function boundsOf(limits: { readonly [metric: string]: number }): string[] {
  return Object.entries(limits).map(
    ([metric, limit]) =>
      `${metric} ${metricOf(metric).better === "less" ? "≤" : "≥"} ${limitText(metric, limit)}`,
  );
}

/** What a metric counts, such as "leases lost" or "unserved requests". */
export function eventsOf(metric: string): string {
  return nounOf(metric).replace(/^(share|number|rate) of /, "");
}

/** Whether the figure is beyond the metric's limit, whatever its interval says. */
export function isBeyondLimit({ limits }: Study, metric: string, { figures }: Figures): boolean {
  const excess = (figures[metric]?.value ?? Number.NaN) - (limits[metric] ?? Number.NaN);
  return metricOf(metric).better === "less" ? excess > 0 : excess < 0;
}

/** How many configurations of a kind an answer names. */
const RIVALS = 3;

export function few(items: readonly string[], ending: string): readonly string[] {
  return items.length > RIVALS + 1
    ? [...items.slice(0, RIVALS), `${items.length - RIVALS} more${ending}`]
    : items;
}

/** Whether the figure is a percentile that falls among the requests without a response. */
export function isTimedOut(metric: string, { lowerBounds }: Pick<Figures, "lowerBounds">): boolean {
  return lowerBounds?.includes(metric) === true && findMetric(metric)?.percentile !== undefined;
}

/** What one run has measured: "1.3 s" or "at least 8 s". */
export function sampleText(metric: string, sample: Figure | undefined): string {
  return sample?.isUnfinished ? lowerBound(metric, sample.value) : inUnit(metric, sample?.value);
}

function lowerBound(metric: string, value: number | undefined): string {
  return metricOf(metric).percentile ? "over the timeout" : `at least ${inUnit(metric, value)}`;
}

/** The name of a metric as it fits after "the". It says whether a time is a median. */
export function subjectOf(metric: string): string {
  if (["/h", "/M"].includes(metricOf(metric).unit)) return `number of ${eventsOf(metric)}`;
  const median = /^(latency|watch-lag)(\.|$)/.test(metric) ? "median " : "";
  return `${median}${nounOf(metric)}`;
}

type Sampled = Figures & { readonly readings?: readonly Pick<Reading, "figures">[] };

/** "1.3 s", "9 in 7 runs", "at least 500/s", or "over the timeout". */
export function measure(metric: string, known: Sampled): string {
  const value = known.figures[metric]?.value;
  const when = known.duringFaults?.includes(metric) ? " during the faults" : "";
  if (known.lowerBounds?.includes(metric)) return `${lowerBound(metric, value)}${when}`;
  return (when ? undefined : countOf(metric, known)) ?? `${inUnit(metric, value)}${when}`;
}

/** For a metric that counts events: their number, and what that number is out of. A rate alone hides how few they were. */
function countOf(metric: string, { figures, readings = [] }: Sampled): string | undefined {
  const { unit } = metricOf(metric);
  const samples = readings.flatMap((run) => run.figures[metric] ?? []);
  const exposures = samples.map(({ exposure }) => (unit === "/run" ? 1 : (exposure ?? Number.NaN)));
  const count = Math.round(sumOf(samples.map(({ value }, i) => value * (exposures[i] as number))));
  if (samples.length === 0 || Number.isNaN(count)) return undefined;
  if (unit === "/M") return `${amount(count)} in ${amount(Math.round(1e6 * sumOf(exposures)))} events`;
  const inRuns = `${amount(count)} in ${counted(samples.length, "run")}`;
  if (unit === "/h") return count === 0 ? inRuns : `${inRuns} (${inUnit(metric, figures[metric]?.value)})`;
  return unit === "/run" ? inRuns : undefined;
}

/** The ratio that a reader gets by dividing the two figures as they are printed. */
export function shownRatio(metric: string, own: Figures, other: Figures): number {
  const shown = ({ figures }: Figures): number => Number(figure(figures[metric]?.value ?? Number.NaN));
  return shown(own) / shown(other);
}

/** "outage 1.3 s". */
export function named(metric: string, known: Sampled): string {
  return `${metric} ${measure(metric, known)}`;
}

/** An advised budget has this much room for slower runs. */
export const RESERVE = 1.3;

/** A time such as `45s` or `12m` that is at least this long, and that `--budget` accepts. */
export function budgetText(seconds: number): string {
  if (seconds > 3 * 3_600) return `${Math.ceil(seconds / 3_600)}h`;
  return seconds > 120 ? `${Math.ceil(seconds / 60)}m` : `${5 * Math.ceil(seconds / 5)}s`;
}
