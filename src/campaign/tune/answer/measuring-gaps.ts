/** What the runs of a study have measured only roughly, or not at all. */
import type { Omission } from "../../../../core/scope.ts";
import type { Sample } from "../../../metrics/metric.ts";
import { findMetric, metricOf } from "../../../metrics/table.ts";
import { amount, omitted } from "../../scope.ts";
import type { Reading } from "../reading.ts";
import type { Study } from "../study.ts";
import { figure } from "../words.ts";

export function measuringGaps({ metrics }: Study, all: readonly Reading[]): Omission[] {
  return [...roughOutages(metrics, all), ...metrics.flatMap((metric) => missingValues(metric, all))];
}

function roughOutages(metrics: readonly string[], all: readonly Reading[]): Omission[] {
  const ofOutages = metrics.filter((metric) => findMetric(metric)?.awaits === "outage");
  const rough = all
    .map(({ samples }) => ofOutages.flatMap((metric) => samples[metric] ?? []))
    .map((own) => own.filter(({ isRough, blindSpot }) => isRough && !blindSpot))
    .filter(({ length }) => length > 0);
  const unseen = rough.filter((own) => own.every(({ value }) => value === 0));
  const most = Math.max(...unseen.flat().map(({ most = Infinity }: Sample) => most));
  return [
    ...omitted(
      amount(rough.length - unseen.length, "run").map((runs) => `the end of an outage in ${runs}`),
      "no client saw it, so the figure is rough",
      "raise concurrency, rate or duration",
    ),
    ...omitted(
      amount(unseen.length, "run").map((runs) => `whether ${runs} had a brief outage`),
      Number.isFinite(most)
        ? `the requests show only that none lasted over ${figure(most)} s`
        : "the requests show none, but do not rule one out",
    ),
  ];
}

/** A figure is over the runs that have a value, although the table counts all runs. Undecided runs are named anyway. */
function missingValues(metric: string, all: readonly Reading[]): Omission[] {
  const lacking = all.filter(({ samples }) => samples[metric] === undefined);
  const { needs } = metricOf(metric);
  if (lacking.length === all.length) return omitted([metric], `no run measured it, since it needs ${needs}`);
  const { length } = lacking.filter(({ validity }) => validity === "valid");
  return omitted(
    amount(length, "run").map((runs) => `${metric} in ${runs}`),
    "those runs gave no value, so no figure includes them",
  );
}
