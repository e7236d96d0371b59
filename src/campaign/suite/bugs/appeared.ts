/** Where `bisect` begins to look for the commit of a finding. A night may have missed the finding, so this proves no commit good. */

import { dirname, resolve } from "node:path";
import { isOfOtherBranch } from "../../../findings/ancestry.ts";
import type { TrackedFinding } from "../../../findings/finding.ts";
import { CampaignFiles } from "../../../store/campaign-files.ts";
import type { Commit } from "../../../store/commit.ts";
import type { SuiteDirectory } from "../directory.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "../output.ts";
import type { SuiteSummary } from "../summary.ts";

/** The directories of all nights of the suite, newest first. */
export function nightsBeside({ path }: SuiteDirectory): readonly CampaignFiles[] {
  return CampaignFiles.below(dirname(resolve(path)));
}

export function withCommits(
  findings: readonly TrackedFinding[],
  tonight: SuiteDirectory,
): readonly TrackedFinding[] {
  if (findings.length === 0) return findings;
  const { commit, started, overrides = [] } = tonight;
  const earlier = nightsBeside(tonight)
    .flatMap((each): SuiteSummary | [] => each.outcome(SUITES) ?? each.outcome(INTERRUPTED_NIGHTS) ?? [])
    .filter((night) => night.started < started)
    .sort((a, b) => Number(a.started < b.started) - Number(a.started > b.started));
  const elsewhere = new Map<string | undefined, boolean>();
  const isElsewhere = (its: Commit | undefined): boolean => {
    if (!elsewhere.has(its?.hash)) elsewhere.set(its?.hash, isOfOtherBranch(its, commit));
    return elsewhere.get(its?.hash) === true;
  };
  return findings.map((finding) => {
    const { id, state, seen, cells } = finding;
    const mentions = earlier
      .flatMap(({ tracked = [] }) => tracked)
      .filter((each) => each.id === id && each.seen.first === seen.first)
      .filter((each) => !isElsewhere(each.appeared?.at));
    // A night that was interrupted, had other flags or another branch, or ran none of the finding's tests says nothing.
    const after = earlier.find(
      (night) =>
        !night.isInterrupted &&
        night.started < seen.first &&
        `${night.overrides ?? overrides}` === `${overrides}` &&
        night.cells.some((cell) => cells?.includes(cell.id) && cell.valid + cell.invalid > 0) &&
        !isElsewhere(night.commit),
    )?.commit;
    const isFirst = mentions.length === 0 && (state === "new" || (finding.fails && seen.first !== started));
    const appeared = isFirst
      ? commit && { ...(after && { after }), at: commit }
      : mentions.find((each) => each.appeared)?.appeared;
    return appeared ? { ...finding, appeared } : finding;
  });
}
