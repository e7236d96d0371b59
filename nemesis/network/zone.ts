/**
 * The sides of a partition that cuts off an availability zone: callers, together with a minority of their store.
 *
 * A plan does not say where its nodes run, and any placement could be a user's. So the zone is laid around one node
 * when the partition starts, such that the node keeps the connections that it uses. Services that are neither replicated
 * stores nor their callers are outside all zones, as a payment provider is, and both sides reach them.
 */
import type { Cluster } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { replicaNumber, type ServiceNodes } from "../../core/plan/services.ts";
import type { Random } from "../../core/runtime/random.ts";
import { UsageError } from "../../core/usage-error.ts";
import { ZONE } from "../targets.ts";

interface Zoned {
  /** The replicated services that others call, and that keep their own state. */
  readonly stores: readonly ServiceNodes[];
  /** The services that use a store, directly or through other services. Services with several nodes come first. */
  readonly callers: readonly ServiceNodes[];
}

/** The services that are spread over zones. Both lists are empty for a system without a replicated dependency. */
export function zonedIn(services: readonly ServiceNodes[] = []): Zoned {
  const callersOf = ({ name }: ServiceNodes) => services.filter(({ dependsOn }) => dependsOn.includes(name));
  const stores = services.filter(
    (each) =>
      each.nodes.length > 1 &&
      (each.quorum === "majority" || each.hasLeader === true || each.dependsOn.length === 0) &&
      callersOf(each).length > 0,
  );
  const callers = new Set(stores.flatMap(callersOf));
  for (const caller of callers) for (const next of callersOf(caller)) callers.add(next);
  const isAlone = ({ nodes }: ServiceNodes): number => Number(nodes.length === 1);
  return { stores, callers: [...callers].sort((a, b) => isAlone(a) - isAlone(b)) };
}

/** The nodes around which the shape may lay its zone. Throws UsageError if there are none. */
export function requireZone(shape: string, services: readonly ServiceNodes[] | undefined): readonly NodeId[] {
  const { stores, callers } = zonedIn(services);
  if (stores.length === 0)
    throw new UsageError(
      `${shape} cuts off callers together with members of their store, but no service here depends on a service with several replicas; add replicas to the store, or use the shape isolate-one`,
    );
  if (shape === ZONE) return callers.flatMap(({ nodes }) => nodes);
  const named = shape.slice(0, -ZONE.length - 1);
  const zoned = [...new Set([...callers, ...stores])];
  const found = zoned.flatMap(({ name, nodes }) => nodes.filter((node) => named === name || named === node));
  if (found.length > 0) return found;
  throw new UsageError(
    `${shape}: ${named} is neither a replicated store nor a caller of one; name ${zoned.map(({ name }) => name).join(", ")}, or one of their nodes`,
  );
}

/** The nodes of the zone, and then those of all other zones. */
export async function sidesOfZone(
  shape: string,
  cluster: Cluster<unknown>,
  random: Random,
): Promise<readonly [zone: NodeId[], rest: NodeId[]]> {
  const candidates = requireZone(shape, cluster.services);
  const { stores, callers } = zonedIn(cluster.services);
  const zoned = [...new Set([...callers, ...stores])];
  const aimsAtLeader = candidates.length > 1 && (shape !== ZONE || random.chance(0.5));
  const leaders = aimsAtLeader ? (await cluster.leaders()).filter((node) => candidates.includes(node)) : [];
  const centre = random.pick(leaders.length > 0 ? leaders : candidates);
  const called = await calledByEach(cluster, zoned);

  const zone = new Set([centre]);
  const inZone = ({ nodes }: ServiceNodes): number => nodes.filter((node) => zone.has(node)).length;
  const usedBy = (node: NodeId): (readonly [ServiceNodes, NodeId])[] => {
    const own = zoned.find(({ nodes }) => nodes.includes(node)) as ServiceNodes;
    const needed = zoned.filter(({ name }) => own.dependsOn.includes(name));
    return needed.map((service) => [
      service,
      nodeUsed(called.get(node) ?? [], node, own, service, random.fork(node)),
    ]);
  };
  // The zone of a store's member has a caller too, if possible one that uses the member.
  if (!callers.some(inZone)) {
    const direct = random
      .shuffle(callers.flatMap(({ nodes }) => nodes))
      .filter((node) => usedBy(node).some(([service]) => inZone(service) > 0));
    zone.add(direct.find((node) => usedBy(node).some(([, used]) => used === centre)) ?? random.pick(direct));
  }
  for (const node of zone)
    for (const [service, used] of usedBy(node)) if (inZone(service) === 0) zone.add(used);

  // Five members in three zones are two, two and one. A store keeps its majority outside, and callers keep a replica.
  for (const service of zoned) {
    const isStore = stores.includes(service);
    const most = (service.nodes.length - Number(isStore)) >> 1;
    for (const node of random.shuffle(service.nodes)) {
      const fits = isStore ? inZone(service) > 0 : usedBy(node).every(([, used]) => zone.has(used));
      if (fits && inZone(service) < most && random.chance(0.5)) zone.add(node);
    }
  }
  const all = cluster.nodes.filter((node) => zoned.some(({ nodes }) => nodes.includes(node)));
  return [all.filter((node) => zone.has(node)), all.filter((node) => !zone.has(node))];
}

/** For each node of a caller, the nodes that it has called, the last one first. Real backends know them by its sockets. */
async function calledByEach(
  { can: { traffic, links } }: Cluster<unknown>,
  zoned: readonly ServiceNodes[],
): Promise<Map<NodeId, readonly NodeId[]>> {
  const entries = zoned.flatMap(({ nodes, dependsOn }) => {
    const needed = zoned.flatMap((other) => (dependsOn.includes(other.name) ? other.nodes : []));
    return (needed.length === 0 ? [] : nodes).map(
      async (node) =>
        [node, traffic?.calledBy?.(node) ?? (await links?.peersOf?.(node, needed)) ?? []] as const,
    );
  });
  return new Map(await Promise.all(entries));
}

/**
 * The node of `service` that `caller` uses: the one that it has called last, if any call is known. Otherwise
 * it is the first whose address the caller is given. If all replicas are given the same addresses, it may also be the
 * one with the caller's own number, as with one replica of each service in each zone.
 */
function nodeUsed(
  called: readonly NodeId[],
  caller: NodeId,
  own: ServiceNodes,
  service: ServiceNodes,
  random: Random,
): NodeId {
  const last = called.find((node) => service.nodes.includes(node));
  if (last !== undefined) return last;
  const givenTo = (node: NodeId): readonly NodeId[] => {
    const given = own.addressedBy?.(node).filter((each) => service.nodes.includes(each)) ?? [];
    return given.length > 0 ? given : service.nodes;
  };
  const given = givenTo(caller);
  const isShared = own.nodes.every((node) => givenTo(node)[0] === given[0]);
  return given[isShared && random.chance(2 / 3) ? (replicaNumber(caller) - 1) % given.length : 0] as NodeId;
}
