/** The writes and reads of a history by key, which is all that durability needs to know of a workload. */
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import type { TransactionSignature } from "../transactions/transaction.ts";

export interface Write {
  readonly key: Json;
  /** The value of a register, null for a delete, or the element of a list. */
  readonly value: Json;
  /** The operation whose outcome is that of the write. */
  readonly by: Operation;
  /** The index at which its transaction began, if that was before `by`. */
  readonly begun?: number;
  /** Its own transaction has overwritten it. */
  readonly isIntermediate?: boolean;
}

/** One that did not succeed has no value. */
export interface Read {
  readonly key: Json;
  readonly value: Json | undefined;
  readonly by: Operation;
}

/** Reads are in the order of their invocation. */
export interface Entries {
  readonly writes: readonly Write[];
  readonly reads: readonly Read[];
}

export interface Ledger<S extends Signature> {
  /** A key holds all elements that were written to it, and not just the last. */
  readonly isList?: boolean;
  /** The values are numbers that grow with each write, such as versions, so a smaller value lacks the write. */
  readonly isGrowing?: boolean;
  /** Writes are parts of transactions. */
  readonly isTransactional?: boolean;
  /** A read returns a set, and the value of a write is the element that it adds or deletes. */
  readonly isSet?: boolean;
  /** The form in which the results of reads are compared between nodes. */
  normalise?(value: Json): Json;
  entriesOf(history: History<S>): Entries;
}

const known = new WeakMap<object, WeakMap<object, Entries>>();

/** Computes the entries once for all checkers. A script may hold a malformed call, which the workload's own checkers report. */
export function entriesIn<S extends Signature>(history: History<S>, ledger: Ledger<S>): Entries {
  const byLedger = known.get(history) ?? new WeakMap<object, Entries>();
  known.set(history, byLedger);
  try {
    const entries = byLedger.get(ledger) ?? ledger.entriesOf(history);
    byLedger.set(ledger, entries);
    return entries;
  } catch (error) {
    if (error instanceof TypeError) return { writes: [], reads: [] };
    throw error;
  }
}

/** What an operation writes to its `key`, and what it has found there. */
interface Access {
  readonly writes?: Json | undefined;
  readonly reads?: Json | undefined;
}

/** For operations on one register each. An access with the field `reads` counts as a read even if that is undefined. */
export function registerLedger<S extends Signature>(
  accessOf: (operation: Operation<S>) => Access,
): Ledger<S> {
  return {
    entriesOf(history) {
      const writes: Write[] = [];
      const reads: Read[] = [];
      for (const operation of history.client) {
        const access = accessOf(operation);
        const key = operation.key ?? "";
        const by = operation as Operation;
        if (access.writes !== undefined) writes.push({ key, value: access.writes, by });
        if ("reads" in access) reads.push({ key, value: access.reads, by });
      }
      return { writes, reads };
    },
  };
}

/** The access of a compare-and-set. */
export function swap([from, to]: readonly [Json, Json], swapped: boolean | undefined): Access {
  if (swapped === undefined) return { writes: to };
  return swapped ? { reads: from, writes: to } : {};
}

/** Ranges are left out, and so is a read that follows a write of its own transaction to the key. */
export function transactionLedger(write: "append" | "w"): Ledger<TransactionSignature> {
  return {
    isList: write === "append",
    isTransactional: true,
    normalise: (value) => (Array.isArray(value) && value.length === 0 ? null : value),
    entriesOf(history) {
      const writes: Write[] = [];
      const reads: Read[] = [];
      for (const operation of history.client) {
        const [ops, by] = [operation.output ?? operation.input, operation as Operation];
        for (const [i, [f, key, value]] of ops.entries()) {
          const isWrite = ([g, other]: (typeof ops)[number]): boolean => g === write && other === key;
          if (f === write)
            writes.push({ key, value, by, isIntermediate: write === "w" && ops.findLastIndex(isWrite) > i });
          else if (f === "r" && !ops.slice(0, i).some(isWrite))
            reads.push({ key, value: by.type === "ok" ? value : undefined, by });
        }
      }
      return { writes, reads };
    },
  };
}

export type ScanSignature = {
  /** All keys of the workload that exist, with their values. */
  scan: { in: null; out: { readonly [key: string]: string } };
};

/** For a workload whose keys only `scan` reads back. */
export function scanLedger<S extends Signature>(
  writesOf: (operation: Operation<S>) => readonly (readonly [key: string, value: string | null])[],
): Ledger<S & ScanSignature> {
  return {
    entriesOf(typed) {
      const { client } = typed as unknown as History;
      const writes: Write[] = [];
      for (const by of client)
        if (by.f !== "scan")
          for (const [key, value] of writesOf(by as Operation<S>)) writes.push({ key, value, by });
      const keys = new Set(writes.map(({ key }) => key as string));
      const reads: Read[] = [];
      for (const by of client) {
        if (by.f !== "scan") continue;
        const found = by.output as ScanSignature["scan"]["out"] | undefined;
        for (const key of keys) reads.push({ key, value: found && (found[key] ?? null), by });
      }
      return { writes, reads };
    },
  };
}
