/**
 * The circumstances of a violation in any system: leaders, restarts and messages. These are facts, and none is called
 * the cause.
 */

import type { NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { isCausedBy } from "../../core/timeline/fault-outages.ts";
import { CAUSES, type Outage, returnOf } from "../../core/timeline/node-outages.ts";
import { at, listed, where } from "../html/format.ts";
import type { Incident, Recording } from "./incident.ts";
import { type Leadership, leaderLabel, type Overlap, overlapsOf } from "./leadership.ts";
import { type NodeEvent, RANK, type Row } from "./row.ts";
import { concernedIn, MOST_DRAWN, type Suspects } from "./suspects.ts";
import { clipped } from "./values.ts";
import { SHORTLY } from "./window.ts";

export function circumstancesOf(incident: Incident<Recording>, suspects: Suspects): Row[] {
  return [outageSteps, messageSteps, leaderSteps].flatMap((supply) => supply(incident, suspects));
}

/** Nodes that led at once during the violation or shortly before. */
export function allRivals({ scene, from, until }: Incident<Recording>): Overlap[] {
  return overlapsOf(
    scene.leaderships.filter((leadership) => leadership.from <= until && leadership.until >= from - SHORTLY),
  );
}

/** The last two rival leaders. Two of the same term take precedence. */
export function rivalsOf(incident: Incident<Recording>): Overlap | undefined {
  const pairs = allRivals(incident);
  const ofOneTerm = pairs.find(({ older, newer }) => older.term === newer.term && older.term > 0);
  return ofOneTerm ?? pairs.findLast((pair) => pair.until >= incident.from);
}

/** Whether one operation of the witness was served on the side of each leader, the older one's while it led. */
export function isSplit(
  { scene, witness }: Incident<Recording>,
  { older, newer, from, until }: Overlap,
): boolean {
  const cuts = scene.spans
    .filter((span) => span.from <= until && span.until >= from)
    .flatMap(({ cut }) => cut);
  const isCut = (a: NodeId, b: NodeId): boolean => cuts.some((pair) => pair.includes(a) && pair.includes(b));
  const follows = (node: NodeId | undefined, own: Leadership, other: Leadership): boolean =>
    node === own.node ||
    (node !== undefined && node !== other.node && isCut(node, other.node) && !isCut(node, own.node));
  const servedBy = (own: Leadership, other: Leadership): boolean =>
    witness.some(
      ({ node, invokeTime, completeTime }) =>
        invokeTime <= own.until && completeTime >= own.from && follows(node, own, other),
    );
  return servedBy(older, newer) && servedBy(newer, older);
}

function leaderSteps(incident: Incident<Recording>): Row[] {
  const { run, scene, window, from, until } = incident;
  const rivals = rivalsOf(incident);
  const since = window.lastRight ? window.from : from - SHORTLY;
  const recent = scene.leaderships
    .filter(
      (leadership) =>
        leadership.from <= window.until && leadership.until >= Math.min(from, window.from, until),
    )
    .slice(-2);
  // Without terms, a node that restarts and leads again has not been promoted.
  const previousOf = (leadership: Leadership): Leadership | undefined =>
    scene.leaderships[scene.leaderships.indexOf(leadership) - 1];
  const isChange = (leadership: Leadership): boolean => {
    const previous = previousOf(leadership);
    if (isFoundInstead(leadership, run.plan?.services ? undefined : previous)) return true;
    return (
      leadership.isElected !== false &&
      (leadership.term > 0
        ? previous !== undefined
        : previous?.node !== leadership.node && leadership.from > 0)
    );
  };
  const single = recent
    .filter((leadership) => leadership !== rivals?.older && leadership !== rivals?.newer)
    .map((leadership): Row => {
      const { from: time, term } = leadership;
      const otherwise = incident.witness.length === 0 ? 9 : RANK.detail;
      const rank = time >= since && isChange(leadership) ? (term > 0 ? 3.5 : 1.4) : otherwise;
      return {
        text: beginningOf(leadership, run.plan?.services ? undefined : previousOf(leadership)),
        time,
        rank,
        marks: [elected(leadership)],
      };
    });
  if (rivals === undefined) return single;
  const { older, newer } = rivals;
  const isOneTerm = older.term === newer.term;
  const conflict = isOneTerm && older.term > 0 ? "same term" : undefined;
  const rank = conflict !== undefined || isSplit(incident, rivals) ? 0.5 : 2.5;
  return [
    { text: rivalryOf(rivals), time: rivals.from, rank, marks: [elected(newer), elected(older)], conflict },
    ...single,
  ];
}

function rivalryOf({ older, newer }: Overlap): string {
  if (newer.isInferred)
    return `Two leaders (inferred): ${newer.node} takes over at ${at(newer.from)} while ${older.node} still leads.`;
  const how = older.isEndInferred ? " (inferred: it goes on serving)" : "";
  if (newer.term === 0 && newer.isElected !== false)
    return `Two leaders: ${newer.node} is promoted at ${at(newer.from)} while ${older.node} still leads${how}.`;
  return older.term === newer.term
    ? `Two leaders: ${older.node} and ${newer.node} both lead${older.term > 0 ? ` term ${older.term}` : how}.`
    : `Two leaders: ${newer.node} ${newer.isElected === false ? "leads" : "wins"} term ${newer.term} while ${older.node} still leads term ${older.term}.`;
}

/** Whether a probe has found another leader than before, in a system without terms. */
function isFoundInstead({ node, term, isElected }: Leadership, previous: Leadership | undefined): boolean {
  return isElected === false && term === 0 && previous?.term === 0 && previous.node !== node;
}

function beginningOf(leadership: Leadership, previous: Leadership | undefined): string {
  const { node, term, from, isElected, isInferred } = leadership;
  if (isInferred)
    return `${node} ${previous && previous.node !== node ? `takes over from ${previous.node} at` : "leads from"} ${at(from)} (inferred).`;
  if (isFoundInstead(leadership, previous))
    return `${node} has taken over from ${previous?.node} by ${at(from)}.`;
  if (isElected === false)
    return `${node} is seen as leader${term > 0 ? ` of term ${term}` : ""} at ${at(from)}.`;
  return term > 0
    ? `${node} becomes leader of term ${term}.`
    : `${node} is promoted to leader at ${at(from)}.`;
}

export function elected(leadership: Leadership): NodeEvent {
  return { node: leadership.node, time: leadership.from, kind: "elected", label: leaderLabel(leadership) };
}

/**
 * The outage of each node concerned that no fault's step states: a crash, or an action of a fault that is aimed at events.
 * One by a fault that is no suspect is left out, and so is one of several that are equally suspect.
 */
function outageSteps(incident: Incident<Recording>, { inWindow, likeliest }: Suspects): Row[] {
  const { scene, window, until } = incident;
  const since =
    inWindow.length > 0 || window.lastRight ? window.from : Math.min(window.from, incident.from - SHORTLY);
  const causeOf = ({ node, from }: Outage) => scene.spans.find((span) => isCausedBy(span, node, from));
  const isOwn = ({ cause }: Outage): boolean => cause === "crashed" || cause === "exited";
  const hasRival = (outage: Outage): boolean =>
    scene.outages.some(
      (other) =>
        other !== outage &&
        other.node === outage.node &&
        other.kind === outage.kind &&
        other.until >= since &&
        other.from <= window.until &&
        (near.includes(other) || likeliest.some((span) => isCausedBy(span, other.node, other.from))),
    );
  const near = scene.outages.filter((outage) => {
    const cause = causeOf(outage);
    if (outage.from > window.until || (outage.cause === "crashed" && outage.from >= until)) return false;
    if (cause?.nodes.includes(outage.node))
      return likeliest.length <= MOST_DRAWN && likeliest.some(({ index }) => index === cause.index);
    // What a stored run does not attribute to a fault is no suspect either, unless the node ended by itself.
    return (
      outage.until >= since &&
      (cause === undefined
        ? isOwn(outage) || inWindow.every((span) => likeliest.includes(span))
        : likeliest.some(({ index }) => index === cause.index))
    );
  });
  return [...new Set(concernedIn(incident))].flatMap((node): Row[] => {
    const own = near.filter((each) => each.node === node);
    const outage = own.findLast(({ kind }) => kind === "down") ?? own.at(-1);
    if (outage === undefined || causeOf(outage)?.nodes.includes(node)) return [];
    const isOver = outage.until <= until;
    if (isOver && !isOwn(outage) && hasRival(outage)) return [];
    const back = returnOf(outage);
    const event: NodeEvent = isOver
      ? { node, time: outage.until, kind: outage.kind === "paused" ? "other" : "restart", label: back }
      : { node, time: outage.from, kind: "down", label: outage.cause };
    const text = `${node} ${CAUSES[outage.cause]} at ${at(outage.from)}${isOver ? ` and ${back} at ${at(outage.until)}` : ""}.`;
    return [{ text, time: outage.from, rank: 2.2, marks: [event] }];
  });
}

/** What the messages show of an id: that one was delivered again, or that the last one was lost. */
function messageSteps({ window: { subject, messages, repeated } }: Incident<Recording>): Row[] {
  const last = repeated?.at(-1) ?? messages.findLast(({ from, to }) => from !== CLIENTS && to !== CLIENTS);
  if (subject?.isId !== true || last === undefined || (repeated === undefined && last.arrived !== null))
    return [];
  const what = clipped(last.decoded?.role === "request" ? last.decoded.operation : last.what, MESSAGE_LENGTH);
  const line = last.site === undefined ? "" : ` (${where(last.site)})`;
  if (repeated === undefined) {
    const { from: node, to, sent: time } = last;
    const fate = last.isHeld ? "held up" : "lost";
    const marks = [{ node, time, kind: "other", label: `message ${fate}` }] as const;
    return [{ text: `${node} sends ${what} to ${to}${line}, and it is ${fate}.`, time, rank: 0.7, marks }];
  }
  const senders = listed([...new Set(repeated.map(({ from }) => from))]);
  const events = repeated.map(
    ({ to, arrived }, i): NodeEvent => ({
      node: to,
      time: arrived ?? 0,
      kind: "other",
      label: i === 0 ? "receives it" : "again",
    }),
  );
  const times = repeated.length === 2 ? "twice" : `${repeated.length} times`;
  const text = `${last.to} receives ${what} ${times} from ${senders}${line}.`;
  return [{ text, time: last.arrived ?? 0, rank: 0.7, marks: events.toReversed() }];
}

const MESSAGE_LENGTH = 44;
