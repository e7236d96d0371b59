/** What `--set` and `--place` change in plans that come from elsewhere: a suite, a study, a scenario or a planted bug. */

import type { PlanInput } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { matrixWith, overridden, refuseOverlap } from "../campaign/suite/overrides.ts";
import type { Suite } from "../campaign/suite/suite.ts";
import type { Study } from "../campaign/tune/study.ts";
import { systemOf } from "../registry.ts";
import { idleSettings, layerOfSet } from "../run/idle-settings.ts";
import { byPath, type Settings } from "../settings/spellings.ts";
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
  const layers = set.map((text) => Object.fromEntries([assignment(text, own)]));
  const overrides = byPath([{ place }, ...layers], "--set") as Overrides;
  if ("seed" in overrides) throw new UsageError("--set seed: use --seed");
  return overrides;
}

/** The suite with `--set` in every cell. A matrix that varies such a setting keeps only this value. Throws UsageError. */
export function suiteWith(suite: Suite, { set }: OverridingFlags, context: Context): Suite {
  if (set === undefined) return suite;
  const matrices = suite.matrices.map((matrix) =>
    matrixWith(matrix, overridesOf({ set }, matrix.base.system ?? suite.base.system, context)),
  );
  return { ...suite, matrices };
}

/** The study with the flags in every configuration. Throws UsageError if they set what it compares. */
export function studyWith(study: Study, flags: OverridingFlags, context: Context): Study {
  const overrides = overridesOf(flags, study.base.system, context);
  if (Object.keys(overrides).length === 0) return study;
  for (const compared of Object.values(study.settings).flatMap((each) => Object.keys(byPath([each]))))
    refuseOverlap(overrides, compared, `study ${study.name} compares values of ${compared}`);
  return { ...study, base: overridden(study.base, overrides) };
}

/** Warns of each setting of `--set` that has no effect on the search in any of the plans. */
export function warnIfIdle(
  overrides: Settings,
  plans: readonly PlanInput[],
  { project, warn }: Context,
): void {
  const all = plans.map((plan) => ({ plan, layers: [layerOfSet(overrides)], isSearched: true }));
  for (const warning of idleSettings(all, project)) warn(warning);
}
