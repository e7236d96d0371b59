/** The scope of an exploration: the cases that were checked, and what it masked or left out. */

import { SERIAL } from "../../../checkers/serial/serial-runs.ts";
import { groupBy } from "../../../core/history/group.ts";
import { isOutside } from "../../../core/plan/case.ts";
import { type Checked, mergeScopes, type Omission, routine, type Scope } from "../../../core/scope.ts";
import { learnFrom, masked } from "../../../core/secrets/masking.ts";
import { counted } from "../../../reports/html/format.ts";
import { givenSecrets } from "../../store/masks.ts";
import { amount, cutShort, type End, omitted, scopeOfTrial } from "../scope.ts";
import type { Explorer, Finished } from "./explorer.ts";
import { notComparedBy, notTriedBy } from "./omissions.ts";

type Explored = Pick<Explorer, "subjects" | "finished" | "open" | "spared">;

/** A pass counts only if its fault took effect, and serial runs or a property had something to check. */
export function isChecked({ job, result }: Finished): boolean {
  if (result.validity !== "valid") return result.validity === "invalid";
  const deciding = [SERIAL, ...job.subject.properties];
  return (
    result.isHit &&
    (result.verdicts ?? []).some(
      ({ checker, validity, checked }) => deciding.includes(checker) && validity === "valid" && checked > 0,
    )
  );
}

export function scopeOfExplorer(explorer: Explored, end: End = "budget"): Scope {
  const { finished, open, spared } = explorer;
  const scope = mergeScopes([
    { notCompared: notComparedBy(explorer) },
    {
      notTried: [
        ...cutShort(
          amount(open.size, "case").map((cases) => `at least ${cases}`),
          end,
        ),
        ...notTriedBy(explorer, end),
      ],
    },
    scopeOfCases(finished),
    {
      notTried: routine(omitted(spared, "the system does not list these faults", "Name them in `--faults`.")),
    },
  ]);
  // Arguments and errors come from the profiles, which no run has masked.
  const secrets = givenSecrets(explorer.subjects[0]?.base ?? {});
  learnFrom(scope, secrets);
  return masked(scope, secrets);
}

/** What the runs themselves say, without the bounds of exploring. */
export function scopeOfCases(finished: readonly Finished[]): Scope {
  const cases = finished.filter(({ job, result }) => job.event !== undefined || result.validity === "broken");
  const checked = cases.filter(isChecked);
  const tally = (kind: Checked["kind"], name: (each: Finished) => string): Checked[] =>
    [...groupBy(checked, name)].map(([what, { length }]) => ({ kind, what, count: length }));
  return mergeScopes([
    {
      checked: [
        ...tally("case", ({ job }) => (isOutside(job) ? `events in ${job.f}` : (job.event ?? ""))),
        ...tally("operation", ({ job }) => job.f).filter(({ what }) => !isOutside({ f: what })),
      ],
    },
    uncheckedAmong(cases.filter((each) => !isChecked(each))),
    { notCompared: uncomparedAmong(cases) },
    ...finished.map(shareOf),
  ]);
}

/** A case has few operations and one fault, so only its checkers and its masks speak for the whole. */
function shareOf(each: Finished): Partial<Scope> {
  const { checked = [], notCompared = [], notTried = [] } = scopeOfTrial(each.result);
  const isCase = each.job.event !== undefined;
  return {
    checked: checked.filter(({ kind }) => kind === "checker" && isCase && isChecked(each)),
    notCompared: notCompared.filter(({ kind }) => kind === undefined || (kind === "checker" && isCase)),
    notTried: notTried.filter(({ kind }) => kind === undefined),
  };
}

/** A case that breaks a property is not compared, so an accepted finding could hide a difference in it. */
function uncomparedAmong(cases: readonly Finished[]): Omission[] {
  const skipped = cases.filter(
    ({ job, result }) =>
      job.subject.compares &&
      result.validity === "invalid" &&
      !result.verdicts?.some(({ checker }) => checker === SERIAL),
  );
  return omitted(
    [...groupBy(skipped, ({ job }) => job.f)].map(([f, all]) => `${counted(all.length, "case")} of ${f}`),
    "another failure came first, so the results were not compared with running the requests one at a time",
  );
}

function uncheckedAmong(cases: readonly Finished[]): Partial<Scope> {
  const those = (why: string, holds: (result: Finished["result"]) => boolean): Omission[] =>
    [
      ...groupBy(
        cases.filter(({ result }) => holds(result)),
        ({ job }) => job.f,
      ),
    ].map(([f, all]) => {
      const result = all[0]?.result;
      const what = `${counted(all.length, "case")}${f && ` of ${f}`}`;
      return { what, why, ...(result && result.validity !== "valid" && { detail: result.summary }) };
    });
  return {
    notCompared: [
      ...those("ended without a verdict", ({ validity }) => validity !== "valid"),
      ...those(
        "there was no result to compare, and no property checked anything",
        (result) => result.validity === "valid" && result.isHit,
      ),
    ],
    notTried: those(
      "the service did not repeat the call that the fault was meant to hit",
      (result) => result.validity === "valid" && !result.isHit,
    ),
  };
}
