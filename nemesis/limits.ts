/** The faults that limit a resource: the bandwidth of links, and the CPU time of nodes. */

import { abilityOf } from "../core/cluster/abilities.ts";
import type { Cpus, LinkHandle } from "../core/cluster.ts";
import type { Fault } from "../core/fault.ts";
import type { NodeId } from "../core/history/op.ts";
import { BANDWIDTH, CPU_SHARE, percentOf, type Quantity } from "../core/plan/quantities.ts";
import type { Plan } from "../core/plan.ts";
import { asGiven } from "../core/runner/faults/unused.ts";
import { UsageError } from "../core/usage-error.ts";
import { around } from "./network/packet.ts";
import { damageLinks, type Healed, isNone, spanFault, total } from "./spans.ts";
import { drawTarget, resolveTarget } from "./targets.ts";

/** For each fault, the field of the plan that gives its `limit` unless its value does. */
export const LIMITS = [
  { fault: "bandwidth", field: "bandwidthLimit", quantity: BANDWIDTH },
  { fault: "cpu-slow", field: "cpuLimit", quantity: CPU_SHARE },
] as const;

export type PlannedLimits = Pick<Plan, (typeof LIMITS)[number]["field"]>;

/** Neither fault declares the effect "degraded", since a low limit can stop a system as an outage does. */
export function limitFaults({ bandwidthLimit, cpuLimit }: PlannedLimits = {}): Fault[] {
  const bandwidth = spanFault({
    name: "bandwidth",
    summary: "limits the bytes per second of the links between a node and its peers",
    needs: ["links", "packets"],
    leastNodes: 2,
    colour: "#5b7c99",
    draw: (random, options) => ({
      target: drawTarget(random, options, ["one", "leaders", "all"]),
      limit: bandwidthLimit ?? random.pick(["64kbit/s", "256kbit/s", "1Mbit/s"]),
    }),
    async begin(cluster, value, random) {
      const { target, peer = "all", oneWay, limit = bandwidthLimit ?? null } = value;
      const nodes = await resolveTarget(String(target), cluster, random);
      const peers = await resolveTarget(String(peer), cluster, random);
      const pairs = around(cluster.nodes, nodes, oneWay === true).filter(
        ([from, to]) =>
          (nodes.includes(from) && peers.includes(to)) ||
          (oneWay !== true && nodes.includes(to) && peers.includes(from)),
      );
      return damageLinks(
        cluster,
        pairs,
        { bandwidth: amount(BANDWIDTH, limit) },
        { ...asGiven(value), limit, nodes },
      );
    },
  });
  const cpuSlow = spanFault({
    name: "cpu-slow",
    summary: "slows a node's processor: it gets a small share of one core, as under a container's CPU limit",
    needs: ["cpus"],
    colour: "#c98b5e",
    draw: (random, options) => ({
      target: drawTarget(random, options, ["one", "leaders"]),
      limit: cpuLimit ?? random.pick(["0.1%", "0.3%", "1%"]),
    }),
    async begin(cluster, value, random) {
      const { target, limit = cpuLimit ?? null } = value;
      const nodes = await resolveTarget(String(target), cluster, random);
      const [cpus, share] = [abilityOf(cluster, "cpus"), amount(CPU_SHARE, limit)];
      const handles: LinkHandle[] = [];
      const heal = async (): Promise<Healed> => {
        // A node that was down at the start has got its limit since.
        const enforced = enforcedOn(cpus, nodes);
        let throttled = 0;
        for (const handle of handles) throttled += total(await handle.heal());
        return { evidence: { throttled, ...(enforced && { enforced }) }, hits: throttled };
      };
      try {
        for (const node of nodes) handles.push(await cpus.limit(node, share));
      } catch (error) {
        await heal();
        throw error;
      }
      const isIneffective = (): boolean => handles.every((handle) => isNone(handle.effects?.()));
      const enforced = enforcedOn(cpus, nodes);
      const [real, ...others] = new Set(Object.values(enforced ?? {}));
      const isChanged = real !== undefined && others.length === 0 && real !== percentOf(share);
      const limits = isChanged ? { limit: real, requested: limit } : { limit };
      return {
        evidence: { ...asGiven(value), ...limits, nodes, ...(enforced && { enforced }) },
        heal,
        isIneffective,
      };
    },
  });
  return [bandwidth, cpuSlow].map((fault) => ({ ...fault, isOptIn: true }));
}

/** The limit that each node's kernel enforces, as far as the backend has read it back. */
function enforcedOn(cpus: Cpus, nodes: readonly NodeId[]): { readonly [node: string]: string } | undefined {
  const known = nodes.flatMap((node) => {
    const share = cpus.enforced?.(node);
    return share === undefined ? [] : [[node, percentOf(share)]];
  });
  return known.length > 0 ? Object.fromEntries(known) : undefined;
}

/** The fault with the plan's limit, if it is one of these. */
export function withPlannedLimit(fault: Fault, plan: PlannedLimits): Fault {
  return (fault.isOptIn && limitFaults(plan).find(({ name }) => name === fault.name)) || fault;
}

function amount({ amountOf, wanted }: Quantity, limit: unknown): number {
  const found = amountOf(limit);
  if (found === undefined) throw new UsageError(`limit is ${JSON.stringify(limit)}; give ${wanted}`);
  return found;
}

export function isLimitFault(name: string): boolean {
  return LIMITS.some(({ fault }) => fault === name);
}
