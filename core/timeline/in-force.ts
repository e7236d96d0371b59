/**
 * When each fault was in force. Explanations, pictures, charts, the viewer and metrics all take their times from here.
 *
 * A history only bounds these times: a fault takes effect somewhere between the invocation of its start and the
 * completion, and so does its heal. The trace has the moments themselves, at which a node went down or came back, and
 * at which links broke or worked again, a clock moved, a call was hit, or a thread was held.
 * Where it has none, the bounds stay.
 */

import type { ClusterEvent } from "../cluster.ts";
import { haltsNodes } from "../fault.ts";
import { declaredIn, skewsClocks } from "../history/declared.ts";
import {
  type CoreIsolation,
  coreIsolationOf,
  type FaultSpan,
  faultSpans,
  fields,
  LINKS_BROKEN,
  LINKS_HEALED,
} from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import type { Json, Nanos } from "../history/op.ts";
import { MILLISECOND } from "../runtime/runtime.ts";
import { type ClockChange, clockChanges, isReset } from "./clocks.ts";
import { isCausedBy, narrowed } from "./fault-outages.ts";
import { whileHeld } from "./holds.ts";
import { type Outage, outagesOf, type Traced } from "./node-outages.ts";

/** While a run goes on: how much of the time that a start `took` is no part of the fault's length, in whole milliseconds. */
export function timeToTakeEffect(fault: string, did: Json, took: Nanos): Nanos {
  return fields(did).instant === true || declaredIn(fault, did).isGraceful ? 0 : took - (took % MILLISECOND);
}

/** The faults of a run, each `from` the moment at which it took effect `until` that at which it ended. */
export function faultsInForce(
  run: Traced & { readonly history: History },
  outages: readonly Outage[] = outagesOf(run),
): FaultSpan[] {
  const { history, trace } = run;
  const isolation = coreIsolationOf(history);
  const links = trace.filter(({ kind }) => kind === LINKS_BROKEN || kind === LINKS_HEALED);
  const clocks = clockChanges(trace);
  const calls = trace.filter(({ kind }) => kind === "fault-call");
  const timed = (span: FaultSpan): FaultSpan => {
    if (skewsClocks(span)) return byClocks(span, clocks);
    const hit = span.effect === undefined ? firstHit(span, calls) : undefined;
    if (hit !== undefined) return { ...span, from: hit, doneBy: hit };
    if (span.effect === "stalled") return whileHeld(span, trace);
    const own = outages.filter(({ node, from }) => span.nodes.includes(node) && isCausedBy(span, node, from));
    return own.length > 0 ? byOutages(span, own) : byLinks(span, links, history);
  };
  return narrowed(faultSpans(history), outages).map((span) => {
    if (span.refused !== undefined) return span;
    const inForce = outsideOf(isolation, timed(span));
    return span.isOpen && inForce.until < span.until ? { ...inForce, isOpen: false } : inForce;
  });
}

/** From the first change of a victim's clock until the last of them is right again. */
function byClocks(span: FaultSpan, changes: readonly ClockChange[]): FaultSpan {
  const own = changes.filter(({ node, time }) => time >= span.from && span.nodes.includes(node));
  const first = own.findIndex((change) => change.time < span.until && !isReset(change));
  if (first < 0) return span;
  const resets = span.nodes.map(
    (node) =>
      own.find((change, i) => i > first && change.node === node && isReset(change))?.time ?? span.until,
  );
  const from = (own[first] as ClockChange).time;
  return {
    ...span,
    from,
    doneBy: Math.max(from, span.doneBy),
    until: Math.min(span.until, Math.max(...resets)),
  };
}

/** A fault that aims at calls only waits until the first call that it hits. */
function firstHit({ fault, from, until }: FaultSpan, calls: readonly ClusterEvent[]): Nanos | undefined {
  return calls.find(({ time, detail }) => detail.fault === fault && time >= from && time <= until)?.time;
}

/** From its first victim's outage until the last victim is back, which another fault may bring about. */
function byOutages(span: FaultSpan, own: readonly Outage[]): FaultSpan {
  const from = span.isGraceful ? span.from : Math.min(...own.map((outage) => outage.from));
  const back = takesDown(span) ? Math.max(...own.map(({ until }) => until)) : span.until;
  return { ...span, from, until: Math.max(from, Math.min(span.until, back)) };
}

/** Real backends trace each change of their links. The simulator changes them in the instant of the invocation. */
function byLinks(span: FaultSpan, links: readonly ClusterEvent[], { nemesis }: History): FaultSpan {
  const between = (kind: string, from: Nanos, until: Nanos): Nanos[] =>
    links
      .filter((each) => each.kind === kind && each.time >= from && each.time <= until)
      .map(({ time }) => time);
  const [broken] = between(LINKS_BROKEN, span.from, span.doneBy);
  if (links.length === 0 || (broken === undefined && span.cut.length === 0)) return span;
  const from = broken ?? span.from;
  const heal = nemesis.findIndex(({ type, time }) => type !== "invoke" && time >= span.until);
  const [asked, done] = [nemesis[heal - 1], nemesis[heal]];
  const healed = asked && done && between(LINKS_HEALED, asked.time, done.time).at(-1);
  return { ...span, from, until: Math.max(from, healed ?? span.until) };
}

/** When a quorum is healed first, a fault ends for its members; the others are cut off from them in any case. */
function outsideOf(isolation: CoreIsolation | undefined, span: FaultSpan): FaultSpan {
  if (isolation === undefined || span.until <= isolation.from) return span;
  const { cut, from } = span;
  const isOver = cut.length > 0 && cut.every((pair) => pair.some((node) => isolation.core.includes(node)));
  return isOver ? { ...span, until: Math.max(from, isolation.from) } : span;
}

/** Whether all that it does is take processes down. It declares so, or its evidence has its `effects` on each process. */
export function takesDown({ effect, did }: FaultSpan): boolean {
  return haltsNodes(effect) || "effects" in fields(did);
}
