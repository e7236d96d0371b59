/**
 * Adds the comparison of the end state to a run. Its control run follows from the plan, so a replay has the same verdict,
 * and the trials of a hunt share one.
 */
import { newReplica, settledKeys } from "../../checkers/end-state/checkers.ts";
import type { ServiceNodes } from "../../core/plan/services.ts";
import { CONCLUDE, concludes, factsOf, type Plan, PlanFields } from "../../core/plan.ts";
import type { Test } from "../../core/runner/run.ts";
import type { Omission } from "../../core/scope.ts";
import { Secrets } from "../../core/secrets/secrets.ts";
import type { Control } from "../../workloads/defined/end-state/control.ts";
import { comparing, learning } from "../../workloads/defined/end-state/ending.ts";
import { isDeterministic, type Registry } from "../registry.ts";
import { runMasked } from "./masked-run.ts";

/** A string says why there is none. */
const known = new WeakMap<Registry, Map<string, Control | string>>();

/** With a run's own seed, programs would draw the same ids in both. */
const SEED = 2 ** 31 - 1;

const DURING_LOAD: Omission = {
  what: "results during the load",
  why: "the workload has no property to check",
  remedy: "Add a property, or run `npx faultline hunt`.",
};

/** By default it is for a workload without a property, on a system with a store that lists its keys. */
export function withEndState(
  test: Test<unknown>,
  services: readonly ServiceNodes[],
  registry: Registry,
  testFor: (plan: Plan) => Promise<Test<unknown>>,
): Test<unknown> {
  const { plan, workload } = test;
  const isBlind = test.omissions?.notCompared !== undefined;
  const isWanted = workload.comparesEndState ?? (isBlind && services.some(listsKeys));
  const hasEnd = plan.exploredCase === undefined && (plan.script === undefined || concludes(plan.script));
  if (!isWanted || plan.services === undefined || !hasEnd) return test;
  const notCompared = isBlind ? [DURING_LOAD] : [];
  const why = whyNot(plan, services);
  if (why !== undefined) {
    const skipped = [newReplica, settledKeys].map(
      ({ name }): Omission => ({ kind: "checker", what: name, why }),
    );
    return { ...test, omissions: { ...test.omissions, notCompared: [...notCompared, ...skipped] } };
  }
  let control: Control | string = "there was no run without faults";
  return {
    ...test,
    omissions: { ...test.omissions, notCompared },
    ending: comparing(workload, () => control),
    async prepare(signal) {
      const quiet = controlPlanOf(plan);
      const key = JSON.stringify(quiet);
      const all = known.get(registry) ?? new Map<string, Control | string>();
      control = all.get(key) ?? (await runControl(await testFor(quiet), signal));
      known.set(registry, all.set(key, control));
    },
  };
}

function listsKeys({ abilities = [] }: ServiceNodes): boolean {
  return abilities.includes("keys");
}

function whyNot(plan: Plan, services: readonly ServiceNodes[]): string | undefined {
  if (!isDeterministic(plan) && plan.place !== "processes") return "only in the simulator and on processes";
  // A script without faults is compared too, since the shrinker asks with one whether a failure needs its fault.
  if (plan.faults.length === 0 && plan.script === undefined) return "only after faults";
  const isUpgraded = services.some((each) => each.name === plan.upgrade?.service && !listsKeys(each));
  return isUpgraded ? "a new version may have other keys and reads" : undefined;
}

/** Whatever a trial draws, and the shrinker changes, has its default here. An operation that is switched off stays off. */
function controlPlanOf(plan: Plan): Plan {
  const kept = Object.entries(plan).filter(([field]) => factsOf(field).boots);
  const quiet = PlanFields.parse({ system: plan.system, seed: SEED, faults: [] });
  const boot = { ...quiet, ...Object.fromEntries(kept) } as Plan;
  const off = Object.entries(plan.workloadOptions).filter(([, weight]) => weight === 0);
  return { ...boot, workloadOptions: Object.fromEntries(off), script: [{ at: 0, f: CONCLUDE, value: null }] };
}

/** Its own preparation would be another control run. */
async function runControl(
  { prepare: _, ...test }: Test<unknown>,
  signal: AbortSignal | undefined,
): Promise<Control | string> {
  let learned: Control | string | undefined;
  const ending = learning(test.workload, (control) => {
    learned = control;
  });
  const { result } = await runMasked(
    { ...test, ending },
    { record() {}, messages: false, signal },
    new Secrets(),
  );
  const found = result.nodeEnds.some(({ kind }) => kind === "crash") ? undefined : learned;
  return typeof found === "object" ? found : `a run without faults did not end: ${found ?? result.summary}`;
}
