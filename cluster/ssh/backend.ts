/** Real processes on other machines, which a command such as ssh reaches. */

import type { Backend } from "../../core/backend.ts";
import type { Ability } from "../../core/cluster.ts";
import type { Place, Stage } from "../../core/place.ts";
import { withRegions } from "../../core/plan/regions.ts";
import { nodesOf } from "../../core/plan/services.ts";
import type { PlanInput } from "../../core/plan.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { type ClientContext, optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { NO_CPU_LIMITS } from "../limits.ts";
import { processBackend, sampleLaunches } from "../processes/backend.ts";
import { RunResources } from "../real/host/resources.ts";
import { endAtLoss } from "../real/loss.ts";
import { MACHINE } from "../real/machines.ts";
import { abilitiesOf } from "../services/admin/abilities.ts";
import { eventsOf, undeclared } from "../services/admin/provided.ts";
import type { RealSystem } from "../services/program.ts";
import { NO_UPGRADE } from "../services/versions.ts";
import type { Host } from "./hosts.ts";
import type { RemoteMachines } from "./machines.ts";
import { commandFor, hostsOf } from "./transport.ts";

const REAPER = "cluster/processes/reaper";
/** The limit is the number of addresses in a /24 network. */
const MOST_NODES = 244;
/** The limit for a system without services. */
const USUAL_MOST = 9;

export const sshBackend: Backend<RealSystem> = {
  name: "ssh",
  summary: "a process per node on other machines, through ssh, docker exec or a similar command",
  deterministic: false,
  isShared: true,
  runs: processBackend.runs,
  /** A node for each host, unless the plan or the system says how many. */
  complete(input, system) {
    const { defaults } = system as { readonly defaults?: PlanInput };
    const count = (input.ssh?.hosts ?? defaults?.ssh?.hosts)?.length;
    const isOpen = (input.nodes ?? defaults?.nodes ?? system.services) === undefined;
    return isOpen && count ? { ...input, nodes: Math.min(count, USUAL_MOST) } : input;
  },
  place<Api>(system: RealSystem, connect: (context: ClientContext) => Api): Place<Api> {
    return {
      name: sshBackend.name,
      summary: sshBackend.summary,
      systems: [system.name],
      events: eventsOf(system),
      // What the hosts lack shows only when they are reached.
      abilities(plan) {
        for (const host of hostsOf(plan.ssh)) commandFor(host, plan.ssh ?? {});
        if (nodesOf(plan).length > MOST_NODES)
          throw new UsageError(`backend ssh has addresses for ${MOST_NODES} nodes; run fewer`);
        system.check?.(plan, optionsOf(system, plan));
        sampleLaunches(system, plan);
        return withRegions(plan, [...abilitiesOf(system, plan), ...MACHINE]);
      },
      lacks: (ability) =>
        ability === "upgrades" ? NO_UPGRADE : ability === "cpus" ? NO_CPU_LIMITS : undeclared(ability),
      async boot(plan, { remains }, needs = new Set()) {
        const { bootCluster } = await import("../real/stage.ts");
        const { openHosts } = await import("./hosts.ts");
        const { RemoteMachines } = await import("./machines.ts");
        const hosts = await asTask("connecting to the hosts", () =>
          openHosts(hostsOf(plan.ssh).slice(0, nodesOf(plan).length), plan.ssh ?? {}),
        );
        const machines = new RemoteMachines(plan, system, needs, hosts, new RunResources(REAPER));
        const lacks = (ability: Ability): string | undefined => hostsLack(hosts, ability);
        try {
          for (const ability of hosts.some(({ survey }) => survey.unfit) ? [] : needs)
            if (lacks(ability) !== undefined)
              throw new UsageError(`${lacks(ability)}; or leave out the faults that need ${ability}`);
          await asTask("preparing the hosts", () => machines.build());
        } catch (error) {
          await machines.close();
          throw error;
        }
        const options = { plan, system, connect, machines, lacks, remains };
        return survivingLoss(await bootCluster({ ...options, backend: "processes" }), machines);
      },
    };
  },
};

function hostsLack(hosts: readonly Host[], ability: Ability): string | undefined {
  const host = hosts.find(({ survey }) => survey.lacks[ability] !== undefined);
  return host && `host ${host.name}: ${host.survey.lacks[ability]}`;
}

/** A stage that ends at once when a host is lost, and says so. */
function survivingLoss<Api>(stage: Stage<Api>, machines: RemoteMachines): Stage<Api> {
  const remote: Stage<Api> = {
    cluster: stage.cluster,
    runtime: stage.runtime,
    drive: (work, limit) => stage.drive(work, limit),
    observed: () => stage.observed(),
    close: (failed) => stage.close(failed),
    remarks: () => machines.remarks(),
  };
  return endAtLoss(remote, machines.lost, async () => {
    // Checking may keep this thread from its heartbeat for long, so no node is left to run meanwhile.
    await stage.cluster.stop();
    await machines.rest();
  });
}
