/** Containers of a Docker or Podman daemon, in real time. */

import type { Backend } from "../../core/backend.ts";
import type { Ability } from "../../core/cluster.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Place, Stage, Watching } from "../../core/place.ts";
import { withRegions } from "../../core/plan/regions.ts";
import { nodesOf } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { type ClientContext, optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { mayRunNode } from "../real/clock/preloaded.ts";
import { RunResources } from "../real/host/resources.ts";
import { endAtLoss } from "../real/loss.ts";
import { MACHINE } from "../real/machines.ts";
import { requireReal } from "../real/require-real.ts";
import { abilitiesOf } from "../services/admin/abilities.ts";
import { eventsOf, undeclared } from "../services/admin/provided.ts";
import { launchOf } from "../services/launch.ts";
import { definitionsOf } from "../services/services.ts";
import { checkVersions, NO_UPGRADE } from "../services/versions.ts";
import { lacks, mayPatch, REAPER, requireDaemon, surveyNow } from "./abilities.ts";
import { reasonOf, statusOf } from "./daemon/engine.ts";
import { type Daemon, survey } from "./daemon/survey.ts";
import type { ContainerSystem } from "./definition.ts";
import { lacksBuilder } from "./images/command.ts";
import { commandsOfNodes, isLaidOutLocally, layoutOf, sampleSpec, serviceOf } from "./layout.ts";
import type { Layout } from "./service.ts";

/** What its places have in common, whatever the system. */
const general = {
  name: "docker",
  summary: "a container per node, in real time: a network and a volume of its own, nothing repeats exactly",
  lacks: (ability: Ability): string | undefined =>
    ability === "upgrades" ? NO_UPGRADE : (undeclared(ability) ?? lacks(ability, surveyNow())),
};

/** The backend whose nodes are containers of the daemon that the `docker` command would use. */
export const dockerBackend: Backend<ContainerSystem> = {
  name: general.name,
  summary: general.summary,
  deterministic: false,
  // A service without an image runs its program in one that has Node, and so do nodes with a port each.
  runs: (system) =>
    definitionsOf(system).every(({ image, compose, program }) =>
      [image, compose, system.services && program].some((given) => given !== undefined),
    ) ||
    (system.services === undefined && isLaidOutLocally(system)),
  place: <Api>(system: ContainerSystem, connect: (context: ClientContext) => Api): Place<Api> => ({
    ...general,
    systems: [system.name],
    events: eventsOf(system),
    tryAbilities: (plan) => void surveyNow(plan.docker),
    abilities(plan) {
      requireReal(plan);
      system.check?.(plan, optionsOf(system, plan));
      const layout = examine(system, plan);
      const daemon = requireDaemon(surveyNow());
      requireBuilder(layout, daemon);
      return withRegions(plan, [
        ...abilitiesOf(system, plan),
        ...[...MACHINE, "cpus" as const].filter(
          (ability) =>
            lacks(ability, daemon) === undefined ||
            (ability === "clocks" && commandsOfNodes(system, plan).some(mayRunNode)),
        ),
      ]);
    },
    boot: (plan, watching, needs = new Set()) => boot(system, connect, plan, watching, needs),
  }),
};

/** Throws UsageError for whatever is wrong before the daemon is asked. */
function examine(system: ContainerSystem, plan: Plan): Layout {
  const layout = layoutOf(system, plan);
  const { length } = layout.nodes;
  if (length !== plan.nodes)
    throw new UsageError(
      `the compose file of system ${system.name} has ${length} nodes (${layout.nodes.map(({ hostname }) => hostname).join(", ")}), not ${plan.nodes}: say --nodes ${length}`,
    );
  checkVersions(system, plan, "docker", nodesOf(plan), (name, upgraded) => {
    const { commands, env } = launchOf(system, plan, "docker", { ...sampleSpec(plan, name), upgraded });
    return { commands, env, service: serviceOf(layout, name, upgraded) };
  });
  for (const node of nodesOf(plan)) launchOf(system, plan, "docker", sampleSpec(plan, node));
  return layout;
}

/** Throws UsageError if the layout has an image to build, and this machine cannot build. */
function requireBuilder({ nodes, helpers, upgraded = [] }: Layout, { engine }: Daemon): void {
  const builds = [...nodes, ...helpers, ...upgraded].some(({ image }) => image.build !== undefined);
  const missing = builds ? lacksBuilder(engine) : undefined;
  if (missing !== undefined) throw new UsageError(missing);
}

async function boot<Api>(
  system: ContainerSystem,
  connect: (context: ClientContext) => Api,
  plan: Plan,
  watching: Watching,
  needs: ReadonlySet<Ability>,
): Promise<Stage<Api>> {
  const { bootCluster } = await import("../real/stage.ts");
  const { logsIn } = await import("../real/remains.ts");
  const { DockerMachines, LAG_MS } = await import("./machines.ts");
  const layout = examine(system, plan);
  const daemon = requireDaemon(await survey());
  const resources = new RunResources(REAPER);
  const logs = logsIn(resources.directory);
  const machines = new DockerMachines({ layout, plan, system, daemon, needs, resources, logs });
  try {
    await machines.open().catch(async (error) => {
      await machines.close();
      throw error instanceof UsageError ? error : refusal(daemon.engine, error);
    });
    const backend = "docker";
    const stage = await bootCluster({
      plan,
      system,
      connect,
      backend,
      machines,
      remains: watching.remains,
      lacks(ability) {
        if (ability !== "clocks") return lacks(ability, daemon);
        return needs.has("clocks") || mayPatch(daemon) ? undefined : "no fault of the run needs clocks";
      },
    });
    machines.booted();
    withholdEnds(stage, LAG_MS * MILLISECOND);
    endAtLoss(stage, machines.lost, async (isLost) => {
      if (isLost) await stage.cluster.stop();
      else await machines.catchUp(stage.cluster.can.recovery?.hasCrashed?.() === true);
    });
    const [drive, close] = [stage.drive.bind(stage), stage.close.bind(stage)];
    stage.drive = (work, limit) => drive(work, limit).catch(explainLoss);
    stage.close = (failed) => close(failed).catch(explainLoss);
    return stage;
  } catch (error) {
    if (machines.loss !== undefined) throw new UsageError(machines.loss, { cause: error });
    if (machines.failure === undefined && statusOf(error) === undefined) return explainLoss(error);
    throw machines.failure ?? refusal(daemon.engine, error);
  }
}

/** Keeps a node's end from the checks in mid-run until the daemon has had `lag` to report a kill from outside. */
function withholdEnds<Api>(stage: Stage<Api>, lag: Nanos): void {
  const [observed, soFar] = [stage.observed.bind(stage), stage.observedSoFar?.bind(stage)];
  if (soFar === undefined) return;
  stage.observedSoFar = () => {
    const [all, now] = [soFar(), stage.runtime.clock.monotonic()];
    return { ...all, nodeEnds: all.nodeEnds.filter(({ time }) => time + lag <= now) };
  };
  stage.observed = () => ({ ...observed(), nodeEnds: soFar().nodeEnds });
}

/** Rethrows the error; as UsageError if the daemon is gone, since every request then fails. */
async function explainLoss(error: unknown): Promise<never> {
  const found = error instanceof UsageError ? undefined : await survey();
  if (found === undefined || !("lacks" in found)) throw error;
  throw new UsageError(`the run lost its daemon, and has no verdict; ${found.lacks}`, { cause: error });
}

function refusal(engine: string, error: unknown): UsageError {
  return new UsageError(`${engine} cannot run the cluster: ${reasonOf(error)}`, { cause: error });
}
