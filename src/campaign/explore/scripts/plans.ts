/** Makes the plan of a script: under its workload, and within the limits that the user has put on faults. */
import { fields } from "../../../../core/history/fault-spans.ts";
import { SCRIPT_TIMEOUT } from "../../../../core/plan/patience.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { hashLabel } from "../../../../core/runtime/random.ts";
import { STALL } from "../../../../core/runtime/stalls.ts";
import type { Step } from "../../../../core/script/steps.ts";
import { builtins } from "../../../registry.ts";
import { testOf } from "../../../run/assemble.ts";
import { resolveAll } from "../../../run/resolve.ts";
import { isRequest } from "../../../search/dense/requests.ts";
import { LOAD_RATE, operationsOf, underWorkload } from "../../../search/scripts/operations.ts";
import type { Style } from "../../../search/scripts/writer.ts";
import { applies, type Space } from "../../space/space.ts";
import type { Pending, Subject } from "./cases.ts";
import type { Tolerance } from "./tolerance.ts";

export const SEEDS = 1_000_000_000;

/** Throws UsageError if the workload cannot run on so many nodes. */
export function subjectOf(workload: string, style: Style, space: Space): Subject {
  const workloadOptions = space.workloads.find(({ name }) => name === workload)?.fixed;
  const plan = { ...space.fixed, workload, workloadOptions, nodes: style.nodes, faults: [] };
  const resolved = resolveAll(plan, space.registry);
  const faults = space.faults.filter((fault) => applies(space, fault, workload));
  const names = faults.map(({ name }) => name);
  return {
    workload,
    style,
    operations: operationsOf(testOf(resolved).workload, builtins.workloads.includes(resolved.workload)),
    faults: space.mayStall && names.includes("pause") ? [...names, STALL] : names,
    // A transfer is a change of leader, which the scripts time by themselves.
    requests: faults.flatMap((fault) => (isRequest(fault) && fault.name !== "transfer" ? fault.name : [])),
    isStyled: false,
  };
}

/** The steps as they are played. Under `maxFaultDuration`, each fault ends by itself after that time at the latest. */
export function stepsOf(
  { steps, isTranslated }: Pick<Pending, "steps" | "isTranslated">,
  subject: Subject,
  { fixed, faults }: Space,
): Step[] {
  if (isTranslated) return [...steps];
  const { maxFaultDuration: most } = fixed;
  // A crash that waits for a call does no harm until the call comes.
  const limited = (step: Step): Step =>
    most === undefined || step.fault === undefined || step.fault === "restart"
      ? step
      : { ...step, duration: Math.min(most, step.duration ?? most) };
  // The built-in compaction concerns the whole cluster, so it takes no target.
  const isOfCluster = ({ fault }: Step): boolean =>
    fault === "compact" && faults.some(({ name, needs }) => name === fault && !needs.includes("requests"));
  const possible = steps.map((step): Step => (isOfCluster(step) ? { ...step, target: undefined } : step));
  return underWorkload(possible.map(limited), subject.operations, subject.style.hasLeader);
}

/** The faults that a user has to allow for these steps. A crash at a call counts as a kill or a power loss. */
export function effectsOf(steps: readonly Step[]): string[] {
  return steps.flatMap(({ fault, value = null }) =>
    fault === "restart" ? (fields(value).power ? "power" : "kill") : (fault ?? []),
  );
}

/** `pending` has its translated steps, and `seed` is that of the search. */
export function planOf(
  { steps, settings = {} }: Pending,
  { workload, style, operations }: Subject,
  { fixed, workloads, system }: Space,
  tolerance: Tolerance,
  seed: number,
): PlanInput {
  const nodes = settings.nodes ?? style.nodes;
  const options: unknown = Object(settings)[system.name];
  const rate = operations.single ? settings.rate : Math.min(settings.rate ?? LOAD_RATE, 2 * LOAD_RATE);
  return {
    // The search draws its own waits, and aims at the calls that an earlier run has recorded.
    scriptTiming: "exact",
    ...tolerance.settings(nodes),
    ...settings,
    ...(rate !== undefined && { rate }),
    ...fixed,
    ...(options !== undefined && { [system.name]: options }),
    workload,
    workloadOptions: workloads.find(({ name }) => name === workload)?.fixed,
    nodes,
    ...(rate === undefined && { concurrency: nodes }),
    timeout: Math.max(SCRIPT_TIMEOUT, fixed.timeout ?? 0),
    // The ending of a script takes the place of that stage.
    availability: { ...fixed.availability, minority: false },
    seed: settings.seed ?? hashLabel(seed, JSON.stringify([workload, steps])) % SEEDS,
    faults: [...new Set(steps.flatMap(({ fault }) => fault ?? []))],
    script: [...steps],
  };
}
