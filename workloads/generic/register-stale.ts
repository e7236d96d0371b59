/** The register workload for a store whose reads may be stale. Its writes must still be linearizable and durable. */
import type { Patience } from "../../checkers/convergence/replicas.ts";
import { orderedReads } from "../../checkers/ordering/ordered-reads.ts";
import type { Checker } from "../../core/checker.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { Json } from "../../core/history/op.ts";
import type { Workload } from "../../core/workload.ts";
import { converging } from "../read-back.ts";
import { type RegisterSignature, registerCheckers } from "./register-load.ts";

const WRITES = "linearizable-writes";

export function withStaleReads(
  consistency: "sequential" | "eventual",
  patience: Patience,
  readAll: (keys: readonly Json[]) => OpGenerator<RegisterSignature>,
): Pick<
  Workload<RegisterSignature, unknown>,
  "readBack" | "checkers" | "settlesWithin" | "converges" | "comparesNodes" | "allowsStaleReads"
> {
  const [linearizable, durability] = registerCheckers(undefined, undefined, patience);
  const writes: Checker<RegisterSignature> = {
    name: WRITES,
    // Without a compare-and-set, any order of the writes would do.
    appliesTo: (history) => history.byFunction("cas").some(({ type }) => type === "ok"),
    check: (history, budget) => ({ ...linearizable.check(history, budget), checker: WRITES }),
  };
  const reads = orderedReads(consistency, durability);
  const expected = { ...durability, stale: reads.stale };
  return { ...converging(expected, readAll, [reads, writes, durability]), allowsStaleReads: true };
}
