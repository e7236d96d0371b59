/** Stored results say by which method they have measured each metric. Only values of the same method are compared. */
import { z } from "zod";
import { WAITING_WORKLOADS } from "../../core/timeline/requests.ts";
import { findMetric, metrics } from "./table.ts";

export const Methods = z.record(z.string(), z.number()).readonly();
export type Methods = z.infer<typeof Methods>;

/** The methods of this release, as nights and studies store them. */
export const METHODS: Methods = Object.fromEntries(metrics.map(({ name, method }) => [name, method]));

/** Several workloads share a name, and the kind of client tells them apart. That kind may be unknown. */
export interface NamedWorkload {
  readonly workload?: string | undefined;
  readonly client?: string | undefined;
}

/** Whether it may be a built-in workload whose operations wait on purpose. */
export function mayWait({ workload = "", client }: NamedWorkload = {}): boolean {
  return Object.entries(WAITING_WORKLOADS).some(
    ([kind, names]) => kind === (client ?? kind) && names.includes(workload),
  );
}

/** Undefined if no method is recorded for the metric. A method that is close to today's counts as today's. */
export function methodOf(
  metric: string,
  methods: Methods | undefined,
  workload: NamedWorkload | undefined,
): number | undefined {
  const [stored, today] = [methods?.[metric], findMetric(metric)];
  if (stored === undefined || mayWait(workload)) return stored;
  return today?.closeMethods?.includes(stored) ? today.method : stored;
}

/** Whether a night has measured the metric as this release does. */
export function isComparable(
  { methods }: { readonly methods?: Methods | undefined },
  metric: string,
  workload: NamedWorkload | undefined,
): boolean {
  return methodOf(metric, methods, workload) === METHODS[metric];
}
