/** The parts from which every campaign makes its scope. */

import { groupBy } from "../../core/history/group.ts";
import { mergeAssertions, unmetAssertions } from "../../core/result/assertions/summary.ts";
import type { RunResult } from "../../core/result.ts";
import {
  type Omission,
  type Omissions,
  reasonAgainstPass,
  requiredIn,
  type Scope,
} from "../../core/scope.ts";
import { counted } from "../../reports/html/format.ts";

/** The reason of a campaign that found nothing before it was interrupted. */
export const INTERRUPTED = "interrupted before the end";

/** The remedy for whatever a longer campaign would have tested. */
export const MORE_TIME = "Allow more time with a larger `--budget`.";
export const MORE_TRIALS = "Allow more runs with a larger `--trials`.";

/** The reason for the cases that a hunt has listed and not run. */
export const HUNT_ENDED = "the hunt ended before it got to them";

/** The scope of a campaign that has run all of its trials, so that more time would not help. */
export function withMoreTrials(scope: Scope): Scope {
  const notTried = scope.notTried.map((each) =>
    each.remedy === MORE_TIME ? { ...each, remedy: MORE_TRIALS } : each,
  );
  return { ...scope, notTried };
}

/** The reason and the remedy for whatever `explore` leaves to a hunt. */
export const ONLY_SMALL_CASES = "explore runs only a fixed set of small cases";
export const RUN_A_HUNT = "Run `npx faultline hunt` to search further.";

interface Recorded {
  readonly validity: string;
  /** Missing if the trial is broken. */
  readonly scope?: Scope | undefined;
}

/** A trial without a verdict adds nothing to what was checked. */
export function scopeOfTrial({ validity, scope }: Recorded): Partial<Scope> {
  if (validity === "broken" || scope === undefined) return {};
  return validity === "unknown" ? { ...scope, checked: [] } : scope;
}

/** Keeps the omissions of one workload or cell apart, since another may have checked something of the same name. */
export function within(name: string, scope: Scope, kinds: readonly Omission["kind"][]): Scope {
  // The kind "checker" also stands for a guarantee, or for a situation that a checker has not met.
  const nounOf = ({ kind }: Omission): string => (kind === "checker" ? "" : `the ${kind} `);
  const named = (each: Omission): Omission =>
    kinds.includes(each.kind) ? { ...each, what: `${nounOf(each)}"${each.what}" in ${name}` } : each;
  return { ...scope, notCompared: scope.notCompared.map(named), notTried: scope.notTried.map(named) };
}

/**
 * Says in which of these named parts of a campaign an omission arose, if it `isNamed` and not all parts have it. Another
 * part then cannot make up for the omission either.
 */
export function located(
  parts: readonly (readonly [name: string, scope: Scope])[],
  isNamed: (omission: Omission) => boolean,
): Scope[] {
  const keyOf = ({ what, why }: Omission): string => `${why}\n${what}`;
  const alike = groupBy(
    parts.flatMap(([, { notCompared, notTried }]) => [...notCompared, ...notTried]),
    keyOf,
  );
  return parts.map(([name, scope]) => {
    const named = (each: Omission): Omission =>
      isNamed(each) && alike.get(keyOf(each))?.length !== parts.length
        ? { ...each, what: `${each.what} in ${name}` }
        : each;
    return { ...scope, notCompared: scope.notCompared.map(named), notTried: scope.notTried.map(named) };
  });
}

/** Why these runs do not pass together, if one of them has left out something that a pass requires. */
export function whyIncomplete(
  runs: readonly { readonly scope?: Omissions | undefined }[],
): string | undefined {
  const [first] = runs.flatMap(({ scope }) => requiredIn(scope));
  return first && reasonAgainstPass(first);
}

/** The same reason and remedy for each name. */
export function omitted(names: readonly string[], why: string, remedy?: string): Omission[] {
  return names.map((what) => ({ what, why, ...(remedy !== undefined && { remedy }) }));
}

/** "3 runs"; nothing for none. */
export function amount(count: number, noun: string): string[] {
  return count > 0 ? [counted(count, noun)] : [];
}

/** The trials, seeds or runs that say nothing about the system. `detail` is the reason of one that is unknown. */
export function undecided(noun: string, unknown: number, broken = 0, detail?: string): Omission[] {
  return [
    ...omitted(amount(unknown, noun), "ended without a verdict").map((each) => ({
      ...each,
      ...(detail && { detail }),
    })),
    ...omitted(amount(broken, noun), "could not be run"),
  ];
}

const ENDS = {
  budget: ["the time ran out", MORE_TIME],
  trials: ["the limit on runs was reached", MORE_TRIALS],
  finding: [
    "testing stopped at the first run that was not valid",
    "Add `--keep-going` to continue after a failure.",
  ],
  interruption: ["interrupted", undefined],
} as const;

/** What has ended a campaign early. */
export type End = keyof typeof ENDS;

/** What was planned and did not run. */
export function cutShort(names: readonly string[], end: End): Omission[] {
  const [why, remedy] = ENDS[end];
  return omitted(names, why, remedy);
}

/** The assertions that none of these runs satisfied. */
export function unmet(runs: readonly Pick<RunResult, "assertions">[]): Omission[] {
  return unmetAssertions(mergeAssertions(runs.map(({ assertions }) => assertions))).map((each) => ({
    what: `${each.kind}(${JSON.stringify(each.message)})`,
    why: each.failed > 0 ? "this assertion was never true" : "no run reached this assertion",
  }));
}
