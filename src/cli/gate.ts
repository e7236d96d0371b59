/** The gate of this command: its project, and what `--allow` adds. Every plan that is read from data passes it. */
import { Option } from "commander";
import type { Plan } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isDeterministic } from "../registry.ts";
import { Gate } from "../run/gate/gate.ts";
import type { RunDirectory } from "../store/run-directory.ts";
import { allowances, project } from "./project.ts";

export function allowOption(): Option {
  return new Option(
    "--allow <path=value>",
    "let a stored or received plan have this value, such as a program's path",
  ).argParser((value: string, earlier: readonly string[] = []) => [...earlier, value]);
}

export function gate(): Gate {
  return new Gate(project(), allowances());
}

/** The plan of a stored run, fit to be run again. Throws UsageError. */
export function admittedPlan(directory: RunDirectory): Plan {
  return gate().admit(directory.plan(), directory.path);
}

/** The same for a simulated run. `can` continues "only simulated runs". Throws UsageError. */
export function simulatedPlan(directory: RunDirectory, can: string): Plan {
  const plan = directory.plan();
  if (!isDeterministic(plan))
    throw new UsageError(`${directory.path}: only simulated runs ${can}; this one ran on ${plan.place}`);
  return gate().admit(plan, directory.path);
}
