/** The end of the workload `isolation`: one transaction on each node scans all rows. Its statements have no key, so they are of no probe. */
import type { Patience } from "../../checkers/convergence/replicas.ts";
import { durability } from "../../checkers/durability/checker.ts";
import type { Ledger } from "../../checkers/durability/ledger.ts";
import {
  firstOf,
  lastOf,
  type StatementSignature,
  transactionsOf,
  writeOf,
} from "../../checkers/isolation/statements.ts";
import type { Checker } from "../../core/checker.ts";
import { concat, once } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import { eachThread, onThreads } from "../../core/generator/threads.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Call, Json } from "../../core/history/op.ts";
import { FINAL_ATTEMPTS } from "../final-reads.ts";
import { comparing } from "../read-back.ts";
import { stateful } from "../stateful.ts";

const rowLedger: Ledger<StatementSignature> = {
  isTransactional: true,
  entriesOf(history) {
    const writes = transactionsOf(history.client.filter(({ key }) => key !== undefined)).flatMap(
      (transaction) =>
        lastOf(transaction).f !== "commit"
          ? []
          : transaction.writes.map((write) => ({
              key: write.key,
              value: write.value,
              by: lastOf(transaction) as Operation,
              begun: firstOf(transaction).invokeIndex,
              isIntermediate: writeOf(transaction, write.key) !== write,
            })),
    );
    const written = [...new Set(writes.map(({ key }) => key))];
    const reads = history.byFunction("scan").flatMap((scan) => {
      if (scan.key !== undefined) return [];
      const [[from, to], found] = [scan.input, scan.output && new Map(scan.output)];
      return written
        .filter((key) => from <= key && key < to)
        .map((key) => ({ key, value: found && (found.get(key) ?? null), by: scan as Operation }));
    });
    return { writes, reads };
  },
};

/** The final reads, and the checkers that follow the workload's own `checker`. */
export function lastScans(
  checker: Checker<StatementSignature>,
  nodes: number,
  patience: Patience,
): ReturnType<typeof comparing<StatementSignature>> {
  const durable = durability(rowLedger, "eventual", patience);
  const scans = (rows: readonly Json[]): OpGenerator<StatementSignature> => {
    const end = rows.reduce<number>((most, row) => Math.max(most, Number(row)), 0) + 1;
    return onThreads((thread) => thread >= 0 && thread < nodes, eachThread(scanning(end)));
  };
  return comparing(durable, scans, [checker, durable]);
}

/** A scan is sent even if its `begin` has failed, so that the history shows the attempt. */
function scanning(end: number): OpGenerator<StatementSignature> {
  const calls: readonly Call<StatementSignature>[] = [
    { f: "begin", value: null },
    { f: "scan", value: [0, end] },
  ];
  const untilScanned = stateful<StatementSignature, number>(0, {
    draw: (sent) =>
      sent < 2 * FINAL_ATTEMPTS
        ? { call: calls[sent % 2] as Call<StatementSignature>, memory: sent + 1 }
        : undefined,
    learn: (sent, { f, type }) => (f === "scan" && type === "ok" ? Number.POSITIVE_INFINITY : sent),
  });
  return concat(untilScanned, once<StatementSignature>({ f: "commit", value: null }));
}
