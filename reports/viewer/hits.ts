/** What a fault did to each node, in the few words that fit on the node's lane. */

import { type FaultSpan, fields } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { isCausedBy } from "../../core/timeline/fault-outages.ts";
import { takesDown } from "../../core/timeline/in-force.ts";
import { faultLabel } from "../explain/fault-effects.ts";
import { endOf, type Scene } from "../explain/scene.ts";
import { micros } from "../html/format.ts";
import { shortened, visible } from "../html/html.ts";

/** Times are in microseconds. */
export interface Hit {
  readonly node: string;
  readonly text: string;
  readonly from: number;
  /** Undefined if it had not ended when the run did. */
  readonly until: number | undefined;
}

const STATES = new Map([
  ["kill", "killed"],
  ["pause", "paused"],
  ["stop", "stopped"],
]);

/** Empty if the fault does not say which nodes it hit. */
export function hitsBy(span: FaultSpan, { nodes, outages }: Scene): Hit[] {
  const hit = (node: NodeId, text: string, from: Nanos = span.from, until: Nanos = endOf(span)): Hit => ({
    node: visible(node),
    text: visible(shortened(text, 100)),
    from: micros(from),
    until: until === Infinity ? undefined : micros(until),
  });
  if (span.cut.length > 0) return cutOff(span.cut, nodes).map(([node, text]) => hit(node, text));
  const did = fields(span.did);
  const text =
    STATES.get(span.fault) ?? faultLabel({ ...span, nodes: [], did: { ...did, victim: null } }, nodes);
  const named = span.nodes.length > 0 ? span.nodes : nodes.filter((node) => node === did.victim);
  // Each victim comes back at a time of its own, and an aimed fault waits for most of its span.
  const caused =
    takesDown(span) || named.length === 0
      ? outages.filter(({ node, from }) => isCausedBy(span, node, from))
      : [];
  return [
    ...caused.map(({ node, from, until }) => hit(node, text, from, until)),
    ...named.filter((node) => caused.every((outage) => outage.node !== node)).map((node) => hit(node, text)),
  ];
}

/** The nodes that have lost the most peers, and any other node that is left without a majority. */
function cutOff(cut: FaultSpan["cut"], nodes: readonly NodeId[]): (readonly [NodeId, text: string])[] {
  const isCut = (from: NodeId, to: NodeId): boolean => cut.some(([a, b]) => a === from && b === to);
  const members = nodes.filter((node) => node !== CLIENTS);
  const lostBy = (node: NodeId): NodeId[] => nodes.filter((peer) => isCut(node, peer) || isCut(peer, node));
  const enough = Math.min(members.length / 2, Math.max(1, ...members.map((node) => lostBy(node).length)));
  return members.flatMap((node) => {
    const lost = lostBy(node);
    if (lost.length < enough) return [];
    const [isMute, isDeaf] = [
      lost.every((peer) => isCut(node, peer)),
      lost.every((peer) => isCut(peer, node)),
    ];
    const state = isMute
      ? isDeaf
        ? "cut off"
        : "cannot send"
      : isDeaf
        ? "cannot receive"
        : "partly cut off";
    const isAlone = members.every((peer) => peer === node || lost.includes(peer));
    return [
      [node, isAlone ? state : `${state} ${isMute && !isDeaf ? "to" : "from"} ${lost.join(", ")}`] as const,
    ];
  });
}
