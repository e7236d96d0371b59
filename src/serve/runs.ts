/** Searches and sorts the runs of a store. */

import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { unlessThrown } from "../../core/attempt.ts";
import { orderOf } from "../../reports/browser/order.ts";
import { COLUMNS, type RunQuery, type RunRow, type RunSearch } from "../../reports/serve/runs.ts";
import type { Project } from "../project/config.ts";
import { readPart } from "../store/run-files.ts";
import { type ListedRun, type RunList, STATES } from "../store/run-list.ts";
import { runRows } from "./run-names.ts";

const PER_PAGE = 100;
/** How many runs are read before other requests get a turn. A search may have to read tens of thousands. */
const TURN = 20;
/** The size limit for a plan or a result. A longer one is truncated, and then fails to parse. */
export const MOST_BYTES = 1 << 26;

/** `page` counts from 1. */
export async function searchRuns(
  runs: RunList,
  project: Project,
  query: RunQuery,
  page: number,
  size = PER_PAGE,
): Promise<RunSearch> {
  const rowOf = runRows(runs.store);
  const column = COLUMNS.find(({ name }) => name === query.sort);
  const isWanted = (run: ListedRun): boolean => matches(run, query, rowOf, runs.store);
  const found: ListedRun[] = [];
  const shrunk: ListedRun[] = [];
  let looked = 0;
  for (const run of runs.newest(query.workload || undefined)) {
    if (++looked % TURN === 0) await setImmediate();
    if (!isWanted(run)) continue;
    (column === undefined && isBelowOriginal(run, runs, isWanted) ? shrunk : found).push(run);
    // One run more than fits shows that there is another page.
    if (column === undefined && found.length > page * size) break;
  }
  const texts = column && found.map((run) => column.textOf(rowOf(run)));
  const sorted = texts
    ? orderOf(texts, query.order === "descending").map((i) => found[i] as ListedRun)
    : found;
  const compared = runs.at(query.compare);
  return {
    rows: sorted
      .slice((page - 1) * size, page * size)
      .flatMap((run) => [run, ...shrunk.filter(({ original }) => original === `${run.workload}/${run.name}`)])
      .map(rowOf),
    query,
    menus: {
      workload: runs.workloads(),
      verdict: STATES,
      system: project.systems.map(({ name }) => name),
      place: project.backends.map(({ name }) => name),
    },
    page,
    hasMore: found.length > page * size,
    compared: compared && rowOf(compared),
  };
}

/** A run is shrunk after it was made, so a list that has the original has met the shrunk run by then. */
function isBelowOriginal(run: ListedRun, runs: RunList, isWanted: (run: ListedRun) => boolean): boolean {
  const original = runs.at(run.original);
  return original?.workload === run.workload && original.original === undefined && isWanted(original);
}

/** Each word of the text must be a verdict, a setting such as `nodes=3`, or a part of what the list shows or of a fault. */
function matches(
  run: ListedRun,
  { verdict, system, place, text = "" }: RunQuery,
  rowOf: (run: ListedRun) => RunRow,
  store: string,
): boolean {
  if (
    (verdict && run.state !== verdict) ||
    (system && run.system !== system) ||
    (place && run.place !== place)
  )
    return false;
  const words = text.toLowerCase().match(/\S+/g);
  if (words === null) return true;
  const row = rowOf(run);
  const shown = COLUMNS.map(({ textOf }) => textOf(row));
  const all = spaced([...shown, row.path, run.headline, run.summary, ...run.faults].join("\n").toLowerCase());
  return words.every((word) => {
    if (STATES.some((state) => state === word)) return run.state === word;
    const isSetting = /^[a-z][\w.]*=./.test(word);
    return (
      (isSetting && hasSetting(join(store, row.path), word)) || (!isSetting && all.includes(spaced(word)))
    );
  });
}

/** With it, "split-brain" finds "split brain". */
function spaced(text: string): string {
  return text.replaceAll("-", " ");
}

/** `setting` is in lower case, and may leave out the groups before its name. */
function hasSetting(directory: string, setting: string): boolean {
  const within = (value: unknown, path: string): boolean =>
    typeof value === "object" && value !== null
      ? Object.entries(value).some(([name, each]) =>
          within(each, Array.isArray(value) ? path : `${path}.${name}`),
        )
      : `${path}=${value}`.toLowerCase().endsWith(`.${setting}`);
  const plan = readPart(join(directory, "plan.json"), 0, MOST_BYTES);
  return unlessThrown(() => within(JSON.parse(String(plan)), ""), false);
}
