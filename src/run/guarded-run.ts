/** `run` of the public API: a test that was put together by hand gets the guards and checkers of the command line. */
import { lookUp, suggestion } from "../../core/plan/names.ts";
import { type Run, run as runAsGiven, type Sink, type Test } from "../../core/runner/run.ts";
import { stagesOf } from "../../core/runner/stage-lists.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parsePlan } from "../../systems/plan.ts";
import { builtins } from "../registry.ts";
import { warnIfStale } from "../store/stale-build.ts";
import { checkersFor } from "./assemble.ts";
import { FaultTable } from "./fault-table.ts";
import { requireFaults } from "./guards.ts";

/**
 * Runs a {@link Test} without storing it. It adds the checkers that every run has, and the built-in faults that the
 * plan names and the test lacks. It rejects with {@link UsageError} if the test cannot do what the plan asks for.
 *
 * @example
 * const { history, result } = await run(assemble(resolvePlan({ seed: 1 })), { record() {}, messages: false });
 */
export async function run<Api>(test: Test<Api>, sink: Sink): Promise<Run> {
  warnIfStale();
  const { plan, place } = test;
  // A field at its default was probably not set, so the test's own parts take precedence.
  const unset = parsePlan({});
  if (plan.system !== unset.system && !place.systems.includes(plan.system))
    throw new UsageError(
      `backend ${place.name} cannot run system ${plan.system}; ${suggestion(plan.system, place.systems)}`,
    );
  if (plan.place !== unset.place && plan.place !== place.name)
    throw new UsageError(
      `the plan says place ${plan.place}, but the test has place ${place.name}; make them agree`,
    );
  const planted = builtins.systems.find(
    ({ name }) => name === plan.system && place.systems.includes(name),
  )?.bugs;
  if (plan.bug !== "" && planted !== undefined) lookUp("bug", plan.bug, planted);
  const known = [...test.faults, ...builtins.faults];
  const named = String(plan.faults) === String(unset.faults) ? [] : plan.faults;
  const missing = named
    .map((name) => lookUp("fault", name, known))
    .filter((fault) => !test.faults.includes(fault));
  const faults = [...test.faults, ...missing];
  const table = new FaultTable(plan, place, builtins.faults);
  requireFaults(
    faults.map((fault) => table.rowAsGiven(fault)),
    plan,
    table,
  );
  const given = [...test.workload.checkers, ...test.checkers];
  const always = checkersFor(plan, builtins, test.workload).filter(
    ({ name }) => !given.some((checker) => checker.name === name),
  );
  return runAsGiven(
    { ...test, faults, checkers: [...test.checkers, ...always], stages: stagesOf(test) },
    sink,
  );
}
