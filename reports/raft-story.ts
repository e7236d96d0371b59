/** What led a node to break a rule of raft, as the trace and the messages show it. */

import type { Anomaly } from "../src/checker.ts";
import { type Fields, fields, strings } from "../src/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../src/history/op.ts";
import { CRASH } from "../src/result.ts";
import type { FinishedRun } from "../src/store/run-directory.ts";
import { answered, arrival, confirmations, entries, isOfTerm, memberName, votersOf } from "./breaches.ts";
import { tellLastHeard } from "./circumstances.ts";
import { hasCommitted, tellLease } from "./client-story.ts";
import { tellUnread } from "./crash-story.ts";
import { copyOf, tellForgottenVote, tellStored, tellUnreadable, tellUnsynced } from "./disk-story.ts";
import { lostBy } from "./fault-words.ts";
import { tellWhyBehind } from "./lag-story.ts";
import { ENDS, type Reign } from "./leadership.ts";
import { logEntries } from "./logs.ts";
import { tellTwins, tellUsurper } from "./replication-story.ts";
import type { Scene } from "./scene.ts";
import { tellState } from "./state-story.ts";
import { at, counted, lasting, listed } from "./wording.ts";

type Event = FinishedRun["trace"][number];

const HEARTBEAT = /^heartbeat \(committed: (\d+)\), term (\d+)$/;
type Seen = Pick<FinishedRun, "trace" | "messages">;
type Watched = Seen & Pick<FinishedRun, "plan" | "history">;

type Stage = Pick<Scene, "nodes" | "reigns">;

/** When and on whom the observer saw it; with the entry, if one is meant. */
interface Moment {
  readonly time: Nanos;
  readonly node: NodeId;
  readonly term: number;
  readonly index: number;
  /** The term in which that entry was written, and that of the one that was committed at its place. */
  readonly written: number | undefined;
  readonly committed: number | undefined;
}

/** What a node did in the very step in which it was seen to break a rule. */
const STEPS: { readonly [kind: string]: (event: Event, nodes: readonly NodeId[]) => string } = {
  "become-candidate": ({ detail }) => `stood for election in term ${String(detail.term)}`,
  "become-leader": ({ detail }) => `became leader of term ${String(detail.term)}`,
  "become-follower": ({ detail }) => `became a follower in term ${String(detail.term)}`,
  "vote-granted": ({ detail }, nodes) =>
    `${detail.pre === true ? "promised its vote" : "gave its vote"} of term ${String(detail.term)} to ${memberName(Number(detail.to), nodes)}`,
  "log-truncated": (event) => `replaced ${entries(event)} of its log by what its leader had`,
  "process-started": () => "was started again",
  "snapshot-restored": () => "received a snapshot of its leader",
};

/** Rules about what a node has to remember: there it matters that it did not forget by a restart. */
const MEMORIES: ReadonlySet<string> = new Set(["vote-kept", "one-vote-per-term", "monotone-state"]);

/** Faults that take from a disk what was written, or keep it from getting there. */
const DAMAGING: ReadonlySet<string> = new Set([
  "bit-flip",
  "truncate",
  "disk-error",
  "disk-full",
  "sync-error",
]);

/** Rules about who may lead: there it matters who had voted. */
const ELECTIONS: ReadonlySet<string> = new Set(["election-safety", "leader-completeness"]);

/** Rules about what nodes hold, which are looked at whenever one has carried something out: no message is to blame. */
const STATES: ReadonlySet<string> = new Set(["equal-state", "equal-configuration"]);

/** Rules about when a leader may commit: it goes by what others tell it. */
const COMMITS: ReadonlySet<string> = new Set(["commit-durable", "commit-own-term"]);

/** At which step of the protocol it was seen, and how it came to that. */
export function tellMoment(
  run: Watched,
  scene: Stage,
  evidence: Json,
  anomaly: Pick<Anomaly, "name"> & Partial<Pick<Anomaly, "explanation">>,
): string[] {
  const moment = momentOf(evidence);
  return moment === undefined
    ? []
    : [
        `It was seen at ${at(moment.time)}${where(run, scene, moment, anomaly.name)}.`,
        ...reasons(run, scene, moment, anomaly),
        ...(COMMITS.has(anomaly.name) ? learners(anomaly.explanation ?? "") : []),
      ];
}

