/** The options that a plan gives to its system, its services and its workload, with their schemas. */
import type { z } from "zod";
import { servicesOf } from "../../cluster/services/services.ts";
import type { OptionGroup } from "../../core/plan/option-marks.ts";
import type { Plan } from "../../core/plan.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { optionsOf } from "../../core/system.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { schemasParsedBy } from "../../workloads/options.ts";

/** The options of the system, and of each service that has its own. Throws UsageError. */
export function groupsOfSystem(system: SystemDefinition, plan: Plan): OptionGroup[] {
  const services = system.services === undefined ? [] : servicesOf(system, plan);
  return [
    { prefix: `${system.name}.`, schema: system.options, values: optionsOf(system, plan) },
    ...services
      .filter(({ definition }) => definition.options !== system.options)
      .map(({ name, definition, plan }) => ({
        prefix: `services.${name}.`,
        schema: definition.options,
        values: optionsOf(definition, plan),
      })),
  ];
}

/** The schemas with which a workload validates its options. */
export function schemasOfWorkload(workload: WorkloadFactory<unknown> | undefined): readonly z.ZodType[] {
  return schemasParsedBy(() =>
    workload?.create({
      nodes: ["n1"],
      concurrency: 1,
      timeout: SECOND,
      random: seededRandom(0),
      options: {},
    }),
  );
}

export function groupsOfWorkload(workload: WorkloadFactory<unknown>, plan: Plan): OptionGroup[] {
  return schemasOfWorkload(workload).flatMap((schema) => {
    const { success, data: values } = schema.safeParse(plan.workloadOptions);
    return success ? { prefix: "workloadOptions.", schema, values } : [];
  });
}
