/**
 * What the nodes that matter did before a violation in a store: their faults, restarts, truncations and snapshots.
 * These often lie long before the violation, so the steps of a story have no room for them.
 */

import { type FaultSpan, fields, strings, tookEffect } from "../../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { isCausedBy } from "../../../core/timeline/fault-outages.ts";
import type { Outage } from "../../../core/timeline/node-outages.ts";
import { at, listed } from "../../html/format.ts";
import { faultLabel } from "../fault-effects.ts";
import { diskLossesIn } from "../faults/lost-disks.ts";
import { factsOf, type Incident, type Recording } from "../incident.ts";
import { turnsIn } from "../last-stage.ts";
import { shortPath } from "../power-loss.ts";
import { awayIn, failedMajorityOf } from "./stuck.ts";

export interface Past {
  readonly node: NodeId;
  /** One sentence. */
  readonly text: string;
  /** Whether the violation is about one node, or this node has truncated its log or had a snapshot. */
  readonly isTelling: boolean;
}

interface Milestone {
  /** What the node did, without the time. */
  readonly words: string;
  readonly time: Nanos;
  readonly until?: Nanos | undefined;
}

const MOST_NODES = 2;
/** The latest ones stay, and all kinds of truncations and snapshots. */
const MOST_OTHER_MILESTONES = 4;

/** By the events of `logs.events` and of Raft's messages. */
const EVENTS = new Map([
  ["log-truncated", "truncated its log"],
  ["snapshot-begun", "took a snapshot"],
  ["snapshot-saved", "saved a snapshot"],
  ["snapshot-restored", "installed a snapshot"],
]);
const ENDS: { readonly [cause in Outage["cause"]]: string } = {
  down: "went down",
  killed: "was killed",
  stopped: "was stopped",
  "power lost": "lost power",
  crashed: "crashed",
  exited: "exited",
  paused: "was paused",
};

/** `culprit` is the node that the violation is about, if the anomaly does not name that node itself. */
export function pastsOf(incident: Incident<Recording>, culprit: NodeId | undefined): Past[] {
  const { run, scene, window, witness } = incident;
  if (run.plan === undefined || run.plan.services !== undefined) return [];
  const { node: seen, nodes, lackedBy } = factsOf(incident);
  const [only, another] = strings(nodes);
  const named = culprit ?? seen ?? (another === undefined && !failedMajorityOf(incident) ? only : undefined);
  const served = [window.culprit, window.against, ...witness].flatMap((operation) => operation?.node ?? []);
  const concerned = [
    ...strings([lackedBy ?? null]),
    ...(failedMajorityOf(incident) ?? []),
    ...served,
    ...strings(nodes),
  ];
  // The election of another node often explains what this one did. That of a stuck node's leader would only mislead.
  const successor = successorIn(incident);
  const isMisleading = culprit !== undefined || failedMajorityOf(incident) !== undefined;
  const elected = isMisleading || successor === undefined ? [] : [successor];
  // A wrong result comes from the data of the leader, whichever node a client has asked.
  return [...new Set(named === undefined ? [...elected, ...concerned] : [named, ...elected])]
    .filter((node) => scene.nodes.includes(node))
    .flatMap((node) => {
      // A lost disk takes the earlier snapshots with it.
      const lost = diskLossesIn(incident).findLast((span) => span.nodes.includes(node));
      const ofLog = logMilestones(incident, node).filter(({ time }) => !lost || time > lost.doneBy);
      const outages = outageMilestones(incident, node);
      const elections = electionsIn(incident).filter((each) => each.node === node);
      const rest = merged([...outages, ...faultMilestones(incident, node), ...elections]);
      const phrases = [...merged(ofLog), ...rest.slice(-MOST_OTHER_MILESTONES)].sort(byTime);
      const isTelling = named !== undefined || ofLog.length > 0;
      return phrases.length > 0 && (isTelling || outages.length > 0) ? { node, phrases, isTelling } : [];
    })
    .slice(0, MOST_NODES)
    .map(({ node, phrases, isTelling }, i) => {
      const [last, ...earlier] = phrases.map(({ words }) => words).reverse();
      const all = earlier.length > 0 ? `${earlier.reverse().join(", ")}, and ${last}` : last;
      const text = `${i === 0 ? "Before the violation, " : ""}${node} ${all}.`;
      return { node, text, isTelling };
    });
}

/**
 * The node that was elected last since the first fault. Replicas are compared only after the minority test, which
 * forces an election in any run, so for that check an election before the test comes first.
 */
function successorIn(incident: Incident<Recording>): NodeId | undefined {
  const { run, scene, verdict } = incident;
  const elections = electionsIn(incident).filter(({ time }) => time >= (scene.spans[0]?.from ?? Infinity));
  const test = verdict?.checker === "final-state" ? turnsIn(run.history)[0] : undefined;
  return (elections.findLast(({ time }) => time < (test?.begin.time ?? Infinity)) ?? elections.at(-1))?.node;
}