/** The same of a violation that is not the headline, whose time is told already; `about` says what the headline is about. */
export function tellReasons(
  run: Watched,
  scene: Stage,
  evidence: Json,
  anomaly: Pick<Anomaly, "name">,
  about: string,
): string[] {
  const moment = momentOf(evidence);
  if (moment === undefined) return [];
  const isByMessage =
    !STATES.has(anomaly.name) &&
    anomaly.name !== "read-linearizable" &&
    twoAuthors(scene, moment).length === 0;
  const cause = isByMessage ? arrival(run.messages, moment.node, moment.time) : undefined;
  return [
    ...(cause === undefined ? [] : [`That was when ${cause}.`]),
    ...reasons(run, scene, moment, anomaly, about),
  ];
}

function momentOf(evidence: Json): Moment | undefined {
  const { time, node, term, index, written, committed } = fields(evidence);
  if (typeof time !== "number" || typeof node !== "string" || typeof term !== "number") return undefined;
  const termOf = (value: Json | undefined) => (typeof value === "number" ? value : undefined);
  return {
    time,
    node,
    term,
    index: Number(index),
    written: termOf(written),
    committed: termOf(committed),
  };
}

function reasons(
  run: Watched,
  scene: Stage,
  moment: Moment,
  { name, explanation = "" }: Pick<Anomaly, "name"> & Partial<Pick<Anomaly, "explanation">>,
  about = "",
): string[] {
  const { node, time } = moment;
  const unreadable = tellUnreadable(run, node, time);
  return [
    ...(name === "vote-kept" ? droppedVote(run, moment) : []),
    ...((name === "monotone-state" && belowCommit(run, moment)) || restarts(run, moment, name)),
    ...(name === "acknowledge-durable"
      ? [...(recut(run, moment) ?? tellUnsynced(run, moment)), ...alike(run, moment), ...alone(scene, moment)]
      : []),
    ...(name === "match-durable" && explanation.includes("its own disk") ? tellUnsynced(run, moment) : []),
    ...(name === "promise-survives-restart" && !isDamaging(run) ? tellForgottenVote(run, node, time) : []),
    ...(name === "log-matching"
      ? [
          ...twoAuthors(scene, moment),
          ...tellTwins(logEntries(run, time), moment),
          ...reread(run, moment),
          ...mismatched(run, scene, moment),
        ]
      : []),
    ...(name === "log-terms-monotone" ? returned(run, moment) : []),
    ...(name === "durable-survives-restart"
      ? [
          ...promised(run, moment),
          ...(unreadable.length > 0 ? unreadable : [...tellStored(run, node, time), ...outages(run, moment)]),
        ]
      : []),
    ...(name === "leader-completeness" ? [...tellLoss(run, moment), ...falseClaim(run, moment)] : []),
    ...(name === CRASH ? crashed(run, moment) : []),
    ...(name === "state-machine-safety" ? unconfirmed(run, moment) : []),
    ...(name === "vote-up-to-date" ? elected(run, scene, moment) : []),
    ...(STATES.has(name) ? tellState(run, moment, about) : []),
    ...(name === "read-linearizable"
      ? [
          ...unasked(run, moment),
          ...confirmedByFew(run, scene, moment),
          ...beforeOwnCommit(run, scene, moment),
        ]
      : []),
    ...(name.endsWith("-survives-restart") || STATES.has(name) ? [] : newerLeader(run, scene, moment)),
    ...(name === "read-linearizable" && about === "" ? harmless(run, moment) : []),
    ...(name === "read-linearizable" && about === "" && run.plan.raftkv.readMode === "lease"
      ? byLease(run, scene, moment)
      : []),
    ...(ELECTIONS.has(name) ? voters(run, scene, moment) : []),
    ...author(run, scene, moment, name),
    ...(name === "state-machine-safety"
      ? tellUsurper(logEntries(run, time), node, moment.index, moment.written)
      : []),
    ...(COMMITS.has(name) ? [...holders(run, scene, moment), ...change(run, moment)] : []),
    ...(name === "commit-own-term" ? tooEarly(run, moment) : []),
  ];
}

