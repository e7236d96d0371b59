/** A node that is down or paused is not taken down again. Only a pause can be extended by another. */
import { faultCall } from "../history/fault-call.ts";
import { fields, strings } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import type { NodeId } from "../history/op.ts";

/** A remark on each fault that named such a node. */
export function missedNodes({ nemesis }: History, nodes: readonly NodeId[]): string[] {
  const remarks = nemesis.flatMap(({ type, f, value }, i) => {
    const did = fields(value);
    if (type !== "ok" || did.effects === undefined) return [];
    const named = String(fields(nemesis[i - 1]?.value ?? null).target).split(",");
    const missed = named.filter((node) => nodes.includes(node) && !strings(did.nodes).includes(node));
    return missed.map(
      (node) => `A ${faultCall(f).fault} of ${node} had no effect: that node was down or paused already.`,
    );
  });
  return [...new Set(remarks)];
}
