/** What `--set` and `--place` change in plans that come from elsewhere: a suite, a study, a scenario or a planted bug. */

import { unlessThrown } from "../../core/attempt.ts";
import type { PlanInput } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parsePlan } from "../../systems/plan.ts";
import { plansOf as plansOfSuite, type Suite } from "../campaign/suite/suite.ts";
import { plansOf as plansOfStudy, type Study } from "../campaign/tune/study.ts";
import { systemOf } from "../registry.ts";
import { overriddenFields } from "../run/idle-fields.ts";
import { idleFlags } from "../run/idle-flags.ts";
import { FLAG_NAMES, planOf, type Settings } from "../settings/spellings.ts";
import { assignment, type FlagContext } from "./plan.ts";

interface OverridingFlags {
  readonly set?: readonly string[] | undefined;
  readonly place?: string | undefined;
}

type Context = Pick<FlagContext, "project" | "warn">;
type Overrides = Suite["base"];

/** The settings of the flags by their paths, for plans of this `system`. Throws UsageError. */
export function overridesOf(
  { set = [], place }: OverridingFlags,
  system: unknown,
  { project }: Context,
): Overrides {
  const name = system ?? systemOf({}, project).name;
  const own = project.systems.find((each) => each.name === name);
  const assigned = set.map((text) => assignment(text, own)).map(([path, value]) => [fieldOf(path), value]);
  if (assigned.some(([path]) => path === "seed")) throw new UsageError("--set seed: use --seed");
  return { ...(place !== undefined && { place }), ...Object.fromEntries(assigned) };
}

/** The suite with `--set` in every cell. A matrix that varies such a setting keeps only this value. Throws UsageError. */
export function suiteWith(suite: Suite, { set }: OverridingFlags, context: Context): Suite {
  for (const { name, base, vary } of suite.matrices) {
    // The suite's own base may be meant for other matrices.
    const stated = Object.keys({
      ...((suite.base.script !== undefined || suite.matrices.length === 1) && suite.base),
      ...base,
      ...vary,
    });
    const plan =
      (base.script ?? suite.base.script) && unlessThrown(() => parsePlan(planOf([suite.base, base], name)));
    for (const sentence of plan ? overriddenFields(stated, plan) : []) context.warn(`${name}: ${sentence}`);
  }
  if (set === undefined) return suite;
  const paths = new Set<string>();
  const matrices = suite.matrices.map((matrix) => {
    const overrides = overridesOf({ set }, matrix.base.system ?? suite.base.system, context);
    for (const path of Object.keys(overrides)) paths.add(path);
    const vary = Object.entries(matrix.vary).map(([varied, values]) => {
      if (Object.hasOwn(overrides, fieldOf(varied))) return [varied, [overrides[fieldOf(varied)]]];
      refuseOverlap(overrides, varied, `matrix ${matrix.name} varies ${varied}`);
      return [varied, values];
    });
    return { ...matrix, base: overridden(matrix.base, overrides), vary: Object.fromEntries(vary) };
  });
  const changed = { ...suite, matrices };
  warnIfIdle([...paths], plansOfSuite(changed), context);
  return changed;
}

/** The study with the flags in every configuration. Throws UsageError if they set what it compares. */
export function studyWith(study: Study, flags: OverridingFlags, context: Context): Study {
  const overrides = overridesOf(flags, study.base.system, context);
  if (Object.keys(overrides).length === 0) return study;
  for (const compared of Object.values(study.settings).flatMap(Object.keys))
    refuseOverlap(overrides, compared, `study ${study.name} compares values of ${compared}`);
  const changed = { ...study, base: overridden(study.base, overrides) };
  warnIfIdle(Object.keys(overrides), plansOfStudy(changed), context);
  return changed;
}

/** Warns of each path of a `--set` that has no effect on any of the plans. */
export function warnIfIdle(
  paths: readonly string[],
  plans: readonly PlanInput[],
  { project, warn }: Context,
): void {
  for (const path of paths) {
    let sentence: string | undefined;
    const isIdle = (plan: PlanInput): boolean => {
      try {
        [sentence] = idleFlags({}, [path], plan, project);
        return sentence !== undefined;
      } catch (error) {
        // The campaign refuses such a plan, or skips it.
        if (error instanceof UsageError) return false;
        throw error;
      }
    };
    if (plans.every(isIdle) && sentence !== undefined) warn(sentence);
  }
}

/** Within one layer the last path wins, so what an override replaces is left out. */
function overridden(base: Overrides, overrides: Overrides): Overrides {
  const isReplaced = (path: string): boolean => Object.keys(overrides).some((each) => isWithin(path, each));
  return { ...Object.fromEntries(Object.entries(base).filter(([path]) => !isReplaced(path))), ...overrides };
}

function refuseOverlap(overrides: Settings, path: string, reason: string): void {
  const clash = Object.keys(overrides).find((each) => isWithin(path, each) || isWithin(each, path));
  if (clash !== undefined)
    throw new UsageError(
      `${clash === "place" ? "--place" : `--set ${clash}`}: ${reason}; change its file instead`,
    );
}

function isWithin(path: string, group: string): boolean {
  return `${fieldOf(path)}.`.startsWith(`${fieldOf(group)}.`);
}

function fieldOf(path: string): string {
  return FLAG_NAMES.get(path) ?? path;
}
