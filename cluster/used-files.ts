/** Tells a comparison or a bisection which files of the user's working tree the tests of a checkout have used. */
import { appendFileSync, existsSync } from "node:fs";
import { basename, delimiter, join, sep } from "node:path";

/** The variables that name the working tree, the file that gets a line for each use, and the folder of the `HOOKS`. */
export const WATCHING = {
  folder: "FAULTLINE_WATCHED",
  log: "FAULTLINE_WATCHED_LOG",
  hooks: "FAULTLINE_WATCHED_HOOKS",
} as const;
/** The modules with which interpreters on this machine report the files that they open. */
export const HOOKS = { node: "watch.cjs", python: "sitecustomize.py" } as const;
/** Files beside the `HOOKS`. */
export const COVER = {
  /** An fstab that covers the changed files of the working tree with those of the checkout. */
  mounts: "fstab",
  /** Gets the name of each program that has run without that cover, and without a hook. */
  uncovered: "uncovered",
  /** The same fstab without the files that only the working tree has, which a build may need as tools. */
  buildMounts: "build-fstab",
  /** Gets a line for each build, which is "true" if the build has had that cover. */
  builds: "builds",
} as const;
const HOOKED = /^(node|python[\d.]*)$/;

const [folder, log] = [process.env[WATCHING.folder], process.env[WATCHING.log]];
const noted = new Set<string>();

/** Returns `path`, which is a file or a folder of this machine. */
export function used(path: string): string {
  if (folder && log && `${path}${sep}`.startsWith(folder + sep) && !noted.has(path)) {
    noted.add(path);
    appendFileSync(log, `${path}\n`);
  }
  return path;
}

/** Notes each path in an argument, a line of shell code or a list of folders. */
export function usedIn(text: string): void {
  if (!folder) return;
  for (const rest of text.split(folder).slice(1)) used(folder + rest.split(/[\s"':;,]/, 1)[0]);
}

/** The variables that make the interpreters of a process load their hooks. `own` are the variables of its node. */
export function hookVariables(
  own: NodeJS.ProcessEnv,
  mayPreload: boolean,
  hooks: string | undefined = process.env[WATCHING.hooks],
): { [name: string]: string } {
  if (!hooks) return {};
  const { NODE_OPTIONS = "", PYTHONPATH } = { ...process.env, ...own };
  return {
    ...(mayPreload && {
      NODE_OPTIONS: `--require ${JSON.stringify(join(hooks, HOOKS.node))} ${NODE_OPTIONS}`.trim(),
    }),
    ...(existsSync(join(hooks, HOOKS.python)) && {
      PYTHONPATH: [hooks, PYTHONPATH].filter(Boolean).join(delimiter),
    }),
  };
}

/** The commands that cover the working tree in a node's own namespace of mounts. There are none outside a comparison. */
export function coverCommands(): readonly (readonly string[])[] {
  const table = join(process.env[WATCHING.hooks] ?? "", COVER.mounts);
  return folder && existsSync(table) ? [["mount", "-n", "--all", "--fstab", table]] : [];
}

/** Notes that the `coverCommands` could not be run for the node that has these commands. */
export function uncovered(commands: readonly (readonly string[])[]): void {
  const names = commands.map(([program = ""]) => basename(program)).filter((name) => !HOOKED.test(name));
  const file = join(process.env[WATCHING.hooks] ?? "", COVER.uncovered);
  if (coverCommands().length > 0) for (const name of names) appendFileSync(file, `${name}\n`);
}
