/** Marks the errors of operations that found a lock taken. Such an error is a conflict, whatever its status says. */

import type { Traffic } from "../cluster/traffic/traffic.ts";
import { faultCall } from "../history/fault-call.ts";
import { NEMESIS, type NodeId, type Op, type Process } from "../history/op.ts";
import { CONTENDED, classify } from "../result/error-kinds.ts";

const REFUSALS: readonly (readonly [request: RegExp, reply: RegExp])[] = [
  [/^SET (?=.* NX\b).* [EP]X /i, /^\(nil\)$/],
  [/\bpg_try_advisory_/i, /'f'\)$/],
  [/\bnowait\b/i, /^ERROR 55P03/],
];

/** Returns a function that gets each event of the history. Each refusal explains at most one error. */
export function markingContention(traffic: Traffic, isFaultless: boolean): (event: Op) => Op {
  /** For each open operation, its node, and the refusals that the node has got since. */
  const open = new Map<Process, { readonly node: NodeId | undefined; readonly refusals: Set<object> }>();
  const end = traffic.subscribe(({ from, text, onReply }) => {
    const [, refusal] = REFUSALS.find(([request]) => request.test(text)) ?? [];
    if (refusal === undefined) return;
    onReply((reply) => {
      if (!refusal.test(reply.text)) return;
      for (const { node, refusals } of open.values()) if (node === from) refusals.add(reply);
    });
  });
  return (event) => {
    const { process, type, node } = event;
    const [refusal] = open.get(process)?.refusals ?? [];
    open.delete(process);
    // Errors count only before the first fault.
    if (process === NEMESIS && !isFaultless && faultCall(event.f).verb === "start") end();
    else if (type === "invoke") open.set(process, { node, refusals: new Set() });
    if (refusal === undefined || !("error" in event) || classify(event, false).kind !== "5xx") return event;
    for (const { refusals } of open.values()) refusals.delete(refusal);
    return { ...event, error: `${event.error}${CONTENDED}` };
  };
}
