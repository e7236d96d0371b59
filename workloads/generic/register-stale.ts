/** The register workload for a store whose reads may be stale. Its writes must still be linearizable and durable. */
import { staleReads } from "../../checkers/ordering/stale-reads.ts";
import type { Checker } from "../../core/checker.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { Json } from "../../core/history/op.ts";
import type { Workload } from "../../core/workload.ts";
import { readingBack } from "../read-back.ts";
import { type RegisterSignature, registerCheckers } from "./register-load.ts";

const WRITES = "linearizable-writes";

export function withStaleReads(
  consistency: "sequential" | "eventual",
  readAll: (keys: readonly Json[]) => OpGenerator<RegisterSignature>,
): Pick<Workload<RegisterSignature, unknown>, "readBack" | "checkers" | "allowsStaleReads" | "omissions"> {
  const [linearizable, durability] = registerCheckers(undefined, undefined, "eventual");
  const writes: Checker<RegisterSignature> = {
    name: WRITES,
    // Without a compare-and-set, any order of the writes would do.
    appliesTo: (history) => history.byFunction("cas").some(({ type }) => type === "ok"),
    check: (history, budget) => ({ ...linearizable.check(history, budget), checker: WRITES }),
  };
  const why = `consistency is ${consistency}`;
  const acrossKeys = consistency === "sequential" ? [{ what: "the order of reads across keys", why }] : [];
  return {
    readBack: readingBack(durability, readAll),
    checkers: [staleReads(consistency) as Checker<RegisterSignature>, writes, durability],
    allowsStaleReads: true,
    omissions: () => ({ notCompared: [{ what: "stale reads", why }, ...acrossKeys] }),
  };
}