function where(
  { trace, messages }: Seen,
  { nodes, reigns }: Stage,
  { time, node, term }: Moment,
  rule: string,
): string {
  // What had been held up arrives all at once, and then a node takes many steps in one moment.
  const isBurst = messages.filter(({ to, arrived }) => to === node && arrived === time).length > 1;
  const step = trace.findLast(
    (event) =>
      event.time === time &&
      event.node === node &&
      event.kind in STEPS &&
      (!isBurst || event.kind === "become-leader"),
  );
  const cause = STATES.has(rule) ? undefined : arrival(messages, node, time);
  if (step !== undefined)
    return `, when ${node} ${STEPS[step.kind]?.(step, nodes)}${cause === undefined ? "" : `, as ${cause}`}`;
  if (trace.some((event) => event.time === time && event.node === node && event.kind === "recovered"))
    return `, when ${node} had been started again and had read its disk`;
  const on = cause === undefined ? "" : `, when ${cause}`;
  const leaders = reigns.filter((reign) => reign.term === term && reign.from <= time && reign.until >= time);
  const own = leaders.find((reign) => reign.node === node);
  if (own !== undefined) return ` on ${node}, leader of term ${term} since ${at(own.from)}${on}`;
  const led = leaders.length === 0 ? "" : `, led by ${listed(leaders.map((reign) => reign.node))}`;
  return ` on ${node}, in term ${term}${led}${on}`;
}

/** That a node had cut off its log what it knew to be committed, and has not got that back. */
function belowCommit(run: Seen, { node, time, index }: Moment): string[] | undefined {
  const cut = cutOf(run, { node, time, index: index + 1 });
  if (cut === undefined || Number(copyOf(run, node, index + 1, time)?.written) > cut.time) return undefined;
  return [
    `${node} had learnt from its leader that entry ${index + 1} is committed while it still had that; the cut of ${at(cut.time)} took it away, and nothing had brought it back. A node takes no more for committed than its log holds: when it was now told how far the log is committed, its own position fell back to entry ${index}.`,
  ];
}

/** A vote that was gone when its node changed its role, and not its term. */
function droppedVote({ trace }: Seen, { time, node, term }: Moment): string[] {
  const own = trace.filter(
    (event) => event.node === node && event.time <= time && event.detail.term === term,
  );
  const [vote, another] = own.filter(
    ({ kind, detail }) => kind === "become-candidate" || (kind === "vote-granted" && detail.pre !== true),
  );
  const step = own.findLast(({ kind }) => kind === "become-leader" || kind === "become-follower");
  if (vote === undefined || another !== undefined || step?.time !== time) return [];
  return [
    `${node} had voted at ${at(vote.time)}. When it ${STEPS[step.kind]?.(step, [])}, the state that it handed to its disk had the same term and no vote: only a new term may clear the vote, a new role must not.`,
  ];
}

/** A node that forgot something may have lost it with its process, or not. */
function restarts({ trace }: Seen, { time, node }: Moment, rule: string): string[] {
  const starts = trace.filter(
    (event) => event.node === node && event.kind === "process-started" && event.time <= time,
  );
  const last = starts.at(-1);
  if (last === undefined || !MEMORIES.has(rule)) return [];
  return [
    starts.length === 1
      ? `${node} had never been restarted, so no disk is to blame: that happened in its memory.`
      : `${node} had been started again at ${at(last.time)}.`,
  ];
}

/** When and how a node's process had ended last. */
function endOf(trace: Seen["trace"], node: NodeId, by: Nanos): Event | undefined {
  return trace.findLast((event) => event.node === node && event.time <= by && ENDS.has(event.kind));
}

/** Whether a fault may have taken from a disk what had been written. */
function isDamaging({ plan }: Watched): boolean {
  return plan.faults.some((fault) => DAMAGING.has(fault));
}

/** Of a leader that is not the only one of its term. */
function twoAuthors({ reigns }: Stage, { node, term, time }: Moment): string[] {
  const leaders = reigns
    .filter((reign) => reign.term === term && reign.from <= time)
    .map((reign) => reign.node);
  return leaders.length > 1 && leaders.includes(node)
    ? [`As leaders of term ${term}, ${listed(leaders)} each wrote entries of their own.`]
    : [];
}

/** An entry that differs may be what a node read back from its disk. */
function reread({ trace }: Seen, { time, node, index }: Moment): string[] {
  // It says nothing until it has read its log.
  const start = trace.findLast(
    (event) => event.node === node && event.time < time && event.kind !== "recovered",
  );
  const end = endOf(trace, node, time);
  if (start?.kind !== "process-started" || end?.kind !== "power-lost") return [];
  const copy = copyOf({ trace }, node, index, end.time);
  const half =
    copy !== undefined && copy.synced === undefined
      ? `. It had begun to write entry ${index} at ${at(copy.written)}, and not finished: of such an entry only a part may be on the disk. That is what its checksum is for: it has to be found damaged and dropped, but ${node} kept it`
      : "";
  return [
    `${node} had been started again at ${at(start.time)}, and had now read back what the loss of its power at ${at(end.time)} had left of its log${half}.`,
  ];
}

