/** Rewrites a part of a script, so that its calls do what they did in the whole run, and in less time. */
import { faultCall } from "../../../core/history/fault-call.ts";
import { type FaultSpan, type Fields, faultSpans, fields } from "../../../core/history/fault-spans.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { nodeNames } from "../../../core/plan/services.ts";
import type { Plan, ScriptedCall } from "../../../core/plan.ts";
import { joined, unitsOf } from "../../../core/script/recorded.ts";
import type { Found } from "./shrinking.ts";

/** What became of each call that starts a fault. */
export function spansOf({ plan: { script = [] }, run }: Found): Map<ScriptedCall, FaultSpan | undefined> {
  const spans = faultSpans(run.history);
  const starts = script.filter(({ thread, f }) => thread === undefined && faultCall(f).verb === "start");
  return new Map(starts.map((call, i) => [call, spans[i]]));
}

/** Whether a script may name the victims. A plan's `target` may allow a node only while that node has some role. */
export function mayNameVictims({ target = "all", services }: Plan): boolean {
  return target === "all" && services === undefined;
}

/**
 * The script in which each fault names the nodes that it has hit, since a drawn victim depends on the calls before it.
 * An operator's request loses its heal, which does nothing.
 */
export function pinned(found: Found): ScriptedCall[] {
  const spans = spansOf(found);
  const { faults, operations } = unitsOf(found.plan.script ?? []);
  const units = faults.map((unit) => {
    const [start, ...heal] = unit as [ScriptedCall, ...ScriptedCall[]];
    const [span, given] = [spans.get(start), fields(start.value)];
    if (span === undefined) return unit;
    const aim = mayNameVictims(found.plan) ? aimOf(span, given) : undefined;
    const named = aim ? { ...start, value: { ...given, ...aim } } : start;
    return fields(span.did).instant === true ? [named] : [named, ...heal];
  });
  return joined([...units, ...operations]);
}

function aimOf({ fault, nodes, cut, did }: FaultSpan, given: Fields): Fields | undefined {
  const { instant, to, victim = to } = fields(did);
  if (instant === true && typeof victim === "string") return { target: victim };
  if (given.target !== undefined && nodes.length > 0) return { target: nodes.join() };
  const unreached = (node: NodeId): NodeId[] => cut.flatMap(([a, b]) => (a === node ? b : [])).sort();
  const sides = [...new Set(cut.flat().map((node) => unreached(node).join()))];
  return fault === "partition" && sides.length === 2 && !sides.includes("")
    ? { shape: sides.join("|") }
    : undefined;
}

/** The script in which two nodes have exchanged their faults and their clients. */
export function swapped(script: readonly ScriptedCall[], a: NodeId, b: NodeId, plan: Plan): ScriptedCall[] {
  const nodes = nodeNames(plan.nodes);
  const other = (node: NodeId): NodeId => (node === a ? b : node === b ? a : node);
  return script.map((call) => {
    if (call.thread === undefined)
      return { ...call, value: JSON.parse(JSON.stringify(call.value).replace(/\bn\d+\b/g, other)) };
    const own = call.thread % nodes.length;
    const first = nodes.indexOf(other(nodes[own] as NodeId));
    const thread = [call.thread - own + first, first].find((each) => each < plan.concurrency);
    return { ...call, thread: thread ?? call.thread };
  });
}

/** The script with at most `longest` seconds between two calls, unless a fault lasts. The cluster is `ready` at that second. */
export function hastened(script: readonly ScriptedCall[], ready: number, longest: number): ScriptedCall[] {
  const { faults } = unitsOf(script);
  let saved = 0;
  return script.map((call, i) => {
    const isCalm = !faults.some(([start, heal]) => start && heal && start.at < call.at && call.at <= heal.at);
    if (isCalm) saved += Math.max(0, call.at - (script[i - 1]?.at ?? ready) - longest);
    return { ...call, at: call.at - saved };
  });
}
