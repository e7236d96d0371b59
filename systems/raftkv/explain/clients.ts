/** How clients came to their answers, and nodes to theirs, as the recorded messages show it. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import type { Fields } from "../../../core/history/fault-spans.ts";
import type { History, Operation } from "../../../core/history/history.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { MessageRecord } from "../../../core/result.ts";
import type { Reign } from "../../../reports/explain/leadership.ts";
import { askedFor } from "../../../reports/explain/violation.ts";
import { article, at, capital, lasting, listed, whose } from "../../../reports/html/format.ts";
import { isOfLog } from "./disks.ts";
import type { Exchanges } from "./exchanges.ts";
import type { Journeys } from "./operation-traces.ts";

/** No request is under way for so long without being held up. */
const HELD: Nanos = 500e6;
const WRITES: ReadonlySet<string> = new Set(["put", "txn", "delete-range"]);
const SERIALIZABLE = "serializable range";

/**
 * What a client did wrong: it asked a second time when it should have reported that it does not know, or took the answer to
 * one request for that to another. Undefined if it did neither.
 */
export interface Mistake {
  /** As a clause: "a client took …". */
  readonly what: string;
  /** When it did so. */
  readonly time: Nanos;
  readonly sentence: string;
}

export function mistakeOf(
  { history, trace }: Pick<FinishedRun, "history" | "trace">,
  exchanges: Exchanges,
  operation: Operation,
): Mistake | undefined {
  return confusion(history, exchanges, operation) ?? repetition(trace, exchanges, operation);
}

/** An answer to a request of an earlier operation. */
function confusion(
  history: Pick<History, "client">,
  exchanges: Exchanges,
  operation: Operation,
): Mistake | undefined {
  const { process, type, invokeTime, node, f } = operation;
  // A watch goes on from one operation to the next.
  if (f === "watch") return undefined;
  const answer = exchanges.lastAnswerTo(operation);
  const asked = answer?.asked ?? invokeTime;
  if (type !== "ok" || answer === undefined || asked >= invokeTime) return undefined;
  const earlier = askedFor(history, process, asked);
  if (earlier === undefined) return undefined;
  const came = exchanges.requestOf(answer)?.arrived;
  const held =
    Number(came) - asked > HELD ? " (a connection keeps what it cannot deliver yet, and tries again)" : "";
  const way =
    typeof came === "number"
      ? ` That request had reached ${node} at ${at(came)}${held}, and was answered at ${at(answer.sent)}.`
      : "";
  return {
    what: "a client took the answer to an earlier request for that to a later one",
    time: operation.completeTime,
    sentence: `What process ${process}'s client took for the answer to its ${nameOf(operation)} was ${node}'s late answer to its ${nameOf(earlier)} of ${at(earlier.invokeTime)}, for which it had given up waiting at ${at(earlier.completeTime)}.${way} ${node} had answered each request rightly.`,
  };
}

/** A second request for the same operation, while it was not known what had become of the first. */
function repetition(
  trace: FinishedRun["trace"],
  exchanges: Exchanges,
  operation: Operation,
): Mistake | undefined {
  const { process, f, node, type } = operation;
  const [first, ...more] = exchanges.requestsOf(operation);
  if (first === undefined) return undefined;
  const known = (time: Nanos): boolean =>
    exchanges.answersTo(operation).some(({ arrived }) => Number(arrived) <= time);
  const again = more.find(
    ({ what, sent }) =>
      !known(sent) &&
      ((WRITES.has(what) && what === first.what) || (what === SERIALIZABLE && first.what !== what)),
  );
  // Whoever asks again for data is wrong only to pass the answer off as one to the first request.
  if (again === undefined || (again.what === SERIALIZABLE && type !== "ok")) return undefined;
  const end = trace.find(
    (event) =>
      event.kind === "process-ended" && event.node === node && within(event.time, first.sent, again.sent),
  );
  const why =
    end === undefined ? "" : `: ${node} had gone down at ${at(end.time)}, and the connection with it`;
  const unanswered = `Process ${process}'s ${f} had got no answer from ${node} by ${at(again.sent)}, ${lasting(again.sent - first.sent)} after it was sent${why}`;
  if (again.what === SERIALIZABLE)
    return {
      what: "a client that got no answer asked again for data that may be old, and passed them off as the newest",
      time: again.sent,
      sentence: `${unanswered}. Then its client sent ${again.to} another request (${SERIALIZABLE}), which unlike the first may be answered with old data, and passed off the answer to that as the one to the first.`,
    };
  const outcome =
    type === "ok"
      ? ", and reported only what the second was answered"
      : type === "fail"
        ? ", and reported only what became of the second"
        : "";
  return {
    what: "a client sent a write twice, though the first might have taken effect",
    time: again.sent,
    sentence: `${unanswered}. Then its client tried the same ${again.what} on ${again.to} a second time${outcome}. The first may have taken effect all the same.`,
  };
}

