/** What a fault did, from the fields of its evidence: the same for built-in faults and for a user's. */

import { skewsClocks } from "../../core/history/declared.ts";
import { type FaultSpan, type Fields, fields, strings } from "../../core/history/fault-spans.ts";
import type { NodeId } from "../../core/history/op.ts";
import { AT_CALL } from "../../core/plan/case.ts";
import { STALL } from "../../core/runtime/stalls.ts";
import { isCausedBy } from "../../core/timeline/fault-outages.ts";
import type { Outage } from "../../core/timeline/node-outages.ts";
import { lasting, listed } from "../html/format.ts";
import type { Scene } from "./scene.ts";
import { literal } from "./values.ts";

/** Fields of evidence that name one node. */
const ROLES: readonly string[] = ["victim", "second", "leader", "successor", "to"];
/** Fields that are shown in another way, or say how the fault was drawn. */
const SKIPPED: readonly string[] = ["instant", "round", "target", "hits", "victim", "kind", "shape", "byMs"];
/** For names that mislead: "power on n1" would say the opposite. */
const PLAIN_NAMES = new Map([
  ["power", "power loss"],
  ["reset", "connection reset"],
]);
/** How many links of an irregular cut are listed. */
const MOST_LINKS = 4;
/** How many nodes are named that still reach all sides of a partition. */
const MOST_SPARED = 2;

/** The nodes that it hit or was aimed at. */
export function victimsOf({ nodes, cut, did, healed }: FaultSpan): NodeId[] {
  const named = ROLES.flatMap((role) => strings([fields(did)[role] ?? null]));
  return [...new Set([...nodes, ...cut.flat(), ...named, ...strings(fields(healed).struck)])];
}

export function outageBy(span: FaultSpan, { outages }: Scene): Outage | undefined {
  return outages.find(({ node, from }) => span.nodes.includes(node) && isCausedBy(span, node, from));
}

/** The name of a fault. One that is aimed at calls has that of what its `spans` did to them: "lost reply". */
export function faultName(fault: string, spans: readonly FaultSpan[]): string {
  if (fault !== AT_CALL) return fault;
  const calls = spans.filter((span) => span.fault === fault).flatMap(callsOf);
  return [...new Set(calls.map(actionOn))].join(", ") || fault;
}

/** The calls that it hit, or else those that it was aimed at. */
function callsOf({ did, healed }: FaultSpan): Fields[] {
  const lists = [fields(healed).hit, fields(did).calls, [did]].filter((each) => Array.isArray(each));
  return (lists.find(({ length }) => length > 0) ?? []).map(fields).filter(({ action }) => action);
}

function actionOn({ action }: Fields): string {
  return action === "error" ? "error reply" : String(action).split("-").join(" ");
}

function callLabel(call: Fields): string {
  const { action, from, to } = call;
  if (from === undefined) return actionOn(call);
  if (action === "kill" || action === "pause") return `${action} on ${from}`;
  const [sender, receiver] = String(action).endsWith("request") ? [from, to] : [to, from];
  return `${actionOn(call)} from ${sender} to ${receiver}`;
}

/** How far a fault moved clocks: " by 4.0 s", " by +3.2%". Real nodes measure slightly different offsets. */
function skewOf({ offsets = null, byMs, rate }: Fields): string {
  if (typeof rate === "number")
    return ` by ${rate > 1 ? "+" : ""}${Number((100 * (rate - 1)).toPrecision(3))}%`;
  const sizes = [Number(byMs ?? 0) * 1e6, ...Object.values(fields(offsets))];
  const size = Math.max(...sizes.map((each) => Math.abs(Number(each))));
  return size > 0 ? ` by ${lasting(size)}` : "";
}

