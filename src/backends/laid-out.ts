/** Lets a backend run a project as it is laid out: from its compose file, and after its build. */

import { basename, relative } from "node:path";
import { imageOf } from "../../cluster/docker/compose/container.ts";
import { omissionsOf } from "../../cluster/docker/compose/omissions.ts";
import { portsOfService, programOfService } from "../../cluster/docker/compose/programs.ts";
import { buildStepsOf } from "../../cluster/docker/dockerfile/image.ts";
import { hasCode } from "../../cluster/docker/dockerfile/local-files.ts";
import { layoutOf, uniformLayout } from "../../cluster/docker/layout.ts";
import type { Layout, Service } from "../../cluster/docker/service.ts";
import { namesIn } from "../../cluster/files.ts";
import { PUBLISHED, type PublishingProgram } from "../../cluster/services/layout.ts";
import type { NodeContext, Program } from "../../cluster/services/program.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { Backend } from "../../core/backend.ts";
import { merged } from "../../core/plan/layers.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { altered, type Omission } from "../../core/scope.ts";
import { completePlan } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { build } from "./build.ts";

export function forProjects(backend: Backend<SystemDefinition>): Backend<SystemDefinition> {
  const needsPrograms = (system: SystemDefinition): boolean =>
    backend.name !== "docker" && isComposed(system);
  return {
    ...backend,
    runs: (system) => (needsPrograms(system) ? obstacleOf(system) === undefined : backend.runs(system)),
    obstacles: (system) => (needsPrograms(system) ? obstacleOf(system) : backend.obstacles?.(system)),
    // Docker stays the default of a compose file.
    isOptional: (system) => needsPrograms(system) || backend.isOptional?.(system) === true,
    complete(input, system) {
      if (system.build !== undefined) build(system.build);
      const sized = isComposed(system) ? withSize(input, system) : input;
      return backend.complete?.(sized, system) ?? sized;
    },
    place(system, connect) {
      if (system.build !== undefined) build(system.build);
      return backend.place(withPrograms(system), connect);
    },
  };
}

/** Whether only the compose file says what the nodes run. */
function isComposed({ compose, program, node, simulation, lockstep, places }: SystemDefinition): boolean {
  return compose !== undefined && (program ?? node ?? simulation?.attach ?? lockstep ?? places) === undefined;
}

/** The file gives the number of nodes. What is wrong with it is reported when the run is checked. */
function withSize(input: PlanInput, system: SystemDefinition): PlanInput {
  if ((input.nodes ?? system.defaults?.nodes) !== undefined) return input;
  const plan = completePlan(merged<PlanInput>(system.defaults ?? {}, input), system);
  const layout = unlessThrown(() => uniformLayout(system, plan));
  return layout === undefined ? input : { ...input, nodes: layout.nodes.length };
}

/** Each plan asks several times. */
const obstacles = new WeakMap<SystemDefinition, string | undefined>();

/** Why the file needs containers, as far as the system's defaults tell. */
function obstacleOf(system: SystemDefinition): string | undefined {
  if (obstacles.has(system)) return obstacles.get(system);
  try {
    const layout = uniformLayout(system, completePlan({ ...system.defaults }, system));
    for (const service of layout.nodes) imageOf(service, layout);
    obstacles.set(system, undefined);
  } catch (error) {
    obstacles.set(system, error instanceof Error ? error.message : String(error));
  }
  return obstacles.get(system);
}

const composed = new WeakMap<SystemDefinition, SystemDefinition>();

const layouts = new WeakMap<Plan, readonly [compose: unknown, layout: Layout]>();

/** The files are read once for each plan. Throws UsageError. */
function layoutFor(system: SystemDefinition, plan: Plan): Layout {
  const [compose, known] = layouts.get(plan) ?? [];
  const layout = (compose === system.compose && known) || uniformLayout(system, plan);
  layouts.set(plan, [system.compose, layout]);
  return layout;
}