function nameOf({ f, key }: Operation): string {
  return key === undefined ? f : `${f} of ${key}`;
}

/** Whether what was answered in the end was a request that allows old data, be that what the operation asks for or not. */
export function mayBeOld(exchanges: Exchanges, operation: Operation): boolean {
  const answer = exchanges.lastAnswerTo(operation);
  return answer !== undefined && exchanges.requestOf(answer)?.what.startsWith("serializable") === true;
}

/** That a state was fetched by several requests, which were answered at different revisions. */
export function tellPages(exchanges: Exchanges, operation: Operation): string[] {
  const { process, f, node } = operation;
  const pages = exchanges.answersTo(operation).flatMap((answer) => {
    const [, revision] = /^range: revision (\d+)$/.exec(answer.what) ?? [];
    const [, wanted] = /at revision (\d+)$/.exec(exchanges.requestOf(answer)?.what ?? "") ?? [];
    return revision === undefined ? [] : [{ revision, wanted, sent: answer.sent }];
  });
  if (new Set(pages.map(({ revision }) => revision)).size < 2) return [];
  const told = pages.map(({ revision, wanted, sent }, i) => {
    const asked = wanted === undefined ? "asked for no revision" : `asked for revision ${wanted}`;
    return `Request ${i + 1} ${asked}, and was answered at ${at(sent)}, when ${node} was at revision ${revision}.`;
  });
  return [
    `Process ${process}'s ${f} took ${pages.length} requests, each a range with a limit. ${told.join(" ")} What was changed after revision ${pages[0]?.revision} can only have come with a later request than the first; but a range that names a revision has to show that one, however far the node has come since.`,
  ];
}

interface Known {
  readonly nodes: readonly NodeId[];
  readonly journeys: Journeys;
  readonly exchanges: Exchanges;
  /** The term that the node led when it answered, if it did. */
  readonly led: number | undefined;
}

type Seen = Pick<FinishedRun, "trace" | "messages" | "plan">;

const JOINED =
  "that says nothing of what was confirmed since. A read must not join a question (ReadIndex) that is already under way for an earlier one.";
const RULE =
  ": a leader has to hear from a majority first, and a follower from the leader, or it may not know the newest state";

/**
 * How a node knew that its answer was up to date: that takes a question to other nodes, or a lease that the leader has
 * from them. Nothing is told of a request that allows old data.
 */
export function tellAssurance(run: Seen, operation: Operation, known: Known): string[] {
  const { node = "" } = operation;
  const { nodes, journeys, exchanges, led } = known;
  const answered = exchanges.lastAnswerTo(operation);
  const asked = answered && exchanges.requestOf(answered);
  if (asked === undefined || answered === undefined || asked.what !== "range") return [];
  if (led !== undefined && !hasCommitted(run, node, led, answered.sent))
    return [
      `${node}, leader of term ${led}, answered ${whose(operation)} before it had committed any entry of that term: until it has, a new leader cannot know what is committed, and must not answer reads.`,
    ];
  const allowed = run.trace.findLast(
    (event) => event.kind === "read-allowed" && event.node === node && event.time === answered.sent,
  )?.detail.index;
  const reached = journeys.reached(node, answered.sent, answered.what);
  if (led !== undefined && Number(reached) < Number(allowed))
    return [
      `At ${at(answered.sent)} ${node} had made sure that it still led, and ${whose(operation)} was given the read index ${allowed}; in that moment it answered. It should have waited until it had carried out all up to there, but had come only to entry ${reached}.`,
    ];
  const committed = run.trace.findLast(
    (event) =>
      event.kind === "entries-committed" && event.node === node && event.time < Number(asked.arrived),
  )?.detail.index;
  if (led !== undefined && answered.sent !== asked.arrived) {
    const joined = joinedRound(run, operation, asked, answered);
    return joined.length > 0 || !(Number(allowed) < Number(committed))
      ? joined
      : [
          `${node}, the leader, gave ${whose(operation)} the read index ${allowed}, though it had itself committed entry ${committed} before that came.`,
        ];
  }
  if (answered.sent !== asked.arrived)
    return assured(run.messages, journeys, operation, { request: asked, answer: answered });
  const hasty = `${node}${led === undefined ? ", which did not lead," : ""} answered ${whose(operation)} as soon as the request arrived`;
  if (led === undefined || run.plan.raftkv.readMode !== "lease")
    return [`${hasty}, without a word from another node${RULE}.`];
  return [
    `${hasty}, by the lease that a leader has from a majority of the nodes.`,
    ...tellLease(run, nodes, { node, term: led }, answered.sent),
  ];
}

