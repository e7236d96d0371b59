/** A row is one fact about a violation. Many parts supply rows, and a reader gets the best few. */
import type { CallSite } from "../../core/cluster/call-site.ts";
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { wordCount } from "./values.ts";

/** All strings are plain text. */
export interface Row {
  readonly text: string;
  readonly time: Nanos;
  /** Its place among the rows, if that is not its time. */
  readonly order?: Nanos;
  /** Smaller is chosen first. */
  readonly rank: number;
  /** The other rows make no sense without it. */
  readonly isEssential?: boolean;
  readonly node?: NodeId | undefined;
  /** The operation that it belongs to, or else its node; "fault" for a fault. A whole sentence has none. */
  readonly who?: string;
  /** The user's line, and perhaps the one that called it. */
  readonly sites?: readonly CallSite[] | undefined;
  /** Only a call has one: its reply, or what became of it. */
  readonly outcome?: string;
  /** A page quotes its callers too, since they tell it from a row that is alike. */
  readonly quotesCallers?: boolean;
  /** The exchange of the call that it is about, by which a page finds that call. */
  readonly exchange?: number | undefined;
  /** Likewise, the index in the history of the fault that it states, or of the operation whose result it is. */
  readonly invocation?: number;
  /** Likewise, the number of the line that it quotes from its node's log. */
  readonly line?: number;
  /** Likewise, the kind of event on its node that begins or ends at its time. Without any of these, it is about a moment. */
  readonly event?: "outage" | "response";
  /** Whether it is what happened to the system, or what was wrong as a result. */
  readonly role?: "fault" | "wrong" | undefined;
  /** What it is about, the main thing first. */
  readonly marks?: readonly Mark[] | undefined;
  /** The label of an edge between its first two marks, if those cannot both be right. */
  readonly conflict?: string | undefined;
}

/** Ranks may lie between these. A detail is never chosen. */
export const RANK = { essential: 0, result: 1, write: 2, read: 3, context: 4, detail: Infinity } as const;
/** Beside a picture. */
export const MOST_STEPS = 5;

/** A thing in the picture. An operation is drawn if some row labels it. */
export type Mark = { readonly operation: Operation } | Labelled | { readonly fault: FaultSpan } | NodeEvent;

export interface Labelled {
  readonly operation: Operation;
  /** In 28 characters at most: "write x 3", "append x 3, r y [1]". */
  readonly call: string;
  /** In 24 characters at most: "rev 101", "2", "ok", "failed", "unknown". */
  readonly result: string;
  /** Of a transaction in a cycle: "T1". */
  readonly name?: string;
  /** Of a transaction in a cycle: up to four of its steps on the keys of the cycle, in 22 characters each. */
  readonly lines?: readonly string[];
  /** Of a long operation such as a watch: the instant that matters. */
  readonly time?: Nanos;
  /** The client served it from its own state, without a request. */
  readonly isLocal?: boolean;
}

export interface NodeEvent {
  readonly node: NodeId;
  /** If it happened in this client of the node. */
  readonly process?: number | undefined;
  readonly time: Nanos;
  /** Its end, if it lasted. */
  readonly until?: Nanos;
  /** `violation` is where an invariant or an assertion broke. */
  readonly kind: "elected" | "down" | "restart" | "crash" | "violation" | "other";
  /** "leader, term 3", "applied index 167" */
  readonly label: string;
}

export interface Edge {
  readonly from: Mark;
  readonly to: Mark;
  /**
   * `realtime`, `process`, `ww`, `wr` and `rw`: `from` must precede `to`. `missed`: `to` lacks the effect of `from`.
   * `conflict` has no direction: the two cannot both be true.
   */
  readonly kind: "realtime" | "process" | "ww" | "wr" | "rw" | "missed" | "conflict";
  /** A few words: "same revision", "rw x". */
  readonly label: string;
}

/** Whether the failure cannot be understood without the row, so that no shortened list may lack it. */
export function isDecisive({ rank, isEssential, role }: Row): boolean {
  return rank <= RANK.essential || isEssential === true || role === "wrong";
}

/**
 * The decisive rows, and the best others that fit into so many rows and words, in their order. A lesser row must add an
 * event, if it is about any.
 */
export function best(rows: readonly Row[], most: number, words = Infinity): Row[] {
  const taken: Row[] = [];
  let left = words;
  const ranked = rows.filter(({ rank }) => rank < RANK.detail).sort((a, b) => a.rank - b.rank);
  for (const row of new Set([...ranked.filter(isDecisive), ...ranked])) {
    if (taken.length >= most && !isDecisive(row)) break;
    const [own, known] = [eventsIn([row]).map(idOf), eventsIn(taken).map(idOf)];
    const isRepetition = row.rank > RANK.write && own.length > 0 && own.every((id) => known.includes(id));
    const length = wordCount(row.text);
    if ((isRepetition || length > left) && !isDecisive(row)) continue;
    left -= length;
    taken.push(row);
  }
  return rows.filter((row) => taken.includes(row)).sort(inOrder);
}

export function inOrder(a: Row, b: Row): number {
  return (a.order ?? a.time) - (b.order ?? b.time);
}

/** Equal for marks of one thing. */
export function idOf(mark: Mark): string {
  if ("operation" in mark) return `operation ${mark.operation.invokeIndex}`;
  return "fault" in mark
    ? `fault ${mark.fault.index}`
    : `${mark.kind} ${mark.node} ${mark.process} ${mark.time}`;
}

export function eventsIn(rows: readonly Row[]): NodeEvent[] {
  return marksIn(rows, (mark) => "kind" in mark);
}

/** Each once, as the best row that has it marks it. */
export function marksIn<Some extends Mark>(
  rows: readonly Row[],
  isOne: (mark: Mark) => mark is Some,
): Some[] {
  const found = new Map<string, Some>();
  for (const { marks = [] } of rows.toSorted((a, b) => a.rank - b.rank))
    for (const mark of marks.filter(isOne)) if (!found.has(idOf(mark))) found.set(idOf(mark), mark);
  return [...found.values()];
}
