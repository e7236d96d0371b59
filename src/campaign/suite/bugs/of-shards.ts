/** What a merge takes over from its shards. */
import type { TrackedFinding } from "../../../findings/finding.ts";
import { FindingRecords } from "../../../findings/records.ts";
import { readBugs } from "../../../findings/set/bug-set.ts";
import { bestEffort } from "../../../run/best-effort.ts";
import type { Reviewed, SuiteSummary } from "../summary.ts";

/**
 * A shard shrinks nothing, so the merge reviews its runs anew, under the ids that a whole night would give. The bugs that
 * only these shards have recorded are set aside for that `review`, and stay only if the merge reports them.
 */
export async function withoutDrafts<Night extends SuiteSummary>(
  shards: readonly SuiteSummary[],
  store: string,
  review: () => Promise<Night>,
): Promise<Night> {
  const records = new FindingRecords(store);
  const isOfShard = (time: string): boolean => shards.some(({ started }) => started === time);
  const drafts = readBugs(store).bugs.flatMap(({ stored, saved, acceptance }) =>
    stored && isOfShard(stored.first) && isOfShard(stored.last) && !saved && !acceptance ? stored : [],
  );
  for (const { id } of drafts) records.remove(id);
  let night: Night | undefined;
  try {
    night = await review();
    return night;
  } finally {
    for (const draft of drafts)
      if ((night?.tracked?.some(({ id }) => id === draft.id) ?? true) && !records.ids().includes(draft.id))
        bestEffort(`the record of ${draft.id}`, () => records.write(draft));
  }
}

/**
 * A merge runs the simulated scripts itself, but repeats no real run, and may lack the store of a shard. So a finding
 * that has failed a shard fails the merge, and a script that the merge does not know keeps the result of its shard.
 */
export function withScriptsOfShards<Own extends Reviewed>(own: Own, shards: readonly SuiteSummary[]): Own {
  let { tracked, quiet = [] } = own;
  for (const finding of shards.flatMap((shard) => shard.tracked ?? [])) {
    const isSame = ({ id }: TrackedFinding): boolean => id === finding.id;
    const here = [...tracked, ...quiet].find(isSame);
    if (here?.fails || !(finding.fails || (finding.isUndecided && here === undefined))) continue;
    // The merge has reviewed the same trials, and only it can tell that a real failure is a bug of the simulator.
    const isDraft = finding.trials === undefined ? finding.state === "new" && !here : !finding.excess;
    const standsForIt = ({ patterns, fails, sameAs }: TrackedFinding): boolean =>
      patterns.some(({ signature }) => signature === finding.signature) && (fails || sameAs !== undefined);
    if (isDraft && tracked.some(standsForIt)) continue;
    tracked = [...tracked.filter((each) => !isSame(each)), finding];
    quiet = quiet.filter((each) => !isSame(each));
  }
  return { ...own, tracked, quiet };
}
