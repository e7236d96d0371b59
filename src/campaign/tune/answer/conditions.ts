/** Tells the settings that an operator chooses from the faults and other conditions, which nobody chooses. */
import { isDeepStrictEqual } from "node:util";
import { isObject } from "../../../../core/history/json.ts";
import type { Json } from "../../../../core/history/op.ts";
import { flattened } from "../../../../core/plan/layers.ts";
import { byPath } from "../../../settings/spellings.ts";
import type { Study } from "../study.ts";

/** The fields of a plan that say what happens to the system. */
const CONDITIONS: readonly string[] = [
  ...["faults", "faultSchedule", "faultInterval", "faultDuration", "maxFaultDuration", "target"],
  ...["script", "scriptSteps", "bug", "bandwidthLimit", "network", "disk", "processor"],
  ...["workload", "rate", "burstSize", "valueSize", "initialData", "initialKeys"],
];

export function isCondition(path: string): boolean {
  return CONDITIONS.includes(path.replace(/\..*/s, ""));
}

/** Whether the configurations differ in a condition, so that the answer must not advise the reader to use one of them. */
export function variesConditions(study: Study): boolean {
  return variedFields(study).some(isCondition);
}

/** What a configuration and the study's base set, by path. Each field of a scheduled fault has a path of its own. */
export function fieldsOf({ base, settings }: Study, setting: string): ReadonlyMap<string, Json> {
  const all = byPath([base, settings[setting] ?? {}]);
  const { faultSchedule: faults } = all;
  const isSchedule = Array.isArray(faults) && faults.every(isObject);
  const fields = isSchedule ? flattened({ ...all, faultSchedule: { ...faults } }) : all;
  return new Map(Object.entries(fields as Study["base"]));
}

/** The paths of the fields that do not have the same value in all configurations. */
export function variedFields(study: Study): string[] {
  const all = Object.keys(study.settings).map((setting) => fieldsOf(study, setting));
  return [...new Set(all.flatMap((fields) => [...fields.keys()]))].filter((path) =>
    all.some((fields) => !isDeepStrictEqual(fields.get(path), all[0]?.get(path))),
  );
}
