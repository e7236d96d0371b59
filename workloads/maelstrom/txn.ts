/** Transactions over lists and over registers with integer keys, checked against consistency models. */

import { z } from "zod";
import { Replicas } from "../../checkers/convergence/replicas.ts";
import { consistencyModels } from "../../checkers/transactions/bounded-models.ts";
import { timed } from "../../checkers/transactions/models.ts";
import { replicationChecker } from "../../checkers/transactions/replication.ts";
import type { MicroOp, TransactionSignature } from "../../checkers/transactions/transaction.ts";
import { map } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { Json } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { onEachReplica, settled } from "../final-reads.ts";
import { transactionFunctions } from "../functions.ts";
import { converging, inOnePass, readingBack } from "../read-back.ts";
import {
  readsOf,
  simplerTransactions,
  transactionLoad,
  transactionOptions,
  type Write,
} from "../transactions/load.ts";
import { type Body, field, integers, list, readOnly, WrongReply } from "./client.ts";
import {
  ATTEMPTS,
  type Load,
  type MaelstromWorkload,
  maelstromWorkload,
  patienceOf,
  settleMs,
} from "./workload.ts";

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

/** Maelstrom passes nodes that end with different data, so only the flag makes that a violation. */
const UNCOMPARED = {
  what: "whether the nodes end with the same data",
  why: "the consistency models allow them to differ",
  remedy: "Add `--converge`.",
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
    const { generator, models, durable } = transactionLoad(write, options, options.consistency);
    const everyKey = (keys: readonly Json[]): OpGenerator<TransactionSignature> =>
      onEachReplica(nodes.length, readsOf(keys, options.maxOps), ATTEMPTS);
    const load: Load<TransactionSignature> = {
      functions: () => transactionFunctions(write, 0),
      generator: map(
        ({ f, value }) => ({
          f,
          value: value.map(([g, key, item]) => [g, Number(String(key).slice(1)), item] as MicroOp),
        }),
        generator,
      ),
      readBack: readingBack(durable, everyKey),
      checkers: [...models, durable],
      handlers: (client) => ({
        txn(ops) {
          const response = client.request({ type: "txn", txn: ops }, (reply) => completed(ops, reply, write));
          return ops.every(([f]) => f === "r") ? readOnly(response) : response;
        },
      }),
    };
    // A model that respects real time needs no time to settle.
    if (!options.converge && options.consistency.some((model) => timed.has(model))) return load;
    const pauseMs = nodes.length === 1 ? 0 : options.settleMs;
    const checkers = [...models, replicationChecker(pauseMs * MILLISECOND), durable];
    if (!options.converge || nodes.length === 1)
      return {
        ...load,
        readBack: inOnePass((history) => settled(pauseMs, everyKey(durable.written(history)))),
        checkers,
        omissions: () => (nodes.length > 1 ? { notCompared: [UNCOMPARED] } : {}),
      };
    const replicas = new Replicas(durable.replicas.ledger, patienceOf(pauseMs));
    return { ...load, ...converging({ ...durable, replicas }, everyKey, checkers, true) };
  });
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
