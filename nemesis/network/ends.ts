/** Whose connections a fault hits. */
import type { Cluster } from "../../core/cluster.ts";
import type { FaultOptions } from "../../core/fault.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/regions.ts";
import type { Random } from "../../core/runtime/random.ts";
import { drawTarget, resolveTarget } from "../targets.ts";

/** At which end of a connection the target is: at the one that accepted it, or at either. */
export type Side = "server" | "either";

export interface Ends {
  readonly victims: readonly NodeId[];
  readonly pairs: readonly (readonly [caller: NodeId, server: NodeId])[];
}

export function isAimed({ target }: FaultOptions): boolean {
  return target !== undefined;
}

export function drawEnds(random: Random, options: FaultOptions, side: Side): Fields {
  return {
    target: drawTarget(random, options, side === "server" ? ["one", "leaders"] : ["one", "all", "all"]),
  };
}

/** `from` is a target or "clients": it leaves only the connections that these have opened to the `target`. */
export async function resolveEnds(
  cluster: Cluster<unknown>,
  { target = "all", from }: Fields,
  random: Random,
  side: Side,
): Promise<Ends> {
  const { nodes } = cluster;
  const victims = await resolveTarget(String(target), cluster, random);
  const callers =
    from === undefined
      ? [...nodes, CLIENTS]
      : from === CLIENTS
        ? [CLIENTS]
        : await resolveTarget(String(from), cluster, random);
  const isHit = (caller: NodeId, server: NodeId): boolean =>
    victims.includes(server) || (side === "either" && from === undefined && victims.includes(caller));
  const pairs = callers.flatMap((caller) =>
    nodes.flatMap((server) =>
      caller !== server && isHit(caller, server) ? [[caller, server] as const] : [],
    ),
  );
  return { victims, pairs };
}
