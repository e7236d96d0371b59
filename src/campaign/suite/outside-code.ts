/** What the nodes of a test run from outside the repository. No commit says what that is, so each trial records it. */
import { existsSync, realpathSync } from "node:fs";
import { isAbsolute, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { digestOf, digestOfFile } from "../../../cluster/digest.ts";
import { isFile, isInside } from "../../../cluster/files.ts";
import { code } from "../../../cluster/installation.ts";
import { upwards } from "../../../cluster/services/start/packages.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { optionsOf } from "../../../core/system.ts";
import type { Project } from "../../project/config.ts";
import { builtins, isDeterministic, systemOf } from "../../registry.ts";
import { leavesOf } from "../../run/gate/guarded-values.ts";
import { isOutsideCode, outsidersOf } from "../../run/origins.ts";
import { identityOf } from "../../run/outside/identity.ts";
import { variablesOf } from "../../run/outside/variables.ts";
import { filesFrom, sourcesOf } from "../../store/fingerprint.ts";

export const OutsideCode = z
  .object({
    kind: z.enum(["program", "image"]),
    /** The path of the program, or the name of the image. */
    name: z.string(),
    /** The digest of the program and of the files that it refers to, or the ID of the image. Missing if it was unreadable. */
    digest: z.string().exactOptional(),
    /** Set if it only runs beside code of the repository, as the database of a service does. */
    isDependency: z.literal(true).exactOptional(),
  })
  .readonly();
export type OutsideCode = z.infer<typeof OutsideCode>;

interface Located extends Omit<OutsideCode, "digest"> {
  readonly files: readonly string[];
}

const DIGEST_LENGTH = 16;
const MODULE = /\.([cm]?[jt]s|wasm)$/;
const QUOTED_PATH = /(?<=["'`](?:file:\/\/)?)\/[^"'`\s]+/g;
/** A simulated run is too short to search the project's sources each time. */
const ofSimulatedPlans = new WeakMap<Project, Map<string, readonly Located[]>>();

/** Call this after a run, which may have built a program or pulled an image. */
export async function outsideCodeOf(plan: PlanInput, project: Project): Promise<readonly OutsideCode[]> {
  if (builtins.systems.includes(systemOf(plan, project))) return [];
  const known = ofSimulatedPlans.get(project) ?? new Map<string, readonly Located[]>();
  const key = JSON.stringify({ ...plan, seed: 0 });
  const located = known.get(key) ?? locate(plan, project);
  if (isDeterministic(plan)) ofSimulatedPlans.set(project, known.set(key, located));
  return Promise.all(
    located.map(async ({ files, ...each }) => {
      const digest =
        each.kind === "image"
          ? (await identityOf(each))?.digest
          : unlessThrown(() => digestOf(files.map(digestOfFile).join(), DIGEST_LENGTH));
      return { ...each, ...(digest && { digest }) };
    }),
  );
}

function locate(plan: PlanInput, project: Project): readonly Located[] {
  const top =
    upwards(realpathSync(".")).find((folder) => existsSync(join(folder, ".git"))) ?? realpathSync(".");
  const started = outsidersOf([plan], project, top);
  const isLoaded = (path: string): boolean =>
    started.every(({ name }) => name !== path) &&
    // The simulator lets a program load modules, but not start other programs.
    (MODULE.test(path) || !isDeterministic(plan)) &&
    !path.includes("node_modules") &&
    !isInside(fileURLToPath(code.root), path) &&
    isOutsideCode(path, top);
  const runsOwnCode = started.every(({ beside }) => beside !== "nothing");
  const loaded = runsOwnCode ? [...new Set(pathsGivenTo(plan, project))].filter(isLoaded) : [];
  return [
    ...started.map(({ kind, name, beside }) => ({
      kind,
      name,
      ...(beside !== "nothing" && { isDependency: true as const }),
    })),
    ...loaded.map((name) => ({ kind: "program" as const, name })),
  ].map((each) => ({
    ...each,
    files: (each.kind === "program" &&
      unlessThrown(() => [...filesFrom(realpathSync(each.name)).keys()])) || [each.name],
  }));
}

/** The files that the project's own code may load or start, because a variable, an option or that code itself names them. */
function pathsGivenTo(plan: PlanInput, project: Project): readonly string[] {
  const options = unlessThrown(() => optionsOf(systemOf(plan, project), plan));
  const values = [
    ...variablesOf(project).map((name) => process.env[name]),
    ...leavesOf({ options }, []).map(({ value }) => value),
  ].flatMap((value) => (typeof value === "string" ? resolve(value.replace(/^file:\/\//, "")) : []));
  const modules = [...sourcesOf(project)]
    .flatMap(([file, text]) => [file, ...(text.match(QUOTED_PATH) ?? [])])
    .filter((path) => isAbsolute(path) && MODULE.test(path));
  return [...values, ...modules].filter(isFile);
}
