/**
 * When the faults of a script with fixed times excuse the silence of a node.
 *
 * A node may stay silent while a fault hits it, and while the faults are more than the store has to serve under. Such a
 * script cannot wait for an election either, so every node may stay silent for a while after a fault has begun or ended.
 */
import { takesNodesOut } from "../fault.ts";
import { faultCall } from "../history/fault-call.ts";
import { coreIsolationOf, type FaultSpan } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import { END_MINORITY, minorityStagesIn } from "../history/minority.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { Scene } from "./scene.ts";

/** The time that a store gets for a failover, or for the return of a node. */
const AFTERMATH: Nanos = 10 * SECOND;

type Store = Pick<Scene, "plan" | "nodes" | "servesByMajority">;

/** Says whether a node may leave a call without a response that has lasted from `began` until `ended`. */
export type MayStaySilent = (node: NodeId, began: Nanos, ended: Nanos) => boolean;

export function excusedSilenceIn(history: History, spans: readonly FaultSpan[], store: Store): MayStaySilent {
  const first = history.nemesis.find(({ f }) => /^(start-|heal-core$)/.test(f))?.index ?? Infinity;
  const changes = history.nemesis
    .filter(({ f, index }) => index >= first && (faultCall(f).fault !== "" || f === END_MINORITY))
    .map(({ time }) => ({ from: time, until: time }));
  // The runner cuts off nodes itself in these periods.
  const own = [
    ...minorityStagesIn(history).map(({ begin, end }) => ({ from: begin.time, until: end.time })),
    ...[coreIsolationOf(history) ?? []].flat(),
  ];
  const unsettled = [...changes, ...own];
  return (node, began, ended) => {
    if (unsettled.some(({ from, until }) => from <= ended && began <= until + AFTERMATH)) return true;
    const during = spans.filter(({ from, until }) => from <= ended && until > began);
    return during.length > 0 && !isInMajority(node, during, store);
  };
}

/** Whether the faults only take a minority away, and the store has promised that the other nodes serve. */
function isInMajority(node: NodeId, spans: readonly FaultSpan[], store: Store): boolean {
  const { plan, nodes, servesByMajority } = store;
  if (!servesByMajority || plan.services !== undefined) return false;
  if (!spans.every(({ effect }) => takesNodesOut(effect))) return false;
  const halted = spans.flatMap((span) => (span.effect === "cut" ? [] : span.nodes));
  const cuts = spans.flatMap(({ cut }) => cut);
  const isCut = (a: NodeId, b: NodeId): boolean => cuts.some(([from, to]) => from === a && to === b);
  const running = nodes.filter((each) => !halted.includes(each));
  const rest = running.filter((each) => !isCut(node, each));
  const away = nodes.filter((each) => !rest.includes(each));
  return (
    rest.includes(node) &&
    2 * rest.length > nodes.length &&
    !away.some((each) => plan.essentialNodes?.includes(each)) &&
    cuts.every((pair) => pair.some((each) => away.includes(each))) &&
    rest.every((a) => away.every((b) => halted.includes(b) || (isCut(a, b) && isCut(b, a))))
  );
}
