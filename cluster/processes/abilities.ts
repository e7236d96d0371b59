/** What can be done to nodes that are processes of this machine. */
import type { Ability } from "../../core/cluster.ts";
import { lacksFuse } from "../fuse/mounts.ts";
import { lacksClocks } from "../real/clocks.ts";
import { lacksDetour } from "../real/packet-tunnel.ts";
import { lacksNamespaces } from "./namespaces.ts";

/** What depends on the machine. */
export const MACHINE: readonly Ability[] = [
  "links",
  "clients",
  "packets",
  "connections",
  "clocks",
  "disks",
  "power",
];

/** Why something cannot be done on this machine; undefined if it can. */
export function machineLacks(ability: Ability): string | undefined {
  if (ability === "links" || ability === "clients") return lacksNamespaces();
  if (ability === "packets" || ability === "connections") return lacksNamespaces() ?? lacksDetour();
  if (ability === "clocks") return lacksClocks();
  if (ability === "disks") return lacksFuse();
  // Peers of a machine without power must not hear from it.
  if (ability === "power") return lacksFuse() ?? lacksNamespaces();
  return undefined;
}
