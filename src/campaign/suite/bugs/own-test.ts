/** The settings with which a suite runs the script of a bug, and the tests that may tolerate the bug. */

import { isFile } from "../../../../cluster/files.ts";
import { merged } from "../../../../core/plan/layers.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { listed } from "../../../../reports/html/format.ts";
import { isSubset } from "../../../findings/pattern.ts";
import { type FindingRecord, reproducersIn } from "../../../findings/records.ts";
import { isCondition, isOfSystem, pathOf, planWith, settingsOf } from "../../../findings/settings.ts";
import { isNamed } from "../../../findings/violation.ts";
import { layered } from "../../../settings/spellings.ts";
import type { Cell, Suite } from "../suite.ts";

/** A cell with its plan as the user wrote it. */
export type Written = Cell & { readonly given: PlanInput };

export interface Tests {
  readonly suite: Suite;
  readonly file: string | undefined;
  /** The tests of the bug's system. */
  readonly cells: readonly Written[];
  /** The values of the flags `--set`. */
  readonly assignments: readonly string[];
}

export interface ScriptSettings {
  /** The test that has found the bug, if the suite has it. */
  readonly own: Written | undefined;
  readonly given: PlanInput;
  /** Names the options that the script keeps although that test does not give them, if there are any. */
  readonly kept: string | undefined;
}

/**
 * A script gets the settings of its own test, or else those of `base` and `--set`. Deleting that test is no fix, so its
 * script keeps its other settings, as that of a saved run does, except for a planted bug. Nor is it a fix to move an option
 * or a planted bug to another test. An option that only a flag or another suite has set is not tonight's to test.
 */
export function scriptSettings(record: FindingRecord, tests: Tests): ScriptSettings {
  const { system, backend: place, patterns, suite, by } = record;
  const { cells, file } = tests;
  const isOfSuite = suite !== undefined && (suite.file === file || !isFile(suite.file));
  const own = cells.find((cell) => isOfSuite && cell.id === suite.cell && hasWorkloadOf(cell, record));
  const seen = patterns[0]?.settings ?? [];
  const isOrphan = own === undefined && (isOfSuite ? suite.set.length === 0 : by === "run");
  const lasting = isOrphan ? seen.filter((each) => pathOf(each) !== "bug") : [];
  // Under another workload, the failure that a test expects has another name.
  const expects = (cell: Written): boolean =>
    cell.known.some((name) => !hasWorkloadOf(cell, record) || patterns.some((its) => isNamed(its, name)));
  const holderOf = (setting: string): Written | undefined =>
    cells.find((cell) => !expects(cell) && settingsOf(cell.given).includes(setting));
  const options = settingsOf(planWith(seen, (field) => !isCondition(field)));
  const now = own && placeOf(own) === place ? own.given : lentBy(record, own, tests);
  const given = merged(merged(planWith(lasting), now), planWith(options.filter(holderOf)));
  const kept = options
    .filter((each) => settingsOf(given).includes(each) && !settingsOf(now).includes(each))
    .map((each) => (holderOf(each) ? `${each} (as in the test "${holderOf(each)?.id}")` : each));
  return { own, given: { system, ...given }, kept: kept.length > 0 ? listed(kept) : undefined };
}

/** What the script can take from its `own` test on another backend, or else from `base` and `--set`. */
function lentBy(record: FindingRecord, own: Written | undefined, tests: Tests): PlanInput {
  const { backend: place } = record;
  const { suite, cells, assignments } = tests;
  const base = settingsOf(layered([suite.base]) as PlanInput);
  const isForAll = (setting: string): boolean =>
    base.includes(setting) || assignments.some((each) => pathOf(each) === pathOf(setting));
  const plans = (own ? [own] : cells).map((cell): PlanInput => {
    // The conditions of one backend may mean nothing to another, and likewise the options of a workload.
    const fits = (field: string): boolean =>
      isOfSystem(field) || (isCondition(field) ? placeOf(cell) === place : hasWorkloadOf(cell, record));
    const settings = settingsOf(cell.given).filter((each) => own || isForAll(each));
    const ofBackend: unknown = Object(cell.given)[place];
    return { ...planWith(settings, fits), ...(ofBackend !== undefined && { [place]: ofBackend }) };
  });
  return plans.reduce((all, each) => merged(all, each), { place });
}

/** `kept` is that of `scriptSettings`, and `retire` is the command that retires the bug. */
export function keptInWords(kept: string, retire: string): string {
  return `the script keeps ${kept}. If your fix changes that, give the new value in the suite's base or with --set. If the bug no longer matters, run ${retire}`;
}

/** Whether a test has the workload and the faults of the bug's script. A test that names no faults may draw any. */
export function mayShow(cell: Cell, record: FindingRecord): boolean {
  const { faults } = cell.plan;
  const needed = [reproducersIn(record)[0]?.plan.faults ?? []].flat().map(String);
  return hasWorkloadOf(cell, record) && (faults === undefined || isSubset(needed, faults));
}

function hasWorkloadOf({ plan: { workload } }: Cell, { plans }: FindingRecord): boolean {
  return !workload || !plans[0] || workload === plans[0].workload;
}

function placeOf({ plan }: Cell): string {
  return plan.place ?? "simulated";
}