/** "partition {n1,n2} | {n3,n4,n5}", "kill on n1", "clock (strobe by 4.0 s) on all nodes" */
export function faultLabel(span: FaultSpan, nodes: readonly NodeId[]): string {
  const { fault, nodes: hit, cut, did } = span;
  if (cut.length > 0) return `${fault} ${cutLabel(cut, nodes)}`;
  if (fault === AT_CALL) return [...new Set(callsOf(span).map(callLabel))].join(", ") || fault;
  const { kind, victim = null, to } = fields(did);
  const held = fields(fields(span.healed).held ?? null);
  if (fault === STALL && held.node !== undefined)
    return `stall on ${held.node} at ${held.call} in ${held.in}${held.source === undefined ? "" : `, ${held.source}`}`;
  const plainName = PLAIN_NAMES.get(fault) ?? fault;
  const size = skewsClocks(span) ? skewOf(fields(did)) : "";
  const name = typeof kind === "string" ? `${plainName} (${kind}${size})` : plainName;
  const victims = hit.length > 0 ? hit : strings([victim]);
  if (victims.length === 0) return typeof to === "string" ? `${name} to ${to}` : name;
  const isAll = victims.length > 2 && nodes.every((node) => victims.includes(node));
  return `${name} on ${isAll ? "all nodes" : victims.join(", ")}`;
}

/** Its label, with the rest of its evidence that is plain values. */
export function describeSpan(span: FaultSpan, nodes: readonly NodeId[]): string {
  if (span.refused !== undefined) return `${span.fault} could not be started: ${span.refused}`;
  const aimed = [...new Set(strings(fields(span.healed).struck))];
  const details = [
    ...plain(fields(span.did)),
    ...(aimed.length > 0 ? [`aimed at ${aimed.join(", ")}`] : []),
    ...plain(fields(span.healed)),
  ];
  return `${faultLabel(span, nodes)}${details.length === 0 ? "" : ` (${details.join(", ")})`}`;
}

function plain(evidence: Fields): string[] {
  return Object.entries(evidence).flatMap(([name, value]) => {
    if (typeof value === "object" || SKIPPED.includes(name)) return [];
    return `${name} ${literal(typeof value === "number" && !Number.isInteger(value) ? Number(value.toPrecision(3)) : value)}`;
  });
}

/** Names the sides that are cut off from each other, or else which nodes cannot send to which. */
export function cutLabel(cut: FaultSpan["cut"], nodes: readonly NodeId[]): string {
  const isCut = (from: NodeId, to: NodeId): boolean => cut.some(([a, b]) => a === from && b === to);
  const set = (members: readonly NodeId[]): string =>
    `{${nodes.filter((node) => members.includes(node)).join(",")}}`;
  const hit = nodes.filter((node) => cut.some((link) => link.includes(node)));
  const spared = nodes.filter((node) => !hit.includes(node));
  const sides = components(hit, (a, b) => !isCut(a, b) && !isCut(b, a));
  const between = sides.flatMap((side) =>
    side.flatMap((a) => hit.filter((b) => !side.includes(b)).map((b) => isCut(a, b))),
  );
  const isOneLink = hit.length === 2 && spared.length > 0;
  if (between.length === cut.length && between.every(Boolean) && !isOneLink) {
    const bridges = spared.length > MOST_SPARED ? `${spared.length} other nodes` : listed(spared);
    return sides.map(set).join(" | ") + (spared.length > 0 ? `, sparing ${bridges}` : "");
  }
  const [senders, receivers] = [
    [...new Set(cut.map(([from]) => from))],
    [...new Set(cut.map(([, to]) => to))],
  ];
  if (senders.length * receivers.length === cut.length) return `${set(senders)} ↛ ${set(receivers)}`;
  const links = cut.flatMap(([from, to]) =>
    isCut(to, from) ? (from < to ? `${from}|${to}` : []) : `${from}↛${to}`,
  );
  return links.length > MOST_LINKS ? `of ${links.length} links` : links.join(", ");
}

/** Connected components, in order of their first member. */
function components(nodes: readonly NodeId[], linked: (a: NodeId, b: NodeId) => boolean): NodeId[][] {
  const found: NodeId[][] = [];
  const seen = new Set<NodeId>();
  for (const first of nodes) {
    if (seen.has(first)) continue;
    seen.add(first);
    const members = [first];
    for (const member of members) {
      for (const other of nodes) {
        if (seen.has(other) || !linked(member, other)) continue;
        seen.add(other);
        members.push(other);
      }
    }
    found.push(members);
  }
  return found;
}
