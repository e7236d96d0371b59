/** What a node has made of its log so far. Applying changes it, and a snapshot from the leader replaces its parts. */
import type { Store } from "../kv/store.ts";
import type { Index } from "../raft/message.ts";
import type { Membership } from "./membership.ts";

export interface State {
  store: Store;
  membership: Membership;
  applied: Index;
  /** Index of the newest snapshot; what `snapshotEvery` counts from. */
  snapshotIndex: Index;
  /** What was applied since then. */
  appliedBytes: number;
}
