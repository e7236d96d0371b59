/** The steps of a start script whose result a node has already, as a deployed program has. */
import { unlessThrown } from "../../../core/attempt.ts";
import { isNodeCommand, parseCommand } from "../command.ts";
import { isFile, resolve } from "./files.ts";
import { type Job, type Step, stepsOf, wordsOf } from "./job.ts";
import { fieldsOf } from "./packages.ts";

const COMPILER =
  /^((lb-)?tsc|tsgo|tsup|tsdown|swc|babel|esbuild|webpack|rollup|(nest|next|nuxt|vite|remix|ncc|ace|strapi|medusa) build|prisma generate)( |$)/;
/** They belong to a build if they stand beside a compiler. */
const HOUSEKEEPING =
  /^(sh -c )?(rm|rimraf|del|del-cli|lb-clean|shx|cp|cpx|cpy|ncp|copyfiles|tsc-alias|eslint|tslint)( |$)/;
/** Its engine is a native program. */
export const PRISMA_MIGRATION = /^prisma (migrate (deploy|dev)|db push)( |$)/;

/** The reasons by step. `isMigrated` says that the system's database has its own migrations. */
export function skippedIn(job: Job, isMigrated: boolean): Map<Step, string> {
  const steps = stepsOf(job);
  const like = (pattern: RegExp): Step[] => steps.filter((step) => pattern.test(wordsOf(step)));
  const build = [...like(HOUSEKEEPING), ...like(COMPILER)];
  // A command that only builds is meant to.
  const building =
    like(COMPILER).length > 0 && build.length < steps.length && steps.every(hasEntry) ? build : [];
  return new Map<Step, string>([
    ...building.map((step) => [step, "nodes run the existing build, so build again after a change"] as const),
    ...(isMigrated ? like(PRISMA_MIGRATION) : []).map(
      (step) => [step, "the database is migrated already"] as const,
    ),
  ]);
}

function hasEntry({ command, cwd = "." }: Step): boolean {
  const main = isNodeCommand(command) ? unlessThrown(() => parseCommand(command).main) : undefined;
  if (main === undefined || !("file" in main)) return true;
  const path = resolve(cwd, main.file);
  const paths = [path, resolve(path, String(fieldsOf(resolve(path, "package.json")).main ?? "."))];
  return paths.some((each) => ["", ".js", "/index.js"].some((ending) => isFile(each + ending)));
}
