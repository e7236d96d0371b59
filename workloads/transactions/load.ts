/** The transactions that clients draw, their checkers, and how they get simpler. */

import type { Patience } from "../../checkers/convergence/replicas.ts";
import { type Durability, durability, freshnessUnder } from "../../checkers/durability/checker.ts";
import { transactionLedger } from "../../checkers/durability/ledger.ts";
import { overlap, type Precondition, requiring } from "../../checkers/preconditions.ts";
import { listAppendChecker, rwRegisterChecker } from "../../checkers/transactions/checker.ts";
import { strongest } from "../../checkers/transactions/models.ts";
import type { MicroOp, TransactionSignature } from "../../checkers/transactions/transaction.ts";
import type { Checker } from "../../core/checker.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Call, Json } from "../../core/history/op.ts";
import { int, share } from "../../core/plan/bounds.ts";
import { compose } from "../../core/result/compose.ts";
import { simplifier } from "../../core/workload.ts";
import { fewer } from "../simpler.ts";
import { stateful } from "../stateful.ts";

const MOST_WRITES = 10_000;

export const transactionOptions = {
  keys: int(1, 1000).default(3).describe("keys, or groups of keys, in use at a time"),
  writesPerKey: int(1, MOST_WRITES).default(32).describe("writes to a key before it is replaced"),
  maxOps: int(1, 100).default(4).describe("most micro-operations of one transaction"),
  reads: share.default(0.5).describe("share of the micro-operations that read"),
};

export const transactionSwarm = { keys: [1, 3, 3, 8], writesPerKey: [8, 32], maxOps: [2, 4, 8] };

/** The micro-operation that writes: to lists, or to registers. */
export type Write = "append" | "w";

export type Shape = { readonly [K in keyof typeof transactionOptions]: number } & {
  /** For stores that read ranges: each key stands for a group of so many, which a share of the reads takes whole. */
  readonly group?: number;
  readonly ranges?: number;
};

const stepsOf = ({ input }: Operation): readonly MicroOp[] => input as readonly MicroOp[];
const isRead = ([f]: MicroOp): boolean => f === "r" || f === "range";
const writes = (each: Operation): boolean => each.f === "txn" && !stepsOf(each).every(isRead);
const isCommitted = ({ f, type }: Operation): boolean => f === "txn" && type === "ok";

const PRECONDITIONS: readonly Precondition[] = [
  {
    what: "atomicity across keys",
    why: "no transaction that writes used several keys",
    remedy: "raise workloadOptions.maxOps and workloadOptions.keys",
    isMet: ({ client }) =>
      client.some(
        (each) =>
          isCommitted(each) && writes(each) && new Set(stepsOf(each).map(([, key]) => `${key}`)).size > 1,
      ),
  },
  overlap(
    "the isolation of concurrent transactions",
    "no transaction that reads overlapped one that writes",
    (each) => isCommitted(each) && stepsOf(each).some(isRead),
    writes,
    "raise --concurrency, --rate or workloadOptions.reads",
  ),
];

interface TransactionLoad {
  readonly generator: OpGenerator<TransactionSignature>;
  /** One checker for each consistency model that no other includes. */
  readonly models: readonly Checker<TransactionSignature>[];
  readonly durable: Durability<TransactionSignature>;
  /** Whether the models allow stale reads. */
  readonly mayLag: boolean;
}

export function transactionLoad(
  write: Write,
  shape: Shape,
  consistency: readonly string[] = ["strict-serializable"],
  patience?: Patience,
): TransactionLoad {
  const checker = write === "append" ? listAppendChecker : rwRegisterChecker;
  const models = strongest(new Set(consistency)).map((model) =>
    requiring(checker({ model }), ...PRECONDITIONS),
  );
  const freshness = freshnessUnder(consistency, compose("models", models));
  const durable = durability(transactionLedger(write), freshness, patience);
  return { generator: transactions(write, shape), models, durable, mayLag: freshness !== "fresh" };
}

export const simplerTransactions = simplifier<TransactionSignature>({ txn: fewer });

/** Read-only transactions of at most `maxOps` keys. */
export function readsOf(keys: readonly Json[], maxOps: number): Call<TransactionSignature>[] {
  return Array.from({ length: Math.ceil(keys.length / maxOps) }, (_, i) => ({
    f: "txn",
    value: keys.slice(i * maxOps, (i + 1) * maxOps).map((key): MicroOp => ["r", key, null]),
  }));
}

/**
 * For each key, a transaction that reads it around a write. Where read-only transactions may be stale, one that writes
 * seldom is. `serial` is the number of operations so far.
 */
export function rewritesOf(
  keys: readonly Json[],
  write: Write,
  serial: number,
): Call<TransactionSignature>[] {
  return keys.map((key) => ({
    f: "txn",
    value: [
      ["r", key, null],
      [write, key, MOST_WRITES + serial],
      ["r", key, null],
    ],
  }));
}

interface Pool {
  /** The keys in use, and the last value given out for each. */
  readonly keys: readonly number[];
  readonly values: readonly number[];
  readonly next: number;
}

/** Transactions of 1 to `maxOps` micro-operations on keys of a pool; each value of a key is written once. */
function transactions(write: Write, shape: Shape): OpGenerator<TransactionSignature> {
  const keys = Array.from({ length: shape.keys }, (_, i) => i);
  const start: Pool = { keys, values: keys.map(() => 0), next: shape.keys };
  return stateful<TransactionSignature, Pool>(start, {
    draw(memory, _thread, random) {
      const pool = { keys: [...memory.keys], values: [...memory.values], next: memory.next };
      const ops: MicroOp[] = [];
      for (let i = random.between(1, shape.maxOps); i > 0; i--) {
        const slot = random.below(pool.keys.length);
        const name = `k${pool.keys[slot]}`;
        const key = shape.group === undefined ? name : `${name}/${random.below(shape.group)}`;
        if (random.chance(shape.reads)) {
          // What follows the slash is before the character after it.
          ops.push(
            random.chance(shape.ranges ?? 0) ? ["range", [`${name}/`, `${name}0`], null] : ["r", key, null],
          );
          continue;
        }
        const value = (pool.values[slot] as number) + 1;
        ops.push([write, key, value]);
        pool.values[slot] = value;
        if (value < shape.writesPerKey) continue;
        pool.keys[slot] = pool.next++;
        pool.values[slot] = 0;
      }
      return { call: { f: "txn", value: ops }, memory: pool };
    },
  });
}
