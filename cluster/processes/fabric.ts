/** How members that are processes are connected with each other and with Faultline. */

import type { LinkControl } from "../../core/abilities.ts";
import type { Clients } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Outage } from "../real/machines.ts";

export interface Fabric {
  /** IP address of a member; the ports on it are the member's own. */
  address(node: NodeId): string;
  /** Where it has to listen, if that is not its address. */
  listen?(node: NodeId): string;
  /** A command as it has to be started to run at that place of the network. */
  inside(node: NodeId, command: readonly string[]): readonly string[];
  readonly links?: LinkControl;
  readonly clients?: Clients;
  readonly outage?: Outage;
  close(): Promise<void>;
}
