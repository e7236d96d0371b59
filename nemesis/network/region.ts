/** Faults of a whole region: its nodes go down together, or it loses contact with everything outside it. */

import { abilityOf } from "../../core/cluster/abilities.ts";
import type { Cluster } from "../../core/cluster.ts";
import type { Fault, FaultOptions } from "../../core/fault.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import { CLIENTS, type Regions } from "../../core/plan/regions.ts";
import { noteNarrowing } from "../../core/runner/faults/unused.ts";
import type { Random } from "../../core/runtime/random.ts";
import { killAll } from "../process/lifecycle.ts";
import { damageLinks, spanFault } from "../spans.ts";
import { drawTarget, resolveTarget } from "../targets.ts";
import { cutBetween, written } from "./partition.ts";

function draw(random: Random, options: FaultOptions): { readonly target: string } {
  return { target: drawTarget(random, options, ["one", "one", "leaders"]) };
}

/** The region of one of the target's nodes. */
async function victim(
  cluster: Cluster<unknown>,
  value: Fields,
  random: Random,
): Promise<{ readonly regions: Regions; readonly region: string }> {
  const regions = abilityOf(cluster, "regions");
  const nodes = await resolveTarget(String(value.target ?? "one"), cluster, random);
  const region = regions.of(random.pick(nodes));
  noteNarrowing(value, regions.nodesIn(region), nodes);
  return { regions, region };
}

const regionOutage: Fault = spanFault({
  name: "region-outage",
  summary: "kills every node of a region, and starts them again later",
  needs: ["regions", "processes"],
  colour: "#873600",
  draw,
  async begin(cluster, value, random) {
    const { regions, region } = await victim(cluster, value, random);
    const { evidence, heal } = await killAll(cluster, regions.nodesIn(region));
    return { evidence: { region, ...evidence }, heal };
  },
});

export const regionPartition: Fault = spanFault({
  name: "region-partition",
  summary: "cuts a region off from the nodes and clients of all other regions",
  needs: ["regions", "links"],
  colour: "#ca6f1e",
  draw,
  async begin(cluster, value, random) {
    const { regions, region } = await victim(cluster, value, random);
    const nodes = regions.nodesIn(region);
    const outside = cluster.nodes.filter((node) => !nodes.includes(node));
    const between = cutBetween(nodes, outside);
    const withoutClients = cluster.nodes.filter(
      (node) => nodes.includes(node) !== (regions.ofClients(node) === region),
    );
    const pairs = [...between, ...cutBetween(withoutClients, [CLIENTS])];
    return damageLinks(
      cluster,
      pairs,
      { cut: true },
      { region, nodes, cut: written(between), withoutClients },
    );
  },
});

export const regionFaults: readonly Fault[] = [regionOutage, regionPartition];
