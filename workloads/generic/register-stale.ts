/** The register workload for a store whose reads may be stale. Its writes must still be linearizable and durable. */
import { convergence, lagsIn } from "../../checkers/ordering/convergence.ts";
import { staleReads } from "../../checkers/ordering/stale-reads.ts";
import type { Checker } from "../../core/checker.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import type { Workload } from "../../core/workload.ts";
import { readingBack } from "../read-back.ts";
import { type RegisterSignature, registerCheckers } from "./register-load.ts";

const WRITES = "linearizable-writes";

export function withStaleReads(
  consistency: "sequential" | "eventual",
  readAll: (keys: readonly Json[]) => OpGenerator<RegisterSignature>,
): Pick<Workload<RegisterSignature, unknown>, "readBack" | "checkers" | "allowsStaleReads"> {
  const [linearizable, durability] = registerCheckers(undefined, undefined, "eventual");
  const writes: Checker<RegisterSignature> = {
    name: WRITES,
    // Without a compare-and-set, any order of the writes would do.
    appliesTo: (history) => history.byFunction("cas").some(({ type }) => type === "ok"),
    check: (history, budget) => ({ ...linearizable.check(history, budget), checker: WRITES }),
  };
  const stale: typeof durability.stale = (history) => {
    const lagging = lagsIn(history as unknown as History).map(({ read }) => read.key ?? "");
    return [...new Set([...durability.stale(history), ...lagging])];
  };
  return {
    readBack: readingBack({ ...durability, stale }, readAll),
    checkers: [
      staleReads<RegisterSignature>(consistency),
      writes,
      durability,
      convergence as unknown as Checker<RegisterSignature>,
    ],
    allowsStaleReads: true,
  };
}