/** Each time that a node lost its power, with what it lost: an earlier loss may show only at a later start. */
function outages({ trace }: Seen, { time, node }: Moment): string[] {
  const ends = trace.filter(
    (event) => event.node === node && event.time <= time && event.kind === "power-lost",
  );
  const told = ends.map((end) => `at ${at(end.time)}${lostBy([end.detail as Fields])}`);
  return told.length < 2 ? [] : [`${node} had lost its power ${told.length} times: ${told.join("; ")}.`];
}

/** A leader may have counted on what a node no longer has. */
function promised({ messages }: Seen, { time, node, index }: Moment): string[] {
  // It may be a term or a vote that is gone.
  if (index === 0) return [];
  const first = confirmations(messages).find(
    ({ from, sent, index: last }) => from === node && sent <= time && last >= index,
  );
  return first === undefined
    ? []
    : [`At ${at(first.sent)} ${node} had told ${first.to} of having entry ${index}.`];
}

/** When a node had last cut an entry off its log. */
function cutOf(
  { trace }: Pick<Seen, "trace">,
  { time, node, index }: Pick<Moment, "time" | "node" | "index">,
): Event | undefined {
  return trace.findLast(
    ({ kind, node: by, time: done, detail }) =>
      kind === "log-truncated" &&
      by === node &&
      done <= time &&
      Number(detail.from) <= index &&
      Number(detail.previousLast) >= index,
  );
}

/** An entry that a node had cut off its log, and has again after a restart. */
function returned(run: Pick<Seen, "trace">, { time, node, index }: Moment): string[] {
  const cut = cutOf(run, { time, node, index });
  const start = run.trace.findLast(
    (event) => event.node === node && event.time <= time && event.kind === "process-started",
  );
  if (cut === undefined || start === undefined || start.time < cut.time) return [];
  const isReplaced = run.trace.some(
    ({ kind, node: by, time: done, detail }) =>
      kind === "written" &&
      by === node &&
      done >= cut.time &&
      done <= start.time &&
      detail.last === index - 1,
  );
  const found = isReplaced
    ? ` The new entry ${index - 1}, which it had written in the place of what it cut off, was there after the restart: so what it had written was not lost, but its log was read back wrongly. When a log is read, an entry that was written again must replace all from there on.`
    : "";
  return [
    `${node} had cut ${entries(cut)} off its log at ${at(cut.time)}; after the restart entry ${index} was back.${found}`,
  ];
}

/** When a leader that lacks a committed entry had last cut that off its log, if it had ever had it. */
function tellLoss(run: Pick<Seen, "trace">, moment: Moment): string[] {
  const cut = cutOf(run, moment);
  return cut === undefined
    ? []
    : [`${cut.node} had had an entry ${moment.index}, and cut it off its log at ${at(cut.time)}.`];
}

/** That a candidate gave another end of its log than the one that it had written. */
function falseClaim({ trace }: Pick<Seen, "trace">, { node, term }: Moment): string[] {
  const claim = trace.find(
    (event) =>
      event.kind === "vote-sent" &&
      event.node === node &&
      event.detail.term === term &&
      "lastIndex" in event.detail,
  );
  if (claim === undefined) return [];
  const { lastIndex, lastTerm } = claim.detail;
  const had = logEntries({ trace }, claim.time).filter(
    ({ index, copies }) => index === lastIndex && copies.has(node),
  );
  const last = had.at(-1);
  return last === undefined || had.some((entry) => entry.term === lastTerm)
    ? []
    : [
        `When ${node} asked for votes, at ${at(claim.time)}, it said that its log ends with entry ${last.index} of term ${String(lastTerm)}; but that entry is of term ${last.term}. Voters go by what a candidate says.`,
      ];
}

/** What a node was at when it crashed. */
function crashed(run: Seen, moment: Moment): string[] {
  const unread = tellUnread(run, moment);
  return unread.length > 0 ? unread : tellLastHeard(run, moment.node, moment.time);
}

