/** The checks that are asked for most, as functions of a history. */
import { Budget, STEPS, type Verdict } from "../core/checker.ts";
import { detectFormat, recordingOf } from "../core/history/formats/format.ts";
import { FormatError, TextSource } from "../core/history/formats/text-source.ts";
import type { History } from "../core/history/history.ts";
import type { Signature } from "../core/history/op.ts";
import { afterExcuses } from "../core/result/excused.ts";
import { linearizable, type Translation } from "./linearizable/checker.ts";
import type { Model } from "./linearizable/model.ts";
import { listAppendChecker, rwRegisterChecker } from "./transactions/checker.ts";
import type { TransactionSignature } from "./transactions/transaction.ts";
import { watchChecker } from "./watch/checker.ts";
import type { WatchSignature } from "./watch/signature.ts";

export interface Options {
  /** Steps a search may take before the verdict is unknown. */
  readonly budget?: number;
}

/**
 * Checks that every object in a history is linearizable with respect to `model`. `translate` maps an operation to calls
 * of the model; use {@link asCalled} if the functions are the model's own.
 *
 * @example
 * const { validity, anomalies } = checkLinearizable(history, register(), asCalled<RegisterCall>);
 */
export function checkLinearizable<S extends Signature, State, In, Out>(
  history: History<S>,
  model: Model<State, In, Out>,
  translate: Translation<S, In, Out>,
  { budget = STEPS }: Options = {},
): Verdict {
  return linearizable(model, translate).check(history, new Budget(budget));
}

/**
 * Checks transactions of {@link MicroOp}s against a consistency model, which is `strict-serializable` by default. The
 * verdict's evidence names the strongest model that is not ruled out.
 *
 * @example
 * checkTransactions(transactions, { model: "snapshot-isolation" });
 */
export function checkTransactions(
  history: History<TransactionSignature>,
  { budget = STEPS, model = "strict-serializable" }: Options & { readonly model?: string } = {},
): Verdict {
  const appends = history.client.some(({ input }) => input.some(([f]) => f === "append"));
  const checker = appends ? listAppendChecker({ model }) : rwRegisterChecker({ model });
  return checker.check(history, new Budget(budget));
}

/**
 * Checks etcd's guarantees for watches: every change is delivered once, in order and atomically.
 *
 * @example
 * declare const watches: Parameters<typeof checkWatch>[0];
 * checkWatch(watches);
 */
export function checkWatch(history: History<WatchSignature>): Verdict {
  return afterExcuses(watchChecker.check(history, new Budget(STEPS)));
}

/**
 * Parses a history in any supported format, which it detects from the beginning. The text may be given in pieces. It
 * throws {@link FormatError}, or {@link MalformedHistory} if the events do not form a history.
 *
 * @example
 * import { readFileSync } from "node:fs";
 *
 * const recorded = readHistory(readFileSync("history.edn", "utf8"));
 */
export function readHistory(...pieces: readonly string[]): History {
  const source = new TextSource(pieces);
  const format = detectFormat(source);
  if (format === undefined) throw new FormatError("not a history in any format that is known");
  return recordingOf(format, source).history;
}
