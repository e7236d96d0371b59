import { convergence } from "../checkers/convergence/checker.ts";
import { durability } from "../checkers/durability/checker.ts";
import { registerLedger } from "../checkers/durability/ledger.ts";
import type { OpGenerator } from "../core/generator/generator.ts";
import type { Operation } from "../core/history/history.ts";
import type { Call, Json, Signature } from "../core/history/op.ts";
import type { Workload, WorkloadOptions } from "../core/workload.ts";
import { onEachReplica } from "./final-reads.ts";
import { readingBack } from "./read-back.ts";

/**
 * Makes the `readBack` and the checkers of durability and convergence for a workload whose operations each concern one register, named
 * by their `key`. Every register that was written is read on each node. If the reads do not change for 30 s, a write
 * that they lack is lost, and nodes that differ have diverged.
 *
 * `accessOf` says which value an operation writes, or which it has read: null for none, and undefined if it failed.
 *
 * @example
 * declare const run: WorkloadOptions;
 * const { readBack, checkers } = durableRegisters(run, { f: "read", value: null }, ({ f, input, output }) =>
 *   f === "write" ? { writes: input } : { reads: output },
 * );
 */
export function durableRegisters<S extends Signature = Signature>(
  { nodes }: Pick<WorkloadOptions, "nodes">,
  read: Call<S>,
  accessOf: (operation: Operation<S>) => {
    readonly writes?: Json | undefined;
    readonly reads?: Json | undefined;
  },
): Required<Pick<Workload<S, unknown>, "readBack" | "checkers">> {
  const checker = durability(registerLedger(accessOf), "eventual");
  const readOf = (key: Json): Call<S> => (key === "" ? read : { ...read, key: String(key) });
  const readsOf = (keys: readonly Json[]): OpGenerator<S> => onEachReplica<S>(nodes.length, keys.map(readOf));
  return {
    readBack: readingBack(checker, readsOf, { compares: true }),
    checkers: [checker, convergence(checker.replicas)],
  };
}
