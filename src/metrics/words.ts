/** Metrics and their values as text. */
import type { Nanos } from "../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { lasting } from "../../reports/html/format.ts";
import { findMetric, metricOf } from "./table.ts";

const TIMES: { readonly [unit: string]: Nanos } = { s: SECOND, ms: MILLISECOND };

/** A metric in plain words, such as "p99 read latency". */
export function headingOf(metric: string): string {
  const [, name = "", percentile, kind] = /^(.*?)(?:-(p\d+))?(?:\.(.*))?$/s.exec(metric) ?? [];
  return (
    findMetric(metric)?.heading ?? [percentile, kind, name.replaceAll("-", " ")].filter(Boolean).join(" ")
  );
}

/** The name of a metric as it fits after "its". */
export function nounOf(metric: string): string {
  if (metric.startsWith("unserved")) return `share of ${metric.replace(".", " ")} requests`;
  const unit = findMetric(metric)?.unit ?? "";
  const amount = { "/run": "number of ", "/h": "rate of ", "/M": "rate of ", "%": "share of " }[unit];
  return `${amount ?? ""}${headingOf(metric)}`;
}

/** "1.3 s", "2 %" or "500/s". */
export function withUnit(amount: number | string, unit: string): string {
  return `${amount}${unit === "" || unit.startsWith("/") ? "" : " "}${unit}`;
}

/** Undefined if the metric is no time. */
export function nanosOf(metric: string, value: number | undefined): Nanos | undefined {
  const unit = TIMES[metricOf(metric).unit];
  return value === undefined || unit === undefined ? undefined : value * unit;
}

/** A value as a night shows it. A time gets the unit that suits it. */
export function measureOf(metric: string, value: number): string {
  const time = nanosOf(metric, value);
  return time === undefined ? withUnit(Number(value.toPrecision(3)), metricOf(metric).unit) : lasting(time);
}

export function rounded(value: number): string {
  return value.toFixed(Math.abs(value) < 10 ? 2 : 1);
}

/** A value as a comparison shows it, such as "1.30 s" or "2.00%". */
export function fixed(value: number, unit: string): string {
  return withUnit(rounded(value), unit).replace(" %", "%");
}
