/** Finds flags that have no effect on the run, so that the user can be warned. */
import { servicesOf } from "../../cluster/services/services.ts";
import { PlanFields, type PlanInput } from "../../core/plan.ts";
import { faultsFor, isDeterministic, type Registry } from "../registry.ts";
import { usesTarget, whyOverridden } from "./idle-fields.ts";
import { type Frame, frameOf } from "./resolve.ts";

/** The flags of a run that can be without effect. */
interface Flags {
  readonly faultInterval?: string;
  readonly target?: string;
  readonly rate?: string;
  readonly duration?: string;
  readonly shrinkBudget?: string;
}

/** A sentence for each of `flags`, and each path of a `--set`, that has no effect on `asked`. Throws UsageError. */
export function idleFlags(
  { faultInterval, target, rate, duration, shrinkBudget }: Flags,
  paths: readonly string[],
  asked: PlanInput,
  registry: Registry,
): readonly string[] {
  const frame = frameOf(asked, registry);
  const why = (path: string): string | undefined => whyIdle(path, frame);
  const isShrunk = isDeterministic(frame.plan) && frame.plan.script === undefined;
  const reasons = [
    ["--fault-interval", faultInterval && why("faultInterval")],
    ["--target", target && why("target")],
    ["--duration", duration && why("duration")],
    ["--rate", rate && why("rate")],
    [
      "--shrink-budget",
      Number.parseFloat(shrinkBudget ?? "") > 0 &&
        !isShrunk &&
        "only simulated runs without a script are shrunk",
    ],
    ...paths.map((path) => [`--set ${path}`, why(path)]),
  ];
  return reasons.flatMap(([flag, reason]) => (reason ? `${flag} has no effect: ${reason}` : []));
}

function whyIdle(path: string, { plan, input, registry, system }: Frame): string | undefined {
  const [field = ""] = path.split(".");
  const isOfFaults = field === "faultInterval" || field === "target";
  const overridden = whyOverridden(field, plan);
  if (overridden !== undefined) return overridden;
  if (isOfFaults && plan.faults.length === 0) return "there are no faults";
  // Without a list, a sweep draws from more faults than the default ones.
  if (field === "target" && input.faults !== undefined) {
    const faults = faultsFor(system, registry).filter(({ name }) => plan.faults.includes(name));
    const services = servicesOf(system, plan);
    if (faults.length > 0 && !faults.some((fault) => usesTarget(fault, services, plan)))
      return `${plan.target} does not apply to ${plan.faults.join(", ")} (see docs/reference/faults.md)`;
  }
  if ((field === "docker" || field === "ssh") && plan.place !== field) return `the backend is ${plan.place}`;
  if (field === "upgrade" && !plan.swarm && !plan.faults.includes("upgrade"))
    return "upgrade is not among the faults";
  if (field === "arrivalProcess" && plan.rate === 0)
    return "the rate is 0, so no request has a time at which it is due";
  if (path === "retry.backoff" && plan.retry.after === undefined) return "retry.after is not set";
  if (!(field in PlanFields.shape) && field !== plan.system) return `the system is ${plan.system}`;
  return undefined;
}
