/** How a night tests an earlier finding again, and what it says of an open finding that it could not test. */

import type { PlanInput } from "../../../../core/plan.ts";
import type { Acceptance } from "../../../findings/accepted.ts";
import type { TrackedFinding } from "../../../findings/finding.ts";
import { isSubset } from "../../../findings/pattern.ts";
import type { FindingRecord } from "../../../findings/records.ts";
import { hasLapsed } from "../../../findings/regression.ts";
import { hasSettingsOf } from "../../../findings/review.ts";
import { settingsOf } from "../../../findings/settings.ts";
import type { Cell } from "../suite.ts";
import { seenOf } from "./open-findings.ts";

/** A cell with its plan as the user wrote it. */
export type Written = Cell & { readonly given: PlanInput };

/**
 * The cell whose settings a stored plan is run with: one that has shown the finding, or has its settings, or has those
 * and more.
 */
export function homeOf(
  record: FindingRecord,
  before: readonly string[] | undefined,
  cells: readonly Written[],
): Written | undefined {
  const {
    plans: [stored],
    patterns,
  } = record;
  const fitting = cells
    .filter(({ plan: { workload } }) => !workload || !stored || workload === stored.workload)
    .sort((a, b) => settingsOf(a.given).length - settingsOf(b.given).length);
  return (
    fitting.find(({ id }) => before?.includes(id)) ??
    fitting.find(({ given }) => hasSettingsOf(record, given)) ??
    fitting.find(({ given }) => patterns.some(({ settings }) => isSubset(settings, settingsOf(given))))
  );
}

/** Why none of the suite's `cells` is the home of a finding that the cells `before` have shown. */
export function whyHomeless(before: readonly string[] | undefined, cells: readonly Cell[]): string {
  return cells.some(({ id, impossible }) => impossible && before?.includes(id))
    ? "the test that found it cannot run here"
    : "no test of the suite has its settings any more";
}

export function untested(
  record: FindingRecord,
  why: string,
  accepted: readonly Acceptance[],
): TrackedFinding {
  const { id, headline, patterns } = record;
  const entry = accepted.find((each) => each.id === id && !hasLapsed(each, record));
  return {
    ...{ id, state: "unconfirmed", signature: patterns[0]?.signature ?? "", headline, patterns, why },
    ...{ needs: "", isProven: false, seen: seenOf(record), fails: false },
    ...(entry && { accepted: entry.reason }),
  };
}
