/** Chooses the faults that the steps name: those in the window that evidence singles out, or else just their number. */

import { familyOf } from "../../core/checker.ts";
import {
  coreIsolationOf,
  type FaultSpan,
  fields,
  strings,
  tookEffect,
} from "../../core/history/fault-spans.ts";
import { UNNAMED_FAULT } from "../../core/history/formats/jepsen-faults.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Cause } from "../../core/result/cause.ts";
import { CRASH } from "../../core/result.ts";
import { isCausedBy } from "../../core/timeline/fault-outages.ts";
import { at, counted, listed, where } from "../html/format.ts";
import { hasTimes } from "../picture/diagram.ts";
import { lossBeforeCrash } from "./crash.ts";
import { faultLabel, outageBy, victimsOf } from "./fault-effects.ts";
import { DISK_LOSS } from "./faults/lost-disks.ts";
import { culpritsOfKey, factsOf, type Incident, type Recording } from "./incident.ts";
import { damageOf } from "./power-loss.ts";
import { RANK, type Row } from "./row.ts";
import { clipped, literal } from "./values.ts";
import { SHORTLY } from "./window.ts";

export interface Suspects {
  /** The faults that took effect in the window, by time. */
  readonly inWindow: readonly FaultSpan[];
  /** Those with the strongest evidence, or all; if the window has none, the last one before it. */
  readonly likeliest: readonly FaultSpan[];
}

/** More faults with equal evidence share one step. */
const MOST_NAMED = 2;
/** How much a step shows of what an operator's request has returned. */
const RESULT_LENGTH = 60;
export const MOST_DRAWN = 3;
/** The classes of anomalies in which something that was there is gone. */
export const LOSSES: readonly string[] = [
  "lost write",
  "value below the bounds",
  "stale read",
  "non-monotonic read",
];

/** The faults that may leave damaged files without taking a node down. */
const DAMAGING: readonly string[] = ["disk-error", "disk-full", "sync-error", "bit-flip", "truncate"];

/** `standard` is the class of the anomaly. */
export function suspectsOf(incident: Incident<Recording>, standard = ""): Suspects {
  const { run, window } = incident;
  const earlier = faultsUpTo(incident);
  const inWindow = earlier.filter(({ until }) => until >= window.from);
  // Shrinking has removed the faults that it could.
  if (run.plan?.script !== undefined && earlier.length <= MOST_NAMED) return { inWindow, likeliest: earlier };
  if (inWindow.length === 0) {
    if (essentialFaults(incident, []).length > 0) return { inWindow, likeliest: [] };
    const damaging = lastDamaging(incident, earlier);
    if (window.lastRight && damaging) return { inWindow, likeliest: [damaging] };
    const before = earlier.filter(({ until }) => !window.isBounded || until >= window.from - SHORTLY);
    return {
      inWindow,
      likeliest: window.lastRight ? [] : before.toSorted((a, b) => a.until - b.until).slice(-1),
    };
  }
  const weights = inWindow.map(weigher(incident, LOSSES.includes(standard)));
  const most = Math.max(...weights);
  // That a fault hit a node concerned is no reason to hide the only other one.
  const isOpen = most < 2 && inWindow.length <= MOST_NAMED;
  return { inWindow, likeliest: inWindow.filter((_, i) => isOpen || weights[i] === most) };
}

/** A node may serve for a while before it meets the damage that a kill or a disk fault has left in its files. */
function lastDamaging(incident: Incident<Recording>, earlier: readonly FaultSpan[]): FaultSpan | undefined {
  if (familyOf(incident.anomaly.guarantee) !== "liveness") return undefined;
  return earlier.findLast(
    (span) => (span.effect === "down" || DAMAGING.includes(span.fault)) && !isNeedless(incident, span),
  );
}

function isNeedless(incident: Incident<Recording>, span: FaultSpan): boolean {
  const tested = causeOf(incident)?.faults ?? [];
  return tested.some(
    ({ fault, isNeeded, without }) => fault === span.fault && !isNeeded && without.failed > 0,
  );
}

/**
 * The faults that the steps must name, however long ago they ended: the last of each kind that experiments have shown
 * to be needed, and the last restore and lost disk, since their data stays lost. A `chosen` fault stands for its kind.
 */
