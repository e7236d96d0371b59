/** The isolation levels of SQL, and what the workloads check under each. */
import { z } from "zod";
import type { Phenomenon } from "../../checkers/isolation/phenomena.ts";
import type { Json } from "../../core/history/op.ts";

export const LEVELS = ["read-uncommitted", "read-committed", "repeatable-read", "serializable"] as const;

export const sqlOptions = {
  isolation: z.enum(LEVELS).default("serializable").describe("the isolation level"),
  forUpdate: z
    .boolean()
    .optional()
    .describe(
      "whether the workload `bank` reads with `FOR UPDATE`; by default, it does so if the isolation level allows lost updates",
    ),
};
export type SqlOptions = z.output<z.ZodObject<typeof sqlOptions>>;

/** What a database guarantees at a level. The models are the strong ones: a transaction sees what was committed before it began. */
export interface Guarantee {
  readonly consistency: string;
  readonly allow: readonly Phenomenon[];
}

export const SERIALIZABLE: Guarantee = { consistency: "strict-serializable", allow: [] };

export const SNAPSHOT_ISOLATION: Guarantee = {
  consistency: "strong-snapshot-isolation",
  allow: ["write skew", "predicate write skew"],
};

export const READ_COMMITTED: Guarantee = {
  consistency: "strong-read-committed",
  allow: ["non-repeatable read", "phantom", "lost update", "read skew", ...SNAPSHOT_ISOLATION.allow],
};

export const READ_UNCOMMITTED: Guarantee = {
  consistency: "strong-read-uncommitted",
  allow: ["dirty read", ...READ_COMMITTED.allow],
};

/** The options with which a workload checks a guarantee. */
export function checking(
  workload: string,
  { consistency, allow }: Guarantee,
): { readonly [option: string]: Json } {
  if (workload === "append" || workload === "wr") return { consistency };
  return workload === "isolation" ? { allow } : {};
}
