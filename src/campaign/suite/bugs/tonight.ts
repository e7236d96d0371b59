/** The known bugs that a night has to test: all bugs of its systems, whichever command has found them. */

import type { FindingRecord } from "../../../findings/records.ts";
import type { BugSet, KnownBug } from "../../../findings/set/bug-set.ts";
import { definitionOf, underPresentName } from "../../../findings/set/definition.ts";
import type { Project } from "../../../project/config.ts";
import { systemOf } from "../../../registry.ts";
import type { Cell } from "../suite.ts";

/** `origin` is the suite's file. A bug of a system that has got another name goes by the new name. */
export function bugsOfNight(
  { bugs }: BugSet,
  cells: readonly Cell[],
  origin: string | undefined,
  project: Project,
): readonly KnownBug[] {
  const tests = cells.flatMap(({ id, plan, impossible }) => {
    const system = project.systems.find(({ name }) => name === plan.system)?.name;
    return (system ?? impossible === undefined) ? { id, system: system ?? systemOf(plan, project).name } : [];
  });
  const heirOf = ({ suite }: FindingRecord): string | undefined =>
    origin !== undefined && suite?.file === origin ? heirAmong(tests, suite.cell) : undefined;
  // If it is not clear which system has taken the place of a bug's system, the bug is not checked, and the night says so.
  const isOrphan = ({ record: { system, definedIn }, saved }: KnownBug): boolean =>
    project.systems.every(({ name }) => name !== system) &&
    (definedIn === undefined
      ? saved !== undefined
      : tests.some((test) => definitionOf(test.system, project) === definedIn));
  return bugs
    .map((bug) => ({ ...bug, record: underPresentName(bug.record, project, heirOf(bug.record)) }))
    .filter((bug) => isOrphan(bug) || tests.some(({ system }) => system === bug.record.system));
}

/** The system that has taken the place of a test's former system: that of the same test, or the suite's only system. */
export function heirAmong(
  tests: readonly { readonly id: string; readonly system: string | undefined }[],
  test: string | undefined,
): string | undefined {
  return tests.find(({ id, system }) => id === test || tests.every((each) => each.system === system))?.system;
}
