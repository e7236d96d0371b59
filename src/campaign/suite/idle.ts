/** The settings of a suite that have no effect, and the tests that could never run. */
import type { Settings } from "../../../core/plan/layers.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { InvalidSetting, UsageError } from "../../../core/usage-error.ts";
import { ATTACHED } from "../../attached/backend.ts";
import type { Registry } from "../../registry.ts";
import { idleSettings, type Layer, layerIn, layerOfSet } from "../../run/idle-settings.ts";
import { frameOf, placeIn, requireRunnable } from "../../run/resolve.ts";
import { whyUnapplied } from "../../run/unapplied.ts";
import { statedIn } from "../../scenarios/stated.ts";
import { cellsOf, choicesIn, type Matrix, type Suite } from "./suite.ts";

/** The warnings. `setIn` gives the settings that `--set` has put into a matrix. Throws UsageError. */
export function idleInSuite(
  suite: Suite,
  registry: Registry,
  setIn: (matrix: Matrix) => Settings = () => ({}),
): string[] {
  const layers = suite.matrices.flatMap((matrix) => {
    const set = layerOfSet(setIn(matrix));
    return choicesIn(matrix, suite.name).map(({ chosen, scenario }): Layer[] => [
      layerIn(`suite ${suite.name}`, suite.base),
      ...(scenario ? [statedIn(scenario, "right")] : []),
      layerIn(matrix.name, matrix.base),
      layerIn(matrix.name, chosen),
      set,
    ]);
  });
  const plans = cellsOf(suite, () => {}).map(({ plan, hunt, explore }, i) => ({
    plan,
    layers: layers[i] ?? [],
    isSearched: hunt ?? explore,
  }));
  return idleSettings(plans, registry);
}

/** Throws UsageError if a test cannot be run, or differs from the others of its matrix in a setting that has no effect. */
export function requireTestable(plan: PlanInput, varied: readonly string[], registry: Registry): void {
  requireRunnable(plan, registry);
  if (varied.length === 0 || placeIn(plan, registry) !== ATTACHED) return;
  const { input, system } = frameOf(plan, registry);
  for (const path of varied) {
    const why = whyUnapplied(path, input, system, registry);
    if (why !== undefined)
      throw new UsageError(`${path} ${why.complaint}, so the suite cannot vary it; ${why.remedy}`);
  }
}

/**
 * Throws UsageError if a test with `required: false` has an invalid setting, since every machine would skip that test. Only
 * the suite that the user gives is checked: the old side of a comparison may lack a name that the new side has, and a
 * stored suite has to stay resumable.
 */
export function checkOptionalTests(suite: Suite, registry: Registry): void {
  const matrices = suite.matrices.filter(({ required }) => !required);
  for (const { id, plan } of cellsOf({ ...suite, matrices }, () => {}))
    try {
      requireRunnable(plan, registry);
    } catch (error) {
      if (error instanceof InvalidSetting) throw new UsageError(`${suite.name}, ${id}: ${error.message}`);
      if (!(error instanceof UsageError)) throw error;
    }
}
