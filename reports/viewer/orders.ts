/** The linearizations that a report shows, one for each key. */

import { lowerBound } from "../../checkers/bisect.ts";
import type { Checker, Linearization, Prefix } from "../../core/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { Story } from "../explain/story.ts";
import { counted } from "../html/format.ts";
import { shortened, visible } from "../html/html.ts";

export interface Order {
  /** "r0", or "r0: not linearizable" */
  readonly title: string;
  /** What its entries are, in a sentence. */
  readonly summary: string;
  readonly entries: readonly OrderEntry[];
}

interface OrderEntry {
  /** The invocation of its operation. */
  readonly event: number;
  readonly place: string;
  readonly process: string;
  readonly text: string;
  /** The model's state after it; undefined if it cannot come next. */
  readonly state?: string | undefined;
}

const MAX_ORDERS = 1_000;
const MAX_KEY_LENGTH = 60;

/** That of the story comes first, then the other violations. Without `checkers`, there are only those of the verdicts. */
export function ordersOf(
  { result, history }: FinishedRun,
  story: Story | undefined,
  checkers: readonly Checker[],
): Order[] {
  const verdicts = result?.verdicts ?? [];
  const found = checkers.flatMap((checker) => {
    const verdict = verdicts.find((each) => each.checker === checker.name);
    const all = (verdict && checker.linearizations?.(history)) ?? [];
    // The project's model may have changed since the verdict.
    return all.filter(({ prefix }) => prefix === undefined || verdict?.validity === "invalid");
  });
  const prefixes = [story?.anomaly, ...verdicts.flatMap(({ anomalies }) => anomalies)].flatMap(
    (each) => each?.prefix ?? [],
  );
  const violated = [...new Set(prefixes)].map((prefix): Linearization => {
    const event = prefix.next[0]?.event ?? -1;
    const object =
      found.find((each) => each.prefix?.next[0]?.event === event)?.object ?? invokedAt(history, event)?.key;
    return { object: object ?? "", length: prefix.length, last: prefix.order ?? prefix.last, prefix };
  });
  const examples = verdicts
    .map(({ evidence = null }) => fields(fields(evidence).order ?? null) as unknown as Linearization)
    .filter(({ last }) => Array.isArray(last));
  const rank = ({ prefix, last }: Linearization): number => (prefix ? 0 : last.length > 0 ? 1 : 2);
  const others = (found.length > 0 ? found : examples)
    .filter(({ object }) => violated.every((each) => each.object !== object))
    .sort((a, b) => rank(a) - rank(b) || a.object.length - b.object.length || (a.object < b.object ? -1 : 1));
  return [...violated, ...others].slice(0, MAX_ORDERS).map((each) => orderOf(each, history));
}

function orderOf(linearization: Linearization, history: History): Order {
  const { object, length, last, prefix } = linearization;
  const entry = ({ event, text }: Prefix["next"][number], place: string, state?: string): OrderEntry => ({
    event,
    place,
    process: String(invokedAt(history, event)?.process ?? ""),
    text: visible(text),
    state: state && visible(state),
  });
  // A prefix without its order has only the updates, whose places are not known.
  const placeOf = (i: number): string =>
    prefix && !prefix.order ? "" : String(length - last.length + i + 1);
  return {
    title: `${visible(shortened(object, MAX_KEY_LENGTH)) || "the object"}${prefix ? ": not linearizable" : ""}`,
    summary: summaryOf(linearization),
    entries: [
      ...last.map((each, i) => entry(each, placeOf(i), each.state)),
      ...(prefix?.next ?? []).map((each) => entry(each, "✗")),
    ],
  };
}

function invokedAt({ client }: History, event: number): Operation | undefined {
  const found = client[lowerBound(client, ({ invokeIndex }) => invokeIndex < event)];
  return found?.invokeIndex === event ? found : undefined;
}

function summaryOf({ length, last, prefix }: Linearization): string {
  if (prefix !== undefined)
    return "No order explains every result. This is the end of the longest that fits.";
  if (length === 0) return "None of its operations has to have taken effect.";
  if (last.length === 0)
    return `Ordering its ${counted(length, "operation")} takes too long for a report. The tab Checks has the verdict.`;
  const extent =
    last.length < length
      ? `These are the last ${last.length} of its ${length} operations`
      : `It has ${counted(length, "operation")}`;
  return `One order explains every result. ${extent}, and the lanes show where each can have taken effect.`;
}
