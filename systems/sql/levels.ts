/** The isolation levels of SQL, and what the workloads check under each. */
import { z } from "zod";
import type { Phenomenon } from "../../checkers/isolation/phenomena.ts";
import type { Json } from "../../core/history/op.ts";
import { markOption } from "../../core/plan/option-marks.ts";

export const LEVELS = ["read-uncommitted", "read-committed", "repeatable-read", "serializable"] as const;

const WEAKER_LEVELS: { readonly [level: string]: string } = {
  "read-uncommitted": "transactions may lose updates, and in some databases read uncommitted data",
  "read-committed": "transactions may lose updates, and read from different snapshots",
  "repeatable-read": "transactions may show write skew",
};

export const LOST_UPDATES = {
  guarantee: "absence of lost updates",
  risk: "a transaction may overwrite a change that it has not read",
};

export const sqlOptions = {
  isolation: markOption(
    {
      givesUp(level) {
        const risk = WEAKER_LEVELS[level];
        return risk !== undefined && { guarantee: "serializability", risk };
      },
    },
    z.enum(LEVELS).default("serializable").describe("the isolation level"),
  ),
  forUpdate: markOption(
    {
      givesUp: (locks, { isolation }: { isolation: string }, { workload }) =>
        workload === "bank" && locks === false && isolation.startsWith("read-") && LOST_UPDATES,
    },
    z
      .boolean()
      .optional()
      .describe(
        "whether the workload `bank` reads with `FOR UPDATE`; by default, it does so if the isolation level allows lost updates",
      ),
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
