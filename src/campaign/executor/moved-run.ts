/** Imports a run that a worker or a shard made in another store. */
import { copyFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { slashed } from "../../../cluster/files.ts";
import type { Project } from "../../project/config.ts";
import { workloadOf } from "../../registry.ts";
import { storeReport } from "../../run/run-report.ts";
import { makeDirectory, RunDirectory } from "../../store/run-directory.ts";
import { filesOf } from "../../store/run-files.ts";

/** The fields by which a result refers to a stored run. */
export interface RunNames {
  readonly path: string;
  readonly repeat: string;
}

export interface Move {
  readonly from: RunNames;
  readonly to: RunNames;
}

/** Copies the regular files of the run at `source`, and renders its report again: a page from elsewhere may hold any script. */
export async function adoptRun(
  source: string,
  from: RunNames,
  { store, project }: { readonly store: string; readonly project: Project },
  repeatOf = ({ path }: RunDirectory): string => from.repeat.replaceAll(from.path, () => path),
): Promise<Move> {
  const plan = RunDirectory.open(source).plan();
  // The workload names a folder, so it must be a known one.
  workloadOf(plan, project);
  const run = RunDirectory.create(store, plan, new Date());
  for (const { path } of await filesOf(source)) {
    makeDirectory(dirname(join(run.path, path)));
    copyFileSync(join(source, path), join(run.path, path));
  }
  const repeat = repeatOf(run);
  await storeReport(run, project, { command: repeat });
  return { from, to: { path: run.path, repeat } };
}

/** The value of `json`, with the new names of the runs that moved. */
export function parseMoved<T>(json: string, moves: readonly Move[]): T {
  if (moves.length === 0) return JSON.parse(json);
  return JSON.parse(json, (_, value: unknown) => {
    if (typeof value !== "string") return value;
    for (const { from, to } of moves) {
      if (value === from.repeat) return to.repeat;
      if (value === from.path || slashed(value).startsWith(`${from.path}/`))
        return to.path + value.slice(from.path.length);
    }
    return value;
  });
}
