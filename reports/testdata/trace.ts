import type { ClusterEvent } from "../../core/cluster.ts";
import type { Json } from "../../core/history/op.ts";

/** What a node did, so many seconds after the start of the run. */
export function event(
  seconds: number,
  node: string,
  kind: string,
  detail: { readonly [field: string]: Json } = {},
): ClusterEvent {
  return { time: seconds * 1e9, node, kind, detail };
}
