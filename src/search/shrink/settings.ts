/** The settings in which a plan differs from the defaults. */

import { settingsOf } from "../../../core/plan/hints.ts";
import { type Plan, withSetting } from "../../../core/plan.ts";

export interface ChangedSetting {
  /** As "path=value". */
  readonly text: string;
  /** Any plan with this setting at its default. */
  reset(plan: Plan): Plan;
}

/** The groups that say what is tested, beside the system's options. Bounds, such as `availability`, are the user's promises. */
const GROUPS = ["workloadOptions", "network", "disk", "processor", "retry", "simulatedClock"];

export function changedSettings(plan: Plan, defaults: Plan): ChangedSetting[] {
  return [...GROUPS, plan.system].flatMap((group) => {
    const usual = settingsOf(defaults, group);
    return Object.entries(settingsOf(plan, group))
      .filter(([name, value]) => !name.includes(".") && JSON.stringify(value) !== JSON.stringify(usual[name]))
      .map(([name, value]) => ({
        text: `${group}.${name}=${typeof value === "string" ? value : JSON.stringify(value)}`,
        reset: (any: Plan) => withValue(any, `${group}.${name}`, usual[name]),
      }));
  });
}

/** An undefined value removes the setting. */
export function withValue(plan: Plan, path: string, value: unknown): Plan {
  return JSON.parse(JSON.stringify(withSetting({ ...plan }, path, value)));
}
