/** Checks the paths by which a study varies the parameters of a scheduled fault. */
import { suggestion } from "../../../core/plan/names.ts";
import { ScheduledFault } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { fieldsOfFault } from "../../../nemesis/values.ts";
import { builtins, type Registry } from "../../registry.ts";
import { scheduledField } from "../../settings/scheduled-faults.ts";
import { fieldsOf } from "./answer/conditions.ts";
import type { Study } from "./study.ts";

/**
 * Throws UsageError if a path names no parameter of its built-in fault. A single run only warns of such a field, but a
 * study would report that all of its values are harmless.
 */
export function requireFaultFields(study: Study, project: Registry): void {
  for (const [setting, paths] of Object.entries(study.settings))
    for (const path of Object.keys(paths)) {
      const { nameAt = "", field } = scheduledField(path) ?? {};
      if (field === undefined) continue;
      const name = fieldsOf(study, setting).get(nameAt);
      const fault = project.faults.find((each) => each.name === name);
      if (fault === undefined || !builtins.faults.includes(fault)) continue;
      const [parameter = ""] = field.split(".");
      const known = fieldsOfFault(fault.name);
      const start = `${study.name}: ${path}:`;
      const inValue = nameAt.replace(/fault$/, `value.${field}`);
      if (path !== inValue && known.includes(parameter) && !(parameter in ScheduledFault.shape))
        throw new UsageError(`${start} the parameters of a fault are under "value"; write ${inValue}`);
      if (path === inValue && ![...known, "after"].includes(parameter))
        throw new UsageError(
          `${start} the fault ${fault.name} has no parameter ${JSON.stringify(parameter)}; ${suggestion(parameter, known)}`,
        );
    }
}
