/** Which tests have the same boot and `setup`, and so can be branches of one snapshot. */
import { kindOf, launchesOf, needsOperator } from "../../../cluster/simulator/programs/launch.ts";
import type { Plan } from "../../../core/plan.ts";
import { needsOf, type Test } from "../../../core/runner/run.ts";
import { withPrograms } from "../../project/laid-out.ts";
import { builtins, isDeterministic, type Registry } from "../../registry.ts";
import { resolveNames } from "../assemble.ts";

/** The fields of a plan that only the runner reads, and only from the load on. A new field belongs to the boot. */
const OF_LOAD: readonly string[] = [
  ...["faults", "faultInterval", "faultDuration", "maxFaultDuration", "faultSchedule"],
  ...["rate", "duration", "burstSize", "roundsPerBoot", "script", "scriptSteps", "exploredCase"],
  ...["failOn", "failFast", "budget", "availability"],
];

export interface BootKind {
  /** Equal for tests with the same boot. */
  readonly key: string;
  /** The services in lock-step. Their sockets are real, so they must become Linux programs first. */
  readonly lockstep: readonly string[];
}

/** Undefined if the test has no programs in the simulator, or its system brings its own backend. */
export function bootKindOf(test: Test<unknown>, project: Registry): BootKind | undefined {
  const { plan } = test;
  const { system, services, costly } = resolveNames(plan, project);
  if (!costly || !isDeterministic(plan) || system.places?.[plan.place] !== undefined) return undefined;
  const needs = needsOf(test);
  // A project's fault may do anything when it is opened, and `restore` changes the workload's checkers.
  const early = project.faults.filter(
    (fault) => !builtins.faults.includes(fault) || fault.name === "restore",
  );
  const key = JSON.stringify([
    fieldsOfBoot(plan),
    early.map(({ name }) => plan.faults.includes(name)),
    [plan.exploredCase === undefined, plan.scriptSteps === undefined, test.ending === undefined],
    [needs.has("traffic"), needsOperator(system, plan, needs)],
    // A definition's `program` gets the whole plan.
    [...launchesOf(withPrograms(system), plan)],
  ]);
  return {
    key,
    lockstep: services.flatMap((service) => (kindOf(service) === "lockstep" ? service.name : [])),
  };
}

function fieldsOfBoot(plan: Plan): unknown[] {
  return Object.entries({ ...plan, seed: plan.bootSeed === undefined ? plan.seed : undefined })
    .filter(([name, value]) => value !== undefined && !OF_LOAD.includes(name))
    .sort(([a], [b]) => (a < b ? -1 : 1));
}
