/** Finds the history that a path stands for: in the directory of a test, or in a store of many. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { allows, statsOf } from "../../cluster/files.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isStandardInput } from "./file-pieces.ts";
import { isRobustnessReport } from "./robustness-report.ts";

/** What the directory of a test may call its history, the most complete first. */
const NAMES = ["history.jsonl", "history.edn", "history.json", "history.csv", "history.txt", "jepsen.log"];

export interface HistoryLocation {
  /** A file, standard input, or a report of etcd's robustness tests. */
  readonly path: string;
  /** The directory of the test, if the path that was given is one or leads to one. */
  readonly directory?: string;
  /** For a store, how many other tests it has. */
  readonly others?: number;
}

/** For a store, finds the test that `latest` points at, or else the newest. Throws UsageError if there is no history. */
export function locateHistory(path: string): HistoryLocation {
  if (isStandardInput(path)) return { path };
  if (!existsSync(path)) throw new UsageError(`${path}: no such file; expected a history or a run directory`);
  if (!isDirectory(path)) return { path };
  const own = historyIn(path);
  if (own !== undefined) return { path: own, directory: path };
  const tests = testsIn(path, 2);
  const latest = join(path, "latest");
  const directory = historyIn(latest) === undefined ? tests.at(-1)?.directory : latest;
  if (directory === undefined)
    throw new UsageError(
      `${path}: not a run directory: it has no ${NAMES.join(", ")}, nor client-1/operations.json as reports of etcd's robustness tests have`,
    );
  return { path: historyIn(directory) as string, directory, others: Math.max(0, tests.length - 1) };
}

function historyIn(directory: string): string | undefined {
  if (!isDirectory(directory)) return undefined;
  if (isRobustnessReport(directory)) return directory;
  const files = NAMES.flatMap((name) => [name, `${name}.gz`])
    .map((name) => join(directory, name))
    .filter((file) => existsSync(file));
  return files.find((file) => statSync(file).size > 0) ?? files[0];
}

/** The directories below that are named after a time, as Jepsen's and ours are, oldest first. Links are not followed. */
function testsIn(store: string, depth: number): { readonly time: string; readonly directory: string }[] {
  return readdirSync(store, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .flatMap(({ name }) => {
      const directory = join(store, name);
      if (/^\d{4}-?\d\d-?\d\d/.test(name))
        return historyIn(directory) === undefined ? [] : [{ time: name.replace(/[-T:]/g, ""), directory }];
      return depth > 1 && isDirectory(directory) ? testsIn(directory, depth - 1) : [];
    })
    .sort((a, b) => (a.time < b.time ? -1 : 1));
}

/** Whether `path` is a directory that can be listed. */
function isDirectory(path: string): boolean {
  return allows(path, "R_OK") && statsOf(path)?.isDirectory() === true;
}
