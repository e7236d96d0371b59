/** Chooses whose connections a fault hits. */
import type { Cluster } from "../../core/cluster.ts";
import type { FaultOptions } from "../../core/fault.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { Random } from "../../core/runtime/random.ts";
import { drawTarget, namesNodes, resolveTarget, type Target } from "../targets.ts";

/** At which end of a connection the target is: at the one that accepted it, or at either. */
export type Side = "server" | "either";

export interface Ends {
  readonly victims: readonly NodeId[];
  readonly pairs: readonly (readonly [caller: NodeId, server: NodeId])[];
}

/**
 * Unless the plan names a target, a system of services is mostly hit where one service uses another. The rest is for
 * clients, and for undeclared connections.
 */
export function drawEnds(random: Random, options: FaultOptions, side: Side): Fields {
  const { services = [] } = options;
  const uses = services.flatMap(({ name, dependsOn }) => dependsOn.map((server) => ({ from: name, server })));
  const usual: readonly Target[] =
    side === "either" || services.length > 0 ? ["one", "all", "all"] : ["one", "leaders"];
  if (namesNodes(options) || uses.length === 0) return { target: drawTarget(random, options, usual) };
  if (side === "either" && random.chance(0.25))
    return { target: "all", ...(random.chance(0.5) && { from: CLIENTS }) };
  const { from, server } = random.pick(uses);
  const target = drawTarget(random, { ...options, target: server }, usual);
  return side === "either" ? { from, target } : { target };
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
