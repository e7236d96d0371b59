/** Validation of a plan's `workloadOptions`. */

import type { z } from "zod";
import { unlessThrown } from "../core/attempt.ts";
import type { Json, Nanos } from "../core/history/op.ts";
import { parse } from "../core/plan.ts";
import { MILLISECOND } from "../core/runtime/runtime.ts";
import type { WorkloadOptions } from "../core/workload.ts";

/** Set while `schemasParsedBy` runs. */
let parsedSchemas: z.ZodType[] | undefined;

/**
 * Validates a workload's options, and throws a {@link UsageError} that names the workload and each wrong option.
 * `schema` should be strict and have defaults.
 *
 * @example
 * const { keys } = parseOptions("orders", z.strictObject({ keys: z.number().default(3) }), {});
 */
export function parseOptions<T>(
  workload: string,
  schema: z.ZodType<T>,
  options: { readonly [name: string]: Json },
): T {
  parsedSchemas?.push(schema);
  return parse(schema, options, `workload ${workload}: wrong options`);
}

/**
 * The schemas with which `create` validates options, also if it throws. A workload declares its defaults nowhere else.
 */
export function schemasParsedBy(create: () => unknown): readonly z.ZodType[] {
  const schemas: z.ZodType[] = [];
  parsedSchemas = schemas;
  unlessThrown(create);
  parsedSchemas = undefined;
  return schemas;
}

/** A bound in milliseconds among the `parsed` options. Unless the plan sets it, it grows by round trips of a slow network. */
export function boundOf<Name extends string>(
  { options, roundTrip = 0 }: Pick<WorkloadOptions, "options" | "roundTrip">,
  parsed: { readonly [name in NoInfer<Name>]: number },
  name: Name,
  roundTrips: number,
): Nanos {
  return Math.round(parsed[name] * MILLISECOND) + (name in options ? 0 : roundTrips * roundTrip);
}

export type Settling = Pick<WorkloadOptions, "nodes" | "options" | "roundTrip">;

/** The option `settleMs`. Across regions, gossip along a line of nodes takes a round trip for each of them. */
export function settlingMs(run: Settling, settleMs: number): number {
  return boundOf(run, { settleMs }, "settleMs", run.nodes.length) / MILLISECOND;
}

/** Round trips that a failover may take: an election timeout is up to 40, and then the new leader has to catch up. */
export const FAILOVER_ROUND_TRIPS = 60;
