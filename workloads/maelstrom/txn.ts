/** Transactions over lists and over registers with integer keys, checked against consistency models. */
import { z } from "zod";
import { consistencyModels } from "../../checkers/transactions/bounded-models.ts";
import { listAppendChecker, rwRegisterChecker } from "../../checkers/transactions/checker.ts";
import { strongest, timed } from "../../checkers/transactions/models.ts";
import { replicationChecker } from "../../checkers/transactions/replication.ts";
import type { MicroOp, TransactionSignature } from "../../checkers/transactions/transaction.ts";
import { concat, map } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { Json } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { deferred } from "../deferred.ts";
import { settled } from "../final-reads.ts";
import { simplerTransactions, transactionOptions, transactions } from "../transactions/load.ts";
import { type Body, field, integers, list, readOnly, WrongReply } from "./client.ts";
import {
  finalCall,
  type Load,
  type MaelstromWorkload,
  maelstromWorkload,
  onEachNode,
  settleMs,
} from "./workload.ts";

type Write = "append" | "w";

const txnOptions = {
  ...transactionOptions,
  writesPerKey: transactionOptions.writesPerKey
    .unwrap()
    .default(16)
    .describe("writes to a key before it is replaced"),
  consistency: z
    .array(z.enum(consistencyModels.map(({ name }) => name)))
    .min(1)
    .default(["strict-serializable"])
    .describe("the consistency models to check"),
  converge: z.boolean().default(false).describe("all nodes must hold the same data in the end"),
  settleMs,
};

export const txnListAppend = txnWorkload(
  "txn-list-append",
  "transactions that append to lists and read them",
  "append",
);
export const txnRwRegister = txnWorkload(
  "txn-rw-register",
  "transactions that read and write registers",
  "w",
);

function txnWorkload(name: string, what: string, write: Write): MaelstromWorkload {
  const about = { name, summary: `${what} keep a consistency model`, simpler: simplerTransactions };
  return maelstromWorkload(about, txnOptions, (options, { nodes }): Load<TransactionSignature> => {
    const checker = write === "append" ? listAppendChecker : rwRegisterChecker;
    const written = new Set<Json>();
    const load: Load<TransactionSignature> = {
      generator: map(
        ({ f, value }) => ({
          f,
          value: value.map(([g, key, item]) => [g, Number(String(key).slice(1)), item] as MicroOp),
        }),
        transactions(write, options),
      ),
      checkers: strongest(new Set(options.consistency)).map((model) => checker({ model })),
      handlers: (client) => ({
        txn(ops) {
          const writes = ops.filter(([f]) => f !== "r");
          for (const [, key] of writes) written.add(key);
          const response = client.request({ type: "txn", txn: ops }, (reply) => completed(ops, reply, write));
          return writes.length === 0 ? readOnly(response) : response;
        },
      }),
    };
    // A model that respects real time leaves nothing for final reads to show.
    if (!options.converge && options.consistency.some((model) => timed.has(model))) return load;
    const pauseMs = nodes.length === 1 ? 0 : options.settleMs;
    const everyKey = deferred(() => readsOf([...written], options.maxOps));
    return {
      ...load,
      final: settled(pauseMs, onEachNode(nodes, everyKey)),
      checkers: [
        ...load.checkers,
        replicationChecker({ settle: pauseMs * MILLISECOND, converge: options.converge }),
      ],
    };
  });
}

function readsOf(keys: readonly Json[], most: number): OpGenerator<TransactionSignature> {
  const reads = Array.from({ length: Math.ceil(keys.length / most) }, (_, i) =>
    keys.slice(i * most, (i + 1) * most).map((key): MicroOp => ["r", key, null]),
  );
  return concat(...reads.map((value) => finalCall<TransactionSignature>({ f: "txn", value })));
}

/** The reply must be the request with its reads filled in. */
function completed(ops: readonly MicroOp[], reply: Body, write: Write): MicroOp[] {
  const done = list(field(reply, "txn"), '"txn"');
  if (done.length !== ops.length)
    throw new WrongReply(`has ${done.length} micro-operations instead of ${ops.length}`);
  return ops.map((op, i) => {
    const [f, key, value] = op;
    const result = list(done[i], "each micro-operation");
    if (result.length !== 3 || result[0] !== f || result[1] !== key || (f !== "r" && result[2] !== value))
      throw new WrongReply(`has ${JSON.stringify(result)} in the place of ${JSON.stringify(op)}`);
    if (f !== "r") return op;
    return [f, key, write === "append" ? integers(result[2], "what a read returns") : (result[2] as Json)];
  });
}
