/** Why a read was allowed from too old a state. */

import { at, lasting, listed } from "../../../../reports/html/format.ts";
import { hasCommitted, tellLease } from "../clients.ts";
import { tellWhyUnaware } from "../lag.ts";
import { answered } from "../violations.ts";
import type { Moment, Seen, Stage, Watched } from "./moment.ts";

const READS_TOLD = 2;

/** Raft knows no clients: the read is among those that had reached the node since its start, and had no answer yet. */
export function whichRead({ trace, messages }: Seen, { node, time }: Moment): string[] {
  const start = trace.findLast(
    (event) => event.kind === "process-started" && event.node === node && event.time <= time,
  );
  const before = messages.filter(({ sent }) => sent < time);
  const done = new Set(
    before.flatMap(({ from, to, asked }) => (from === node && to === "clients" ? [asked] : [])),
  );
  const waiting = before.filter(
    ({ to, what, sent, arrived, process }) =>
      to === node &&
      what === "range" &&
      process !== undefined &&
      !done.has(sent) &&
      arrived !== null &&
      arrived > (start?.time ?? 0) &&
      arrived <= time,
  );
  return waiting.slice(-READS_TOLD).map(({ process, sent, arrived }) => {
    const end = before.find(({ to, what, asked }) => to === node && what === "give-up" && asked === sent);
    const fate =
      end === undefined
        ? ""
        : ` Its client had given up at ${at(end.sent)}, and so saw no answer; that does not end a round of confirmation (ReadIndex) which a node has asked for.`;
    return `${waiting.length === 1 ? "The" : "One"} read that ${node} had yet to answer was process ${process}'s of ${at(sent)}, which had reached it at ${at(Number(arrived))}.${fate}`;
  });
}

/** That a leader took a read for confirmed when too few had answered it since that had come. */
export function confirmedByFew(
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

/** How old the lease was by which a leader answered a read, and whether it had given up what that rests on. */
export function byLease(run: Watched, { nodes, reigns }: Stage, { time, node, term }: Moment): string[] {
  if (!reigns.some((reign) => reign.node === node && reign.term === term && reign.from <= time)) return [];
  return [
    `${node} answered the read by its lease, without asking anybody: a leader may do so only for as long as a majority has promised not to elect another.`,
    ...tellLease(run, nodes, { node, term }, time),
  ];
}

/** That a node took a read for confirmed in the moment in which it came. */
export function unasked({ messages, plan }: Watched, { time, node }: Moment): string[] {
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
export function beforeOwnCommit(
  run: Pick<Seen, "trace">,
  { reigns }: Stage,
  { time, node, term, index }: Moment,
): string[] {
  const reign = reigns.find((each) => each.node === node && each.term === term && each.from <= time);
  return reign === undefined || hasCommitted(run, node, term, time)
    ? []
    : [
        `${node} had led term ${term} for only ${lasting(time - reign.from)}, and had committed no entry of that term yet: until it has, a new leader cannot know what is committed, and must not answer reads.`,
        ...tellWhyUnaware(run, node, index, time),
      ];
}

/** Why no client noticed that a read was answered from an old state. */
export function harmless({ trace }: Seen, { node, time, index }: Moment): string[] {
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

/** Of a read that had waited, and may be older than the commit which it missed. */
export function askedAgain({ node }: Moment): string[] {
  return [
    `The read had been waiting on ${node} without a read index, so ${node} had asked for one once more, after that commit. The rule counts from there: the waiting read itself may be older than the commit, and rightly miss it, but a new read would have been given the same index.`,
  ];
}