/** That a leader answered a read upon a round of heartbeats which it had begun before the read came. */
function joinedRound(
  { messages }: Seen,
  operation: Operation,
  request: MessageRecord,
  answer: MessageRecord,
): string[] {
  const { node } = operation;
  const beats = messages
    .filter(({ to, what, arrived }) => to === node && what.startsWith("alive") && arrived === answer.sent)
    .flatMap((echo) =>
      messages.filter(
        ({ to, what, arrived }) => to === echo.from && what.startsWith("heartbeat") && arrived === echo.sent,
      ),
    );
  const newest = Math.max(...beats.map(({ sent }) => sent));
  return beats.length === 0 || newest >= Number(request.arrived)
    ? []
    : [
        `${node} answered ${whose(operation)} upon the answer to a heartbeat of ${at(newest)}, from before that ${operation.f} had reached it: ${JOINED}`,
      ];
}

/** Only the simulator tells of first commits; without any, nothing is known. */
export function hasCommitted({ trace }: Pick<Seen, "trace">, node: NodeId, term: number, by: Nanos): boolean {
  const first = trace.filter(({ kind }) => kind === "first-commit-of-term");
  return (
    first.length === 0 ||
    first.some((event) => event.node === node && event.detail.term === term && event.time <= by)
  );
}

/** How old a leader's lease was by which it answers reads, if anything is known of it. */
export function tellLease(
  { trace, messages, plan }: Pick<FinishedRun, "trace" | "messages" | "plan">,
  nodes: readonly NodeId[],
  leader: Pick<Reign, "node" | "term">,
  time: Nanos,
): string[] {
  const { electionTicks, tickMs } = plan.raftkv;
  // A node counts ticks, and its first may come at once.
  const timeout = (electionTicks - 1) * tickMs * 1e6;
  const heard = lastMajority(messages, nodes, leader, time);
  const handover = trace.findLast(
    (event) => event.kind === "transfer-started" && event.node === leader.node && event.time <= time,
  );
  return [
    ...(heard === undefined
      ? []
      : [
          `The newest heartbeat that a majority had answered by then was of ${at(heard)}, ${lasting(time - heard)} before; such a lease counts from there, and has to end before the others may elect a new leader, which is after ${lasting(timeout)} (an election timeout less one tick, since nodes count in ticks)${time > heard + timeout ? `: it had to end by ${at(heard + timeout)}, but ${leader.node} still relied on it ${lasting(time - heard - timeout)} later` : ": by the clock alone, it might still have held"}.`,
        ]),
    ...(handover === undefined || handover.detail.term !== leader.term
      ? []
      : [
          `But at ${at(handover.time)} ${leader.node} had begun to hand over its office, and nobody has to wait for the end of a lease when the leader itself asks a successor to stand: from then on it must not answer by it.`,
        ]),
  ];
}

