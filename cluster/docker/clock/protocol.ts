/** What the tester and the helper container that moves clocks agree on. */
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";

/** Where a node has the volume of its clock. */
export const CLOCK_MOUNT = "/.faultline-clock";
/** Where the helper has each node's, under the node's name. */
export const ALL_CLOCKS = "/clocks";

export interface ClockCalls {
  /** `whyBlind` is given if the helper does not see the nodes' processes. Returns why it cannot patch them, or null. */
  open(volumes: { readonly [node: NodeId]: string }, whyBlind: string | null): string | null;
  /** Calls that method of `ProcessClocks`. */
  act(
    method: "jump" | "drift" | "reset" | "offset" | "started",
    node: NodeId,
    isRunning: boolean,
    value: Nanos,
  ): Promise<{ readonly result: Json; readonly remarks: readonly string[] }>;
}
