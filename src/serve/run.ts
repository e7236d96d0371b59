/** Collects what the page of one run shows. */

import { join } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import type { RunDetails } from "../../reports/serve/run.ts";
import { REPORT } from "../store/night-reports.ts";
import { StoredResult } from "../store/run-directory.ts";
import { filesOf, readPart } from "../store/run-files.ts";
import { begun, type ListedRun, type RunList } from "../store/run-list.ts";
import { parseJson, parseStored } from "../store/stored-json.ts";
import { ORIGINAL, ORIGINAL_TITLE, originalOf } from "../store/stored-page.ts";
import { runNames } from "./run-names.ts";
import { rowOf } from "./runs.ts";

/** The size limit for a plan or a result. A longer one is truncated, and then fails to parse. */
const MOST_BYTES = 1 << 26;
/** How many other runs are offered for a comparison. */
const OTHERS = 30;

export async function detailsOf(
  run: ListedRun,
  runs: RunList,
): Promise<Omit<RunDetails, "repeat" | "replays">> {
  const directory = join(runs.store, run.workload, run.name);
  const textOf = (file: string): string | undefined =>
    readPart(join(directory, file), 0, MOST_BYTES)?.toString();
  const nameOf = runNames(runs.store);
  const [row, original, files] = [rowOf(run, nameOf), runs.originalOf(run), await filesOf(directory)];
  const links = {
    Journal: files.some(({ path }) => path === "history.jsonl") && `${row.href}text/history.jsonl`,
    "The run before shrinking": original && rowOf(original, nameOf).href,
    [ORIGINAL_TITLE]: originalOf(join(directory, REPORT)) && row.href + ORIGINAL,
    "Download all as zip": `${row.href}${encodeURIComponent(run.name)}.zip`,
  };
  return {
    run: row,
    plan: textOf("plan.json") ?? "",
    result: resultIn(textOf("result.json")),
    files,
    links: Object.entries(links).flatMap(([text, href]) => (href ? { text, href } : [])),
    others: othersThan(run, runs).map((other) => ({
      name: other.name,
      text: `${nameOf(other).title}, ${begun(other.name)}, seed ${other.seed}, ${other.state}`,
    })),
  };
}

function resultIn(text: string | undefined): RunDetails["result"] {
  if (text === undefined) return undefined;
  try {
    return parseStored(StoredResult, parseJson(text, "result.json"), "result.json");
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}

/** The newest others of the same workload. */
function othersThan({ workload, name }: ListedRun, runs: RunList): readonly ListedRun[] {
  const others: ListedRun[] = [];
  for (const other of runs.newest(workload)) {
    if (other.name !== name && other.state !== "unfinished") others.push(other);
    if (others.length === OTHERS) break;
  }
  return others;
}
