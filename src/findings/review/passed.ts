/** A finding is back only if its script has passed on the line of commits on which it now fails. */
import type { Project } from "../../project/config.ts";
import { type Commit, commitOf } from "../../store/commit.ts";
import { descendsFrom, isOfOtherBranch } from "../ancestry.ts";
import type { FindingRecord } from "../records.ts";
import type { Scope } from "./scope.ts";

/** Whether the record's pass belongs to another branch, to changes that were not committed, or to code without a fix. */
export function hasPassedElsewhere({ passed }: FindingRecord, scope: Scope, project: Project): boolean {
  if (passed === undefined) return false;
  return !passed.commit || !descendsFrom(testedCommit(scope, project), passed.commit, project);
}

/** The pass to keep once the script has passed again. The oldest pass of this branch speaks for the most commits. */
export function passToKeep(record: FindingRecord, scope: Scope, project: Project): FindingRecord["passed"] {
  if (record.passed && !hasPassedElsewhere(record, scope, project)) return record.passed;
  const commit = testedCommit(scope, project);
  const { started } = scope;
  // A branch that has never had the bug has not fixed it.
  if (record.failedAt && isOfOtherBranch({ hash: record.failedAt }, commit))
    return record.passed ?? { started };
  return commit && { started, commit };
}

/** Only a suite records its commit. */
function testedCommit({ commit }: Scope, project: Project): Commit | undefined {
  return commit ?? commitOf(project, { files: {} });
}
