/** Why an entry was taken for committed too early, or in the place of another. */

import { strings } from "../../../../core/history/fault-spans.ts";
import type { NodeId } from "../../../../core/history/op.ts";
import type { Reign } from "../../../../reports/explain/leadership.ts";
import { at, listed } from "../../../../reports/html/format.ts";
import { copyOf } from "../disks.ts";
import { logEntries } from "../logs.ts";
import { answered, confirmations } from "../violations.ts";
import type { Moment, Seen, Stage } from "./moment.ts";

const HEARTBEAT = /^heartbeat \(committed: (\d+)\), term (\d+)$/;

/** A follower that took its own entry for committed on the word of a leader that had never compared it with its own. */
export function unconfirmed({ messages }: Seen, { node, time, index }: Moment): string[] {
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
export function author(run: Pick<Seen, "trace">, { reigns }: Stage, moment: Moment, rule: string): string[] {
  const { node, term, index, written } = moment;
  const reign = reigns.find((each) => each.term === written);
  if (reign === undefined || rule === "durable-survives-restart") return [];
  if (rule !== "commit-own-term")
    return [
      `${reign.node} had written the entry of term ${written}, as the leader of that term.`,
      ...rival(run, reigns, moment),
    ];
  return [
    `${reign.node} had written entry ${index} as leader of term ${written}, and nobody had committed it; ${node} committed it by counting its copies, before any entry of term ${term} was committed.`,
  ];
}

/** Who has an entry and does not count, by the explanation of the violation. */
export function learners(explanation: string): string[] {
  return [...explanation.matchAll(/non-voter (n\d+(?: \(member \d+\))?)/g)].map(
    ([, holder]) => `${holder} was no voter then, but a learner: its copy must not count towards a majority.`,
  );
}

/** An entry that changes who the members are does not count itself: as in etcd, it holds once it is applied. */
export function change({ trace }: Seen, { index }: Moment): string[] {
  const done = trace.find(({ kind, detail }) => kind === "carried-out" && detail.index === index);
  const made = trace.findLast(
    ({ kind, detail }) =>
      kind === "entry-made" && detail.index === index && detail.term === done?.detail.term,
  );
  return done?.detail.did === "configuration"
    ? [
        `Entry ${index} itself is to change who counts${made === undefined ? "" : ` ("${String(made.detail.what)}")`}, but in this store, as in etcd, that holds only once it is applied.`,
      ]
    : [];
}

/** Who had told the leader that they have what it committed. */
export function holders(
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
    `When ${node} committed entry ${index}, ${who} had acknowledged it.${hasty}${own}${elected}`,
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
export function tooEarly({ trace }: Seen, { node, term, index, time }: Moment): string[] {
  const first = trace.find(
    (event) =>
      event.kind === "written" && event.node === node && event.detail.of === term && event.time <= time,
  );
  if (first === undefined) return [];
  const own = Math.max(index + 1, Number(first.detail.first));
  const copy = copyOf({ trace }, node, own, time);
  if (copy === undefined || copy.synced !== undefined) return [];
  return [
    `Entry ${own}, the first of term ${term}, was not committed yet: that takes a majority, and ${node} itself was still writing it to its own disk, since ${at(copy.written)}. Entry ${index} should have waited for that.`,
  ];
}
