/** The plans that the shrinker may try in place of a failing one, without testing something else. */

import {
  type SearchableSystem,
  type Settings,
  type ShrinkingHints,
  settingsOf,
} from "../../../core/plan/hints.ts";
import type { Plan } from "../../../core/plan.ts";
import { completePlan } from "../../../core/system.ts";

export class PlanSpace {
  readonly hints: ShrinkingHints;
  /** The plan's field for the system's options. */
  readonly group: string;
  /** Every setting as the system has it by default. */
  readonly defaults: Plan;
  readonly tunables: readonly string[];
  readonly #faults: ReadonlySet<string>;
  readonly #except: readonly string[] | undefined;

  /** Without the system, its options stay as they are. */
  constructor(plan: Plan, system: SearchableSystem | undefined, usual?: Plan) {
    const { name = plan.system, defaults = {}, swarm, shrinking = {} } = system ?? {};
    this.hints = shrinking;
    this.group = name;
    const common = completePlan({ ...defaults, [name]: undefined }, { name });
    const options = defaultOptions(system, settingsOf(plan, name));
    this.defaults = { ...(usual ?? { ...common, workloadOptions: plan.workloadOptions }), [name]: options };
    this.tunables = shrinking.tunables ?? Object.keys(swarm?.options ?? {});
    this.#faults = new Set([...plan.faults, ...(swarm?.faults ?? [])]);
    this.#except = swarm?.allFaultsExcept;
  }

  /** A fault that the system was never meant to survive would make it fail for another reason. */
  allows(fault: string): boolean {
    return this.#faults.has(fault) || this.#except?.includes(fault) === false;
  }

  options(plan: Plan): Settings {
    return settingsOf(plan, this.group);
  }

  withOptions(plan: Plan, options: object | undefined): Plan {
    return { ...plan, [this.group]: { ...this.options(plan), ...options } };
  }

  /** Those of `names` that are not at their default in a group of the plan's settings. */
  changed(plan: Plan, names: readonly string[], group = this.group): readonly string[] {
    const [own, usual] = [settingsOf(plan, group), settingsOf(this.defaults, group)];
    return names.filter((name) => JSON.stringify(own[name]) !== JSON.stringify(usual[name]));
  }

  /** The plan with these settings of a group at their default. */
  reset(plan: Plan, names: readonly string[], group = this.group): Plan {
    const usual = settingsOf(this.defaults, group);
    const settings = Object.entries({
      ...settingsOf(plan, group),
      ...Object.fromEntries(names.map((name) => [name, usual[name]])),
    });
    return { ...plan, [group]: Object.fromEntries(settings.filter(([, value]) => value !== undefined)) };
  }
}

/** If an option is required, there are no defaults to go back to. */
function defaultOptions(system: SearchableSystem | undefined, own: Settings): unknown {
  const parsed = system?.options?.safeParse(settingsOf(system.defaults ?? {}, system.name));
  return parsed?.success === true ? parsed.data : own;
}