export function essentialFaults(incident: Incident<Recording>, chosen: readonly FaultSpan[]): FaultSpan[] {
  const isEssential = ({ fault, needs = [] }: FaultSpan): boolean =>
    isNeeded(incident, fault) ||
    ((needs.includes("backups") || fault === DISK_LOSS) &&
      !causeOf(incident)?.faults.some((each) => each.fault === fault && each.without.failed > 0));
  const all = [...faultsUpTo(incident), ...chosen].filter(isEssential);
  return [...new Map(all.map((span) => [span.fault, span])).values()];
}

export function withEssential(incident: Incident<Recording>, { inWindow, likeliest }: Suspects): Suspects {
  const essential = essentialFaults(incident, likeliest);
  if (essential.length === 0) return { inWindow, likeliest };
  const all = [...new Set([...likeliest, ...essential])].sort((a, b) => a.from - b.from);
  const isOfTheirKind = ({ fault }: FaultSpan): boolean => essential.some((span) => span.fault === fault);
  return { inWindow, likeliest: all.length > MOST_DRAWN ? all.filter(isOfTheirKind) : all };
}

/** Those that took effect by the end of the window. */
export function faultsUpTo({ scene, window }: Incident<Recording>): FaultSpan[] {
  return scene.spans.filter((span) => span.from <= window.until && tookEffect(span));
}

/** What experiments have shown, if they were made on this run and about this violation. */
export function causeOf({ run, verdict, anomaly }: Incident<Recording>): Cause | undefined {
  const cause = run.result?.cause;
  const isSame =
    cause?.failure.checker === verdict.checker &&
    (cause.failure.anomaly === anomaly.name || verdict.checker === CRASH);
  return isSame && !cause.isOfAnotherRun ? cause : undefined;
}

/** 3: it destroyed data. 2: it did something that is part of the violation. 1: it hit a node concerned. */
function weigher(incident: Incident<Recording>, isLoss: boolean): (span: FaultSpan) => number {
  const { scene, window, witness } = incident;
  const isInside = (time: Nanos): boolean => time >= window.from && time <= window.until;
  const concerned = concernedIn(incident);
  const served = witness.map(({ node }) => node);
  const losses = scene.losses.filter(({ time }) => isInside(time));
  const ends = scene.outages.filter(
    ({ kind, node, from }) => kind === "down" && from <= window.until && concerned.includes(node),
  );
  const elections = scene.leaderships.filter(({ from, isElected }) => isElected !== false && isInside(from));
  const dropped = window.subject?.isId ? window.messages.filter(({ arrived }) => arrived === null) : [];
  const fatal = lossBeforeCrash(incident);
  return (span) => {
    const victims = victimsOf(span);
    const hits = (node: NodeId, time: Nanos): boolean =>
      victims.includes(node) && time >= span.from && time <= span.until;
    if (fatal !== undefined && isCausedBy(span, fatal.node, fatal.time)) return 3;
    if (isLoss && losses.some((loss) => isCausedBy(span, loss.node, loss.time))) return 3;
    if (isLoss && span.fault === DISK_LOSS) return 3;
    const isPart =
      losses.some((loss) => isCausedBy(span, loss.node, loss.time)) ||
      // A kill may be traced when it is requested, a little before the process ends.
      (isLoss &&
        ends.some(
          ({ node, from }) => isCausedBy(span, node, from) && Math.max(from, span.doneBy) >= window.from,
        )) ||
      span.cut.some((pair) => pair.every((node) => served.includes(node))) ||
      elections.some((election) => {
        const previous = scene.leaderships.findLast(
          ({ node, from }) => node !== election.node && from < election.from,
        );
        return previous !== undefined && hits(previous.node, election.from);
      }) ||
      dropped.some(({ from, to, sent }) => hits(from, sent) || hits(to, sent));
    // A fault that names no victims may have hit any node.
    return isPart ? 2 : Number(victims.length === 0 || victims.some((node) => concerned.includes(node)));
  };
}

/** The nodes that served the witness, showed the violation or led. With services, all: those that clients talk to rarely have the data. */
export function concernedIn(incident: Incident<Recording>): readonly NodeId[] {
  const { run, scene, window } = incident;
  const named = window.subject?.isId ? window.messages.flatMap(({ from, to }) => [from, to]) : [];
  if (run.plan?.services !== undefined && window.repeated === undefined) return scene.nodes;
  const leaders = scene.leaderships.filter(({ from, until }) => from <= window.until && until >= window.from);
  const { node, nodes } = factsOf(incident);
  const seen = [...incident.witness, { node }, ...leaders].flatMap((each) => each.node ?? []);
  // Without a leader, the nodes that a store needs are those to which the others may forward.
  const needed = scene.leaderships.length === 0 ? (run.plan?.essentialNodes ?? []) : [];
  return [...seen, ...strings(nodes), ...named, ...needed];
}

