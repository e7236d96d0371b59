/** The view of a bug that the store keeps. Its dates and counts are labels, which decide no verdict. */

import type { Project } from "../../project/config.ts";
import { clustersOf } from "../backends/clusters.ts";
import type { Bug, Reduction } from "../finding.ts";
import { limitsOf } from "../found-by.ts";
import { isSubset, type Pattern } from "../pattern.ts";
import type { FindingRecord } from "../records.ts";
import { definitionOf } from "../set/definition.ts";
import { hashOf } from "../settings.ts";
import { type Severity, widened } from "../severity.ts";
import { trialsOf } from "../sightings.ts";
import type { Kept } from "./kept.ts";
import { hasPassedElsewhere, passToKeep } from "./passed.ts";
import type { Scope } from "./scope.ts";

/** `severity` is that of this campaign's failures. */
export function nextRecord(
  { cases, patterns, reduction, record, passes, failing, retest, presence }: Bug,
  { id, headline, plans, experiments, needless, reproducers }: Pick<FindingRecord, "id" | "headline"> & Kept,
  severity: Severity,
  scope: Scope,
  project: Project,
): FindingRecord {
  const { system, place: backend, started, commit, command, suiteOf, lengthOf } = scope;
  const closes = typeof retest === "object" && retest.closes;
  if (record !== undefined && cases.length === 0 && failing === undefined) {
    const checked = presence?.runs ? started : record.checked;
    if (!passes) return { ...record, checked, misses: record.misses + 1 };
    const hasPassed = closes && presence?.counted !== 0;
    if (!hasPassed) return { ...record, checked };
    return { ...record, checked, gone: record.gone ?? started, passed: passToKeep(record, scope, project) };
  }
  // A finding that comes back after it was gone counts its sightings anew.
  const open = record?.gone === undefined || hasPassedElsewhere(record, scope, project) ? record : undefined;
  // A campaign that is resumed may yet see what it had found gone.
  const isBack = !open && record?.gone !== undefined && record.gone < started && record.campaigns > 0;
  const isCounted = open?.last === started;
  const [trial] = trialsOf(cases);
  const foundBy = cases[0] && {
    ...((trial !== undefined && lengthOf?.(trial)) || { cases: 0, trials: 0 }),
    limits: { ...limitsOf(cases[0].given) },
  };
  return {
    id,
    system,
    definedIn: definitionOf(system, project),
    backend,
    clusters: (cases[0] && clustersOf(system, backend, project)) ?? record?.clusters,
    headline,
    patterns,
    isProven: reduction === undefined ? open?.isProven === true : proves(reduction, patterns),
    needless: plans === undefined ? record?.needless : needless,
    plans: plans?.map((plan) => ({ ...plan })) ?? record?.plans ?? [],
    reproducers: reproducers ?? record?.reproducers,
    // The limits belong to the plans, so both come from one search.
    foundBy: plans === undefined ? (record?.foundBy ?? foundBy) : (foundBy ?? record?.foundBy),
    suite: (trial === undefined ? undefined : suiteOf?.(trial)) ?? record?.suite,
    severity: widened(open?.severity, severity),
    isSaved: record?.isSaved,
    bisection: open?.bisection,
    experiments: plans === undefined ? record?.experiments : experiments,
    given: cases[0] ? hashOf(cases[0].given) : (record?.given ?? 0),
    by: open?.by === "suite" || cases[0] === undefined ? record?.by : command,
    failedAt: commit?.isDirty === false ? commit.hash : record?.failedAt,
    first: open?.first || started,
    last: started,
    campaigns: (open?.campaigns ?? 0) + (isCounted ? 0 : 1),
    trials: (open?.trials ?? 0) + (isCounted ? 0 : trialsOf(cases).length),
    misses: 0,
    lapsed: record?.lapsed,
    passed: record?.passed?.started === started ? undefined : record?.passed,
    wasGone: isBack ? record.gone : open?.wasGone,
  };
}

/** A run that needs fewer faults than a pattern names does not prove that pattern. */
function proves({ isProven, shows: [{ traits }] }: Reduction, [first]: readonly Pattern[]): boolean {
  return isProven && isSubset(first?.faults ?? [], traits.faults);
}
