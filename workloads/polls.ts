/** What the consumers of logs have in common. */
import type { ConsumerSignature, Messages, Offsets } from "../checkers/collections/offsets.ts";
import { lackedMessages, logLedger, wholeLog } from "../checkers/collections/whole-log.ts";
import { type Patience, Replicas } from "../checkers/convergence/replicas.ts";
import { entriesIn } from "../checkers/durability/ledger.ts";
import type { Checker } from "../core/checker.ts";
import { concat } from "../core/generator/combinators.ts";
import type { OpGenerator } from "../core/generator/generator.ts";
import type { Call, Json } from "../core/history/op.ts";
import { finalRead, persisting } from "./final-reads.ts";
import { comparing } from "./read-back.ts";

export const POLL: Call<ConsumerSignature> = { f: "poll", value: [["poll"]] };

/** The final reads and the checkers of logs. `readAll` makes each node's consumer read the keys from their beginning. */
export function comparingLogs(
  patience: Patience,
  readAll: (keys: readonly string[]) => OpGenerator<ConsumerSignature>,
  checkersOf: (wholeLog: Checker<ConsumerSignature>) => readonly Checker<ConsumerSignature>[],
  needsEveryNode = false,
): ReturnType<typeof comparing<ConsumerSignature>> {
  const replicas = new Replicas(logLedger, patience);
  const distinct = (keys: readonly Json[]): Json[] => [...new Set(keys)];
  return comparing(
    {
      replicas,
      written: (history) => distinct(entriesIn(history, logLedger).writes.map(({ key }) => key)),
      stale: (history) => distinct(lackedMessages(history, replicas).map(({ send }) => send.input[0][1])),
    },
    (keys) => readAll(keys.map(String)),
    checkersOf(wholeLog(replicas)),
    { needsEveryNode },
  );
}

/** One consumer reads the keys from their beginning to their end. */
export function readWhole(keys: readonly string[], attempts: number): OpGenerator<ConsumerSignature> {
  const assign: Call<ConsumerSignature> = { f: "assign", value: { keys, from: "beginning" } };
  return concat(finalRead(assign, attempts), untilDrained(attempts));
}

/** Polls until one brings no greater offset, or too many have failed. */
function untilDrained(attempts: number): OpGenerator<ConsumerSignature> {
  return persisting<ConsumerSignature, Offsets | undefined>(
    {},
    {
      attempts,
      call: (reached) => reached && POLL,
      after(reached, event) {
        const further = Object.entries(event.f === "poll" ? lastOffsets(event.value[0][1]) : {}).filter(
          ([key, offset]) => offset > (reached?.[key] ?? -1),
        );
        return further.length > 0 ? { ...reached, ...Object.fromEntries(further) } : undefined;
      },
    },
  );
}

/** Of the keys that have any. */
export function lastOffsets(messages: Messages): Offsets {
  return Object.fromEntries(
    Object.entries(messages).map(([key, entries]) => [
      key,
      entries.reduce((most, [offset]) => Math.max(most, offset), -1),
    ]),
  );
}