/** Of a follower, what its leader had told it: up to which entry it must have come to answer. */
function assured(
  messages: FinishedRun["messages"],
  journeys: Journeys,
  operation: Operation,
  { request, answer }: { readonly request: MessageRecord; readonly answer: MessageRecord },
): string[] {
  const { node = "" } = operation;
  const responses = messages.filter(
    ({ to, what, arrived }) =>
      to === node &&
      what.startsWith("read-index-response") &&
      within(arrived, Number(request.arrived), answer.sent),
  );
  // A node has one question under way at a time: what it asked before the first answer came only repeats that one.
  const [first] = responses;
  const told = responses.find(({ asked = Infinity }, i) => i > 0 && asked >= Number(first?.arrived)) ?? first;
  const [, index] = /^read-index-response (\d+)/.exec(told?.what ?? "") ?? [];
  if (told === undefined || told.arrived === null || index === undefined) return [];
  if (told.asked !== undefined && told.asked < Number(request.arrived))
    return [
      `At ${at(told.asked)} ${node} had asked ${told.from} for a read index${forWhom(messages, node, told.asked)}. ${capital(whose(operation))} reached ${node} only after that, at ${at(Number(request.arrived))}, and yet was answered by the reply to that question (index ${index}, which arrived at ${at(told.arrived)}): ${JOINED}`,
    ];
  const when = told.arrived === answer.sent ? "in that moment" : `at ${at(answer.sent)}`;
  const reached = journeys.reached(answer.from, answer.sent, answer.what);
  const wait =
    reached === undefined
      ? "It has to wait until it has carried out all up to there."
      : reached >= Number(index)
        ? `It had carried out all up to entry ${reached}, so it did not answer too early.`
        : `It should have waited until it had carried out all up to there, but had come only to entry ${reached}.`;
  const known = journeys.reached(told.from, request.sent);
  const low =
    Number(known) > Number(index)
      ? ` But that read index was too low: ${told.from} itself had carried out entry ${known} before the read began.`
      : "";
  return [
    `${node} had asked ${told.from} how far it must have come to answer ${whose(operation)}. At ${at(told.arrived)} it was told: up to entry ${index}; ${when} it answered. ${wait}${low}`,
  ];
}

/** The read that had come to a node last when it asked the leader, if that was still waiting. */
function forWhom(messages: FinishedRun["messages"], node: NodeId, time: Nanos): string {
  const read = messages.findLast(
    ({ to, what, arrived }) => to === node && what === "range" && within(arrived, 0, time),
  );
  const isOver = messages.some(
    ({ from, asked, sent }) => from === node && asked === read?.sent && sent <= time,
  );
  return read?.process === undefined || isOver ? "" : `, for a read of process ${read.process}`;
}

function within(time: Nanos | null, from: Nanos, until: Nanos): boolean {
  return time !== null && time > from && time <= until;
}

/** That a node answered a write with the outcome of another request's entry, which it carried out in that moment. */
export function tellMixup(
  { history, trace }: Pick<FinishedRun, "history" | "trace">,
  { exchanges, journeys }: Pick<Known, "exchanges" | "journeys">,
  operation: Operation,
): string[] {
  const { node = "", type, invokeTime } = operation;
  const answer = exchanges.lastAnswerTo(operation);
  const asked = answer && exchanges.requestOf(answer);
  if (type !== "ok" || answer === undefined || !WRITES.has(asked?.what ?? "")) return [];
  // Then it is the client that mixed something up.
  if (Number(asked?.sent) < invokeTime) return [];
  const kind = answer.what.replace(/:.*/, "");
  const done = journeys.doneAt(node, answer.sent, answer.what, true);
  if (done === undefined)
    return / revision \d+$/.test(answer.what) && kind !== asked?.what
      ? [
          `What ${node} answered to ${whose(operation)} of ${at(invokeTime)}, at ${at(answer.sent)}, is the outcome of another request: its client had sent a ${asked?.what}, and got the answer to ${article(kind)}.${oldRequest(trace, node, kind, answer.sent)}${sameNumbers(trace, node, answer.sent)}`,
        ]
      : [];
  const own = journeys.entriesOf(operation).map(({ index }) => index);
  if (own.includes(Number(done.index))) return [];
  // A node that took it for another request may not tell whose it was.
  const { process: owner, asked: sent } =
    trace.find(
      ({ kind, detail }) =>
        kind === "carried-out" &&
        detail.index === done.index &&
        detail.term === done.term &&
        detail.process !== undefined,
    )?.detail ?? done;
  const other = askedFor(history, owner, sent);
  // What nobody of the history had asked for is known to be another request by its kind alone.
  if (other === operation || (other === undefined && done.did === asked?.what)) return [];
  const whole = other === undefined ? article(String(done.did)) : whose(other);
  const start = trace.findLast(
    (event) =>
      event.kind === "process-started" &&
      event.node === node &&
      event.time > Number(sent ?? 0) &&
      event.time <= answer.sent,
  );
  const forgotten =
    start === undefined
      ? ""
      : ` ${node} had been asked for that older one before it was started again at ${at(start.time)}, carried it out now from its log, and took it for the new request all the same.`;
  const later =
    own.length === 0
      ? ""
      : `; the ${operation.f} of ${at(invokeTime)} itself is entry ${listed(own.map(String))}`;
  return [
    `What ${node} answered to ${whose(operation)} of ${at(invokeTime)}, at ${at(answer.sent)}, is the outcome of another request: of entry ${String(done.index)}, ${whole}${other !== undefined && other.invokeTime < invokeTime ? ` of ${at(other.invokeTime)}` : ""}${later}.${forgotten}${sameNumbers(trace, node, answer.sent)}`,
  ];
}

