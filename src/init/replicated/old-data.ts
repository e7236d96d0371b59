/** Finds what an earlier start by hand has left in a project. */
import { spawnSync } from "node:child_process";
import { statSync } from "node:fs";
import { basename, relative, resolve } from "node:path";
import { isFile } from "../../../cluster/files.ts";
import { isInside } from "../../../cluster/services/start/project.ts";
import type { ScriptTrace } from "../../../cluster/simulator/linux/script-trace.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { removedBy } from "./script-events.ts";
import { serversAmong } from "./script-nodes.ts";

/** Some servers rewrite the configuration that their command names. */
const CONFIGURATION = /\.(conf|cfg|ini|toml|ya?ml)$/;
const MOST_NAMED = 8;

/**
 * A script skips the steps whose results exist, as in `[ -e db ] || create db`, so the definition would lack those steps.
 * Undefined if the project has no old data. A file that Git tracks is meant to be there.
 */
export function oldDataError(trace: ScriptTrace, root: string, script: string): UsageError | undefined {
  const { commands, events, tested, loaded } = trace;
  const renewed = [
    ...commands.filter(({ words }) => basename(words[0] ?? "") === "rm").flatMap(removedBy),
    ...events.flatMap((event) => ("path" in event && event.offset === 0 ? event.path : [])),
  ];
  const isOld = (path: string): boolean =>
    isInside(root, path) && isFile(path) && !renewed.some((each) => isInside(each, path));
  const data = serversAmong(commands).flatMap(({ writes, words, cwd }) =>
    [...writes]
      .filter((path) => tested.has(path) || (loaded.has(path) && !path.endsWith(".pid")))
      .filter((path) => !(CONFIGURATION.test(path) && words.some((word) => resolve(cwd, word) === path))),
  );
  // An empty file that the script only tests for says that a step is done.
  const marks = [...tested].filter((path) => isOld(path) && !loaded.has(path) && statSync(path).size === 0);
  const paths = [...new Set([...data.filter(isOld), ...marks])].map((path) => relative(root, path));
  if (paths.length === 0) return undefined;
  const { stdout } = spawnSync("git", ["ls-files", "-z", "--", ...paths], { cwd: root, encoding: "utf8" });
  const old = paths.filter((path) => !stdout?.split("\0").includes(path));
  if (old.length === 0) return undefined;
  const named = `${old.slice(0, MOST_NAMED).join(", ")}${old.length > MOST_NAMED ? " and more" : ""}`;
  return new UsageError(
    `${script} found the data of an earlier start: ${named}. With that data, the script may skip steps that a new cluster needs.
Move the servers' data out of the project, with its folders, and run init again. If the nodes are meant to start with these files, add the files to Git.`,
  );
}
