/** Why a node voted or came to lead as it must not. */

import { at, counted } from "../../../../reports/html/format.ts";
import { logEntries } from "../logs.ts";
import { votersOf } from "../violations.ts";
import { cutOf } from "./entries.ts";
import { type Moment, type Seen, STEPS, type Stage } from "./moment.ts";

/** A vote that was gone when its node changed its role, and not its term. */
export function droppedVote({ trace }: Seen, { time, node, term }: Moment): string[] {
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

/** When a leader that lacks a committed entry had last cut that off its log, if it had ever had it. */
export function tellLoss(run: Pick<Seen, "trace">, moment: Moment): string[] {
  const cut = cutOf(run, moment);
  return cut === undefined
    ? []
    : [`${cut.node} had had an entry ${moment.index}, and cut it off its log at ${at(cut.time)}.`];
}

/** That a candidate gave another end of its log than the one that it had written. */
export function falseClaim({ trace }: Pick<Seen, "trace">, { node, term }: Moment): string[] {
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

/** That there was one, and why a node did not know. */
export function newerLeader({ messages }: Seen, { reigns }: Stage, { time, node, term }: Moment): string[] {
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
export function elected(
  { trace }: Seen,
  { nodes, reigns }: Stage,
  { node, term, index, time }: Moment,
): string[] {
  const reign = reigns.find((each) => each.term === term);
  const vote = trace.find(
    (event) =>
      event.kind === "vote-granted" &&
      event.node === node &&
      event.detail.term === term &&
      event.detail.pre !== true,
  );
  if (vote === undefined) return [];
  const granted = `${node} had granted that vote at ${at(vote.time)}${at(vote.time) === at(time) ? "" : " (it is checked when it is sent, after an fsync)"}, where it had to compare the two logs (by the term of the last entry, then by length) and refuse.`;
  if (reign === undefined || nodes[Number(vote.detail.to) - 1] !== reign.node) return [granted];
  const entry = logEntries({ trace }, vote.time).findLast(
    (each) => each.index === index && each.copies.has(node),
  );
  const commit = entry?.commit;
  const fate = commit === undefined ? "" : `, which ${commit.leader} had committed at ${at(commit.time)}`;
  if (reign.from > time)
    return [
      granted,
      `${reign.node} became leader of term ${term} at ${at(reign.from)}, without entry ${index} of the voter's log${fate}.`,
    ];
  const late =
    entry === undefined || entry.made < reign.from
      ? ""
      : ` ${entry.author} had not heard of that when it made entry ${index}, at ${at(entry.made)}, as the leader of term ${entry.term}; the request for the vote reached ${node} only after that.`;
  return [
    granted,
    `This vote decided nothing: ${reign.node} had won term ${term} without it, at ${at(reign.from)}.${late}`,
  ];
}

/** Who had elected each of the leaders of one term. */
export function voters(
  { trace, messages }: Seen,
  { nodes, reigns }: Stage,
  { time, term }: Moment,
): string[] {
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
