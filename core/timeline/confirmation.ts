/**
 * When a stall confirms a fault on an attached cluster. A node may stall for its own reasons, so the stall has to set the
 * time of the fault apart: it begins with the fault, ends with the heal, and the rest of the run has nothing like it.
 * One such stall can still be a coincidence, so stalls have to repeat if the victims of any injection showed no effect.
 */
import { causesIn } from "../history/causes.ts";
import { type FaultSpan, fields, isUnconfirmed, strings, tookEffect } from "../history/fault-spans.ts";
import { groupBy } from "../history/group.ts";
import type { History } from "../history/history.ts";
import type { Json, Nanos, NodeId } from "../history/op.ts";
import { MILLISECOND, SECOND } from "../runtime/runtime.ts";
import type { Period } from "./periods.ts";
import { isPlain } from "./symptoms.ts";
import { latestOf, nodeGapsOf } from "./tracks.ts";
import { trafficOf } from "./traffic.ts";

/** A cluster may take so long to get over a fault that has been healed. */
export const AFTERMATH: Nanos = 5 * SECOND;
/** A stall without a fault is like the stall of a fault if it has this length, and this share of that fault's length. */
const ALIKE = { least: 250 * MILLISECOND, share: 1 / 2 };

/** By when a fault that was injected at `injected` must have shown, in order to count at `now`. */
export function onsetOf(injected: number, now: number): number {
  return injected + (now - injected) / 4;
}

/** Whether the node is a victim of the start with this evidence. The victims of a cut are the nodes that lose the most links. */
export function isTarget(node: NodeId, did: Json): boolean {
  const { nodes, cut } = fields(did);
  const named = nodes === undefined ? strings(cut).flatMap((link) => link.split(">")) : strings(nodes);
  const mentions = (each: NodeId): number => named.filter((other) => other === each).length;
  return named.every((other) => mentions(other) <= mentions(node));
}

interface Stall extends Period {
  readonly node: NodeId;
  /** True if requests failed, and the node served again. */
  readonly mayBeRestart: boolean;
}

/**
 * The indexes of the injections without evidence. If its only evidence is a stall, a heal records `stalledMs`, the nodes
 * that have `stalled`, and `offTarget` if no victim is among them. It records `broke` if a victim has broken a connection.
 */
export function unconfirmedIn(history: History, spans: readonly FaultSpan[]): Set<number> {
  const stalledFor = ({ healed }: FaultSpan): Nanos => Number(fields(healed).stalledMs) * MILLISECOND;
  const byStall = spans.filter((span) => stalledFor(span) >= 0);
  const stalls = byStall.length > 0 ? stallsIn(history) : [];
  const usual = longestWithoutFault(stalls, history);
  const alike = byStall.filter((span) => usual >= Math.max(ALIKE.least, ALIKE.share * stalledFor(span)));
  const unconfirmed = new Set([...spans.filter(isUnconfirmed), ...alike].map(({ index }) => index));
  const possible = spans.filter((span) => tookEffect(span) && !unconfirmed.has(span.index));
  for (const span of byStall) if (outlastsHeal(span, stalls, possible)) unconfirmed.add(span.index);
  for (const own of groupBy(spans, ({ fault }) => fault).values()) {
    const shown = own.filter(({ index, healed }) => fields(healed).sign && !unconfirmed.has(index)).length;
    const missed = own.filter((span) => hasMissed(span, stalls)).length;
    // A supervisor may hide a kill, so only victims that went on answering speak against a broken connection.
    const refuted = own.filter(({ healed }) => fields(healed).obstacle).length;
    for (const span of own)
      if (
        fields(span.healed).broke
          ? mayBeChance(shown, refuted)
          : stalledFor(span) >= 0 && mayBeChance(shown, missed)
      )
        unconfirmed.add(span.index);
  }
  return unconfirmed;
}

/** Whether all nodes that stalled were still out long after the heal, and long after the `possible` faults that followed it. */
function outlastsHeal(span: FaultSpan, stalls: readonly Stall[], possible: readonly FaultSpan[]): boolean {
  const { healed, effect = "down", doneBy, until } = span;
  const grace = Math.max(AFTERMATH, until - doneBy);
  const limit = possible.reduce(
    (latest, other) => (other.from <= latest ? Math.max(latest, other.until + grace) : latest),
    until + grace,
  );
  // A process that has ended may need any time to start again.
  const isLasting = (stall: Stall): boolean =>
    stall.until > limit && !(effect === "down" && stall.mayBeRestart);
  const isOut = (node: NodeId): boolean => {
    const own = stalls.filter((stall) => stall.node === node && stall.from <= until && stall.until >= until);
    return own.length > 0 && own.every(isLasting);
  };
  const nodes = strings(fields(healed).stalled);
  return nodes.length > 0 && nodes.every(isOut);
}

/**
 * Each injection is another opportunity for a coincidence, but coincidences seldom repeat. So one sign outweighs no miss,
 * two signs outweigh three misses, and three signs eight. A majority would be too much to ask, since clients may notice
 * a fault only when it hits the leader.
 */
function mayBeChance(shown: number, missed: number): boolean {
  return shown * shown <= missed;
}

/** Whether the victims of an injection showed no effect. A victim that stalled for another reason may have hidden one. */
function hasMissed({ healed, did, doneBy, until }: FaultSpan, stalls: readonly Stall[]): boolean {
  const { unconfirmed, obstacle, offTarget } = fields(healed);
  const hides = (stall: Stall): boolean =>
    Math.min(until, stall.until) - Math.max(doneBy, stall.from) >= ALIKE.share * (until - doneBy) &&
    isTarget(stall.node, did);
  return Boolean(unconfirmed || obstacle || offTarget) && !stalls.some(hides);
}

/** The length of the longest stall that no fault explains. */
function longestWithoutFault(stalls: readonly Stall[], history: History): Nanos {
  if (stalls.length === 0) return 0;
  const causes = causesIn(history);
  const isExplained = ({ from }: Stall): boolean =>
    causes({ from: from - AFTERMATH, until: from + ALIKE.least }).some(
      (span) => tookEffect(span) && (!isUnconfirmed(span) || span.until >= from),
    );
  return stalls
    .filter((stall) => !isExplained(stall))
    .reduce((longest, { from, until }) => Math.max(longest, until - from), 0);
}

/** The times for which a node that had served some kind of operation stopped doing so. */
function stallsIn(history: History): Stall[] {
  return trafficOf(history)
    .tracks.flatMap(({ servedBy, misses }) =>
      nodeGapsOf({ servedBy, misses: misses.filter(({ symptom }) => isPlain(symptom)) }),
    )
    .filter(({ from }) => from > -Infinity)
    .map(({ until, misses }) => ({
      node: misses[0].node,
      from: misses[0].sent,
      mayBeRestart: until < Infinity && misses.some(({ symptom }) => symptom !== "held"),
      until: Math.min(until, latestOf(misses, "ended")),
    }));
}
