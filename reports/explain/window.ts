/** The window of a violation: from the last moment known to be right to the first that was wrong. */
import { lastRight } from "../../checkers/findings.ts";
import { FINAL } from "../../checkers/properties/settling.ts";
import type { Anomaly } from "../../core/checker.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import type { MessageRecord } from "../../core/result.ts";
import type { Recording } from "./incident.ts";
import { messagesAbout, repeatsIn, type Subject, subjectOf } from "./subject.ts";

/** How long before a violation something may have ended and still be mentioned. */
export const SHORTLY: Nanos = 5e9;

export interface Window {
  readonly from: Nanos;
  readonly until: Nanos;
  /** Whether something shows that all was right at `from`. Otherwise `from` is just shortly before the violation. */
  readonly isBounded: boolean;
  /** The operation whose result is wrong, and the one that it contradicts. */
  readonly culprit: Operation | undefined;
  readonly against: Operation | undefined;
  /** The last operation that saw the right state. */
  readonly lastRight: Operation | undefined;
  /** The only write of the value that the culprit saw or missed. */
  readonly origin: Operation | undefined;
  /** If the culprit contradicts no single operation: those of other kinds that ran since `lastRight`, or the start. */
  readonly between: readonly Operation[];
  readonly subject: Subject | undefined;
  /** The messages that mention the subject, from the first operation on it until the violation. */
  readonly messages: readonly MessageRecord[];
  /** Those of them that delivered the same thing to one node. */
  readonly repeated: readonly MessageRecord[] | undefined;
}

/** Without a right result before it, more operations than these say nothing of where a wrong one came from. */
const MOST_SINCE_START = 3;

/** `from` and `until` are those of the violation. */
export function windowOf(
  run: Recording,
  anomaly: Anomaly,
  witness: readonly Operation[],
  { from, until }: { readonly from: Nanos; readonly until: Nanos },
): Window {
  const { client } = run.history;
  const { facts = {} } = anomaly;
  const culprit = operationAt(witness, facts.culprit ?? anomaly.prefix?.next[0]?.event);
  const other = operationAt(witness, facts.against);
  const against = other === culprit ? undefined : other;
  const right =
    operationAt(client, facts.lastRight) ?? (culprit && lastInPrefix(client, anomaly, culprit, against));
  const origin = culprit && writerOf(client, culprit, facts.element ?? facts.from ?? facts.value);
  const subject = subjectOf(facts, witness);
  const begun = Math.min(from, origin?.invokeTime ?? from, right?.invokeTime ?? from);
  const messages = subject
    ? withoutFinalReads(
        client,
        messagesAbout(subject, run.messages?.filter(({ sent }) => sent >= begun && sent <= until) ?? []),
      )
    : [];
  const repeats = subject?.isId ? repeatsIn(messages) : [];
  // Effects on the outside world are requests of HTTP.
  const repeated =
    repeats.findLast(([first]) => first?.decoded?.protocol === "http" && first.decoded.role === "request") ??
    repeats.at(-1);
  const since =
    culprit && !against && (right || witness.length === 1)
      ? client.filter(
          ({ f, key, type, invokeIndex, completeIndex }) =>
            invokeIndex < culprit.completeIndex &&
            completeIndex > (right?.invokeIndex ?? -1) &&
            f !== culprit.f &&
            key === culprit.key &&
            type !== "fail",
        )
      : [];
  const between = right || since.length <= MOST_SINCE_START ? since : [];
  const known = { culprit, against, lastRight: right, origin, between, subject, messages, repeated };
  // The deliveries are the duplicate itself: the read that shows it may come much later.
  if (repeated !== undefined && repeated.length === facts.count)
    return {
      ...known,
      from: repeated[0]?.sent ?? from,
      until: repeated.at(-1)?.arrived ?? until,
      isBounded: true,
    };
  const start =
    (right ?? against)?.invokeTime ?? (culprit?.f === FINAL ? 0 : witness.length > 1 ? from : undefined);
  return { ...known, from: start ?? Math.max(0, from - SHORTLY), until, isBounded: start !== undefined };
}

/** The final state is polled, so its messages would pass for repeated deliveries. */
function withoutFinalReads(
  client: readonly Operation[],
  messages: readonly MessageRecord[],
): MessageRecord[] {
  const reads = client.filter(({ f, type }) => f === FINAL && type === "ok");
  return messages.filter(
    ({ from, to, sent }) =>
      !reads.some(
        ({ node, invokeTime, completeTime }) =>
          (node === from || node === to) && sent >= invokeTime && sent <= completeTime,
      ),
  );
}

/** The operations of the window beside the witness. Those in between count only if there are at most `most`. */
export function around({ origin, lastRight, between }: Window, most: number): Operation[] {
  return [lastRight ?? [], origin ?? [], between.length > most ? [] : between].flat();
}

export function operationAt(
  operations: readonly Operation[],
  event: number | undefined,
): Operation | undefined {
  if (event === undefined) return undefined;
  return operations.find(
    ({ invokeIndex, completeIndex }) => event === invokeIndex || event === completeIndex,
  );
}

/** All that completed before the first violation of linearizability is right: the last such read after `against`. */
function lastInPrefix(
  client: readonly Operation[],
  { prefix }: Anomaly,
  culprit: Operation,
  against: Operation | undefined,
): Operation | undefined {
  if (prefix?.next[0]?.event !== culprit.invokeIndex || against === undefined) return undefined;
  const since = client.filter(
    ({ type, invokeIndex }) =>
      type === "ok" && invokeIndex > against.completeIndex && invokeIndex <= culprit.invokeIndex,
  );
  return lastRight(since, culprit, (read) => read === culprit);
}

/** A write has the value as its argument, as its field `value`, or last in the pair of a compare-and-set. */
function writerOf(
  client: readonly Operation[],
  culprit: Operation,
  value: Json | undefined,
): Operation | undefined {
  if (typeof value !== "string" && typeof value !== "number") return undefined;
  const writers = client.filter(
    ({ key, input, invokeIndex }) =>
      invokeIndex < culprit.completeIndex &&
      invokeIndex !== culprit.invokeIndex &&
      key === culprit.key &&
      (Array.isArray(input) ? input.length === 2 && input[1] : (Object(input).value ?? input)) === value,
  );
  return writers.length === 1 ? writers[0] : undefined;
}
