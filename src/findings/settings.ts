/**
 * The settings that say what is tested: the planted bug, and the options of system, services, workload and backend. A
 * stored plan is kept without them, so that it is run again against what a later campaign tests.
 */

import { unlessThrown } from "../../core/attempt.ts";
import { isObject } from "../../core/history/json.ts";
import { merged } from "../../core/plan/layers.ts";
import { PlanFields, type PlanInput, withSetting } from "../../core/plan.ts";
import { hashLabel } from "../../core/runtime/random.ts";
import type { Project } from "../project/config.ts";
import { leavesOf } from "../run/gate/guarded-values.ts";
import { resolve } from "../run/resolve.ts";
import { sorted } from "./traits.ts";

/**
 * The settings that `given` sets and `plan` has kept, each as "path=value". A backend's settings are left out, since
 * they only say where it runs.
 */
export function settingsOf(given: PlanInput, plan: PlanInput = given): string[] {
  const all = (input: PlanInput): string[] =>
    leavesOf(settingsIn(input), [])
      .filter(({ path }) => path.length > 0 && path[0] !== plan.place)
      .map(
        ({ path, value }) => `${path.join(".")}=${typeof value === "string" ? value : JSON.stringify(value)}`,
      );
  const kept = all(plan);
  return sorted(all(given).filter((setting) => kept.includes(setting)));
}

/**
 * Removes the settings that are at their default or equal to `given`, so that a changed default counts like any other
 * fix.
 */
export function withoutSettings(plan: PlanInput, given: PlanInput, project: Project): PlanInput {
  const { system, workload, place } = plan;
  const usual = resolve({ ...settingsIn(given), system, workload, place, faults: [] }, project);
  const own = difference(plan, { ...settingsIn(usual), bug: usual.bug });
  // The shrinker may have put the default in place of a given setting.
  const defaults = unlessThrown(() => resolve({ system, workload, place, faults: [] }, project));
  return difference(own, settingsIn({ ...defaults, bug: undefined })) as PlanInput;
}

/** The settings that a plan has without setting any. A stored plan spells them all out. */
export function defaultSettings({ system, workload, place }: PlanInput, project: Project): string[] {
  return unlessThrown(() => settingsOf(resolve({ system, workload, place, faults: [] }, project))) ?? [];
}

/** Whether a complete plan has the default in place of a setting, which is "path=value". */
export function isAtDefault(setting: string, plan: PlanInput, project: Project): boolean {
  const valueIn = (all: readonly string[]): string | undefined =>
    all.find((each) => pathOf(each) === pathOf(setting));
  return !setting.endsWith("={}") && valueIn(settingsOf(plan)) === valueIn(defaultSettings(plan, project));
}

/** The plan without those of the `settings` that it has. */
export function withoutThese(settings: readonly string[], plan: PlanInput): PlanInput {
  const own = settingsOf(plan).filter((each) => settings.includes(each));
  return JSON.parse(
    JSON.stringify(own.reduce((rest, each) => withSetting(rest, pathOf(each), undefined), plan)),
  );
}

/** The fields of a plan that say what is tested, besides the options of systems. */
const OF_SYSTEM: readonly string[] = ["system", "bug", "services", "modules", "addons", "linuxPrograms"];

export function isOfSystem(field: string): boolean {
  return OF_SYSTEM.includes(field) || !Object.hasOwn(PlanFields.shape, field);
}

/**
 * Whether a field says under which conditions a system is tested, as the latency of the network does. Removing a line of
 * the system's or the clients' configuration may fix a bug, but removing a condition only stops testing for the bug.
 */
export function isCondition(field: string): boolean {
  return !isOfSystem(field) && field !== "workloadOptions";
}

/** The settings, each as "path=value", whose field is wanted. They have not passed the gate. */
export function planWith(
  settings: readonly string[],
  isWanted = (_field: string): boolean => true,
): PlanInput {
  return settings.reduce((plan: PlanInput, setting) => {
    const path = pathOf(setting);
    const text = setting.slice(path.length + 1);
    const value = unlessThrown((): unknown => JSON.parse(text), text);
    return isWanted(path.split(".")[0] ?? "") ? withSetting(plan, path, value) : plan;
  }, {});
}

export function hashOf({ seed: _, ...given }: PlanInput): number {
  return hashLabel(0, JSON.stringify(given));
}

export function pathOf(setting: string): string {
  return setting.slice(0, setting.indexOf("="));
}

export function withSettings(plan: PlanInput, given: PlanInput): PlanInput {
  return merged(plan, settingsIn(given));
}

/** The groups of settings in a plan, and its planted bug. */
export function settingsIn(input: PlanInput): PlanInput {
  const isSetting = ([field, value]: [string, unknown]): boolean =>
    field === "bug" ? Boolean(value) : isObject(value);
  return Object.fromEntries(Object.entries(input).filter(isSetting));
}

function difference(value: unknown, usual: unknown): unknown {
  if (!isObject(value) || !isObject(usual))
    return JSON.stringify(value) === JSON.stringify(usual) ? undefined : value;
  const entries = Object.entries(value)
    .map(([name, inner]) => [name, difference(inner, usual[name])])
    .filter(([, inner]) => inner !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
