/**
 * What raft forbids outright, as far as the trace and the messages show it: a leader without a majority, two leaders of
 * one term, a second vote of a node in one term, obedience to a leader of a term that the node had left, a cut into what a follower has from its
 * leader, and reads that a new leader lets be answered too early. The invariants of a simulated run end with the first
 * that breaks, and name it where it is noticed; the deed may be another.
 */

import type { FinishedRun } from "../../../core/finished-run.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { doubleReigns, type Reign } from "../../../reports/explain/leadership.ts";
import { at, lasting, listed } from "../../../reports/html/format.ts";
import { tellWhyUnaware } from "./lag.ts";

type Event = FinishedRun["trace"][number];

export interface Breach {
  readonly time: Nanos;
  readonly node: NodeId;
  readonly sentence: string;
  /** The rules that it breaks, as the invariants of a simulated run name them; none if they have no name for it. */
  readonly rules: readonly string[];
  /** What it breaks, as a clause, if the invariants have no name for it. */
  readonly demands?: string;
  /** The entries that a follower cut off though it had to keep them. */
  readonly cut?: { readonly first: number; readonly last: number };
}

const REFUSE = "a node has to refuse leaders of terms before its own";
const ELECT = "a candidate may lead only with the votes that a majority gave it in that term";
const KEEP = "a follower has to keep what its leader sent it";
const WAIT = "a new leader must fix no read index before it has committed an entry of its term";

/** What a process knows until it ends: a term or vote that had not reached its disk may be gone after a restart. */
interface Memory {
  readonly term: number;
  readonly since: Nanos;
  readonly vote?: { readonly to: NodeId; readonly time: Nanos };
  /** When it first cut its log in this term: after that, the log agrees with the leader's. */
  readonly cut?: Nanos;
  /** Since when it has led this term, while it has committed no entry of it. */
  readonly newLeader?: Nanos | undefined;
  /** The first entry of this term that it committed as its leader, which it led since then. */
  readonly first?: { readonly index: number; readonly since: Nanos };
  /** Whether it was told of for allowing a read before that. */
  readonly isHasty?: boolean;
  /** The earlier term whose leader it confirmed last: with every heartbeat, but told once. */
  readonly confirmed?: number;
}