/** That a leader took a read for confirmed when too few had answered it since that had come. */
function confirmedByFew(
  { messages, plan }: Watched,
  { nodes, reigns }: Stage,
  { node, term, time }: Moment,
): string[] {
  const own = messages.filter(({ to, arrived }) => to === node && arrived !== null && arrived <= time);
  const answer = messages.find(
    ({ from, sent, what }) => from === node && sent === time && what.startsWith("range: "),
  );
  const came = own.find(({ sent, what }) => what === "range" && sent === answer?.asked)?.arrived ?? time;
  const isLeader = reigns.some((reign) => reign.node === node && reign.term === term);
  if (came === time || !isLeader || plan.raftkv.readMode !== "safe" || plan.faults.includes("membership"))
    return [];
  const heard = answered(
    own.filter(({ sent }) => sent >= came),
    { node, term },
    "alive",
    time,
  );
  return 2 * (heard.length + 1) > nodes.length
    ? []
    : [
        `Since the read had reached ${node}, at ${at(came)}, ${heard.length === 0 ? "nobody" : `only ${listed(heard)}`} had confirmed that it leads: with itself, that is no majority of ${nodes.length}. What others had confirmed earlier must not count.`,
      ];
}

/** An entry that a node had had, and cut off its log since without writing it anew. */
function recut(run: Seen, moment: Moment): string[] | undefined {
  const { node, index, time } = moment;
  const cut = cutOf(run, moment);
  // What a leader of a later term had it cut off was another entry.
  if (cut === undefined || (copyOf(run, node, index, time) !== undefined && !isOfTerm(run.trace, cut)))
    return undefined;
  return [
    `${node} had had entry ${index}, but had cut ${entries(cut)} off its log at ${at(cut.time)}, and had not made it durable anew. Its acknowledgement of that entry stood all the same.`,
  ];
}

function alone({ nodes }: Stage, { node }: Moment): string[] {
  return nodes.length > 1
    ? []
    : [
        `${node} is the only member: what it counts is committed at once, and can be confirmed though it is on no disk.`,
      ];
}

/** Each takes a pass over the trace. */
const WORDS_TRIED = 50;

/** That a follower, too, spoke of having an entry that was not on its disk yet. */
function alike({ trace, messages }: Seen, { node, time }: Moment): string[] {
  const isUnsynced = (from: NodeId, index: number, by: Nanos): boolean => {
    const copy = copyOf({ trace }, from, index, by);
    return copy !== undefined && copy.synced === undefined;
  };
  const word = confirmations(messages)
    .filter(({ sent }) => sent >= time)
    .slice(0, WORDS_TRIED)
    .find(({ from, index, sent }) => from !== node && isUnsynced(from, index, sent));
  return word === undefined
    ? []
    : [
        `It is not a matter of one node or role: ${word.sent > time ? "after that moment (with which the table of logs ends), " : ""}at ${at(word.sent)} ${word.from} told ${word.to} of having entry ${word.index}, which was still being written to its disk.`,
      ];
}

/** A follower that took an entry although the one before is another in its own log. */
function mismatched({ trace, messages }: Seen, { reigns }: Stage, { node, time, index }: Moment): string[] {
  const append = messages.find(
    ({ to, arrived, what }) =>
      to === node && arrived === time && new RegExp(`^append ${index}\\b`).test(what),
  );
  return append === undefined
    ? []
    : [
        `At ${at(time)} ${node} took entry ${index} from ${append.from}, though its own entry ${index - 1} has another term than the leader's: a follower has to compare the term of the previous entry, and refuse if it differs.${ownBefore(trace, reigns, { node, index, time })}`,
      ];
}

/** Who had written the entry of a node's own log before that place. */
function ownBefore(
  trace: Seen["trace"],
  reigns: readonly Reign[],
  { node, index, time }: Pick<Moment, "node" | "index" | "time">,
): string {
  const last = trace.findLast(
    ({ kind, node: by, time: done, detail }) =>
      kind === "written" && by === node && done < time && Number(detail.last) === index - 1,
  );
  const reign = reigns.find(({ term }) => term === last?.detail.of);
  return reign === undefined
    ? ""
    : ` Its own entry ${index - 1} had been written by ${reign.node === node ? "itself" : reign.node} as leader of term ${reign.term}, and the leader of a later term had put another in that place on other nodes.`;
}

