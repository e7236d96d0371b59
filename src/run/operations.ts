/** What the scripts that Faultline writes can call in a plan's workload. */
import { type Operations, operationsOf } from "../../core/search/scripts/operations.ts";
import { builtins } from "../registry.ts";
import { type Resolved, testOf } from "./assemble.ts";

/** The calls of a project's own workload may refer to each other, which steps cannot. Throws UsageError. */
export function operationsFor(resolved: Resolved): Operations {
  const { workload } = testOf(resolved);
  if (builtins.workloads.includes(resolved.workload)) return operationsOf(workload);
  return { further: [], keyed: [], hasProbe: workload.probes !== undefined };
}
