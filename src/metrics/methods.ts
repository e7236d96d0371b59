/** How each figure is measured. Nights compare a figure only if they have measured it in the same way. */
import { z } from "zod";
import type { Watched } from "../campaign/suite/suite.ts";

export const Methods = z.record(z.string(), z.number()).readonly();
export type Methods = z.infer<typeof Methods>;

/** Raise the number of a figure whenever a change of Faultline alters that figure for an unchanged system. */
export const METHODS: { readonly [figure in Watched]: number } = {
  failover: 2,
  outage: 2,
  latency: 1,
  "latency-p99": 1,
};

/** Release 0.7 stored no methods, and had the first of each. */
export function methodOf(figure: Watched, methods: Methods | undefined): number {
  return methods?.[figure] ?? 1;
}

/** Whether a night has measured the figure as this release does. */
export function isComparable(
  { methods }: { readonly methods?: Methods | undefined },
  figure: Watched,
): boolean {
  return methodOf(figure, methods) === METHODS[figure];
}