/** A follower that took its own entry for committed on the word of a leader that had never compared it with its own. */
function unconfirmed({ messages }: Seen, { node, time, index }: Moment): string[] {
  const word = messages.find(
    ({ to, arrived, what }) => to === node && arrived === time && HEARTBEAT.test(what),
  );
  const [, committed, term] = HEARTBEAT.exec(word?.what ?? "") ?? [];
  if (word === undefined || Number(committed) < index) return [];
  const isKnown = confirmations(messages).some(
    ({ from, to, sent, index: last, term: of }) =>
      from === node && to === word.from && of === Number(term) && sent < time && last >= index,
  );
  return isKnown
    ? []
    : [
        `A heartbeat of ${word.from} had just told ${node} that all up to entry ${committed} is committed, which was true of the leader's own log. But ${node} had another entry ${index}, and had never confirmed to ${word.from} in term ${term} that the two agree there: it must take for committed only what is known to be the same. Either the heartbeat must name no more than its receiver has confirmed, or the follower must not believe more.`,
      ];
}

/** How old the lease was by which a leader answered a read, and whether it had given up what that rests on. */
function byLease(run: Watched, { nodes, reigns }: Stage, { time, node, term }: Moment): string[] {
  if (!reigns.some((reign) => reign.node === node && reign.term === term && reign.from <= time)) return [];
  return [
    `${node} answered the read by its lease, without asking anybody: a leader may do so only for as long as a majority has promised not to elect another.`,
    ...tellLease(run, nodes, { node, term }, time),
  ];
}

/** That a node took a read for confirmed in the moment in which it came. */
function unasked({ messages, plan }: Watched, { time, node }: Moment): string[] {
  const read = messages.find(
    ({ from, to, what, arrived }) =>
      from === "clients" && to === node && what === "range" && arrived === time,
  );
  return read !== undefined && plan.raftkv.readMode === "safe"
    ? [
        `The read, sent at ${at(read.sent)}, had reached ${node} in that very moment, at ${at(time)}: it asked nobody whether it still led, though a majority has to confirm that first.`,
      ]
    : [];
}

/** That a leader cannot know yet what is committed. */
function beforeOwnCommit(
  run: Pick<Seen, "trace">,
  { reigns }: Stage,
  { time, node, term, index }: Moment,
): string[] {
  const reign = reigns.find((each) => each.node === node && each.term === term && each.from <= time);
  return reign === undefined || hasCommitted(run, node, term, time)
    ? []
    : [
        `${node} had led term ${term} for only ${lasting(time - reign.from)}, and had committed no entry of that term yet: until it has, a new leader cannot know what is committed, and must not answer reads.`,
        ...tellWhyBehind(run, node, index + 1, time),
      ];
}

/** Why no client noticed that a read was answered from an old state. */
function harmless({ trace }: Seen, { node, time, index }: Moment): string[] {
  const done = trace.filter((event) => event.kind === "carried-out" && event.time <= time);
  const reached = Number(done.findLast((event) => event.node === node)?.detail.index);
  const missed = done.filter(({ detail }) => Number(detail.index) > reached);
  if (missed.length === 0 && reached > index)
    return [
      `${node} happened to have come to entry ${reached} by then, so that it missed nothing which anybody had carried out.`,
    ];
  return missed.length > 0 && missed.every(({ detail }) => detail.did === "nothing")
    ? [
        `All that ${node} missed was the empty entry with which a new leader begins, so its answer happened to be right.`,
      ]
    : [];
}

/** That there was one, and why a node did not know. */
function newerLeader({ messages }: Seen, { reigns }: Stage, { time, node, term }: Moment): string[] {
  const newer = reigns.findLast((reign) => reign.term > term && reign.from <= time);
  if (newer === undefined) return [];
  const news = messages.filter(
    ({ to, what, sent }) => to === node && sent <= time && what.endsWith(`, term ${newer.term}`),
  );
  const isUnheard = news.length > 0 && news.every(({ arrived }) => arrived === null || arrived > time);
  const why = isUnheard
    ? ` All that ${node} had been sent of that term was ${news.every(({ arrived }) => arrived === null) ? "lost" : "still held up in the network"}.`
    : "";
  return [`${newer.node} had been elected for term ${newer.term} before, at ${at(newer.from)}.${why}`];
}

