/** The settings of a suite that have no effect. */
import type { Settings } from "../../../core/plan/layers.ts";
import type { Registry } from "../../registry.ts";
import { idleSettings, type Layer, layerIn, layerOfSet } from "../../run/idle-settings.ts";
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
