/** Makes the serial runs that a case is compared with. They follow from its plan, so a replay has the same verdict. */
import type { Conditions } from "../../checkers/serial/repetitions.ts";
import { checkAgainstSerialRuns, SERIAL } from "../../checkers/serial/serial-runs.ts";
import { type Service, servicesOf } from "../../cluster/services/services.ts";
import { startOf } from "../../cluster/simulator/backend.ts";
import { type Case, type Course, faultsOf } from "../../core/plan/case.ts";
import type { Plan } from "../../core/plan.ts";
import { run, type Test } from "../../core/runner/run.ts";
import type { ServiceContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { skipSequences } from "../../systems/sql/sequences.ts";
import { isDeterministic, type Registry, systemOf } from "../registry.ts";

/**
 * Many cases share their serial runs. A project that is loaded anew may have other code, and starts without any. A string
 * says why a run did not end.
 */
const known = new WeakMap<Registry, Map<string, Course | string>>();
const MOST_KNOWN = 500;

class Unfinished extends Error {}

/** The test of a case, with its comparison. Throws UsageError. */
export function withSerialRuns(
  test: Test<unknown>,
  registry: Registry,
  testFor: (plan: Plan) => Promise<Test<unknown>>,
): Test<unknown> {
  const { plan, workload } = test;
  const given = plan.exploredCase;
  if (given === undefined) return test;
  requireCase(given, plan);
  if (!given.compare) return { ...test, skip };
  const courses = known.get(registry) ?? new Map<string, Course | string>();
  known.set(registry, courses);
  const services = servicesOf(systemOf(plan, registry), plan);
  const courseOf = async (serial: Plan, skipped: number, signal?: AbortSignal): Promise<Course> => {
    const key = JSON.stringify([serial, skipped]);
    let found = courses.get(key);
    if (found === undefined) {
      const sink = { record() {}, messages: false, signal };
      const { course, result } = await run({ ...(await testFor(serial)), skipped }, sink);
      found = course ?? result.summary;
    }
    courses.delete(key);
    courses.set(key, found);
    if (courses.size > MOST_KNOWN) courses.delete(courses.keys().next().value as string);
    if (typeof found === "string") throw new Unfinished(`a run without faults did not end: ${found}`);
    return found;
  };
  return {
    ...test,
    skip,
    compare: (course, { signal, isKnown }) =>
      checkAgainstSerialRuns(given, course, {
        operations: workload.operations?.() ?? [],
        intended: workload.exploring?.().intended ?? {},
        isKnown,
        run: (serial, conditions = {}) =>
          courseOf(planUnder(plan, services, serial, conditions), conditions.skipped ?? 0, signal),
      }).catch((error: unknown) => {
        if (!(error instanceof Unfinished)) throw error;
        return { checker: SERIAL, validity: "unknown", reason: error.message, checked: 0, anomalies: [] };
      }),
  };
}

/** The plan with another case, and with another seed, clock or latency. */
function planUnder(
  plan: Plan,
  services: readonly Service[],
  given: Case,
  { reseed = 0, laterMs, slowerMs = 0 }: Conditions,
): Plan {
  const { seed, network, simulatedClock: clock } = plan;
  const began = startOf(plan, services);
  return {
    ...plan,
    seed: seed + reseed,
    ...(plan.bootSeed !== undefined && { bootSeed: plan.bootSeed + reseed }),
    network: { ...network, latencyMs: network.latencyMs + slowerMs },
    ...(laterMs && { simulatedClock: { ...clock, start: new Date(began + laterMs).toISOString() } }),
    faults: given.faults.length > 0 ? plan.faults : faultsOf(given),
    exploredCase: given,
  };
}

async function skip(api: unknown, numbers: number): Promise<void> {
  for (const service of Object.values((api as Partial<ServiceContext>).services ?? {}))
    await skipSequences(service, numbers);
}

function requireCase(given: Case, plan: Plan): void {
  const { before, during, after, reads } = given;
  if (!isDeterministic(plan))
    throw new UsageError("exploredCase: only the simulator runs a case; add --place simulated");
  if (plan.script?.length !== 0)
    throw new UsageError("exploredCase: it takes the place of a script's calls; set script to []");
  const missing = faultsOf(given).find((name) => !plan.faults.includes(name));
  if (missing !== undefined)
    throw new UsageError(`exploredCase: its faults need the fault ${missing}; add that to the plan's faults`);
  const thread = Math.max(...[...before, ...during, ...after, ...reads].map((step) => step.thread));
  if (thread >= plan.concurrency)
    throw new UsageError(`exploredCase: it uses thread ${thread}; raise concurrency to ${thread + 1}`);
}
