/** Real processes on this machine, in real time. */

import type { Backend } from "../../core/backend.ts";
import type { Ability } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Place } from "../../core/place.ts";
import { withRegions } from "../../core/plan/regions.ts";
import { nodesOf } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
import { type ClientContext, optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { mayRunNode } from "../real/clock/preloaded.ts";
import { RunResources } from "../real/host/resources.ts";
import type { Machines } from "../real/machines.ts";
import { MACHINE } from "../real/machines.ts";
import { requireReal } from "../real/require-real.ts";
import { diskSettings } from "../real/storage/disk-settings.ts";
import { mountDisks } from "../real/storage/storage.ts";
import { abilitiesOf } from "../services/admin/abilities.ts";
import { eventsOf, undeclared } from "../services/admin/provided.ts";
import { type Launch, launchOf } from "../services/launch.ts";
import type { Peer, RealSystem } from "../services/program.ts";
import { definitionsOf, portsOf, serviceAt, servicesOf } from "../services/services.ts";
import { checkVersions, NO_UPGRADE } from "../services/versions.ts";
import { machineLacks } from "./abilities.ts";
import { loopback } from "./loopback.ts";
import { lacksNamespaces, Namespaces } from "./namespaces.ts";
import { privateSockets } from "./private-sockets.ts";
import { checkLaunch } from "./programs.ts";

const REAPER = "cluster/processes/reaper";
/** Placeholders for the values that are chosen only at boot. */
export const SAMPLE = { directory: "/node", network: "127.0.0", listen: "127.255.255.254" };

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
        if (
          !machine.includes("clocks") &&
          sampleLaunches(system, plan).some(({ launch }) => mayRunNode(launch.commands))
        )
          machine.push("clocks");
        return withRegions(plan, [...abilitiesOf(system, plan), ...machine]);
      },
      lacks,
      async boot(plan, { remains }, needs = new Set()) {
        const { bootCluster } = await import("../real/stage.ts");
        const proxied = check(system, plan);
        const resources = new RunResources(REAPER);
        const machines = await machinesFor(plan, system, resources, needs, proxied).catch(async (error) => {
          await resources.close();
          throw error;
        });
        return bootCluster({ plan, system, connect, backend: "processes", machines, lacks, remains });
      },
    };
  },
};

/** The reason why this machine lacks an ability; undefined if it has it. */
export function lacks(ability: Ability): string | undefined {
  return ability === "upgrades" ? NO_UPGRADE : (undeclared(ability) ?? machineLacks(ability));
}

/**
 * Everything that this creates belongs to `resources`, even if it rejects. Without network namespaces, nodes may be
 * `proxied`.
 */
async function machinesFor(
  plan: Plan,
  system: RealSystem,
  resources: RunResources,
  needs: ReadonlySet<Ability>,
  proxied: boolean,
): Promise<Machines> {
  const { processMachines } = await import("./machines.ts");
  const nodes = nodesOf(plan);
  const disks = await mountDisks(diskSettings(plan, system, needs), nodes, resources);
  const ports = portsOf(servicesOf(system, plan));
  const fabric =
    lacksNamespaces() === undefined
      ? await Namespaces.create(nodes, resources.mark)
      : await loopback(
          nodes,
          resources.mark,
          ports.length > 0 ? ports : undefined,
          proxied,
          privateSockets(system, plan, resources.directory),
        );
  const aliases = new Map(
    servicesOf(system, plan)
      .flatMap(({ layout }) => [...(layout?.() ?? [])])
      .flatMap(([node, { aliases }]) => (aliases.length > 0 ? [[node, aliases] as const] : [])),
  );
  return processMachines(resources, {
    nodes,
    named: plan.services !== undefined || aliases.size > 0 ? nodes : undefined,
    aliases,
    fabric,
    disks,
    losesPower: needs.has("power"),
    preloadsClocks: needs.has("clocks"),
    launch: (spec) => launchOf(system, plan, "processes", spec),
  });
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
  const services = servicesOf(system, plan);
  const samples = sampleLaunches(system, plan);
  for (const { node, launch } of samples) {
    const { label, definition } = serviceAt(services, node);
    checkLaunch(label, definition.install, launch, SAMPLE.directory);
  }
  const bindsListen = samples.map(
    ({ node, launch }) =>
      JSON.stringify(launch).includes(SAMPLE.listen) ||
      (system.services !== undefined && serviceAt(services, node).definition.ports === undefined),
  );
  return portsOf(services).length > 0 && bindsListen.every(Boolean);
}

export interface SampleLaunch {
  readonly node: NodeId;
  readonly upgraded: boolean;
  readonly launch: Launch;
}

/** What each node would run, before and after an upgrade. Throws UsageError if the plan cannot run on any machine. */
export function sampleLaunches(system: RealSystem, plan: Plan): SampleLaunch[] {
  requireReal(plan);
  const { directory, network, listen } = SAMPLE;
  const nodes = nodesOf(plan);
  const cluster = nodes.map((name, i) => ({ name, address: `${network}.${i + 1}` }));
  const sample = (node: NodeId, upgraded: boolean): SampleLaunch => {
    const peer = cluster.find(({ name }) => name === node) as Peer;
    const spec = { ...peer, listen, directory, cluster, founding: true, upgraded };
    return { node, upgraded, launch: launchOf(system, plan, "processes", spec) };
  };
  checkVersions(system, plan, "processes", nodes, (node, upgraded) => {
    const { commands, env } = sample(node, upgraded).launch;
    return { commands, env };
  });
  const stages = plan.upgrade === undefined ? [false] : [false, true];
  return stages.flatMap((upgraded) => nodes.map((node) => sample(node, upgraded)));
}
