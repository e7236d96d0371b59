/** What `--set` and `--place` have changed in a study. */
import { UsageError } from "../../../core/usage-error.ts";
import { quote, setFlags } from "../../run/repeat-line.ts";
import { networksOf } from "./networks.ts";
import type { Study } from "./study.ts";

/** Plan settings by their paths. */
export type Overrides = Study["base"];

/** Throws UsageError if an override changes what a network sets, whose name would then be untrue. */
export function requireNetworksKept(study: Study, overrides: Overrides): void {
  for (const { name, settings } of networksOf(study).filter(({ name }) => study.networks.includes(name)))
    for (const [group, fields] of Object.entries(settings))
      for (const path of Object.keys(fields ?? {}).map((field) => `${group}.${field}`)) {
        const clash = Object.keys(overrides).find(
          (each) => each === group || `${each}.`.startsWith(`${path}.`),
        );
        if (clash !== undefined)
          throw new UsageError(
            `--set ${clash}: study ${study.name} runs in the network ${name}, which sets ${path}; choose another under "networks" in its file, or describe one under "regions"`,
          );
      }
}

/** The flags that apply these settings, as a user would type them. */
export function flagsOf(settings: Overrides): readonly string[] {
  const { place, ...rest } = settings;
  return typeof place === "string" ? [`--place ${quote(place)}`, ...setFlags(rest)] : setFlags(settings);
}

/** The sentence that names the overrides, if there are any. */
export function overridesNote(overrides: Overrides = {}): string[] {
  // The user has typed --attach or --endpoints instead, and the answer names the backend anyway.
  const flags = flagsOf(overrides).filter((flag) => flag !== "--place attached");
  return flags.length === 0 ? [] : [`Every run had ${flags.join(" ")}.`];
}
