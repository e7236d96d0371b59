/** What else was going on, for any system: faults, leaders and restarts. These are facts, and none is called the cause. */
import { type FaultSpan, moatOf, strings } from "../../core/history/fault-spans.ts";
import { UNNAMED_FAULT } from "../../core/history/formats/jepsen-faults.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { at, listed } from "../html/format.ts";
import { hasTimes } from "../picture/diagram.ts";
import { faultLabel, victimsOf } from "./fault-effects.ts";
import { outsideOf } from "./faults.ts";
import type { NodeEvent } from "./finding.ts";
import { type Leadership, type Overlap, overlapsOf } from "./leadership.ts";
import type { Outage } from "./outages.ts";
import type { Candidate } from "./steps.ts";
import { factsOf, type Recording, type Violation } from "./violation.ts";

/** How long before a violation something may have ended and still be mentioned. */
export const SHORTLY: Nanos = 5e9;

type Subject = Violation<Recording>;

/** The nodes that served the witness, or on which the violation was seen. */
export function nodesOf(violation: Subject): NodeId[] {
  const { node, nodes } = factsOf(violation);
  const served = violation.witness.flatMap((operation) => operation.node ?? []);
  return [...new Set([...served, ...(node === undefined ? [] : [node]), ...strings(nodes)])];
}

/** Faults that took effect during the violation or shortly before, the most relevant first; else the last one before. */
export function faultsNear(violation: Subject): FaultSpan[] {
  const { run, scene, from, until } = violation;
  const moat = moatOf(run.history);
  const concerned = nodesOf(violation);
  const earlier = scene.spans
    .map((span) => outsideOf(moat, span))
    .filter((span) => span.from <= until && span.refused === undefined && span.bites !== 0)
    .sort((a, b) => b.until - a.until);
  const weight = (span: FaultSpan): number =>
    Number(victimsOf(span).some((node) => concerned.includes(node))) + Number(span.until >= from);
  const near = earlier.filter((span) => span.until >= from - SHORTLY).sort((a, b) => weight(b) - weight(a));
  return near.length > 0 ? near : earlier.slice(0, 1);
}

export function faultSteps(violation: Subject, faults: readonly FaultSpan[]): Candidate[] {
  const { run, scene, from, until } = violation;
  const isTimed = faults.length > 0 && hasTimes(run.history);
  const steps = faults.map((span, i): Candidate => {
    const [begun, ended] = [at(span.from), at(span.until)];
    const when =
      begun === ended ? `at ${begun}` : span.until > until ? `from ${begun}` : `from ${begun} to ${ended}`;
    const time = isTimed ? ` ${when}` : "";
    const label = faultLabel(span, scene.nodes);
    return {
      text: label === UNNAMED_FAULT ? `The nemesis is active${time}.` : `Fault${time}: ${label}.`,
      at: [{ fault: span.index }],
      time: span.from,
      rank: i === 0 ? 1.5 : i === 1 || span.until >= from ? 4 + i : Number.POSITIVE_INFINITY,
    };
  });
  const moat = moatOf(run.history);
  if (moat === undefined || moat.from > until || moat.until < from || moat.core.length >= scene.nodes.length)
    return steps;
  const text = `From ${at(moat.from)}, recovery is tested with only ${listed(moat.core)}.`;
  return [...steps, { text, time: moat.from, rank: 2 }];
}

/** Nodes that led at once during the violation or shortly before. */
export function allRivals({ scene, from, until }: Subject): Overlap[] {
  return overlapsOf(
    scene.leaderships.filter((leadership) => leadership.from <= until && leadership.until >= from - SHORTLY),
  );
}

/** The last two of them; two of one term first. */
export function rivalsOf(violation: Subject): Overlap | undefined {
  const pairs = allRivals(violation);
  const ofOneTerm = pairs.find(({ older, newer }) => older.term === newer.term && older.term > 0);
  return ofOneTerm ?? pairs.findLast((pair) => pair.until >= violation.from);
}

/** Whether one operation of the witness was served on the side of each leader, the older one's while it led. */
export function isSplit({ scene, witness }: Subject, { older, newer, from, until }: Overlap): boolean {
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

export function leaderSteps(violation: Subject, rivals: Overlap | undefined): Candidate[] {
  const { scene, from, until } = violation;
  const recent = scene.leaderships
    .filter((leadership) => leadership.from <= until && leadership.until >= from)
    .slice(-2);
  const single = recent
    .filter((leadership) => leadership !== rivals?.older && leadership !== rivals?.newer)
    .map(
      (leadership): Candidate => ({
        text: `${leadership.node} becomes leader${leadership.term > 0 ? ` of term ${leadership.term}` : ""}.`,
        time: leadership.from,
        rank:
          leadership.from >= from - SHORTLY && leadership !== scene.leaderships[0]
            ? 3.5
            : violation.witness.length === 0
              ? 9
              : Number.POSITIVE_INFINITY,
        events: [elected(leadership)],
      }),
    );
  if (rivals === undefined) return single;
  const { older, newer } = rivals;
  const isOneTerm = older.term === newer.term;
  const text = isOneTerm
    ? `Two leaders: ${older.node} and ${newer.node} both lead${older.term > 0 ? ` term ${older.term}` : ""}.`
    : `Two leaders: ${newer.node} wins term ${newer.term} while ${older.node} still leads term ${older.term}.`;
  const conflict = isOneTerm && older.term > 0 ? "same term" : undefined;
  const rank = conflict !== undefined || isSplit(violation, rivals) ? 0.5 : 2.5;
  return [{ text, time: rivals.from, rank, events: [elected(newer), elected(older)], conflict }, ...single];
}

export function elected({ node, term, from }: Leadership): NodeEvent {
  return { node, time: from, kind: "elected", label: term > 0 ? `leader, term ${term}` : "leader" };
}

/** The last outage of each node that is concerned. One that a fault's step already names is only marked. */
export function outageSteps(violation: Subject, faults: readonly FaultSpan[]): Candidate[] {
  const { scene, from, until } = violation;
  const near = scene.outages.filter((outage) => outage.from <= until && outage.until >= from - SHORTLY);
  const isNamed = ({ node, from: time }: Outage): boolean =>
    faults.some((span) => span.nodes.includes(node) && span.from <= time && time <= span.doneBy);
  return nodesOf(violation).flatMap((node): Candidate[] => {
    const outage = near.findLast(
      (each) => each.node === node && (each.cause !== "crashed" || each.from < until),
    );
    if (outage === undefined) return [];
    const isOver = outage.until <= until;
    const back = outage.kind === "paused" ? "resumes" : "restarts";
    const event: NodeEvent = isOver
      ? { node, time: outage.until, kind: outage.kind === "paused" ? "other" : "restart", label: back }
      : { node, time: outage.from, kind: "down", label: outage.cause };
    const text = `${node} ${CAUSES[outage.cause]} at ${at(outage.from)}${isOver ? ` and ${back} at ${at(outage.until)}` : ""}.`;
    return [
      { text, time: outage.from, rank: isNamed(outage) ? Number.POSITIVE_INFINITY : 2.2, events: [event] },
    ];
  });
}

const CAUSES: { readonly [cause in Outage["cause"]]: string } = {
  down: "goes down",
  killed: "is killed",
  stopped: "is stopped",
  "power lost": "loses power",
  crashed: "crashes",
  exited: "exits",
  paused: "is paused",
};
