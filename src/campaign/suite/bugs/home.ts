/** Which test lends its settings to the script of a known bug, and which tests may tolerate the bug. */

import { isDeepStrictEqual } from "node:util";
import { isFile } from "../../../../cluster/files.ts";
import { merged } from "../../../../core/plan/layers.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { listed } from "../../../../reports/html/format.ts";
import { limitsOf } from "../../../findings/found-by.ts";
import { isSubset } from "../../../findings/pattern.ts";
import { type FindingRecord, reproducersIn } from "../../../findings/records.ts";
import { isCondition, isOfSystem, planWith, settingsOf } from "../../../findings/settings.ts";
import { isNamed } from "../../../findings/violation.ts";
import { byPath } from "../../../settings/spellings.ts";
import type { Cell, Suite } from "../suite.ts";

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
  const { patterns, backend, suite, foundBy } = record;
  const seen = patterns[0]?.settings ?? [];
  const ranksOf = (cell: Written): number[] => {
    const { id, plan, given, scenario } = cell;
    const own = settingsOf(given);
    const isFinder = id === suite?.cell;
    return [
      Number((plan.place ?? "simulated") === backend),
      Number(isSubset(seen, own) && (isFinder || scenario === undefined)),
      Number(isFinder),
      Number(scenario === undefined),
      own.filter((each) => seen.includes(each)).length,
      Number(mayShow(cell, record)),
      -own.length,
    ];
  };
  const options = settingsOf(optionsAmong(seen));
  const alike = cells.filter((cell) => hasWorkloadOf(cell, record));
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
    !suite.set.length &&
    !isSubset(options, settingsOf(cell.given)) &&
    !mayBeFinder(cell);
  return alike
    .filter((cell) => !isRival(cell))
    .map((cell) => ({ cell, ranks: ranksOf(cell) }))
    .sort((a, b) => b.ranks.map((rank, i) => rank - (a.ranks[i] ?? 0)).find(Boolean) ?? 0)[0]?.cell;
}

/** Whether a test has the workload and the faults of the bug's script. A test that names no faults may draw any. */
export function mayShow(cell: Cell, record: FindingRecord): boolean {
  const { faults } = cell.plan;
  const needed = [reproducersIn(record)[0]?.plan.faults ?? []].flat().map(String);
  return hasWorkloadOf(cell, record) && (faults === undefined || isSubset(needed, faults));
}

/**
 * The tests that stand in for the one that has found the bug, if tonight's suite has lost that test. Nothing says which of
 * them is that test under a new name, so the bug is tolerated only if all of them list it. `origin` is the suite's file.
 */
export function standInsFor(
  record: FindingRecord,
  cells: readonly Written[],
  origin: string | undefined,
): readonly Written[] | undefined {
  const { suite, patterns } = record;
  if (suite === undefined || (suite.file !== origin && isFile(suite.file))) return undefined;
  if (cells.some(({ id }) => id === suite.cell)) return undefined;
  const able = cells.filter((cell) => mayShow(cell, record));
  const alike = able.filter(({ given }) => isSubset(patterns[0]?.settings ?? [], settingsOf(given)));
  return alike.length > 0 ? alike : able;
}

function hasWorkloadOf({ plan: { workload } }: Cell, { plans }: FindingRecord): boolean {
  return !workload || !plans[0] || workload === plans[0].workload;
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

/** Whether a test of the suite in the file `origin` has found the bug, with the settings that this file declared. */
export function wasDeclaredIn({ by, suite }: FindingRecord, origin: string | undefined): boolean {
  return by === "suite" && suite?.file === origin && !suite?.set.length;
}

/** The settings that a bug keeps from a deleted test. A new value for all tests, in `base` or by `--set`, may be a fix. */
export function keptBy(
  { patterns }: FindingRecord,
  { base }: Suite,
  cells: readonly Written[],
  assignments: readonly string[] = [],
): string[] {
  const general = [...Object.keys(byPath([base])), ...assignments].map((each) => each.split("=")[0]);
  return (patterns[0]?.settings ?? []).filter(
    (setting) => !general.includes(setting.split("=")[0]) || isInAll(setting, cells),
  );
}

/** Says so if a script without a home runs with `kept` options that the `cells` lack. `retirement` retires its bug. */
export function keptInWords(
  record: FindingRecord,
  kept: readonly string[],
  cells: readonly Written[],
  retirement: string,
): string | undefined {
  const options = settingsOf(optionsAmong(kept)).filter((each) => !isInAll(each, cells));
  const isTested = (cell: Written): boolean =>
    hasWorkloadOf(cell, record) && isSubset(options, settingsOf(cell.given));
  if (options.length === 0 || cells.some(isTested)) return undefined;
  return `no test of this suite runs the bug's workload with ${listed(options)}, which the script keeps from the test "${record.suite?.cell}" that found it. If the bug no longer matters, ${retirement}`;
}

function isInAll(setting: string, cells: readonly Written[]): boolean {
  return cells.length > 0 && cells.every(({ given }) => settingsOf(given).includes(setting));
}

/** The planted bug that a finding was seen with. */
export function plantedIn({ patterns }: FindingRecord): string | undefined {
  return planWith(patterns[0]?.settings ?? [], (field) => field === "bug").bug;
}

/**
 * Moving a planted bug to another test is no fix, so the script keeps that bug while any of the `cells` plants it and does
 * not expect to fail. Under another workload, the expected failure has a name of its own.
 */
export function withPlantedBug(
  given: PlanInput,
  record: FindingRecord,
  cells: readonly Written[],
): PlanInput {
  const bug = plantedIn(record);
  const expects = (cell: Written): boolean =>
    cell.known.some(
      (name) => !hasWorkloadOf(cell, record) || record.patterns.some((its) => isNamed(its, name)),
    );
  const isPlanted = bug !== undefined && cells.some((cell) => cell.given.bug === bug && !expects(cell));
  return isPlanted ? { ...given, bug } : given;
}

/** The options of the system and of its clients. A planted bug is not among them. */
function optionsAmong(settings: readonly string[]): PlanInput {
  return planWith(settings, (field) => !isCondition(field) && field !== "bug");
}
