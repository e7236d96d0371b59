/** The settings of a scenario that its user is warned about if they have no effect. */
import { type Layer, layerIn } from "../run/idle-settings.ts";
import { layered } from "../settings/spellings.ts";
import { type FormName, layersOf, type Scenario } from "./scenario.ts";

export function statedIn(scenario: Scenario, form: FormName): Layer {
  const all = scenario.isDemonstration ? {} : layered(layersOf(scenario, form), scenario.name);
  // Other timings keep the limit.
  return layerIn(scenario.name, scenario.varyTimings ? { ...all, maxFaultDuration: undefined } : all);
}
