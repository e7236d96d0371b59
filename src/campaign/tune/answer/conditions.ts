/** Tells the settings that an operator chooses from the faults and other conditions, which nobody chooses. */
import { isDeepStrictEqual } from "node:util";
import type { Json } from "../../../../core/history/op.ts";
import { isInSchedule, withScheduleByPath } from "../../../settings/scheduled-faults.ts";
import { byPath } from "../../../settings/spellings.ts";
import type { Study } from "../study.ts";

/** The fields of a plan that say what happens to the system, besides the schedule of faults. */
const CONDITIONS: readonly string[] = [
  ...["faults", "faultInterval", "faultDuration", "maxFaultDuration", "target"],
  ...["script", "bug", "bandwidthLimit", "network", "disk", "processor"],
  ...["workload", "rate", "burstSize", "valueSize", "initialData", "initialKeys"],
];

export function isCondition(path: string): boolean {
  const field = path.replace(/\..*/s, "");
  return CONDITIONS.includes(field) || isInSchedule(`${field}.`);
}

/** Whether the configurations differ in a condition, or the only one sets a condition, so that the answer must not advise the reader to use one of them. */
export function variesConditions(study: Study): boolean {
  const [only = {}, ...others] = Object.values(study.settings);
  return (others.length > 0 ? variedFields(study) : Object.keys(only)).some(isCondition);
}

/** What a configuration and the study's base set, by path. Each field of a scheduled fault has a path of its own. */
export function fieldsOf({ name, base, settings }: Study, setting: string): ReadonlyMap<string, Json> {
  const fields = withScheduleByPath(byPath([base, settings[setting] ?? {}], name));
  return new Map(Object.entries(fields as Study["base"]));
}

/** The paths of the fields that do not have the same value in all configurations. */
export function variedFields(study: Study): string[] {
  const all = Object.keys(study.settings).map((setting) => fieldsOf(study, setting));
  return [...new Set(all.flatMap((fields) => [...fields.keys()]))].filter((path) =>
    all.some((fields) => !isDeepStrictEqual(fields.get(path), all[0]?.get(path))),
  );
}

/** Whether the question is which configurations keep the limits, and not only which of them is best. */
export function asksForLimits({ goal, limits }: Study): boolean {
  return goal === undefined ? Object.keys(limits).length > 0 : goal in limits;
}

/** Whether the question is which configurations keep the limits. The mildest of several conditions would win any goal. */
export function isAboutLimits(study: Study): boolean {
  return asksForLimits(study) || (Object.keys(study.limits).length > 0 && variesConditions(study));
}
