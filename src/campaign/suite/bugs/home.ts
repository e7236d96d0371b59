/** Which test lends its settings to the script of a known bug. Only tonight's suite decides that. */

import { isDeepStrictEqual } from "node:util";
import { merged } from "../../../../core/plan/layers.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { limitsOf } from "../../../findings/found-by.ts";
import { isSubset } from "../../../findings/pattern.ts";
import type { FindingRecord } from "../../../findings/records.ts";
import { isCondition, isOfSystem, planWith, settingsOf } from "../../../findings/settings.ts";
import type { Cell } from "../suite.ts";

/** A cell with its plan as the user wrote it. */
export type Written = Cell & { readonly given: PlanInput };

/**
 * Among the tests with the bug's workload, it is first one that still has the settings that the bug was seen with, so
 * that a fix of another test's settings hides nothing. Then come the test that found the bug, and the most similar one.
 * A test that lacks the bug's options takes the finder's place only if it can be nothing but the finder under a new name.
 *
 * The `cells` are those of the bug's system. If the suite is the one that has found the bug, `all` are all its tests.
 */
export function homeOf(
  record: FindingRecord,
  cells: readonly Written[],
  all?: readonly Pick<Cell, "id">[],
): Written | undefined {
  const { plans, patterns, backend, suite, foundBy } = record;
  const seen = patterns[0]?.settings ?? [];
  const ranksOf = ({ id, plan, given, scenario }: Written): number[] => {
    const own = settingsOf(given);
    const isNamed = id === suite?.cell;
    return [
      Number((plan.place ?? "simulated") === backend),
      Number(isSubset(seen, own) && (isNamed || scenario === undefined)),
      Number(isNamed),
      Number(scenario === undefined),
      own.filter((each) => seen.includes(each)).length,
      -own.length,
    ];
  };
  const options = settingsOf(optionsAmong(seen));
  const alike = cells.filter(
    ({ plan: { workload } }) => !workload || !plans[0] || workload === plans[0].workload,
  );
  const { beside = [] } = suite ?? {};
  const newcomers = alike.filter(({ id }) => id !== suite?.cell && !beside.includes(id));
  // Each neighbour whose name is gone may be one of the newcomers.
  const hasSpareName = newcomers.length > beside.filter((name) => all?.every(({ id }) => id !== name)).length;
  const mayBeFinder = ({ id, given }: Written): boolean =>
    !beside.includes(id) &&
    (id === suite?.cell ||
      all === undefined ||
      (hasSpareName && (!foundBy || isDeepStrictEqual(limitsOf(given).faults, foundBy.limits.faults))));
  const isRival = (cell: Written): boolean =>
    suite !== undefined &&
    !suite.isApproximate &&
    !suite.set.length &&
    !isSubset(options, settingsOf(cell.given)) &&
    !mayBeFinder(cell);
  return alike
    .filter((cell) => !isRival(cell))
    .map((cell) => ({ cell, ranks: ranksOf(cell) }))
    .sort((a, b) => b.ranks.map((rank, i) => rank - (a.ranks[i] ?? 0)).find(Boolean) ?? 0)[0]?.cell;
}

/**
 * The settings for the script of a bug. Without a `home`, they are the system's options that all `cells` share. Deleting a
 * test is no fix, so the settings that are `kept` stay too.
 */
export function settingsFor(
  { system, backend: place }: FindingRecord,
  home: Written | undefined,
  cells: readonly Written[],
  kept: readonly string[],
): PlanInput {
  if (home !== undefined && (home.plan.place ?? "simulated") === place) return home.given;
  // The conditions of one backend may mean nothing to another.
  if (home !== undefined)
    return { ...planWith(settingsOf(home.given), (field) => !isCondition(field)), system, place };
  const [first = [], ...others] = cells.map(({ given }) => settingsOf(given));
  const shared = first.filter((setting) => others.every((each) => each.includes(setting)));
  return { ...merged(planWith(shared, isOfSystem), optionsAmong(kept)), system, place };
}

/** The options of the system and of its clients. A planted bug is not among them. */
function optionsAmong(settings: readonly string[]): PlanInput {
  return planWith(settings, (field) => !isCondition(field) && field !== "bug");
}
