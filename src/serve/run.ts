/** Collects what the page of one run shows. */

import { join } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import type { RunDetails } from "../../reports/serve/run.ts";
import { queryAddress } from "../../reports/serve/runs.ts";
import { REPORT } from "../store/night-reports.ts";
import { StoredResult } from "../store/run-directory.ts";
import { filesOf, readPart } from "../store/run-files.ts";
import type { ListedRun, RunList } from "../store/run-list.ts";
import { parseJson, parseStored } from "../store/stored-json.ts";
import { ORIGINAL, ORIGINAL_TITLE, originalOf } from "../store/stored-page.ts";
import { runRows } from "./run-names.ts";
import { MOST_BYTES } from "./runs.ts";

export async function detailsOf(
  run: ListedRun,
  runs: RunList,
): Promise<Omit<RunDetails, "repeat" | "replays">> {
  const directory = join(runs.store, run.workload, run.name);
  const textOf = (file: string): string | undefined =>
    readPart(join(directory, file), 0, MOST_BYTES)?.toString();
  const rowOf = runRows(runs.store);
  const [row, original, files] = [rowOf(run), runs.at(run.original), await filesOf(directory)];
  const links = {
    Journal: files.some(({ path }) => path === "history.jsonl") && `${row.href}text/history.jsonl`,
    "The run before shrinking": original && rowOf(original).href,
    "Compare with another run":
      run.state !== "unfinished" && queryAddress("/runs/", { workload: run.workload, compare: row.path }),
    [ORIGINAL_TITLE]: originalOf(join(directory, REPORT)) && row.href + ORIGINAL,
    "Download all as zip": `${row.href}${encodeURIComponent(run.name)}.zip`,
  };
  return {
    run: row,
    plan: textOf("plan.json") ?? "",
    result: resultIn(textOf("result.json")),
    files,
    links: Object.entries(links).flatMap(([text, href]) => (href ? { text, href } : [])),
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
