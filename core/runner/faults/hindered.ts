/** Names the transfers that count although no handover was seen, since another fault stood in their way. */
import type { ClusterEvent } from "../../cluster.ts";
import type { Scope } from "../../scope.ts";

/** The kind of the trace event for such a transfer. */
export const TRANSFER_HINDERED = "transfer-hindered";

export function withHinderedTransfers(scope: Scope, trace: readonly ClusterEvent[]): Scope {
  if (!trace.some(({ kind }) => kind === TRANSFER_HINDERED)) return scope;
  const omission = {
    what: "whether a transfer with `on` moves the leadership",
    why: "another fault took its leader or its target away, so the request alone counted",
    ofFault: "transfer",
  };
  return { ...scope, notTried: [...scope.notTried, omission] };
}
