/** The network that connects process nodes with each other and with Faultline. */

import type { Clients, Links } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Outage } from "../real/machines.ts";

export interface Fabric {
  /** IP address of a member; the ports on it are the member's own. */
  address(node: NodeId): string;
  /** Where it has to listen, if that is not its address. */
  listen?(node: NodeId): string;
  /** Wraps a command so that it runs in the node's network. */
  inside(node: NodeId, command: readonly string[]): readonly string[];
  readonly links?: Links;
  readonly clients?: Clients;
  readonly outage?: Outage;
  close(): Promise<void>;
}
