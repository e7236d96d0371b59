/**
 * Finds what an earlier start by hand has left in a project. A script skips the steps whose results exist, as in
 * `[ -e db ] || create db`, so the definition would lack those steps.
 */
import { spawnSync } from "node:child_process";
import { basename, dirname, join, relative, resolve } from "node:path";
import { isFile, namesIn, statsOf } from "../../../cluster/files.ts";
import { isInside } from "../../../cluster/services/start/project.ts";
import type { ScriptTrace } from "../../../cluster/simulator/linux/script-trace.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Note } from "../application/server.ts";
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

/** An error if a server has found its own data, or else a note on the other paths that the script has tested for. */
export function oldDataIn(trace: ScriptTrace, root: string, script: string): UsageError | Note[] {
  const { data, tested } = leftoversIn(trace, root);
  if (data.length > 0)
    return new UsageError(
      `${script} found the data of an earlier start: ${namedPaths(data)}. With that data, the servers or their start may skip steps that a new cluster needs.
Move the servers' data out of the project, with its folders, and run init again. If the nodes are meant to start with these files, add the files to Git.`,
    );
  const doubt = `${script} found ${namedPaths(tested)}, which Git does not track. If an earlier start has left that behind, steps may be missing: remove it and the definition, and run init again`;
  return tested.length > 0 ? [["unsure", doubt]] : [];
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

/** What Git tracks is meant to be there, and what the script replaces does no harm. The paths are relative. */
function leftoversIn(trace: ScriptTrace, root: string): { data: string[]; tested: string[] } {
  const { commands, events, tested, loaded } = trace;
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
    !HARMLESS.test(relative(root, path)) &&
    !isSource(path) &&
    !(CONFIGURATION.test(path) && named.includes(path)) &&
    !rewritten.includes(path) &&
    !renewed.some((each) => isInside(each, path)) &&
    statsOf(path) !== undefined;
  const written = servers.flatMap(({ writes }) => [...writes]).filter((path) => !HARMLESS.test(path));
  const scanned = written.map(dirname).filter((folder) => folder !== root && loaded.has(folder));
  const data = [
    ...written,
    ...scanned.flatMap((folder) => namesIn(folder).map((name) => join(folder, name))),
  ];
  const shown = (paths: readonly string[]): string[] =>
    [...new Set(paths)].filter(isLeftover).map((path) => relative(root, path));
  return {
    data: shown(data.filter((path) => isFile(path) && (tested.has(path) || loaded.has(path)))),
    // A file that has been read is an input.
    tested: shown([...tested].filter((path) => !(loaded.has(path) && isFile(path)))),
  };
}

/** The files that Git tracks, and their folders. */
function trackedIn(root: string): Set<string> {
  const { stdout } = spawnSync("git", ["ls-files", "-z"], {
    cwd: root,
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  const paths = new Set((stdout ?? "").split("\0").map((path) => join(root, path)));
  for (const path of paths) paths.add(dirname(path));
  return paths;
}
