/** Traces each change of a real node's clock, once the node is known to follow it. */
import { type Clocks, UNMOVED } from "../../../core/cluster.ts";
import { type Fields, fields } from "../../../core/history/fault-spans.ts";
import { CLOCK_RESET, CLOCK_SET } from "../../../core/history/node-state.ts";
import type { Json, NodeId } from "../../../core/history/op.ts";
import { UNSKEWED } from "../../../core/runner/faults/unskewed.ts";
import { MISTIMED_WAIT } from "../../../core/runner/starvation.ts";
import type { RealRuntime } from "../runtime.ts";

export function tracedClocks(clocks: Clocks, runtime: Pick<RealRuntime, "clock" | "traceAt">): Clocks {
  /** A node that is down or paused shows only in a later reading that its clock has moved. */
  const unconfirmed = new Map<NodeId, Fields>();
  const changed = (node: NodeId, evidence: Json, detail: Fields): Json => {
    unconfirmed.delete(node);
    if (evidence === UNMOVED) unconfirmed.set(node, { ...detail, since: runtime.clock.monotonic() });
    else runtime.traceAt(node, CLOCK_SET, detail);
    return evidence;
  };
  return {
    async jump(node, by) {
      const evidence = await clocks.jump(node, by);
      return changed(node, evidence, fields(evidence));
    },
    drift: async (node, rate) => changed(node, await clocks.drift(node, rate), { rate, clocks: "wall" }),
    async reset(node) {
      const evidence = await clocks.reset(node);
      // The moved clock may have prolonged a wait.
      if (fields(evidence).isMistimed) runtime.traceAt(node, MISTIMED_WAIT, {});
      const { missed } = fields(evidence);
      if (missed !== undefined) runtime.traceAt(node, UNSKEWED, { programs: missed });
      return changed(node, evidence, CLOCK_RESET);
    },
    async offset(node) {
      const offset = await clocks.offset(node);
      const change = unconfirmed.get(node);
      if (change !== undefined && offset !== 0)
        changed(node, null, "rate" in change ? change : { ...change, offset });
      return offset;
    },
  };
}