/** Which entry from before its restart a node carried out in that moment: nobody there waits for its outcome any more. */
function oldRequest(trace: FinishedRun["trace"], node: NodeId, kind: string, time: Nanos): string {
  const start = trace.findLast(
    (event) => event.kind === "recovered" && event.node === node && event.time <= time,
  );
  if (start === undefined) return "";
  // It may have lost its log, and been sent it again.
  const isOlder = ({ index, term }: Fields): boolean =>
    trace.some(
      (event) =>
        event.kind === "entry-made" &&
        event.time < start.time &&
        event.detail.index === index &&
        event.detail.term === term,
    );
  const isOthers = ({ index }: Fields): boolean =>
    trace.some(
      (event) =>
        event.kind === "entry-made" &&
        event.detail.index === index &&
        (event.detail.proposer ?? node) !== node,
    );
  const [old, another] = trace.filter(
    (event) =>
      event.kind === "carried-out" &&
      event.node === node &&
      event.time === time &&
      event.detail.did === kind &&
      !isOthers(event.detail) &&
      (Number(event.detail.index) <= Number(start.detail.last) || isOlder(event.detail)),
  );
  return old === undefined
    ? ""
    : ` In that moment ${node} carried out ${another === undefined ? `entry ${String(old.detail.index)}, ` : ""}${article(kind)} that it had been asked for before its restart${Number(old.detail.index) > Number(start.detail.last) ? " (it had lost that from its log, and the leader had sent it again)" : ""}: the outcome of that should have gone to nobody.`;
}

/** That a node cannot tell its requests from those of before a restart. */
function sameNumbers(trace: FinishedRun["trace"], node: NodeId, time: Nanos): string {
  const starts = trace.filter(
    (event) => event.kind === "recovered" && event.node === node && event.time <= time,
  );
  const [before, last] = starts.slice(-2);
  if (before === undefined || last === undefined || before.detail.incarnation !== last.detail.incarnation)
    return "";
  const between = trace.filter(
    (event) => event.node === node && event.time > before.time && event.time <= last.time,
  );
  const start = between.findLast(({ kind }) => kind === "process-started") ?? last;
  const isLost = between.some(({ kind, detail }) => kind === "power-lost" && isOfLog(detail.gone));
  const why = isLost ? ", as it had been lost with the file that held it" : "";
  return ` ${node} numbers its requests anew after each start, and tells those of one start from those of another by a count of its starts, which it keeps on its disk. After the restart of ${at(start.time)} that count was the same as before (${String(last.detail.incarnation)})${why}: so it gave new requests the numbers of old ones, and took the outcome of an old one for theirs.`;
}

/** When the newest heartbeat had been sent that a majority of the nodes, the leader included, had answered by then. */
function lastMajority(
  messages: FinishedRun["messages"],
  nodes: readonly NodeId[],
  { node: leader, term }: Pick<Reign, "node" | "term">,
  by: Nanos,
): Nanos | undefined {
  const answered = nodes
    .filter((node) => node !== leader)
    .map((node) => {
      // A node answers a heartbeat in the moment in which it arrives.
      const answers = new Set(
        messages.flatMap(({ from, to, what, sent, arrived }) =>
          from === node &&
          to === leader &&
          what === `alive, term ${term}` &&
          arrived !== null &&
          arrived <= by
            ? sent
            : [],
        ),
      );
      const beats = messages.filter(
        ({ from, to, what, arrived }) =>
          from === leader &&
          to === node &&
          what.startsWith("heartbeat") &&
          what.endsWith(`, term ${term}`) &&
          arrived !== null &&
          answers.has(arrived),
      );
      return beats.reduce((newest, { sent }) => Math.max(newest, sent), -1);
    })
    .sort((a, b) => b - a);
  const last = answered[Math.floor(nodes.length / 2) - 1] ?? -1;
  return last < 0 ? undefined : last;
}
