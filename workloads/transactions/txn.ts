/** Transactions over lists (`append`) and over registers (`wr`), checked by their dependencies as Elle does. */

import { z } from "zod";
import { consistencyModels } from "../../checkers/transactions/bounded-models.ts";
import type { MicroOp, TransactionSignature } from "../../checkers/transactions/transaction.ts";
import { concat, once } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import { onThreads } from "../../core/generator/threads.ts";
import type { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { integerOrNull, returned, returnedIntegers, show, wrongResult } from "../client-errors.ts";
import { overClient } from "../client-workload.ts";
import type { BaseClient } from "../clients.ts";
import type { SystemConnection } from "../connection.ts";
import { onEachReplica } from "../final-reads.ts";
import { transactionFunctions } from "../functions.ts";
import { briefPatienceOf, settleOption } from "../generic/consistency.ts";
import { parseOptions } from "../options.ts";
import { comparing, readingBack } from "../read-back.ts";
import {
  readsOf,
  rewritesOf,
  simplerTransactions,
  transactionLoad,
  transactionOptions,
  transactionSwarm,
  type Write,
} from "./load.ts";

const Options = z.strictObject({
  ...transactionOptions,
  consistency: z
    .enum(consistencyModels.map(({ name }) => name))
    .default("strict-serializable")
    .describe("the consistency model to check"),
  settleMs: settleOption,
});

/** Either kind of client, whose results are not trusted. */
interface TxnClient extends BaseClient {
  txn(ops: Json[][]): unknown;
}

interface Kind {
  readonly name: string;
  readonly summary: string;
  readonly client: string;
  readonly write: Write;
  /** What a read gave. Throws ClientError. */
  read(what: string, value: unknown): Json;
}

export const genericAppend = txnWorkload({
  name: "append",
  summary: "transactions that append to lists and read them keep a consistency model",
  client: "list-append",
  write: "append",
  read: (what, value) => (value === null ? [] : returnedIntegers(what, value)),
});

export const genericWr = txnWorkload({
  name: "wr",
  summary: "transactions that read and write registers keep a consistency model",
  client: "rw-register",
  write: "w",
  read: (what, value) => returned(what, value, integerOrNull),
});

function txnWorkload(kind: Kind): WorkloadFactory<SystemConnection<TxnClient>> {
  const { name, summary, client, write } = kind;
  return {
    name,
    summary,
    client,
    simpler: simplerTransactions,
    probe: (connection) => connection.probe((one) => one.txn([["r", "k0", null]])),
    swarm: { options: transactionSwarm },
    create(run) {
      const { consistency, settleMs, ...shape } = parseOptions(name, Options, run.options);
      const patience = briefPatienceOf(run, settleMs);
      const { generator, models, durable, mayLag } = transactionLoad(write, shape, [consistency], patience);
      const checkers = [...models, durable];
      const readAll = (keys: readonly Json[]): OpGenerator<TransactionSignature> =>
        onEachReplica(run.nodes.length, readsOf(keys, shape.maxOps));
      const lastResort = (
        keys: readonly Json[],
        { client }: History<TransactionSignature>,
      ): OpGenerator<TransactionSignature> =>
        onThreads(
          (thread) => thread === 0,
          concat<TransactionSignature>(
            ...rewritesOf(keys, write, client.length).map((call) => once<TransactionSignature>(call)),
          ),
        );
      return overClient<TransactionSignature, TxnClient>({
        name,
        functions: () => transactionFunctions(write, "k0"),
        generator,
        ...(mayLag || "settleMs" in run.options
          ? comparing(durable, readAll, checkers, { lastResort })
          : { readBack: readingBack(durable, readAll), checkers }),
        probes: () => [
          {
            f: "txn",
            isRead: false,
            isUnconditional: true,
            draw: (serial) => ({
              value: [
                [write, "k0", serial],
                ["r", "k0", null],
              ],
            }),
          },
        ],
        setup: (one) => one.setup?.(),
        handlers: (connection) => ({
          txn(ops) {
            // A copy, which the client may fill in.
            const request = async (one: TxnClient): Promise<MicroOp[]> =>
              completedOps(ops, await one.txn(ops.map((op) => [...op])), kind);
            return ops.every(([f]) => f === "r") ? connection.read(request) : connection.write(request);
          },
        }),
      });
    },
  };
}

/** The result must be the request with its reads filled in. Throws ClientError. */
function completedOps(ops: readonly MicroOp[], result: unknown, kind: Kind): MicroOp[] {
  if (!Array.isArray(result) || result.length !== ops.length)
    throw wrongResult("txn", show(result), `all operations of ${show(ops)}, with the reads filled in`);
  return ops.map((op, i) => {
    const [f, key, value] = op;
    const done: unknown = result[i];
    if (!Array.isArray(done) || done[0] !== f || done[1] !== key || (f !== "r" && done[2] !== value))
      throw wrongResult(
        "txn",
        `${show(done)} for ${show(op)}`,
        "the same operation, filled in if it is a read",
      );
    return f === "r" ? [f, key, kind.read("a read in txn", done[2])] : op;
  });
}
