/** Real processes on this machine, in real time. */

import { join } from "node:path";
import type { Backend } from "../../core/backend.ts";
import type { Ability } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Place } from "../../core/place.ts";
import type { Plan } from "../../core/plan.ts";
import { withRegions } from "../../core/regions.ts";
import { nodesOf } from "../../core/services.ts";
import { type ClientContext, optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { lacksFuse } from "../fuse/mounts.ts";
import { abilitiesOf } from "../real/admin.ts";
import { lacksClocks } from "../real/clocks.ts";
import type { Peer, RealSystem } from "../real/definition.ts";
import { eventsOf } from "../real/events.ts";
import { type Launch, launchOf } from "../real/launch.ts";
import { lacksDetour } from "../real/packet-tunnel.ts";
import { Custody } from "../real/resources.ts";
import { bootCluster, requireReal } from "../real/stage.ts";
import { checkVersions, NO_UPGRADE } from "../real/versions.ts";
import { definitionsOf, portsOf, serviceAt, servicesOf } from "../services/services.ts";
import { machinesFor } from "./machines.ts";
import { lacksNamespaces } from "./namespaces.ts";
import { checkLaunch } from "./programs.ts";

const REAPER = "cluster/processes/reaper";
/** What depends on the machine. */
const MACHINE: readonly Ability[] = [
  "links",
  "clients",
  "packets",
  "connections",
  "clocks",
  "disks",
  "power",
];
/** Stand in for what is only drawn at boot. */
const SAMPLE = { directory: "/node", network: "127.0.0", listen: "127.255.255.254" };

/** It needs Linux. */
export const processBackend: Backend<RealSystem> = {
  name: "processes",
  summary:
    "a process per node on this machine, in real time: real crashes, real disks, nothing repeats exactly",
  deterministic: false,
  runs: (system) => definitionsOf(system).every(({ program }) => program !== undefined),
  place<Api>(system: RealSystem, connect: (context: ClientContext) => Api): Place<Api> {
    return {
      name: processBackend.name,
      summary: processBackend.summary,
      systems: [system.name],
      events: eventsOf(system),
      abilities(plan) {
        system.check?.(plan, optionsOf(system, plan));
        const proxied = check(system, plan);
        const machine = MACHINE.filter((one) => lacks(one) === undefined || (proxied && byProxies(one)));
        return withRegions(plan, [...abilitiesOf(system, plan), ...machine]);
      },
      lacks,
      async boot(plan, watching, needs = new Set()) {
        const proxied = check(system, plan);
        const custody = new Custody(REAPER);
        const machines = await machinesFor(plan, system, custody, { needs, proxied }).catch(async (error) => {
          await custody.close();
          throw error;
        });
        const remains = watching.remains ?? join(custody.directory, "remains");
        return bootCluster({ plan, system, connect, backend: "processes", machines, lacks, remains });
      },
    };
  },
};

/** Why something cannot be done on this machine; undefined if it can. */
export function lacks(ability: Ability): string | undefined {
  if (ability === "upgrades") return NO_UPGRADE;
  if (ability === "links" || ability === "clients") return lacksNamespaces();
  if (ability === "packets" || ability === "connections") return lacksNamespaces() ?? lacksDetour();
  if (ability === "clocks") return lacksClocks();
  if (ability === "disks") return lacksFuse();
  // Peers of a machine without power must not hear from it.
  if (ability === "power") return lacksFuse() ?? lacksNamespaces();
  return undefined;
}

/** Proxies stand in only where nodes can have no networks of their own. */
function byProxies(ability: Ability): boolean {
  return (ability === "links" || ability === "connections") && lacksNamespaces() !== undefined;
}

/** Throws UsageError if the plan cannot run. Returns whether nodes can stand behind proxies: they bind `listen`. */
function check(system: RealSystem, plan: Plan): boolean {
  if (process.platform !== "linux")
    throw new UsageError(
      `backend processes needs Linux, and this is ${process.platform}; try --place docker`,
    );
  requireReal(plan);
  const { directory, network, listen } = SAMPLE;
  const services = servicesOf(system, plan);
  const cluster = nodesOf(plan).map((name, i) => ({ name, address: `${network}.${i + 1}` }));
  const checked = (node: NodeId, upgraded = false): Launch => {
    const peer = cluster.find(({ name }) => name === node) as Peer;
    const spec = { ...peer, listen, directory, cluster, founding: true, upgraded };
    const launch = launchOf(system, plan, "processes", spec);
    checkLaunch(serviceAt(services, node), launch, directory);
    return launch;
  };
  checkVersions(system, plan, "processes", nodesOf(plan), (node, upgraded) => {
    const { commands, env } = checked(node, upgraded);
    return { commands, env };
  });
  const bindsListen = nodesOf(plan).map(
    (node) =>
      JSON.stringify(checked(node)).includes(listen) ||
      (system.services !== undefined && serviceAt(services, node).definition.ports === undefined),
  );
  return portsOf(services).length > 0 && bindsListen.every(Boolean);
}