/** By time. */
export function breaches(
  { trace, messages }: Pick<FinishedRun, "trace" | "messages">,
  nodes: readonly NodeId[],
  reigns: readonly Reign[],
): Breach[] {
  const winners = (term: number): Reign[] => reigns.filter((each) => each.term === term);
  const leaderOf = (term: number): string => {
    const [reign] = winners(term);
    return `${reign === undefined ? "" : `${reign.node}, `}the leader of term ${term}`;
  };
  const needed = Math.floor(nodes.length / 2) + 1;
  const votes = (...leaders: Reign[]): string => {
    if (leaders.some((reign) => votersOf(trace, nodes, reign, reign.from) === undefined)) return "";
    if (messages.length === 0) return "";
    const got = leaders.map((reign) => answered(messages, reign, "yes", reign.from));
    const takes = `; it takes ${needed} votes of ${nodes.length}`;
    return got.every((voters) => voters.length === 0)
      ? ` Neither had got any vote but its own when it became leader${takes}.`
      : ` Besides its own vote, ${leaders.map(({ node }, i) => `${node} had got ${got[i]?.length === 0 ? "none" : `${got[i]?.length === 1 ? "that" : "those"} of ${listed(got[i] ?? [])}`}`).join(", and ")} when it became leader${takes}.`;
  };
  /** What made a node take itself for elected. */
  const causeOf = (reign: Reign): string => {
    const { node, term, from } = reign;
    if (answered(messages, reign, "yes", from).length + 1 >= needed) return "";
    const stood = trace.findLast(
      (event) => event.kind === "become-candidate" && event.node === node && event.time <= from,
    );
    const others = messages.flatMap((message) => {
      const { from: voter, to, what, sent, arrived } = message;
      const [, word, of] = /^(yes|no), term (\d+)$/.exec(what) ?? [];
      if (to !== node || arrived === null || arrived > from || arrived < (stood?.time ?? from)) return [];
      const heard = `"${what}" from ${voter} at ${at(arrived)}`;
      if (word === "no" && Number(of) === term) return `${heard}, but a refusal is no vote`;
      return word === "yes" && Number(of) < term
        ? `${heard}, but that was a vote for an earlier term: it had been under way since ${at(sent)}${behind(messages, message)}, and meanwhile, at ${at(stood?.time ?? from)}, ${node} had stood again, for term ${term}`
        : [];
    });
    const upon = trace.find(
      (event) => event.kind === "elected-upon" && event.node === node && event.time === from,
    )?.detail;
    const decisive = others.find((heard) => heard.startsWith(`"${upon?.what}" from ${upon?.from} `));
    if (decisive !== undefined) return ` ${node} took office on receiving ${decisive}.`;
    if (others.length > 0) return ` As a candidate ${node} had received ${others.join("; and ")}.`;
    const isByPromises =
      stood !== undefined &&
      ["yes", "no"].every((word) => answered(messages, reign, word, from).length === 0) &&
      answered(messages, reign, "I would", stood.time).length + 1 >= needed;
    const asked = trace.findLast(
      (event) => event.kind === "become-pre-candidate" && event.node === node && event.time <= from,
    );
    if (stood !== undefined && asked !== undefined && stood.time === asked.time)
      return ` ${node} had not waited for any answer to its pre-vote either: as if 1 of ${nodes.length} were a majority.`;
    return isByPromises
      ? ` ${node} had become leader before anybody had answered its request for votes: all that it had from others were promises (pre-votes), so these were counted as votes.`
      : "";
  };
  const both = (older: Reign, newer: Reign): string => {
    const [one, other] = [causeOf(older), causeOf(newer)];
    const isSame = other !== "" && one === other.replaceAll(newer.node, older.node);
    return isSame
      ? one
          .replace(`${older.node} had not`, "Neither had")
          .replace("its pre-vote either", "its pre-vote")
          .replace(older.node, "Both")
          .replace("its request", "their requests")
          .replace("it had", "they had")
      : one + other;
  };
  const pairs = doubleReigns(reigns).filter(({ older, newer }) => older.term === newer.term);
  const named = new Set<Reign>();
  const found = pairs.flatMap<Breach>(({ older, newer, from }) => {
    const [one, other] = [older, newer].filter((reign) => !named.has(reign));
    named.add(older).add(newer);
    if (one === undefined) return [];
    const sentence =
      other === undefined
        ? `From ${at(from)} on, ${one.node} led term ${one.term} as well.${causeOf(one)}`
        : `From ${at(from)} on, ${older.node} and ${newer.node} both led term ${older.term}; a term has one leader at most.${votes(older, newer)}${both(older, newer)}`;
    return { time: from, node: (other ?? one).node, sentence, rules: ["election-safety"] };
  });
  // Only the latest messages are kept, and with other members a majority is another.
  const isCounted = ({ node, term }: Reign): boolean =>
    ballots.some(({ from, what }) => from === node && what === `vote for me, term ${term}`) ||
    // Its requests may never have arrived, and then there is no record of them.
    trace.some(
      (event) =>
        event.kind === "become-candidate" &&
        event.node === node &&
        event.detail.term === term &&
        event.time > keptSince,
    );
  const ballots = messages.filter(({ what }) => what.startsWith("yes") || what.startsWith("vote for me"));
  const keptSince = messages.find(({ arrived }) => arrived !== null)?.arrived ?? Infinity;
  const isFixed = !trace.some(({ kind }) => kind === "config-applied");
  for (const reign of isFixed ? reigns : []) {
    const { node, term, from } = reign;
    const voters = answered(ballots, reign, "yes", from);
    if (voters.length + 1 >= needed || named.has(reign) || !isCounted(reign)) continue;
    found.push({
      time: from,
      node,
      sentence: `At ${at(from)} ${node} became leader of term ${term}, though ${voters.length === 0 ? "no vote of that term but its own" : `besides its own only the votes of ${listed(voters)}`} had reached it; it takes ${needed} votes of ${nodes.length}.${causeOf(reign)}`,
      rules: [],
      demands: ELECT,
    });
  }
  const confirmed = confirmations(messages);
  const memories = new Map<NodeId, Memory>();
  // A node traces its steps before it speaks of them: at the same time, the trace comes first.
  for (const event of [...trace, ...answers(messages)].sort((a, b) => a.time - b.time)) {
    const { node, time, kind, detail } = event;
    const term = Number(detail.term);
    const held = memories.get(node);
    const now = held !== undefined && held.term >= term ? held : { term, since: time };
    switch (kind) {
      case "process-started":
        memories.delete(node);
        break;
      case "become-follower":
        memories.set(node, now);
        break;
      case "become-leader":
        memories.set(node, { ...now, newLeader: time });
        break;
      case "first-commit-of-term":
        // Of one leader, one read that it allowed too early says all.
        if (now.isHasty) break;
        memories.set(node, {
          ...now,
          newLeader: undefined,
          first: {
            index: Number(detail.index),
            since: winners(term).find((reign) => reign.node === node)?.from ?? time,
          },
        });
        break;
      case "become-candidate":
        memories.set(node, { ...now, vote: { to: node, time } });
        break;
      case "vote-granted": {
        if (detail.pre === true || now.term !== term) break;
        const to = memberName(Number(detail.to), nodes);
        const { vote } = now;
        if (vote === undefined) memories.set(node, { ...now, vote: { to, time } });
        else if (vote.to !== to)
          found.push({
            time,
            node,
            sentence: `In term ${term}, ${node} voted for ${vote.to === node ? "itself" : vote.to} at ${at(vote.time)}, and for ${to} at ${at(time)}; a node has one vote in a term.`,
            rules: ["one-vote-per-term", "vote-kept"],
          });
        break;
      }
      case "log-truncated":
        if (now.term > term) {
          memories.set(node, { ...now, confirmed: term });
          found.push({
            time,
            node,
            sentence: `At ${at(time)} ${node}, in term ${now.term} since ${at(now.since)}, obeyed a late append of ${leaderOf(term)}, and replaced ${entries(event)} of its log; a node has to refuse leaders of terms before its own.`,
            rules: [],
            demands: REFUSE,
          });
        } else {
          memories.set(node, { ...now, cut: now.cut ?? time });
          // Of two leaders of one term, each may have a log of its own.
          const had = winners(term).length < 2 ? whyKept(trace, confirmed, event, now.cut) : undefined;
          if (had === undefined) break;
          const cause = arrival(messages, node, time);
          found.push({
            time,
            node,
            sentence: `At ${at(time)}${cause === undefined ? "" : `, when ${cause},`} ${node} cut ${entries(event)} off its log, though ${had}; a follower has to keep what its leader sent, and may cut only where an entry conflicts, which none did.${tellShortened(trace, confirmed, event, cause)}`,
            rules: [],
            demands: KEEP,
            cut: { first: Number(detail.from), last: Number(detail.previousLast) },
          });
        }
        break;
      case "alive":
        // An answer may leave in the very moment in which the node goes on to the next term.
        if (now.term === term || now.since === time || now.confirmed === term) break;
        memories.set(node, { ...now, confirmed: term });
        found.push({
          time,
          node,
          sentence: `At ${at(time)} ${node}, in term ${now.term} since ${at(now.since)}, still confirmed ${String(detail.to)} as the leader of term ${term}${acknowledged(confirmed, now.since, event)}; a node has to refuse leaders of terms before its own.`,
          rules: [],
          demands: REFUSE,
        });
        break;
      case "read-index-response":
        if (now.first !== undefined && Number(detail.index) < now.first.index) {
          found.push({
            time,
            node,
            sentence: `At ${at(time)} ${node}, leader of term ${term} since ${at(now.first.since)}, gave ${String(detail.to)} the read index ${String(detail.index)}, which it had fixed when the question came, and which is before the first that ${node} committed in that term, entry ${now.first.index}; until it has committed one, a new leader cannot know what is committed.${tellQuestion({ trace, messages }, event)}`,
            rules: [],
            demands: WAIT,
          });
          const { first: _, ...told } = now;
          memories.set(node, told);
          break;
        }
        if (now.newLeader === undefined) break;
        memories.set(node, { ...now, newLeader: undefined, isHasty: true });
        found.push({
          time,
          node,
          sentence: `At ${at(time)} ${node}, leader of term ${term} since ${at(now.newLeader)}, let ${String(detail.to)} answer a read, and had committed no entry of that term yet; until it has, a new leader cannot know what is committed.${tellQuestion({ trace, messages }, event)}`,
          rules: [],
          demands: WAIT,
        });
        break;
    }
  }
  return found.sort((a, b) => a.time - b.time);
}

