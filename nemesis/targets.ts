/** Chooses the victims of a fault. A target is drawn as a name, and resolved to nodes only when the fault starts. */

import { leadersToHit } from "../core/cluster/aimed-leaders.ts";
import type { Cluster } from "../core/cluster.ts";
import type { FaultOptions } from "../core/fault.ts";
import type { Fields } from "../core/history/fault-spans.ts";
import type { NodeId } from "../core/history/op.ts";
import type { ServiceNodes } from "../core/plan/services.ts";
import { asGiven, noteNarrowing } from "../core/runner/faults/unused.ts";
import type { Random } from "../core/runtime/random.ts";
import { UsageError } from "../core/usage-error.ts";

/** The targets that faults can have in any cluster. */
export const targets = [
  "one",
  "minority",
  "minority-third",
  "majority",
  "leaders",
  "followers",
  "all",
] as const;
export type Target = (typeof targets)[number];

/** The targets that say which links a partition cuts. */
export const partitionShapes = [
  "halves",
  "random-halves",
  "isolate-one",
  "bridge",
  "majorities-ring",
  "isolate-leader",
  "leader-in-minority",
  "leader-in-majority",
  "mute",
  "deaf",
] as const;
export type Shape = (typeof partitionShapes)[number];

/** The shape that cuts off callers together with members of their store. Only a system of services has zones. */
export const ZONE = "isolate-zone";

/** Whether a target is that shape, alone or for a service or a node, as in "api-1:isolate-zone". */
export function namesZone(target: string): boolean {
  return target === ZONE || target.endsWith(`:${ZONE}`);
}

/** Whether a plan's target describes a partition, and so does not restrict the victims of other faults. */
export function isCut(target: string): boolean {
  return target.includes("|") || namesZone(target) || partitionShapes.some((shape) => shape === target);
}

/**
 * Chooses the target of a fault, which says what nodes the fault hits. If the plan sets a target, such as "leaders", a
 * node or a region, that target is returned. Otherwise the target is drawn from `usual`. In a system of services, a
 * drawn target covers only one service, as in "api:one", or "db" for a service with one node. If the plan's target is a
 * service, the target is drawn within that service.
 *
 * @example
 * const draw = (random: Random, options: FaultOptions) => ({ target: drawTarget(random, options, targets) });
 */
export function drawTarget(random: Random, options: FaultOptions, usual: readonly Target[]): string {
  const { target: wanted, nodes, regions = [], services = [] } = options;
  const within = ({ name, nodes }: ServiceNodes): string =>
    nodes.length === 1 ? name : `${name}:${random.pick(usual)}`;
  if (wanted === undefined || isCut(wanted))
    return services.length === 0 ? random.pick(usual) : within(random.pick(services));
  const service = services.find(({ name }) => name === wanted);
  if (service !== undefined) return within(service);
  if ([...targets, ...regions, ...serviceTargets(services)].includes(wanted)) return wanted;
  if (wanted.split(",").every((node) => nodes.includes(node))) return wanted;
  throw new UsageError(
    `target ${wanted} is unknown; use ${targets.join(", ")}, or one of ${nodes.join(", ")}`,
  );
}

/** Whether the plan's target restricts all faults, and not only partitions. */
export function namesNodes({ target }: FaultOptions): boolean {
  return target !== undefined && !isCut(target);
}

/** The field `target` for a fault that otherwise picks among all nodes. It is left out if the plan excludes no node. */
export function restriction(options: FaultOptions): { readonly target?: string } {
  const { target = "all", services } = options;
  const isWhole = target === "all" || services?.every(({ name }) => name === target) === true;
  return namesNodes(options) && !isWhole ? { target } : {};
}

/** Each service, and each of the general targets within it. */
export function serviceTargets(services: readonly Pick<ServiceNodes, "name">[]): string[] {
  return services.flatMap(({ name }) => [name, ...targets.map((target) => `${name}:${target}`)]);
}

/**
 * Resolves a target to its nodes: at least one, in the cluster's order.
 *
 * @example
 * declare const cluster: Cluster<unknown>;
 * const nodes = await resolveTarget("minority", cluster, seededRandom(1));
 */
export async function resolveTarget(
  wanted: string,
  cluster: Cluster<unknown>,
  random: Random,
): Promise<readonly NodeId[]> {
  const [name, part = "all"] = wanted.split(":");
  const service = cluster.services?.find((each) => each.name === name);
  const [target, { nodes }] = service === undefined ? [wanted, cluster] : [part, service];
  const some = (count: number): readonly NodeId[] => {
    const chosen = new Set(random.shuffle(nodes).slice(0, Math.max(1, count)));
    return nodes.filter((node) => chosen.has(node));
  };
  const n = nodes.length;
  switch (target as Target) {
    case "one":
      return some(1);
    case "minority":
      return some(Math.ceil(n / 2) - 1);
    case "minority-third":
      return some(Math.floor((n - 1) / 3));
    case "majority":
      return some(Math.floor(n / 2) + 1);
    case "leaders": {
      const leaders = await leadersToHit(cluster, nodes);
      return leaders.length > 0 ? leaders : some(1);
    }
    case "followers": {
      const leaders = new Set(await cluster.leaders());
      const followers = nodes.filter((node) => !leaders.has(node));
      return followers.length > 0 ? followers : some(1);
    }
    case "all":
      return nodes;
  }
  const listed = target.split(",");
  if (listed.every((node) => nodes.includes(node))) return nodes.filter((node) => listed.includes(node));
  if (cluster.can.regions?.names.includes(target)) return cluster.can.regions.nodesIn(target);
  throw new UsageError(
    `no node and no target is called ${target}; use ${targets.join(", ")}, or one of ${nodes.join(", ")}`,
  );
}

/** One of the `nodes` of the value's target, for a fault that hits one node at a time. The run names the others as not tested. */
export function oneOfTarget(value: Fields, nodes: readonly NodeId[], random: Random): NodeId {
  const node = random.pick(nodes);
  if (asGiven(value).target !== undefined) noteNarrowing(value, [node], nodes);
  return node;
}
