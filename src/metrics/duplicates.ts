import type { Operation } from "../../core/history/history.ts";
import { sumOf } from "../../core/statistics.ts";
import type { MeasuredRun } from "./measured-run.ts";
import { type Sample, unfinishedIf } from "./metric.ts";

/** By how many percent the counter exceeds all that may have been added to it. */
export function duplicates({ run: { history } }: MeasuredRun): Sample | undefined {
  const last = history.client.findLast(({ f, type }) => f === "read" && type === "ok");
  const adds = history.client.filter(({ f, type }) => f === "add" && type !== "fail");
  if (adds.length === 0 || typeof last?.output !== "number") return undefined;
  const total = (some: readonly Operation[]): number => sumOf(some.map(({ input }) => Number(input)));
  const certain = adds.filter(({ type }) => type === "ok");
  const sample = { value: (100 * Math.max(0, last.output - total(adds))) / total(adds) };
  const isUnread = certain.some(({ completeIndex }) => completeIndex > last.invokeIndex);
  // An increment with an unknown outcome can hide a duplicate.
  const mayHide = certain.length < adds.length && last.output > total(certain);
  return unfinishedIf(isUnread || mayHide, sample);
}
