/** Refuses a study whose runs would not get the settings that it names. */
import { nearNames } from "../../../core/plan/names.ts";
import { fieldsAt, PlanFields, type PlanInput } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { isDeterministic, type Registry, systemOf, workloadOf } from "../../registry.ts";
import { schemasOfWorkload } from "../../run/option-groups.ts";
import { resolve, withDefaults } from "../../run/resolve.ts";
import { whyUnapplied } from "../../run/unapplied.ts";
import { byPath, planOf } from "../../settings/spellings.ts";
import { differingPaths, valuesOf } from "./effect.ts";
import { axesOf } from "./labels.ts";
import type { Study } from "./study.ts";

/** For each group of settings that only the simulator has, what a study of real nodes can vary instead. */
const ALTERNATIVES: ReadonlyMap<string, string> = new Map([
  ["disk", "schedule the fault disk-slow and vary faultSchedule.0.value.latencyMs"],
  ["network", "list round trips under networks, as in networks: [10ms, 100ms]"],
  ["processor", "add the fault cpu-slow and vary cpuLimit, with --place docker"],
  ["simulatedClock", "leave the setting out"],
]);

const groupOf = (path: string): string => path.replace(/\..*/s, "");

/** Throws UsageError, which names the setting that would work. */
export function requireApplicable(study: Study, project: Registry): void {
  const plans = new Map<string, PlanInput>();
  for (const setting of Object.keys(study.settings)) {
    const plan = planIn(study, setting, project);
    if (plan === undefined) continue;
    plans.set(setting, plan);
    requireKnownFields(study, setting, plan, project);
  }
  const real = [...plans].filter(([, plan]) => !isDeterministic(plan));
  const paths = differingPaths(
    study,
    real.map(([setting]) => setting),
  );
  const simulated = paths.find((path) => ALTERNATIVES.has(groupOf(path)));
  if (simulated !== undefined)
    throw new UsageError(
      `${study.name}: ${simulated} describes simulated machines, so the backend ${real[0]?.[1].place} cannot vary it; use --place simulated, or ${ALTERNATIVES.get(groupOf(simulated))}`,
    );
  requireReachable(study, plans, project);
  if (plans.size < Object.keys(study.settings).length) return;
  const systems = new Set([...plans.values()].map((plan) => systemOf(plan, project).name));
  const isForeign = (path: string): boolean =>
    !systems.has(groupOf(path)) && project.systems.some(({ name }) => name === groupOf(path));
  // Named configurations may have options for several systems, so that --system can choose among those systems.
  const own = Object.values(study.settings).flatMap((each) => Object.keys(byPath([each])));
  const foreign =
    axesOf(study).find(isForeign) ?? (plans.size > 1 && own.every(isForeign) ? own[0] : undefined);
  if (foreign !== undefined)
    throw new UsageError(
      `${study.name}: ${foreign} is an option of ${groupOf(foreign)}, but the study tests ${[...systems].join(" and ")}; add "system: ${groupOf(foreign)}" to base`,
    );
}

/** Configurations that differ only in what an attached cluster does not get would be one and the same. */
function requireReachable(study: Study, plans: ReadonlyMap<string, PlanInput>, project: Registry): void {
  const attached = [...plans].filter(([, { place }]) => place === "attached");
  const paths = differingPaths(
    study,
    attached.map(([setting]) => setting),
  );
  for (const [setting, frame] of attached) {
    const layers = [study.base, study.settings[setting] ?? {}];
    const plan = unlessWrong(() => withDefaults(planOf(layers, study.name), project)) ?? frame;
    for (const path of paths) {
      const why = whyUnapplied(path, plan, systemOf(frame, project), project);
      if (why !== undefined)
        throw new UsageError(
          `${study.name}: ${path} ${why.complaint}, so the study cannot vary it; ${why.remedy}`,
        );
    }
  }
}

/** Undefined if the configuration has another mistake, which is reported later. */
function unlessWrong<Result>(compute: () => Result): Result | undefined {
  try {
    return compute();
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

function isField(path: string, project: Registry): boolean {
  return groupOf(path) in PlanFields.shape || project.systems.some(({ name }) => name === groupOf(path));
}

/** The system, the workload and the backend of a configuration. */
function planIn(study: Study, setting: string, project: Registry): PlanInput | undefined {
  return unlessWrong(() => {
    const chosen = [...valuesOf(study, setting)].filter(([path]) =>
      ["system", "workload", "client", "place"].includes(path),
    );
    return withDefaults(planOf([Object.fromEntries(chosen)], study.name), project);
  });
}

/** An option of the workload or of the system is easily written without its group, or in a wrong group. */
function requireKnownFields(study: Study, setting: string, plan: PlanInput, project: Registry): void {
  for (const path of valuesOf(study, setting).keys()) {
    if (isField(path, project) || nearNames(groupOf(path), Object.keys(PlanFields.shape)).length > 0)
      continue;
    const meant = schemasOfGroups(plan, project).flatMap(([group, schema]) =>
      nearNames(path.replace(/.*\./s, ""), fieldsAt(schema, [])).map((name) => `${group}.${name}`),
    );
    if (meant.length > 0)
      throw new UsageError(
        `${study.name}, ${setting}: there is no ${JSON.stringify(path)}; did you mean ${[...new Set(meant)].join(" or ")}?`,
      );
  }
}

function schemasOfGroups(plan: PlanInput, project: Registry): (readonly [group: string, schema: unknown])[] {
  const system = systemOf(plan, project);
  const workload = unlessWrong(() => workloadOf(resolve(plan, project), project));
  return [
    ...schemasOfWorkload(workload).map((schema) => ["workloadOptions", schema] as const),
    [system.name, system.options],
    ["disk", PlanFields.shape.disk],
    ["network", PlanFields.shape.network],
  ];
}
