/** What the runs of a study have not measured. */
import type { Omission } from "../../../../core/scope.ts";
import { metricOf } from "../../../metrics/table.ts";
import { amount, omitted } from "../../scope.ts";
import type { Reading } from "../reading.ts";
import type { Study } from "../study.ts";

export function measuringGaps({ metrics }: Study, all: readonly Reading[]): Omission[] {
  return metrics.flatMap((metric) => missingValues(metric, all));
}

/** A figure is over the runs that have a value, although the table counts all runs. Undecided runs are named anyway. */
function missingValues(metric: string, all: readonly Reading[]): Omission[] {
  const lacking = all.filter(({ figures }) => figures[metric] === undefined);
  const { needs } = metricOf(metric);
  const why = lacking.map(({ missing }) => missing?.[metric]).find(Boolean);
  if (lacking.length === all.length)
    return omitted([metric], `no run measured it, since ${why ?? `it needs ${needs}`}`);
  const { length } = lacking.filter(({ validity }) => validity === "valid");
  return omitted(
    amount(length, "run").map((runs) => `${metric} in ${runs}`),
    why ?? "those runs gave no value, so no figure includes them",
  );
}
