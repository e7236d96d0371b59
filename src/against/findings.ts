/** Explains the bugs that count against the working tree. The rounds shrink nothing, since most failures may be old. */
import { groupBy } from "../../core/history/group.ts";
import type { Round } from "../campaign/suite/commits/side.ts";
import type { Batch } from "../campaign/suite/commits/tests.ts";
import { isSimulated } from "../campaign/suite/suite.ts";
import { shows } from "../compare/bugs.ts";
import { FINDINGS } from "../compare/suites.ts";
import type { TrackedFinding } from "../findings/finding.ts";
import type { Course } from "./course.ts";
import type { Outcome } from "./outcome.ts";

/**
 * `shrink` runs one failing trial of each bug again on B. Only that tells an accepted finding from another bug, so the
 * result also has the signatures that are `accepted`.
 */
export async function explainBugs(
  course: Course,
  shrink: (batches: readonly Batch[], record: (round: Round) => void) => Promise<void>,
): Promise<Pick<Outcome, "tracked" | "undecided"> & { accepted: string[] }> {
  const rowsWith = (accepted?: readonly string[]) =>
    course
      .compare(accepted)
      .sections.flatMap(({ title, differences }) => (title === FINDINGS ? differences : []))
      .filter(({ standing, doubt }) => standing === "worse" || doubt);
  const suspects = rowsWith();
  const examples = suspects
    .flatMap(({ name }) => course.exampleOf(name) ?? [])
    .filter(({ test }) => isSimulated(test.cell));
  const all = [...course.done.b];
  const accepted: string[] = [];
  for (const [, alike] of groupBy(examples, ({ isMeasuring }) => isMeasuring))
    await shrink(
      firstOfEach(alike, ({ test, first }) => `${test.cell.id} ${first}`),
      (round) => {
        all.unshift(round);
        accepted.push(
          ...(round.summary?.findings ?? []).flatMap(({ known, signature }) => (known ? signature : [])),
        );
      },
    );
  const rows = accepted.length > 0 ? rowsWith(accepted) : suspects;
  const findingsOf = ({ name, isNew }: (typeof rows)[number]): TrackedFinding[] => {
    const failing = course.done.b.flatMap(({ trials }) => trials).filter((trial) => shows(trial, name));
    const findings = all.map((round) => findingsBehind(name, round)).find(({ length }) => length > 0) ?? [];
    return findings.map(
      (each): TrackedFinding => ({
        ...each,
        state: isNew ? "new" : "ongoing",
        trials: failing.length,
        cells: [...new Set(failing.map(({ cell }) => cell))],
      }),
    );
  };
  const [tracked = [], undecided = []] = [true, false].map((isWorse) =>
    firstOfEach(rows.filter(({ doubt }) => !doubt === isWorse).flatMap(findingsOf), ({ id }) => id),
  );
  return {
    tracked,
    undecided: undecided.filter(({ fails, id }) => fails && tracked.every((each) => each.id !== id)),
    accepted,
  };
}

function findingsBehind(signature: string, { summary }: Round): readonly TrackedFinding[] {
  const behind = summary?.findings.find((each) => each.signature === signature)?.tracked ?? [];
  return summary?.tracked?.filter(({ id }) => behind.some((each) => each.id === id)) ?? [];
}

function firstOfEach<T>(all: readonly T[], keyOf: (each: T) => string): T[] {
  return [...groupBy(all, keyOf).values()].map(([first]) => first);
}
