/** Searches the runs of a store. */

import { setImmediate } from "node:timers/promises";
import type { RunRow, RunSearch } from "../../reports/serve/runs.ts";
import type { Project } from "../project/config.ts";
import { begun, type ListedRun, type RunList, STATES } from "../store/run-list.ts";
import { address } from "./addresses.ts";
import { type NameOf, runNames } from "./run-names.ts";

/** A search filter. A field that is missing or "" matches all runs. */
interface Filter {
  readonly workload?: string;
  readonly verdict?: string;
  readonly system?: string;
  readonly place?: string;
  readonly bug?: string;
  /** Text to find in the headline, the summary, the name, the bug, the test or the study, ignoring case. */
  readonly text?: string;
}
export const FILTERS = ["workload", "verdict", "system", "place", "bug", "text"] as const;

const PER_PAGE = 100;
/** How many runs are read before other requests get a turn. A search may have to read tens of thousands. */
const TURN = 20;

/** `number` counts the pages from 1. */
export async function searchRuns(
  runs: RunList,
  project: Project,
  filter: Filter,
  number: number,
  size = PER_PAGE,
): Promise<RunSearch> {
  const nameOf = runNames(runs.store);
  const isWanted = (run: ListedRun): boolean => matchesFilter(run, filter, nameOf);
  const skipped = (number - 1) * size;
  const shown: ListedRun[] = [];
  const shrunk: ListedRun[] = [];
  let matches = 0;
  let looked = 0;
  for (const run of runs.newest(filter.workload || undefined)) {
    if (++looked % TURN === 0) await setImmediate();
    if (!isWanted(run)) continue;
    if (isBelowOriginal(run, runs, isWanted)) {
      shrunk.push(run);
      continue;
    }
    matches++;
    if (matches > skipped) shown.push(run);
    // One run more than fits shows that there is another page.
    if (shown.length > size) break;
  }
  const rows = shown
    .slice(0, size)
    .flatMap((run) => [run, ...shrunk.filter(({ original }) => original === `${run.workload}/${run.name}`)]);
  const turn = (to: number): string =>
    `/runs/?${new URLSearchParams([...Object.entries(filter), ["page", String(to)]])}`;
  return {
    rows: rows.map((run) => rowOf(run, nameOf)),
    filter: { ...filter },
    menus: {
      workload: runs.workloads(),
      verdict: STATES,
      system: project.systems.map(({ name }) => name),
      place: project.backends.map(({ name }) => name),
    },
    newer: number > 1 ? turn(number - 1) : undefined,
    older: shown.length > size ? turn(number + 1) : undefined,
  };
}

/** A run is shrunk after it was made, so a list that has the original has met the shrunk run by then. */
function isBelowOriginal(run: ListedRun, runs: RunList, isWanted: (run: ListedRun) => boolean): boolean {
  const original = runs.originalOf(run);
  return original?.workload === run.workload && original.original === undefined && isWanted(original);
}

export function rowOf(run: ListedRun, nameOf: NameOf): RunRow {
  return {
    ...run,
    ...nameOf(run),
    href: address("runs", run.workload, run.name, ""),
    began: begun(run.name),
  };
}

function matchesFilter(
  run: ListedRun,
  { verdict, system, place, bug, text }: Filter,
  nameOf: NameOf,
): boolean {
  const names = ({ title, campaign } = nameOf(run)): string[] => [title, campaign?.text ?? ""];
  const has = (wanted: string | undefined, ...where: readonly string[]): boolean =>
    !wanted || where.some((words) => words.toLowerCase().includes(wanted.toLowerCase()));
  return (
    (!verdict || run.state === verdict) &&
    (!system || run.system === system) &&
    (!place || run.place === place) &&
    has(bug, run.bug) &&
    (has(text, run.headline, run.summary, run.name, run.bug) || has(text, ...names()))
  );
}
