/** A night tests a commit, so whatever its tests run that Git ignores has to be built from that commit. */
import { dirname, join, relative, resolve } from "node:path";
import { digestOfFile } from "../../../../cluster/digest.ts";
import { isFile } from "../../../../cluster/files.ts";
import type { Command } from "../../../../cluster/services/program.ts";
import { upwards } from "../../../../cluster/services/start/packages.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { build } from "../../../backends/build.ts";
import type { Project } from "../../../project/config.ts";
import { buildIn, buildScriptIn } from "../../../project/package-manager.ts";
import { builtins, systemOf } from "../../../registry.ts";
import { ignoredSources } from "../../../store/commit.ts";
import { entriesOf, filesFrom, importsOf } from "../../../store/fingerprint.ts";
import type { SuiteSession } from "../session.ts";
import { plansOf, type Suite } from "../suite.ts";
import { skippedBuildOf, startedFiles } from "./started-files.ts";

/** Files that are read and not run. */
const SETTINGS = /\.(ya?ml|conf|sql)$/;

/** The suite that `read` gives, once the project has been built for it. Throws UsageError. */
export function afterBuild(session: SuiteSession, read: () => Suite): Suite {
  const { project, storesNoPass } = session;
  // A checkout has just been built from scratch.
  if (storesNoPass) return read();
  // Reading the suite may run a system's build already.
  const loaded = new Map(inProject(project, importsOf(project)).map((path) => [path, digestOfFile(path)]));
  const suite = read();
  buildFor(plansOf(suite), [...loaded.keys()], session);
  for (const [path, digest] of loaded)
    if (!isFile(path) || digestOfFile(path) !== digest)
      throw new UsageError(
        `suite: the build has changed ${relative(".", path)}, which the config had imported already; run the suite again`,
      );
  return suite;
}

/** Runs the systems' own builds, and for what those leave out `--build` or the script of package.json. */
function buildFor(
  plans: readonly PlanInput[],
  imported: readonly string[],
  { project, checkouts }: SuiteSession,
): void {
  const own = plans.filter((plan) => !builtins.systems.includes(systemOf(plan, project)));
  const builds = own.flatMap((plan): Command[] => {
    const { build } = systemOf(plan, project);
    return build === undefined ? [] : [build];
  });
  for (const command of builds) build(command);
  const unbuilt = own.filter((plan) => systemOf(plan, project).build === undefined);
  // What the config merely names may belong to a system that has a build.
  const isPlain = unbuilt.length > 0 && project.systems.every((system) => system.build === undefined);
  const files = [
    ...unbuilt.flatMap((plan) => startedFiles(plan, project)),
    ...(isPlain ? entriesOf(project) : []),
  ];
  const reached = [...new Set(files)].flatMap((file) => [...filesFrom(file).keys()]);
  const [ignored] = inProject(
    project,
    ignoredSources(project, [...reached, ...(builds.length > 0 ? [] : imported)]),
  ).filter(isBuildOutput);
  const [skipped] = unbuilt.flatMap((plan) => skippedBuildOf(plan, project) ?? []);
  if (ignored !== undefined || skipped !== undefined) {
    const line = checkouts?.build ?? (buildScriptIn(".") === undefined ? undefined : buildIn("."));
    const cause =
      ignored === undefined
        ? `only Docker runs the Dockerfile's ${skipped}`
        : `Git ignores ${relative(".", ignored)}, which the tests run`;
    if (line === undefined)
      throw new UsageError(
        `suite: ${cause}, so the night could test an old build; give the system a command such as build: ["make"], or use --build make. If nothing has to be built, use --build true`,
      );
    if (line !== "true") build(process.platform === "win32" ? [line] : ["sh", "-c", line]);
  }
}

/** Packages are installed, and not built. */
function isBuildOutput(path: string): boolean {
  const isInstalled = upwards(dirname(path)).some(
    (folder) => folder.endsWith("node_modules") || isFile(join(folder, "pyvenv.cfg")),
  );
  return !isInstalled && !SETTINGS.test(path);
}

function inProject({ configFile = "." }: Project, names: readonly string[]): string[] {
  return names.map((name) => resolve(dirname(configFile), name));
}
