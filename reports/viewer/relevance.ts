/** Which messages a reader wants first. These are heuristics on their texts and times, not proofs. */

import { mentions } from "../../core/cluster/traffic/decoded.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { MessageRecord } from "../../core/result.ts";
import { type DiagramStyle, isMessageOf } from "../explain/explainer.ts";
import { leavesOf } from "../explain/subject.ts";

export interface Relevance {
  /** Handshakes, probes, heartbeats and polling. */
  isRoutine(message: MessageRecord): boolean;
  /** Whether it has a value of the witness, or passed a node while that served the witness. */
  isRelated(message: MessageRecord): boolean;
  /** Requests that arrived, and to which no response did. */
  readonly unanswered: ReadonlySet<MessageRecord>;
}

/** A request with its responses. */
type Exchange = readonly [MessageRecord, ...MessageRecord[]];

/** Two intervals that differ by less than this share are the same. */
const REGULAR = 0.05;
/** A loop that is quicker is at work. */
const QUICKEST: Nanos = 20e6;
/** With more operations or values than this, a witness says nothing about a message. */
const MOST = 20;

export function relevanceOf(
  { messages, result, history }: Pick<FinishedRun, "messages" | "result" | "history">,
  witness: readonly Operation[],
  style: DiagramStyle = {},
): Relevance {
  const exchanges = exchangesOf(messages);
  const { load = 0, recovery = Infinity } = result?.phases ?? {};
  const served = new Set([CLIENTS, ...history.columns.nodes]);
  const talkers = new Set(exchanges.flatMap(([{ from, to }]) => (from === CLIENTS ? to : [from, to])));
  const isProbe = ({ from, to, sent }: MessageRecord): boolean =>
    [from, to].includes(CLIENTS) && (sent < load || !served.has(from) || !served.has(to));
  const routine = new Set([
    ...exchanges.filter(([first]) => first.decoded?.isRoutine || isProbe(first)).flat(),
    ...polling(exchanges, recovery).flat(),
  ]);
  // Beside requests that are understood, bytes within one service are its replication.
  const isReplication = ({ from, to }: MessageRecord): boolean =>
    talkers.has(from) && from.replace(/-\d+$/, "") === to.replace(/-\d+$/, "");
  const isRoutine = (message: MessageRecord): boolean =>
    routine.has(message) ||
    isMessageOf(message, style.routineTypes, style.routine) ||
    (message.decoded === undefined &&
      exchanges.length > 0 &&
      (/^(FIN$|PING|TLS )/.test(message.what) || isProbe(message) || isReplication(message)));
  const relevant = exchanges.filter(([first]) => !routine.has(first));
  const concerns = concerning(witness.slice(-MOST), relevant);
  const related = new Set(relevant.filter((exchange) => exchange.some(concerns)).flat());
  return {
    isRoutine,
    isRelated: (message) =>
      message.decoded ? related.has(message) : !isRoutine(message) && concerns(message),
    unanswered: new Set(
      relevant.flatMap(([first, ...responses]) =>
        first.decoded?.role === "request" &&
        first.arrived !== null &&
        responses.every(({ arrived }) => arrived === null)
          ? first
          : [],
      ),
    ),
  };
}

/** By the time of their first messages. */
function exchangesOf(messages: readonly MessageRecord[]): Exchange[] {
  const found = new Map<number, [MessageRecord, ...MessageRecord[]]>();
  for (const message of messages) {
    const id = message.decoded?.exchange;
    if (id !== undefined && found.get(id)?.push(message) === undefined) found.set(id, [message]);
  }
  return [...found.values()].sort(([a], [b]) => a.sent - b.sent);
}

/** The last exchange with some request. */
interface Last {
  readonly sent: Nanos;
  readonly answer: string;
  readonly interval: Nanos;
  /** Whether that interval was the same as the one before. */
  readonly isRegular: boolean;
}

/** Exchanges that repeat the last of their kind: regularly, or for a client that waits for a final state. */
function polling(exchanges: readonly Exchange[], recovery: Nanos): Exchange[] {
  const last = new Map<string, Last>();
  /** By node: until when it serves such a client. */
  const polledUntil = new Map<string, Nanos>();
  return exchanges.filter(([{ from, to, what, sent }, response]) => {
    const earlier = last.get(`${from} ${what}`);
    // The header of etcd's responses changes with every write of anybody.
    const answer = response?.arrived == null ? "" : response.what.replace(/header: \{.*?\}/, "");
    const interval = sent - (earlier?.sent ?? sent);
    const isRegular =
      interval >= QUICKEST && Math.abs(interval - (earlier?.interval ?? 0)) < REGULAR * interval;
    last.set(`${from} ${what}`, { sent, answer, interval, isRegular });
    if (response === undefined || answer === "" || earlier?.answer !== answer) return false;
    if (from !== CLIENTS) return (isRegular && earlier.isRegular) || sent < (polledUntil.get(from) ?? 0);
    if (earlier.sent >= recovery) polledUntil.set(to, response.sent);
    return earlier.sent >= recovery;
  });
}

function concerning(
  witness: readonly Operation[],
  exchanges: readonly Exchange[],
): (message: MessageRecord) => boolean {
  const values = [...new Set(witness.flatMap(({ key, input }) => [key ?? [], leavesOf(input)].flat()))]
    .filter((value) => typeof value === "string")
    .slice(0, MOST)
    .filter(
      (value) =>
        exchanges.filter(([{ what }]) => mentions(what, value)).length <= MOST + exchanges.length / 3,
    );
  return ({ from, to, what, sent, process, decoded }) =>
    (decoded !== undefined && values.some((value) => mentions(what, value))) ||
    witness.some(
      (op) =>
        sent >= op.invokeTime &&
        sent <= op.completeTime &&
        (process === undefined ? op.node === from || op.node === to : process === op.process),
    );
}
