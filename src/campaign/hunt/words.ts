/** The wording of a hunt's results, shared by the terminal, the page and the files for CI. */
import { unmetAssertions } from "../../../core/assertions/summary.ts";
import { counted } from "../../../reports/html/format.ts";
import { tallyOf } from "../../findings/words.ts";
import type { HuntOutcome } from "./conclusion.ts";
import { UNDECLARED } from "./space.ts";
import type { Covered, HuntCoverage, HuntSummary } from "./summary.ts";
import type { UnreachedLines } from "./unreached.ts";

export function trialsIn({ trials }: { readonly trials: { readonly [verdict: string]: number } }): number {
  return Object.values(trials).reduce((sum, count) => sum + count, 0);
}

/** The verdict as a clause, with the `tally` of the findings. */
export function verdictWords(
  { validity, reason = "", findings, trials, rounds = 0 }: HuntSummary,
  tally: string,
): string {
  const other = findings.length > 0 ? "other " : "";
  const checked = trials.valid + trials.invalid;
  const clause = {
    invalid: "",
    valid: `no ${other}violation in ${counted(checked, "checked trial")}${rounds > checked ? ` with ${counted(rounds, "round")}` : ""}`,
    unknown: reason,
    broken: `no ${other}violation was found, but ${counted(trials.broken, "trial")} could not be run`,
  }[validity];
  return [clause, tally].filter((part) => part !== "").join("; ");
}

export function outcomeOf(outcome: HuntOutcome): string {
  return verdictWords(outcome, tallyOf([...outcome.findings, ...outcome.earlier]));
}

/** "3 of 4 faults", for each kind of thing that can be covered. */
export function sharesOf({
  workloads,
  faults,
  pairs,
  functions,
  points,
  assertions,
}: HuntCoverage): string[] {
  const counts = ({ covered, missed }: Covered) => [covered.length, covered.length + missed.length];
  const shares = {
    workloads: counts(workloads),
    faults: counts(faults),
    "workload-fault pairs": [pairs.covered, pairs.of],
    functions: counts(functions),
    "coverage points": counts(points),
    assertions: [assertions.count - assertions.unmet.length, assertions.count],
  };
  return Object.entries(shares).flatMap(([what, [covered, all]]) =>
    all === 0 ? [] : `${covered} of ${all} ${what}`,
  );
}

export interface Gap {
  readonly what: string;
  readonly names: readonly string[];
  /** Whether no hunt of this system and backend could cover it. */
  readonly isLeftOut?: boolean;
}

/** What the verdict does not cover. */
export function gapsOf({
  workloads,
  faults,
  functions,
  points,
  assertions,
  undecided,
  leftOut,
}: HuntCoverage): Gap[] {
  const named = (what: string, names: readonly string[]): Gap[] =>
    names.length === 0 ? [] : [{ what, names }];
  const why = ({ kind, reason }: (typeof leftOut)[number]): string =>
    reason === UNDECLARED ? UNTRIED : `${kind}s left out (${reason})`;
  return [
    ...named("workloads never checked", workloads.missed),
    ...undecided.map(({ workload, reason }) => ({
      what: `workload ${workload} was always unknown: ${reason}`,
      names: [],
    })),
    ...named("faults that never took effect", faults.missed),
    ...named("functions that never succeeded", functions.missed),
    ...named("coverage points never reached", points.missed),
    ...assertions.unmet.map((what) => ({ what, names: [] })),
    ...[...new Set(leftOut.map(why))].map((what) => ({
      what,
      isLeftOut: what !== UNTRIED,
      names: leftOut.filter((each) => why(each) === what).map(({ name }) => name),
    })),
  ];
}

export const UNTRIED = "faults that the system does not declare";

/** Each checker and assertion, with the `gap` of those that showed nothing. */
export function checksOf({ checkers, assertions }: HuntSummary) {
  const unmet = unmetAssertions(assertions);
  return {
    checkers: checkers.map((each) => ({
      ...each,
      gap: each.valid + each.invalid === 0 ? "never decided" : undefined,
    })),
    assertions: assertions.map((each) => ({
      ...each,
      gap: unmet.includes(each) ? `never ${each.failed > 0 ? "true" : "reached"}` : undefined,
    })),
  };
}

const MOST_RANGES = 24;

/** A large application has thousands of ranges, and the first few say nothing. */
export function unreachedWords(ranges: readonly UnreachedLines[]): string[] {
  if (ranges.length <= MOST_RANGES) return ranges.map(rangeOf);
  const files = new Set(ranges.map(({ file }) => file));
  return [`${counted(ranges.length, "place")} in ${counted(files.size, "file")}, which the page lists`];
}

/** "server.mjs:12 to line 15". */
export function rangeOf({ file, line, column, endLine }: UnreachedLines): string {
  return `${file}:${line}${column === undefined ? "" : `:${column}`}${endLine > line ? ` to line ${endLine}` : ""}`;
}
