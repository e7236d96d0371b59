/** Finds the settings in which a stored plan differs from the defaults, for the first screen of its report. */
import { z } from "zod";
import { withServices } from "../../../cluster/services/settings.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { isObject } from "../../../core/history/json.ts";
import { settingsOf } from "../../../core/plan/hints.ts";
import { factsOf, type Plan, PlanFields, type PlanInput } from "../../../core/plan.ts";
import type { Setting } from "../../../reports/pages/origin.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { schemasParsedBy } from "../../../workloads/options.ts";
import { clientOf, type Registry, workloadOf } from "../../registry.ts";
import { checkersOfPlan } from "../assemble.ts";
import { whyOverridden } from "../idle-fields.ts";
import { withOwnDefaults } from "../resolve.ts";

/**
 * Switches and choices come before numbers, and among each the options of the workload, the client and the system come
 * first. The values are read from `shown`, which is the plan with its secrets masked. If the project lacks the plan's
 * system, the defaults of that system are unknown, and its options are left out.
 */
export function changedSettings(plan: Plan, registry: Registry, shown: Plan = plan): Setting[] {
  const system = registry.systems.find(({ name }) => name === plan.system);
  const usual = defaultsOf(plan, system, registry);
  const fields = [
    "workloadOptions",
    "client",
    plan.system,
    "services",
    "retry",
    ...Object.keys(PlanFields.shape),
  ];
  return [...new Set(fields)]
    .filter((field) => factsOf(field).listed !== "never" && whyOverridden(field, plan) === undefined)
    .filter((field) => system !== undefined || ![plan.system, "services", "client"].includes(field))
    .flatMap((field) => differences([field], Object(plan)[field], Object(usual)[field]))
    .map((path) => ({
      path: path.join("."),
      value: path.reduce((at, name) => Object(at)[name], Object(shown)),
      isMinor: factsOf(path[0] as string).listed === "last",
    }))
    .filter((setting) => !isSetByFaultline(setting, plan))
    .sort((a, b) => rankOf(a) - rankOf(b));
}

function rankOf({ isMinor, value }: Setting): number {
  return isMinor ? 2 : Number(typeof value === "number");
}

/** Exploring and shrinking set these only to keep chance and timeouts out of a run, so they cause no failure. */
function isSetByFaultline({ path, value }: Setting, { exploredCase }: Plan): boolean {
  if (path === "network.split") return value === 0;
  return exploredCase !== undefined && (path === "timeout" || path === "concurrency");
}

/** The paths of the values that differ. A list counts as one value. */
function differences(path: readonly string[], value: unknown, usual: unknown): (readonly string[])[] {
  if (value === undefined || JSON.stringify(value) === JSON.stringify(usual)) return [];
  if (!isObject(value)) return [path];
  return Object.entries(value).flatMap(([name, inner]) =>
    differences([...path, name], inner, Object(usual)[name]),
  );
}

/** The plan is data, so none of its options reach the project's code, and the plan is not resolved. */
function defaultsOf(plan: Plan, system: SystemDefinition | undefined, registry: Registry): object {
  const { workload } = plan;
  const own: PlanInput = system ? withOwnDefaults({ workload }, system) : {};
  const common = parsePlan({
    ...(system && unlessThrown(() => withServices(own, system), own)),
    system: plan.system,
  });
  const options = { ...defaultsIn(system?.options), ...settingsOf(common, plan.system) };
  const schemas =
    Object.keys(plan.workloadOptions).length === 0
      ? []
      : schemasParsedBy(() => checkersOfPlan({ ...plan, workloadOptions: {} }, registry));
  return {
    ...common,
    [plan.system]: options,
    client: unlessThrown(() => clientOf(workloadOf({ ...common, workload }, registry))),
    workloadOptions: {
      ...Object.assign({}, ...schemas.map(defaultsIn)),
      ...unlessThrown(() => system?.workloadDefaults?.(workload, options)),
      ...common.workloadOptions,
    },
  };
}

/** If some option is required, the others still have their defaults. */
function defaultsIn(schema: z.ZodType | undefined): object {
  const whole = schema?.safeParse({});
  if (whole?.success) return Object(whole.data);
  const shape: z.ZodRawShape = Object(schema).shape ?? {};
  return Object.fromEntries(
    Object.entries(shape).map(([name, each]) => [name, z.safeParse(each, undefined).data]),
  );
}
