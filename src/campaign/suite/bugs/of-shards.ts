/** What a merge takes over from the scripts that its shards have run. */
import type { TrackedFinding } from "../../../findings/finding.ts";
import type { Reviewed, SuiteSummary } from "../summary.ts";

/**
 * A merge runs the simulated scripts itself, but starts no real cluster, and may lack the store of a shard. So a script
 * that has failed in a shard fails the merge, and one that the merge does not know keeps the result of its shard.
 */
export function withScriptsOfShards<Own extends Reviewed>(own: Own, shards: readonly SuiteSummary[]): Own {
  let { tracked, quiet = [] } = own;
  for (const finding of shards.flatMap((shard) => shard.tracked ?? [])) {
    const isSame = ({ id }: TrackedFinding): boolean => id === finding.id;
    const here = [...tracked, ...quiet].find(isSame);
    const isOfScript = finding.trials === undefined && (finding.fails || finding.isUndecided);
    if (!isOfScript || here?.fails || (here !== undefined && !finding.fails)) continue;
    // A shard shrinks nothing, so its new findings are those of the merge under other ids.
    if (
      here === undefined &&
      finding.state === "new" &&
      tracked.some((each) => each.signature === finding.signature && each.fails)
    )
      continue;
    tracked = [...tracked.filter((each) => !isSame(each)), finding];
    quiet = quiet.filter((each) => !isSame(each));
  }
  return { ...own, tracked, quiet };
}
