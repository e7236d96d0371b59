/** The declarations from which a comparison with a commit gets its verdict. */

import type { Test } from "../campaign/suite/commits/tests.ts";
import { broken, type Declaration, held, notChecked } from "../campaign/suite/declarations.ts";
import type { Suite } from "../campaign/suite/suite.ts";
import type { Assessment } from "../compare/assessment.ts";
import { WATCHED, watchedMetric } from "../metrics/table.ts";

const STEPS = {
  rename: "Give the test its former name, or remove the former test in a change of its own.",
  test: "Run the suite without --against on the side that has the problem, and follow its advice.",
  limit:
    "Raise the test's `timeout` or `duration` if they cut the measurement short, and otherwise name a later commit.",
};

/** `moreRuns` is the sentence that says how to get more seeds. */
export function declarationsOf(
  assessments: readonly Assessment[],
  { maxSlowdown = {} }: Suite,
  moreRuns: string,
  tests: readonly Test[],
): readonly Declaration[] {
  const all = assessments.flatMap(({ subject, row, needs = [] }) => {
    if (subject === undefined) return [];
    if (row?.standing === "worse") return broken(subject, `the working tree is worse in "${row.name}"`);
    const unclear = subject.kind === "test" && tests.find(({ cell }) => cell.id === subject.name)?.doubt;
    if (unclear) return notChecked(subject, unclear, STEPS.rename);
    if (row?.doubt === undefined) return held(subject);
    const { kind } = subject;
    return notChecked(
      subject,
      row.doubt,
      needs.length === 0 && (kind === "test" || kind === "limit") ? STEPS[kind] : moreRuns,
    );
  });
  const unmeasured = WATCHED.filter(
    (name) =>
      maxSlowdown[name] !== undefined && !all.some((each) => each.kind === "limit" && each.name === name),
  );
  return [
    ...all,
    ...unmeasured.map((name) =>
      notChecked(
        { kind: "limit", name },
        `the suite limits the ${watchedMetric(name).noun}, but no test has measured it on both sides`,
        "Add a test whose runs measure that metric, or remove the limit.",
      ),
    ),
  ];
}