/** What the output says, also after a failed boot, if the nodes may lack a file, or have an old build or old data. */
function alterationsOfCompose(system: SystemDefinition, layout: Layout): Omission[] {
  const helpers = layout.helpers.map(({ hostname }) => hostname);
  const images = layout.nodes.map((node) => imageOf(node, layout));
  const [step] = system.build ? [] : images.flatMap(buildStepsOf);
  const missing = images.flatMap(({ skipped }) => skipped).find(({ why }) => why === "missing");
  const data = layout.nodes
    .flatMap(({ volumes, copy }) => volumes.flatMap(({ path }) => copy[path] ?? []))
    .find((folder) => namesIn(folder).some((name) => name[0] !== ".") && !hasCode(folder));
  const one = (what: string, text: string): Omission[] => [
    { ...altered(what, text), remark: `${system.name}: ${text}` },
  ];
  return [
    ...(data
      ? one(
          "a start with empty disks",
          `a node begins with the files in ${relative(".", data)}; remove old data, or mount settings with :ro`,
        )
      : []),
    ...helpers.flatMap((name) =>
      one(`the service ${name}`, `only --place docker runs ${helpers.join(", ")}`),
    ),
    ...(step
      ? one(
          "a fresh build",
          `skipped ${step.line} of the Dockerfile; build again after a change, or give the system a build`,
        )
      : []),
    ...(missing
      ? one(missing.text, `${missing.text} found nothing; build the project, or check .dockerignore`)
      : []),
  ];
}

/** The keys of a compose file that `withoutContainers` names already. */
const OF_CONTAINERS = /^(?:healthcheck|extra_hosts|(?:volumes\.)?read_only)\b/;

function unappliedIn({ unapplied = [] }: Layout, { place }: Plan): Omission[] {
  return unapplied.flatMap(({ key, ...omission }) =>
    place !== "docker" && OF_CONTAINERS.test(key) ? [] : omission,
  );
}

function withoutContainers(system: SystemDefinition, layout: Layout, { place }: Plan): Omission[] {
  const alterations = alterationsOfCompose(system, layout);
  const others = omissionsOf(layout, place === "simulated");
  return [...alterations, ...others.filter(({ what }) => alterations.every((each) => each.what !== what))];
}

/** What a verdict does not cover of the compose file. What is wrong with the file is reported when the run is checked. */
export function notTriedOfCompose(system: SystemDefinition, plan: Plan): Omission[] {
  const omissions = (): Omission[] => {
    const layout = layoutFor(system, plan);
    const file = layout.unmerged && basename(layout.unmerged);
    return [
      ...(file
        ? [
            {
              what: file,
              why: "it was not merged",
              remedy: `Declare \`compose: { file, override: "${file}" }\`.`,
            },
          ]
        : []),
      ...(layout.unstarted ?? []).map((name) => ({
        what: `the service ${name}`,
        why: "left out of compose.helpers",
      })),
      ...unappliedIn(layout, plan),
      ...(plan.place === "docker" ? [] : withoutContainers(system, layout, plan)),
    ];
  };
  if (plan.place === "docker" && Object.values(system.services ?? {}).some(({ compose }) => compose))
    return unlessThrown(() => unappliedIn(layoutOf(system, plan), plan), []);
  const isUsed = plan.place === "docker" ? system.compose !== undefined : isComposed(system);
  return isUsed && plan.place !== "attached" ? unlessThrown(omissions, []) : [];
}

/** The system with a `program` for each service of its compose file, if it needs one. In a container, that only gives its ports and names. */
export function withPrograms(system: SystemDefinition): SystemDefinition {
  if (!isComposed(system)) return system;
  const programs = new WeakMap<Service, Program>();
  const program = ({ id, plan, backend }: NodeContext): PublishingProgram => {
    const layout = layoutFor(system, plan);
    const { length } = layout.nodes;
    const service = layout.nodes[id - 1];
    if (service === undefined || length !== plan.nodes)
      throw new UsageError(
        `the compose file of system ${system.name} has ${length} nodes, not ${plan.nodes}: say --nodes ${length}`,
      );
    if (backend !== "docker") {
      const own = programs.get(service) ?? programOfService(service, layout, plan.place === "simulated");
      programs.set(service, own);
      return { ...own, [PUBLISHED]: service.published };
    }
    const image = unlessThrown(() => imageOf(service, layout));
    return {
      [PUBLISHED]: service.published,
      ports: portsOfService(service, image).filter((port) => port > 0 && port < 2 ** 16),
      aliases: service.aliases.filter((name) => /^\w[\w.-]*$/.test(name)),
    };
  };
  if (!composed.has(system)) composed.set(system, { ...system, program });
  return composed.get(system) as SystemDefinition;
}