/** A follower tells a leader of having all entries up to `index`. */
export interface Confirmation {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly sent: Nanos;
  readonly arrived: Nanos | null;
  readonly index: number;
  readonly term: number;
}

export function confirmations(messages: FinishedRun["messages"]): Confirmation[] {
  return messages.flatMap(({ what, ...message }) => {
    const [, index, term] = /^has (\d+), term (\d+)$/.exec(what) ?? [];
    return index === undefined ? [] : { ...message, index: Number(index), term: Number(term) };
  });
}

/** Messages whose first word does not say what they are. */
const GLOSSES: { readonly [word: string]: string } = {
  alive: "the answer to a heartbeat",
  has: "the answer to an append",
  yes: "a vote",
};

/**
 * The word of another node on which a node did something: what it does on a message, it does in the instant in which that
 * arrives. Undefined if there was none, or several at once.
 */
export function arrival(messages: FinishedRun["messages"], node: NodeId, time: Nanos): string | undefined {
  const [message, another] = messages.filter(
    ({ to, arrived, what }) => to === node && arrived === time && /, term \d+$/.test(what),
  );
  if (message === undefined || another !== undefined) return undefined;
  const { from, what, sent } = message;
  const isCopy = messages.some(
    (other) =>
      other.to === node &&
      other.from === from &&
      other.sent === sent &&
      other.what === what &&
      other.arrived !== null &&
      other.arrived < time,
  );
  const isLate =
    what.startsWith("append") &&
    messages.some(
      (other) =>
        other.to === node &&
        other.from === from &&
        other.what.startsWith("append") &&
        other.sent > sent &&
        (other.arrived ?? time) < time,
    );
  const isResent =
    /^append \d/.test(what) &&
    messages.some((other) => other.to === node && other.what === what && (other.arrived ?? time) < time);
  const gloss = isLate
    ? "overtaken by a later append"
    : isResent
      ? "which had sent that before, too, as a leader may"
      : GLOSSES[what.replace(/[ ,].*/, "")];
  return `"${what}" arrived from ${from}${isCopy ? " for the second time" : gloss === undefined ? "" : ` (${gloss})`}`;
}

