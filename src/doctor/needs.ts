/** What one project lacks on this machine. */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import { NO_UPGRADE } from "../../cluster/services/versions.ts";
import { lookUp } from "../../core/plan/names.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import type { Project } from "../project/config.ts";
import { isFile } from "../project/load.ts";
import { packageManager } from "../project/package-manager.ts";
import { builtins } from "../registry.ts";
import { testOf } from "../run/assemble.ts";
import { NO_REGIONS } from "../run/fault-table.ts";
import { defaultPlace, resolveAll } from "../run/resolve.ts";
import {
  attempt,
  BUILDS,
  checkPrograms,
  examineDocker,
  type Finding,
  lacksBuilds,
  supportOf,
} from "./examine.ts";

export interface Needs {
  /** Whether `faultline run` can test each system. */
  readonly required: readonly (readonly [name: string, finding: Finding])[];
  /** The real backends that are ready for at least one of these systems, each with a few words on it. */
  readonly backends: ReadonlyMap<string, string>;
  /** For each thing that is missing besides, with its remedy, what it would add. */
  readonly optional: ReadonlyMap<string, ReadonlySet<string>>;
}

/** The system that is `named`, or else the project's own; without any, the one that commands test by default. */
export function systemsOf({ systems }: Project, named: string | undefined): readonly SystemDefinition[] {
  if (named === undefined)
    return systems.filter((system, i) => i === 0 || !builtins.systems.includes(system));
  // The system of a file comes first.
  return isFile(named) ? systems.slice(0, 1) : [lookUp("system", named, systems)];
}

export async function needsOf(project: Project, named: string | undefined): Promise<Needs> {
  const systems = systemsOf(project, named);
  const local = project.backends.filter(({ isShared, name }) => isShared !== true && name !== "ssh");
  const mayUseDocker = local.some(
    (backend) => backend.name === "docker" && systems.some((each) => backend.runs(each)),
  );
  const docker = mayUseDocker ? await examineDocker() : undefined;
  const required = systems.map((system): [string, Finding] => [system.name, readiness(system, project)]);
  const packages = project.configFile === undefined ? [] : missingPackages(dirname(project.configFile));
  if (packages.length > 0)
    required.unshift([
      "packages",
      { lacks: `${few(packages)} not installed; run ${packageManager().name} install` },
    ]);

  const backends = new Map<string, string>();
  const optional = new Map<string, Set<string>>();
  const add = (reason: string, ...gains: readonly string[]): void => {
    if (!required.some(([, finding]) => "lacks" in finding && finding.lacks === reason))
      optional.set(reason, new Set([...(optional.get(reason) ?? []), ...gains]));
  };
  for (const system of systems)
    for (const { name, deterministic } of local.filter((backend) => backend.runs(system))) {
      const support = supportOf(name, system.name, project);
      if ("lacks" in support) add(support.lacks, `--place ${name}`);
      else if (!deterministic) {
        const isDocker = name === "docker" && docker !== undefined && "has" in docker;
        backends.set(name, isDocker ? `Docker ${docker.has} is ready` : "this machine is ready");
        for (const { reason, faults } of support.unavailable) if (isOfMachine(reason)) add(reason, ...faults);
      }
    }
  const noBuilds = backends.has("docker") ? lacksBuilds() : undefined;
  if (noBuilds !== undefined) add(noBuilds, BUILDS);
  return { required, backends, optional };
}

/** Other faults are missing because of the plan or the backend, on every machine. */
function isOfMachine(reason: string): boolean {
  return reason !== "" && ![NO_REGIONS, NO_UPGRADE].some((other) => reason.includes(other));
}

function readiness(system: SystemDefinition, project: Project): Finding {
  return attempt(() => {
    // etcd is ready if it runs as processes, whether or not it can be simulated.
    const place = defaultPlace(system, project);
    const resolved = resolveAll({ system: system.name, place }, project);
    const { plan } = testOf(resolved);
    checkPrograms(resolved);
    return `with ${resolved.faultTable().can.length} faults (${plan.place})`;
  });
}

function missingPackages(directory: string): readonly string[] {
  const file = resolve(directory, "package.json");
  const folders = createRequire(file).resolve.paths("faultline") ?? [];
  try {
    const { dependencies, devDependencies } = JSON.parse(readFileSync(file, "utf8"));
    return Object.keys({ ...dependencies, ...devDependencies }).filter(
      (name) => !folders.some((folder) => existsSync(join(folder, name))),
    );
  } catch {
    // A project in another language has no such file.
    return [];
  }
}

/** "a, b, c and 9 more". */
export function few(names: readonly string[]): string {
  return names.length > 4 ? `${names.slice(0, 3).join(", ")} and ${names.length - 3} more` : names.join(", ");
}
