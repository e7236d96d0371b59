/** The runs that a shard has kept, on their way into the store of a merge. */
import { realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import { adoptRun, type Move, parseMoved, type RunNames } from "../campaign/executor/moved-run.ts";
import type { CampaignDirectory } from "../store/campaign-directory.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { project } from "./project.ts";

/** `record` of `shard`, with its `runs` in `store`. Throws UsageError if one is missing. */
export async function withRunsIn<T>(
  store: string,
  shard: CampaignDirectory,
  record: T,
  runs: readonly RunNames[],
): Promise<T> {
  const moves: Move[] = [];
  for (const from of runs) {
    // The shard's store may have been moved or renamed since.
    const path = join(shard.store, basename(dirname(from.path)), basename(from.path));
    if (RunDirectory.find(path) === undefined || !isFolderOf(shard.store, path))
      throw new UsageError(
        `${path} is missing, a run of the shard in ${shard.path}; a merge needs the whole store of each shard`,
      );
    moves.push(
      resolve(shard.store) === resolve(store)
        ? { from, to: { path, repeat: from.repeat.replaceAll(from.path, () => path) } }
        : await adoptRun(path, from, { store, project: project() }),
    );
  }
  return parseMoved(JSON.stringify(record), moves);
}

/** Neither `..` nor a link leads out of the store. */
function isFolderOf(store: string, run: string): boolean {
  return dirname(dirname(realpathSync(run))) === realpathSync(store);
}