/** Why what a follower cut off cannot have been in conflict; `earlier` is when it had cut for the same leader before. */
function whyKept(
  trace: FinishedRun["trace"],
  confirmed: readonly Confirmation[],
  cut: Event,
  earlier?: Nanos,
): string | undefined {
  const { term, from } = cut.detail;
  const kept = promised(confirmed, cut);
  if (kept !== undefined)
    return `it had told ${kept.to}, the leader of term ${term}, at ${at(kept.sent)} of having ${Number(from) === kept.index ? "" : "all up to "}entry ${kept.index}`;
  if (isOfTerm(trace, cut)) return `it had got that from the same leader, in term ${term}`;
  return earlier === undefined
    ? undefined
    : `its log had agreed with that of the leader of term ${term} since ${at(earlier)}`;
}

/** Where a log ended after the append for which it was cut; NaN if that is not known. */
function endAfter({ detail }: Pick<Event, "detail">, cause = ""): number {
  const [, brought] = /^"append (?:\d+\.\.)?(\d+|nothing),/.exec(cause) ?? [];
  return brought === "nothing" ? Number(detail.from) - 1 : Number(brought);
}

/** When the question had come to a new leader that it answered with too low a read index, and why it knew no better then. */
function tellQuestion(run: Pick<FinishedRun, "trace" | "messages">, { node, time, detail }: Event): string {
  const { messages, trace } = run;
  const answer = messages.find(
    ({ from, sent, what }) => from === node && sent === time && what.startsWith("read-index-response"),
  );
  const came = messages.find(
    ({ to, sent, what }) => to === node && sent === answer?.asked && what.startsWith("read-index,"),
  )?.arrived;
  const first = trace.find(
    (event) =>
      event.kind === "first-commit-of-term" && event.node === node && event.detail.term === detail.term,
  );
  if (typeof came !== "number" || came > Number(first?.time)) return "";
  const commit = first === undefined ? "" : `, ${lasting(first.time - came)} before its first commit`;
  return [
    ` The question had come at ${at(came)}${commit}: it should have been kept waiting.`,
    ...tellWhyUnaware(run, node, Number(detail.index), came),
  ].join(" ");
}

/** That the append for which a log was cut brought back less than was confirmed of it. */
function tellShortened(
  trace: FinishedRun["trace"],
  confirmed: readonly Confirmation[],
  { node, time, detail }: Event,
  cause = "",
): string {
  const last = endAfter({ detail }, cause);
  if (last >= Number(detail.previousLast))
    return " The same append put that back, and it had to be written anew.";
  if (Number.isNaN(last)) return "";
  const word = confirmed.find(
    ({ from, term, index }) => from === node && term === detail.term && index === detail.previousLast,
  );
  const mayBeBack = trace.some(
    (event) =>
      event.kind === "entries-appended" &&
      event.node === node &&
      event.time > time &&
      event.time <= Number(word?.sent),
  );
  return ` With what that append brought, its log ended at entry ${last}${word === undefined ? "" : `; yet the leader ${word.sent > time ? "was" : "had been"} told of entry ${word.index}, by an acknowledgement that left ${node} at ${at(word.sent)}${word.sent > time && !mayBeBack ? ": that had been made before the cut, and had waited for an fsync" : ""}`}.`;
}