/** What came of a vote. */
function elected({ trace }: Seen, { nodes, reigns }: Stage, { node, term, index }: Moment): string[] {
  const reign = reigns.find((each) => each.term === term);
  const vote = trace.find(
    (event) =>
      event.kind === "vote-granted" &&
      event.node === node &&
      event.detail.term === term &&
      event.detail.pre !== true,
  );
  if (vote === undefined) return [];
  const granted = `${node} had granted that vote at ${at(vote.time)}, where it had to compare the two logs and refuse; it is seen when the answer leaves.`;
  return reign === undefined || nodes[Number(vote.detail.to) - 1] !== reign.node
    ? [granted]
    : [
        granted,
        `${reign.node} became leader of term ${term} at ${at(reign.from)}, without entry ${index} of the voter's log.`,
      ];
}

/** Who had elected each of the leaders of one term. */
function voters({ trace, messages }: Seen, { nodes, reigns }: Stage, { time, term }: Moment): string[] {
  const leaders = reigns.filter((reign) => reign.term === term && reign.from <= time);
  // Of two leaders, a breach tells which votes had arrived, where messages are known.
  if (messages.length > 0 && leaders.length > 1) return [];
  return [...new Set(leaders.map(({ node }) => node))].flatMap((leader) => {
    const others = votersOf(trace, nodes, { node: leader, term }, time);
    return others === undefined
      ? []
      : `Besides ${leader} itself, ${others} had voted for it in term ${term}, in a cluster of ${counted(nodes.length, "node")}.`;
  });
}

/** Who had written what was committed at the same place before. */
function rival(
  { trace }: Pick<Seen, "trace">,
  reigns: readonly Reign[],
  { time, index, committed: term }: Moment,
): string[] {
  const reign = reigns.find((each) => each.term === term);
  if (reign === undefined) return [];
  const done = trace.filter(
    ({ kind, time: when, detail }) =>
      kind === "carried-out" && detail.index === index && detail.term === term && when <= time,
  );
  const by = [...new Set(done.map(({ node }) => node))].sort();
  const fate = by.length === 0 ? "" : `; ${listed(by)} had carried it out by ${at(time)}`;
  return [
    `The entry that was committed first is of ${reign.node}, leader of term ${term} since ${at(reign.from)}${fate}.`,
  ];
}

/** Who wrote what a node committed, if that is of another term than the one it is in. */
function author(run: Pick<Seen, "trace">, { reigns }: Stage, moment: Moment, rule: string): string[] {
  const { node, term, index, written } = moment;
  const reign = reigns.find((each) => each.term === written);
  if (reign === undefined || rule === "durable-survives-restart") return [];
  if (rule !== "commit-own-term")
    return [
      `${reign.node} had written the entry of term ${written}, as the leader of that term.`,
      ...rival(run, reigns, moment),
    ];
  return [
    `${reign.node} had written entry ${index} as leader of term ${written}, and nobody had committed it; ${node} did, before any entry of term ${term}.`,
  ];
}

/** Who has an entry and does not count, by the explanation of the violation. */
function learners(explanation: string): string[] {
  return [...explanation.matchAll(/non-voter (n\d+(?: \(member \d+\))?)/g)].map(
    ([, holder]) => `${holder} was no voter then, but a learner: its copy must not count towards a majority.`,
  );
}

/** An entry that changes who the members are does not count itself: as in etcd, it holds once it is applied. */
function change({ trace }: Seen, { index }: Moment): string[] {
  const done = trace.find(({ kind, detail }) => kind === "carried-out" && detail.index === index);
  const made = trace.findLast(
    ({ kind, detail }) =>
      kind === "entry-made" && detail.index === index && detail.term === done?.detail.term,
  );
  return done?.detail.did === "configuration"
    ? [
        `Entry ${index} itself is to change who counts${made === undefined ? "" : ` ("${String(made.detail.what)}")`}, but that holds only once it is applied.`,
      ]
    : [];
}