export function faultSteps(incident: Incident<Recording>, { inWindow, likeliest }: Suspects): Row[] {
  const { run, scene, window, from, until } = incident;
  const others = inWindow.filter((span) => !likeliest.includes(span)).length;
  const [first, second] = likeliest;
  // The few faults of a script are what that script is about.
  const scripted =
    run.plan?.script !== undefined && faultsUpTo(incident).length <= MOST_NAMED ? likeliest : [];
  const essential = [
    ...essentialFaults(incident, likeliest),
    ...likeliest.filter(
      (span) => inWindow.length === 0 && window.lastRight && lastDamaging(incident, [span]),
    ),
    ...scripted.filter((span) => !isNeedless(incident, span)),
  ];
  const plain =
    likeliest.length > MOST_NAMED
      ? [sharedStep(incident, { inWindow, likeliest })]
      : first && second && isRepetition(incident, first, second)
        ? [faultStep(incident, [first, second], 0.8, others)]
        : likeliest.map((span, i) =>
            faultStep(incident, [span], i === 0 ? 0.8 : 1.6, i === likeliest.length - 1 ? others : 0),
          );
  const steps = plain.map((step): Row => {
    const isAbout = (span: FaultSpan): boolean => plain.length === 1 || step.time === span.from;
    return essential.some(isAbout) ? { ...step, rank: RANK.essential, isEssential: true } : step;
  });
  if (likeliest.length === 0 && scene.spans.length > 0 && window.isBounded)
    steps.push({ text: "No fault took effect in between.", time: window.until - 1, rank: 2.4 });
  const isolation = coreIsolationOf(run.history);
  if (
    isolation === undefined ||
    isolation.from > until ||
    isolation.until < from ||
    isolation.core.length >= scene.nodes.length ||
    culpritsOfKey(incident).some(({ completeTime }) => completeTime >= from && completeTime <= isolation.from)
  )
    return steps;
  const text = `From ${at(isolation.from)}, recovery is tested with only ${listed(isolation.core)}.`;
  return [...steps, { text, time: isolation.from, rank: 2 }];
}

/** Whether the same links were cut twice in the window. One step then has both, since a second step might not fit. */
function isRepetition({ scene, window }: Incident<Recording>, first: FaultSpan, second: FaultSpan): boolean {
  const isAlike = faultLabel(first, scene.nodes) === faultLabel(second, scene.nodes);
  return isAlike && first.cut.length > 0 && first.until >= window.from;
}

function periodOf({ scene, window }: Incident<Recording>, span: FaultSpan): string {
  // How long a node stays down is in the picture.
  if (outageBy(span, scene)?.kind === "down") return `at ${at(span.from)}`;
  if (span.isOpen) return `from ${at(span.from)}`;
  if (at(span.from) === at(span.until)) return `at ${at(span.from)}`;
  return `from ${at(span.from)}${span.until > window.until ? "" : ` to ${at(span.until)}`}`;
}

function faultStep(
  incident: Incident<Recording>,
  spans: readonly [FaultSpan, ...FaultSpan[]],
  rank: number,
  others: number,
): Row {
  const { run, scene, window } = incident;
  const [span] = spans;
  const time = hasTimes(run.history)
    ? ` ${spans.map((each) => periodOf(incident, each)).join(", and ")}`
    : "";
  const label = faultLabel(span, scene.nodes);
  const kind = span.until < window.from ? "Earlier fault" : "Fault";
  const earlier = faultsUpTo(incident).filter(({ from }) => from < span.from).length;
  const notes = [
    ...(isNeeded(incident, span.fault) ? ["needed, by experiment"] : []),
    ...(kind !== "Fault" && !window.isBounded && earlier > 0
      ? [`${counted(earlier, "other fault")} before it`]
      : []),
    ...(others > 0 ? [`${counted(others, "other fault")} near it`] : []),
  ];
  const rest = notes.length === 0 ? "" : ` (${notes.join("; ")})`;
  const text =
    label === UNNAMED_FAULT
      ? `The nemesis is active${time}`
      : `${kind}${time}: ${label}${effectOf(incident, span)}`;
  return { text: `${text}${rest}.`, marks: spans.map((fault) => ({ fault })), time: span.from, rank };
}