/** Whether an entry that a node cut off its log was written in the very term in which it did so. A restart may undo a write. */
export function isOfTerm(trace: FinishedRun["trace"], { node, time, detail }: Event): boolean {
  const last = trace.findLast(
    (event) =>
      ["written", "recovered"].includes(event.kind) &&
      event.node === node &&
      event.time < time &&
      "last" in event.detail,
  );
  return (
    last !== undefined && Number(last.detail.last) >= Number(detail.from) && last.detail.of === detail.term
  );
}

/** What a follower had told the leader of the same term of having, before it cut into that. */
function promised(
  confirmed: readonly Confirmation[],
  { node, time, detail }: Event,
): Confirmation | undefined {
  return confirmed.find(
    ({ from, sent, index, term }) =>
      from === node && sent < time && term === Number(detail.term) && index >= Number(detail.from),
  );
}

/** That a message had to wait for an earlier one between the same two nodes, as on a stream it must. */
function behind(messages: FinishedRun["messages"], late: FinishedRun["messages"][number]): string {
  const first = messages.find(
    ({ from, to, arrived }) => from === late.from && to === late.to && arrived === late.arrived,
  );
  return first === undefined || first.sent >= late.sent
    ? ""
    : ` (stuck behind a message of ${at(first.sent)} that was held up: a stream keeps its order)`;
}

/** What a node that had left a term went on to tell the leader of that term of its log. */
function acknowledged(confirmed: readonly Confirmation[], left: Nanos, { node, detail }: Event): string {
  const first = confirmed.find(
    ({ from, to, sent, term }) => from === node && to === detail.to && sent > left && term === detail.term,
  );
  return first === undefined
    ? ""
    : `, and told it at ${at(first.sent)} of having entry ${first.index}, in an answer that bore the old term, instead of refusing its append of that term`;
}

/**
 * What only the messages show: answers to heartbeats, by which a leader knows that it still leads, and those by which a
 * leader lets others answer reads.
 */
function answers(messages: FinishedRun["messages"]): Event[] {
  return messages.flatMap(({ from, to, what, sent }) => {
    const [, kind, index, term] = /^(alive|read-index-response)(?: (\d+))?, term (\d+)$/.exec(what) ?? [];
    return kind === undefined
      ? []
      : { time: sent, node: from, kind, detail: { term: Number(term), index: Number(index), to } };
  });
}

/** Whose answers of a kind had reached a candidate by then. */
export function answered(
  messages: FinishedRun["messages"],
  { node, term }: Pick<Reign, "node" | "term">,
  word: string,
  by: Nanos,
): NodeId[] {
  const own = messages.filter(
    ({ to, what, arrived }) =>
      to === node && what === `${word}, term ${term}` && arrived !== null && arrived <= by,
  );
  return [...new Set(own.map((message) => message.from))].sort();
}

/**
 * Who had voted for a leader by then, besides itself: "nobody", "n2 and n3". Undefined if a vote went to a member whose
 * node is not known.
 */
export function votersOf(
  trace: FinishedRun["trace"],
  nodes: readonly NodeId[],
  { node, term }: Pick<Reign, "node" | "term">,
  by: Nanos,
): string | undefined {
  const votes = trace.filter(
    ({ kind, detail }) => kind === "vote-granted" && detail.pre !== true && detail.term === term,
  );
  const nameOf = ({ detail }: Event): string => memberName(Number(detail.to), nodes);
  if (votes.some((vote) => !nodes.includes(nameOf(vote)))) return undefined;
  const granted = votes.filter((vote) => vote.time <= by && nameOf(vote) === node);
  return granted.length === 0 ? "nobody" : listed([...new Set(granted.map((vote) => vote.node))].sort());
}

/** The first members are numbered as their nodes are; later ones have numbers that no node bears. */
export function memberName(member: number, nodes: readonly NodeId[]): string {
  const name = `n${member}`;
  return nodes.includes(name) ? name : `member ${member}`;
}

/** What a node cut off its log: "entry 14", "entries 14 to 16". */
export function entries({ detail: { from, previousLast } }: Event): string {
  return from === previousLast
    ? `entry ${String(from)}`
    : `entries ${String(from)} to ${String(previousLast)}`;
}