/** Who had told the leader that they have what it committed. */
function holders(
  { trace, messages }: Seen,
  { nodes: all, reigns }: Stage,
  { time, node, term, index }: Moment,
): string[] {
  const reign = reigns.find((each) => each.node === node && each.term === term);
  // Only the latest messages are kept: they may not tell all of an earlier reign.
  if (reign === undefined || !messages.some(({ sent }) => sent <= reign.from)) return [];
  const told = confirmations(messages).filter(
    ({ to, arrived, index: last, term: of }) =>
      to === node && of === term && last >= index && arrived !== null && arrived <= time,
  );
  const nodes = [...new Set(told.map(({ from }) => from))].sort();
  const who = nodes.length === 0 ? "no other node" : listed(nodes);
  const own = ownCopy({ trace }, { node, index, time });
  const sent = messages.filter(
    ({ from, what, sent: when }) => from === node && when <= time && covers(what, index, term),
  );
  const isAlone =
    nodes.length === 0 && all.length > 1 && answered(messages, reign, "yes", reign.from).length === 0;
  const elected = isAlone
    ? ` It treated 1 of ${all.length} nodes as a majority, both for votes and for copies.`
    : "";
  const hasty =
    nodes.length === 0 && sent.length > 0 && !isAlone
      ? ` ${node} had sent it to ${listed([...new Set(sent.map(({ to }) => to))].sort())} at ${at(Math.max(...sent.map((each) => each.sent)))}, and nobody had answered yet: to have sent it must not count.`
      : "";
  return [
    `When ${node} committed entry ${index}, ${who} had told it of having that.${hasty}${own}${elected}`,
    ...miscounted({ trace, messages }, { node, term, index, time }, nodes),
  ];
}

/** Whom a leader counted though they had refused, or had `confirmed` an entry in whose place they had another. */
function miscounted(
  run: Seen,
  { node, term, index, time }: Pick<Moment, "node" | "term" | "index" | "time">,
  confirmed: readonly NodeId[],
): string[] {
  const rivals = logEntries(run, time).filter((entry) => entry.index === index);
  const entry = rivals.find(({ commit }) => commit?.leader === node && commit.time === time);
  return (entry?.commit?.holders ?? []).flatMap((holder) => {
    if (entry?.copies.has(holder)) return [];
    const other = rivals.findLast(({ copies }) => copies.has(holder));
    if (confirmed.includes(holder))
      return other === undefined
        ? []
        : `But ${holder} had never appended it: its entry ${index} was of term ${other.term}, and had to be replaced first.`;
    const refusal = run.messages.findLast(
      ({ from, to, what, arrived }) =>
        from === holder &&
        to === node &&
        what === `refuses ${index}, term ${term}` &&
        (arrived ?? Infinity) <= time,
    );
    return refusal === undefined
      ? []
      : `It counted ${holder} as well, whose word of ${at(refusal.sent)} was a refusal: "${refusal.what}".`;
  });
}

/** Of a leader that committed what was not on its own disk yet: whether it counted itself. */
function ownCopy(
  run: Pick<Seen, "trace">,
  { node, index, time }: Pick<Moment, "node" | "index" | "time">,
): string {
  const copy = copyOf(run, node, index, time);
  const commit = run.trace.findLast(
    (event) =>
      event.kind === "entries-committed" &&
      event.node === node &&
      event.time === time &&
      event.detail.index === index,
  );
  if (commit === undefined || copy?.synced !== undefined) return "";
  const state =
    copy === undefined
      ? "had it in memory only"
      : `was still writing it to its own disk, since ${at(copy.written)}`;
  // A node that has been several members is named with its number.
  return strings(commit.detail.holders).some((holder) => holder.split(" ")[0] === node)
    ? ` ${node} itself ${state}, yet it counted its own copy: that must not count before it is durable.`
    : ` ${node} itself ${state}, and rightly did not count its own copy.`;
}

/** Whether a message brings an entry: "append 3..5, term 2". */
function covers(what: string, index: number, term: number): boolean {
  const [, first, last = first, of] = /^append (\d+)(?:\.\.(\d+))?, term (\d+)$/.exec(what) ?? [];
  return Number(first) <= index && Number(last) >= index && Number(of) === term;
}

/** Why the first entry of a leader's own term was not committed yet, with which older ones may be. */
function tooEarly({ trace }: Seen, { node, term, index, time }: Moment): string[] {
  const first = trace.find(
    (event) =>
      event.kind === "written" && event.node === node && event.detail.of === term && event.time <= time,
  );
  if (first === undefined) return [];
  const own = Math.max(index + 1, Number(first.detail.first));
  const copy = copyOf({ trace }, node, own, time);
  if (copy === undefined || copy.synced !== undefined) return [];
  return [
    `Entry ${own}, its first of term ${term}, was not committed yet: that takes a majority, and ${node} itself was still writing it to its own disk, since ${at(copy.written)}. Entry ${index} should have waited for that.`,
  ];
}
