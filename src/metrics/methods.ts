/** Stored results say by which method they have measured each metric. Only values of the same method are compared. */
import { z } from "zod";
import { metrics } from "./table.ts";

export const Methods = z.record(z.string(), z.number()).readonly();
export type Methods = z.infer<typeof Methods>;

/** The methods of this release, as nights and studies store them. */
export const METHODS: Methods = Object.fromEntries(metrics.map(({ name, method }) => [name, method]));

/** Whether a night has measured the metric as this release does. */
export function isComparable(
  { methods }: { readonly methods?: Methods | undefined },
  metric: string,
): boolean {
  return methods?.[metric] === METHODS[metric];
}
