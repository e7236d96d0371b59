/** Stored results say by which method they have measured each metric. Only values of the same method are compared. */
import { z } from "zod";
import { findMetric, metrics } from "./table.ts";

export const Methods = z.record(z.string(), z.number()).readonly();
export type Methods = z.infer<typeof Methods>;

/** The methods of this release, as nights and studies store them. */
export const METHODS: Methods = Object.fromEntries(metrics.map(({ name, method }) => [name, method]));

/**
 * Release 0.7 stored no methods, and had the first of each. A method that is close to today's for this workload counts as
 * today's. The workload is undefined if the plan has the default one.
 */
export function methodOf(metric: string, methods: Methods | undefined, workload: string | undefined): number {
  const [stored, today] = [methods?.[metric] ?? 1, findMetric(metric)];
  if (today?.changedWorkloads?.includes(workload ?? "")) return stored;
  return today?.closeMethods?.includes(stored) ? today.method : stored;
}

/** Whether a night has measured the metric as this release does. */
export function isComparable(
  { methods }: { readonly methods?: Methods | undefined },
  metric: string,
  workload: string | undefined,
): boolean {
  return methodOf(metric, methods, workload) === METHODS[metric];
}