function isNeeded(incident: Incident<Recording>, fault: string): boolean {
  return causeOf(incident)?.faults.some((each) => each.fault === fault && each.isNeeded) === true;
}

/** What a power loss or a lost disk took, that a clock jumped back, or else the system call that the fault followed. */
export function effectOf(incident: Incident<Recording>, span: FaultSpan, { withCall = true } = {}): string {
  const { run, scene } = incident;
  if (span.fault === DISK_LOSS)
    return span.nodes.length > 1 ? ", which lose all their data" : ", which loses all its data";
  // Damage outlasts its moment, so a loss before the window counts too.
  const losses = scene.losses.filter(
    ({ node, time }) =>
      isCausedBy(span, node, time) && (span.nodes.length > 0 || time <= incident.window.until),
  );
  const fatal = lossBeforeCrash(incident);
  const isFatal = fatal !== undefined && isCausedBy(span, fatal.node, fatal.time);
  const shown = isFatal && (fatal.isBlamed || losses.length === 0) ? [fatal] : losses;
  if (shown.length > 0) return `; ${damageOf(shown, victimsOf(span).length, run.files)}`;
  const { returned } = fields(span.did);
  if (typeof returned === "string") return `, which returned ${clipped(returned, RESULT_LENGTH)}`;
  const offset = Object.values(fields(fields(span.did).offsets ?? null)).find(Boolean);
  if (typeof offset === "number")
    return !span.isOpen && span.until < incident.window.until
      ? `, then ${offset < 0 ? "forward" : "back"} again`
      : "";
  const { node, name, target } = fields(fields(span.did).afterSystemCall ?? null);
  if (!withCall || typeof name !== "string" || typeof target !== "string") return "";
  const time = scene.outages.find(
    (each) => each.node === node && isCausedBy(span, each.node, each.from),
  )?.from;
  const call =
    name === "send"
      ? run.messages?.findLast(({ from, to, sent }) => from === node && to === target && sent === time)
      : run.files?.findLast((each) => each.node === node && each.time === time && each.call === name);
  const what = `${name} ${PREPOSITIONS[name] ?? "of"} ${literal(target.slice(target.lastIndexOf("/") + 1))}`;
  return `, right after ${span.nodes.length > 1 ? `${node}'s` : "its"} ${what}${call?.site ? ` at ${where(call.site)}` : ""}`;
}

const PREPOSITIONS: { readonly [call: string]: string } = { send: "to", reply: "to", request: "for" };

function sharedStep(incident: Incident<Recording>, { inWindow, likeliest: spans }: Suspects): Row {
  const { run, scene, window } = incident;
  const all = [...new Set([...spans, ...inWindow])];
  const from = all.reduce((first, span) => Math.min(first, span.from), Infinity);
  const until = all.reduce((last, span) => Math.max(last, span.isOpen ? Infinity : span.until), 0);
  const end = until > window.until ? "" : ` to ${at(until)}`;
  const when = window.from > 0 && hasTimes(run.history) ? ` from ${at(from)}${end}` : " before";
  const lastStart = all.reduce((last, span) => Math.max(last, span.from), 0);
  const apart = all.some((span) => !span.isOpen && span.until < lastStart) ? " at different times" : "";
  const needed = [...new Set(spans.map(({ fault }) => fault))].filter((fault) => isNeeded(incident, fault));
  const verdict =
    needed.length > 0
      ? `By experiment, it needs ${listed(needed)}.`
      : "The history does not show which matters.";
  const names = [...new Set(spans.map(({ fault }) => fault))];
  const kinds = names.map((name) => {
    const labels = spans.filter(({ fault }) => fault === name).map((span) => faultLabel(span, scene.nodes));
    const isAlike = names.length <= MOST_DRAWN && new Set(labels).size === 1;
    return `${isAlike ? labels[0] : name}${labels.length > 1 ? ` ×${labels.length}` : ""}`;
  });
  const shown = kinds.length > 5 ? [...kinds.slice(0, 4), "…"] : kinds;
  return {
    text: `${all.length} faults were active${when === " before" ? "" : apart}${when}${all.length > spans.length ? ", among them" : ":"} ${shown.join(", ")}. ${verdict}`,
    marks: spans.length > MOST_DRAWN ? [] : spans.map((fault) => ({ fault })),
    time: spans[0]?.from ?? 0,
    rank: 1.5,
  };
}
