/** The settings of a study that have no effect, as far as that is known before its runs. */
import { isDeepStrictEqual } from "node:util";
import { flattened, settingAt } from "../../../core/plan/layers.ts";
import type { Registry } from "../../registry.ts";
import { idleSettings, layerIn, layerOfSet } from "../../run/idle-settings.ts";
import { layered } from "../../settings/spellings.ts";
import { networksOf } from "./networks.ts";
import type { Overrides } from "./overrides.ts";
import type { Candidate, Study } from "./study.ts";

/** The warnings. `overrides` are the settings that flags have put into the study's base. */
export function idleInStudy(
  study: Study,
  candidates: readonly Candidate[],
  registry: Registry,
  overrides: Overrides = {},
): string[] {
  const source = `study ${study.name}`;
  const plans = candidates.map(({ plan, setting }) => ({
    plan,
    layers: [
      layerIn(source, study.base),
      layerIn(source, study.settings[setting] ?? {}),
      layerOfSet(overrides),
    ],
  }));
  return [...idleSettings(plans, registry), ...overriddenNetworks(study).map((each) => `${source}: ${each}`)];
}

/** The results would stand under the name of a network that no run had. A study that names no network gets `lan`. */
export function overriddenNetworks(study: Study): string[] {
  if (study.networks.join() === "lan") return [];
  const base = layered([study.base]);
  return networksOf(study)
    .filter(({ name }) => study.networks.includes(name))
    .flatMap(({ name, settings }) =>
      Object.entries(flattened(settings))
        .filter(([path, value]) => !isDeepStrictEqual(settingAt(base, path) ?? value, value))
        .map(([path]) => `${path} of the network ${name} has no effect: the study's base overrides it`),
    );
}
