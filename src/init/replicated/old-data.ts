/**
 * Finds what an earlier start by hand has left in a project. A script skips the steps whose results exist, as in
 * `[ -e db ] || create db`, so the definition would lack those steps. No name tells data from an input of the script, so
 * the script runs again without the paths in doubt: a path is old data if that run makes the path anew, or
 * takes a step that the path has prevented.
 */
import { spawnSync } from "node:child_process";
import { basename, dirname, join, relative, resolve } from "node:path";
import { isFile, namesIn, statsOf } from "../../../cluster/files.ts";
import { isInside } from "../../../cluster/services/start/project.ts";
import type { ScriptTrace } from "../../../cluster/simulator/linux/script-trace.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { filesIn, isSource, type Tree } from "../application/tree.ts";
import { removedBy } from "./script-events.ts";
import { serversAmong } from "./script-nodes.ts";

/** Some servers rewrite the configuration that their command names. */
const CONFIGURATION = /\.(conf|cfg|ini|toml|ya?ml)$/;
/** A server replaces or continues these, and caches hold no data. */
const HARMLESS = /\.(pid|log|lock|sock)$|(^|\/)(node_modules|__pycache__|\.?venv|\.git|\.cache)(\/|$)/;
/** What projects have beside their source code. */
const OF_PROJECT =
  /\.(md|sh|proto|map|tgz|mod|sum)$|(^|\/)(\.(env|git|docker|npm|foreman|goreman).*|Procfile|Dockerfile|Makefile|LICENSE|requirements.*|package(-lock)?\.json|[jt]sconfig.*|faultline-app\d*)$|^\.github\//;
const MOST_NAMED = 8;

/** Undefined if the project has no old data. `traceWithout` runs the script again, and hides these paths from it. */
export async function oldDataError(
  trace: ScriptTrace,
  root: string,
  script: string,
  traceWithout: (paths: readonly string[]) => Promise<ScriptTrace>,
): Promise<UsageError | undefined> {
  const { certain, doubtful } = leftoversIn(trace, root);
  let [old, hidden] = [certain, doubtful];
  while (hidden.length > 0) {
    const fresh = await traceWithout(hidden.map((path) => relative(root, path)));
    const remade = hidden.filter((path) => fresh.changed.has(path));
    // The user, or another script, may have left a file that says that a step is done.
    const marks = hidden.filter((path) => trace.tested.has(path) && !trace.loaded.has(path) && isFile(path));
    old = [...old, ...(remade.length === 0 && hasFurtherSteps(fresh, trace) ? marks : remade)];
    // The script may have ended early for want of an input, before it has come to the other paths.
    const unreached = hidden.filter((path) => ![...fresh.consulted].some((each) => isInside(path, each)));
    hidden = old.length > 0 || unreached.length === hidden.length ? [] : unreached;
  }
  const paths = old
    .filter((path) => !old.some((other) => other !== path && isInside(other, path)))
    .map((path) => relative(root, path));
  if (paths.length === 0) return undefined;
  return new UsageError(
    `${script} found the data of an earlier start: ${namedPaths(paths)}. With that data, the servers or their start may skip steps that a new cluster needs.
Move the servers' data out of the project, with its folders, and run init again. If the nodes are meant to start with these files, add the files to Git.`,
  );
}

/** The files that could be data, as far as their names and Git tell. A project without any needs no run to look for data. */
export function unknownFilesIn({ root, files }: Tree): string[] {
  const hidden = namesIn(root).filter((name) => name.startsWith(".") && !HARMLESS.test(name));
  const tracked = trackedIn(root);
  return [...files, ...hidden.flatMap((name) => filesIn(root, name))].filter(
    (file) =>
      !tracked.has(join(root, file)) &&
      !isSource(file) &&
      [HARMLESS, CONFIGURATION, OF_PROJECT].every((names) => !names.test(file)),
  );
}

export function namedPaths(paths: readonly string[]): string {
  return `${paths.slice(0, MOST_NAMED).join(", ")}${paths.length > MOST_NAMED ? " and more" : ""}`;
}

/** Whether the `fresh` run has started all servers too, and has run a command that the `first` has not. */
function hasFurtherSteps(fresh: ScriptTrace, first: ScriptTrace): boolean {
  const lines = new Set(first.commands.map(({ words }) => words.join(" ")));
  const count = ({ commands }: ScriptTrace): number => commands.filter(({ ports }) => ports.size > 0).length;
  return count(fresh) >= count(first) && fresh.commands.some(({ words }) => !lines.has(words.join(" ")));
}

/**
 * The paths of the project that the run has asked about, and that may be data. A file that a server has both read and
 * written is `certain`. What Git tracks is meant to be there.
 */
function leftoversIn(trace: ScriptTrace, root: string): { certain: string[]; doubtful: string[] } {
  const { commands, events, tested, loaded, consulted, changed } = trace;
  const servers = serversAmong(commands);
  const renewed = commands.filter(({ words }) => basename(words[0] ?? "") === "rm").flatMap(removedBy);
  const rewritten = events.flatMap((event) => ("path" in event && event.offset === 0 ? event.path : []));
  const named = servers.flatMap(({ words, cwd }) =>
    words.map((word) => resolve(cwd, word.replace(/^-.*?=/, ""))),
  );
  const tracked = trackedIn(root);
  const isLeftover = (path: string): boolean =>
    path !== root &&
    isInside(root, path) &&
    !tracked.has(path) &&
    (tested.has(path) || !HARMLESS.test(relative(root, path))) &&
    !(CONFIGURATION.test(path) && named.includes(path)) &&
    !rewritten.includes(path) &&
    !renewed.some((each) => isInside(each, path)) &&
    statsOf(path) !== undefined;
  const written = servers.flatMap(({ writes }) => [...writes]);
  const certain = written.filter(
    (path) => isFile(path) && (tested.has(path) || loaded.has(path)) && isLeftover(path),
  );
  const homes = new Set([...written.map(dirname), ...commands.flatMap(({ folders }) => [...folders])]);
  homes.delete(root);
  // A file that has been read is an input, unless it lies among data, or a shell has first tested whether it exists.
  const isInput = (path: string): boolean =>
    isFile(path) &&
    (isSource(path) ||
      Boolean((statsOf(path)?.mode ?? 0) & 0o100 && loaded.has(path)) ||
      /\.sh$/.test(path) ||
      (loaded.has(path) && !homes.has(dirname(path)) && !tested.has(path) && !changed.has(path)));
  const own = [...consulted].filter((path) => isInside(root, path));
  const inputs = withFolders(own.filter(isInput));
  const listed = [...homes].flatMap((home) =>
    loaded.has(home) ? namesIn(home).map((name) => join(home, name)) : [],
  );
  const doubtful = [...own, ...listed].filter(
    (path) => !inputs.has(path) && !isInput(path) && !certain.includes(path) && isLeftover(path),
  );
  return { certain: [...new Set(certain)], doubtful: [...new Set(doubtful)] };
}

/** The files that Git tracks, and their folders. */
function trackedIn(root: string): Set<string> {
  const { stdout } = spawnSync("git", ["ls-files", "-z"], {
    cwd: root,
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  return withFolders((stdout ?? "").split("\0").map((path) => join(root, path)));
}

function withFolders(paths: readonly string[]): Set<string> {
  const all = new Set(paths);
  for (const path of all) all.add(dirname(path));
  return all;
}
