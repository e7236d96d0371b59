import { durability } from "../checkers/durability/checker.ts";
import { registerLedger } from "../checkers/durability/ledger.ts";
import type { OpGenerator } from "../core/generator/generator.ts";
import type { Operation } from "../core/history/history.ts";
import type { Call, Json, Signature } from "../core/history/op.ts";
import type { Workload, WorkloadOptions } from "../core/workload.ts";
import { onEachReplica } from "./final-reads.ts";
import { briefPatienceOf } from "./generic/consistency.ts";
import { comparing } from "./read-back.ts";

/**
 * Makes the `readBack` and the checkers of durability and convergence for a workload whose operations each concern one register, named
 * by their `key`. Every register that was written is read on each node. If the reads do not change for 30 s, a write
 * that they lack is lost, and nodes that differ have diverged.
 *
 * `accessOf` says which value an operation writes, or which it has read: null for none, and undefined if it failed. Set
 * `isGrowing` if the values grow with each write, as versions do. If the workload has the option `settleMs`, pass its value,
 * which replaces the 30 s.
 *
 * @example
 * declare const run: WorkloadOptions;
 * const { readBack, checkers } = durableRegisters(run, { f: "read", value: null }, ({ f, input, output }) =>
 *   f === "write" ? { writes: input } : { reads: output },
 * );
 */
export function durableRegisters<S extends Signature = Signature>(
  run: Pick<WorkloadOptions, "nodes"> & Partial<Pick<WorkloadOptions, "options" | "roundTrip">>,
  read: Call<S>,
  accessOf: (operation: Operation<S>) => {
    readonly writes?: Json | undefined;
    readonly reads?: Json | undefined;
  },
  { settleMs, isGrowing = false }: { readonly settleMs?: number; readonly isGrowing?: boolean } = {},
): Required<Pick<Workload<S, unknown>, "readBack" | "checkers">> {
  const patience = settleMs === undefined ? undefined : briefPatienceOf({ options: {}, ...run }, settleMs);
  const checker = durability({ ...registerLedger(accessOf), isGrowing }, "eventual", patience);
  const readOf = (key: Json): Call<S> => (key === "" ? read : { ...read, key: String(key) });
  const readsOf = (keys: readonly Json[]): OpGenerator<S> =>
    onEachReplica<S>(run.nodes.length, keys.map(readOf));
  return comparing(checker, readsOf, [checker]);
}