function byTime(a: Milestone, b: Milestone): number {
  return a.time - b.time;
}

/** One phrase with its times for each thing that the node did, at the place where it last did that. */
function merged(milestones: readonly Milestone[]): Milestone[] {
  const sorted = milestones.toSorted(byTime);
  return [...new Set(sorted.map(({ words }) => words))]
    .map((words) => {
      const same = sorted.filter((each) => each.words === words);
      const [first, { time, until }] = [same[0], same.at(-1)] as [Milestone, Milestone];
      const once =
        until === undefined
          ? `at ${at(time)}`
          : `from ${at(time)}${until < Infinity ? ` to ${at(until)}` : " on"}`;
      const count = same.length === 2 ? "twice, at" : `${same.length} times, between`;
      const when = same.length === 1 ? once : `${count} ${at(first.time)} and ${at(time)}`;
      return { words: `${words} ${when}`, time };
    })
    .sort(byTime);
}

function logMilestones({ run, until }: Incident<Recording>, node: NodeId): Milestone[] {
  const loaded = run.trace.find(({ kind }) => kind === "phase-load")?.time ?? 0;
  const all = run.trace.map((each) => ({ ...each, kind: String(each.detail.event ?? each.kind) }));
  const hasBeginnings = all.some(({ kind }) => kind === "snapshot-begun");
  return all
    .filter((each) => each.node === node && each.time >= loaded && each.time <= until)
    .flatMap(({ kind, time }): Milestone | [] => {
      const words = kind === "snapshot-saved" && hasBeginnings ? undefined : EVENTS.get(kind);
      return words === undefined ? [] : { words, time };
    });
}

/** A lost disk has a sentence of its own, so it does not appear here as a mere restart. */
function outageMilestones(incident: Incident<Recording>, node: NodeId): Milestone[] {
  const { scene, until } = incident;
  const lost = diskLossesIn(incident);
  return scene.outages
    .filter((outage) => outage.node === node && outage.from < until)
    .filter(({ from }) => !lost.some((span) => isCausedBy(span, node, from)))
    .flatMap(({ kind, cause, from: time, until: back }): Milestone[] => {
      if (kind === "paused") return [{ words: ENDS[cause], time, until: back <= until ? back : Infinity }];
      const loss = scene.losses.find((each) => each.node === node && each.time >= time && each.time <= back);
      const damage = loss ? ` (${loss.text})` : "";
      const end = { words: `${ENDS[cause]}${damage}`, time };
      return back <= until ? [end, { words: "restarted", time: back }] : [end];
    });
}

/** The faults that hit the node without taking it down, and the changes of members that it was asked for. */
function faultMilestones({ scene, until }: Incident<Recording>, node: NodeId): Milestone[] {
  const wordsOf = (span: FaultSpan): string | undefined => {
    const { on, victim = null, removed, file: named, ...rest } = fields(span.did);
    // A fault that damages any file records for each node which file that was.
    const file = fields(fields(rest.effects ?? null)[node] ?? null).file ?? named;
    if (on === node && removed !== undefined) return `was asked to remove ${victim}`;
    const away = awayIn(span, scene.nodes);
    const peers = new Set(
      span.cut.flatMap((pair) => (pair.includes(node) ? pair.filter((each) => each !== node) : [])),
    );
    if (away.length === 0 && peers.size > 0) return `lost its link to ${listed([...peers])}`;
    if (victim !== node && !away.includes(node)) return undefined;
    if (span.cut.length > 0) return "was cut off";
    if (removed !== undefined) return "was to be removed";
    const held = fields(fields(span.healed).held ?? null);
    if (held.node === node) return `had a thread held at ${held.call} in ${held.in}`;
    const isOutage = scene.outages.some((each) => each.node === node && isCausedBy(span, node, each.from));
    if (isOutage && file === undefined) return undefined;
    const label = faultLabel({ ...span, nodes: [], did: rest }, scene.nodes);
    return `had the fault ${label}${typeof file === "string" ? ` in ${shortPath(file)}` : ""}`;
  };
  return scene.spans
    .filter((span) => tookEffect(span) && span.from <= until)
    .flatMap((span) => {
      const words = wordsOf(span);
      const lasts = span.cut.length > 0 || (span.nodes.includes(node) && span.until > span.doneBy);
      const end = span.isOpen || span.until > until ? Infinity : span.until;
      return words === undefined ? [] : { words, time: span.from, until: lasts ? end : undefined };
    });
}

function electionsIn({ run, scene, until }: Incident<Recording>): (Milestone & { readonly node: NodeId })[] {
  const logged = run.trace.filter(({ kind, detail }) => (detail.event ?? kind) === "become-leader");
  const known = scene.leaderships.filter(({ isElected, isInferred }) => isElected !== false && !isInferred);
  return (logged.length > 0 ? logged : known.map(({ node, from }) => ({ node, time: from })))
    .filter(({ time }) => time <= until)
    .map(({ node, time }) => ({ words: "became leader", node, time }));
}
