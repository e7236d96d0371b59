/** What the nodes of a test start among the files of this machine. A plan that cannot run starts nothing. */
import { posix, resolve } from "node:path";
import { imageOf } from "../../../../cluster/docker/compose/container.ts";
import { buildStepsOf } from "../../../../cluster/docker/dockerfile/image.ts";
import { layoutOf, sampleSpec } from "../../../../cluster/docker/layout.ts";
import { allows, isFile } from "../../../../cluster/files.ts";
import { find } from "../../../../cluster/services/image/tree.ts";
import { launchOf } from "../../../../cluster/services/launch.ts";
import { stepsOf } from "../../../../cluster/services/start/job.ts";
import { commandsOf, jobOf } from "../../../../cluster/services/start/project.ts";
import { unlessThrown } from "../../../../core/attempt.ts";
import { nodesOf } from "../../../../core/plan/services.ts";
import type { Plan, PlanInput } from "../../../../core/plan.ts";
import type { SystemDefinition } from "../../../../systems/define.ts";
import { withPrograms } from "../../../backends/laid-out.ts";
import type { Project } from "../../../project/config.ts";
import { systemOf } from "../../../registry.ts";
import { resolve as resolvePlan } from "../../../run/resolve.ts";

const CODE = /\.([cm]?js|jar|dll|wasm)$/;

/** The absolute paths of the programs and modules that the nodes' commands name, also through the scripts of package.json. */
export function startedFiles(input: PlanInput, project: Project): string[] {
  return unlessThrown(() => {
    const [system, plan] = [systemOf(input, project), resolvePlan(input, project)];
    // An attached cluster starts nothing, and a Dockerfile that compiles makes its own files.
    if (plan.place === "attached" || buildStepOf(system, plan) !== undefined) return [];
    // Only a simulated node shows the files of its image.
    const seen = system.compose === undefined ? plan : { ...plan, place: "simulated" };
    return nodesOf(plan).flatMap((node) => {
      const launch = launchOf(withPrograms(system), seen, "processes", sampleSpec(plan, node));
      const { image, folder = "." } = launch.project ?? {};
      const steps = commandsOf(launch).flatMap((command) => stepsOf(jobOf(launch, command)));
      return steps.flatMap(({ command, cwd = folder }) =>
        command
          .flatMap((word) => [word, `${word}.js`, `${word}/index.js`])
          .flatMap((word) => {
            const entry = image && find(image, posix.resolve(cwd, word)).entry;
            const file = image === undefined ? resolve(cwd, word) : entry?.kind === "file" && entry.source;
            return typeof file === "string" && isFile(file) && (CODE.test(file) || allows(file, "X_OK"))
              ? file
              : [];
          }),
      );
    });
  }, []);
}

/** The step of a Dockerfile for which the project's last build stands in, outside Docker. */
export function skippedBuildOf(input: PlanInput, project: Project): string | undefined {
  return unlessThrown(() => {
    const plan = resolvePlan(input, project);
    return ["docker", "attached"].includes(plan.place)
      ? undefined
      : buildStepOf(systemOf(input, project), plan);
  });
}

function buildStepOf(system: SystemDefinition, plan: Plan): string | undefined {
  if (withPrograms(system) === system) return undefined;
  const layout = layoutOf(system, plan);
  return layout.nodes.flatMap((node) => buildStepsOf(imageOf(node, layout)))[0]?.line;
}
