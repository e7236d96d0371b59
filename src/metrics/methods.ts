/** Stored results say by which method they have measured each metric. Only values of the same method are compared. */
import { z } from "zod";
import { COMPARED } from "./table.ts";

export const Methods = z.record(z.string(), z.number()).readonly();
export type Methods = z.infer<typeof Methods>;

/** The methods of this release, as a night stores them. */
export const METHODS: Methods = Object.fromEntries(COMPARED.map(({ name, method }) => [name, method]));

/** Release 0.7 stored no methods, and had the first of each. */
export function methodOf(metric: string, methods: Methods | undefined): number {
  return methods?.[metric] ?? 1;
}

/** Whether a night has measured the metric as this release does. */
export function isComparable(
  { methods }: { readonly methods?: Methods | undefined },
  metric: string,
): boolean {
  return methodOf(metric, methods) === METHODS[metric];
}
