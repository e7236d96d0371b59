/** Starts a cluster that stays up, and says which faults it can take. */
import type { Fault } from "../../core/fault.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { type HeldCluster, withoutPlay } from "../../core/runner/held.ts";
import { bringUp } from "../../core/runner/run.ts";
import type { Cutoff } from "../../core/runtime/cutoff.ts";
import type { Step } from "../../core/script/steps.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parsePlan } from "../../systems/plan.ts";
import { ATTACHED } from "../attached/backend.ts";
import { isDeterministic, type Registry } from "../registry.ts";
import { resolveNames, testOf } from "../run/assemble.ts";
import type { FaultRow } from "../run/fault-table.ts";
import { resolve } from "../run/resolve.ts";

/** Throws UsageError unless a cluster of this backend can stay up. `asker` is the command or the flag. */
export function requireHoldable(asker: string, place: string | undefined): void {
  const remedy = "use --place docker, or --place processes";
  if (isDeterministic({ place }))
    throw new UsageError(`${asker}: no other program can reach the nodes of the simulator; ${remedy}`);
  if (place === ATTACHED)
    throw new UsageError(`${asker}: an attached cluster is up already; to start a cluster, ${remedy}`);
}

/** The cluster is ready for all faults of its backend. Faults of disks replace its disks, so the plan has to name them. */
export function startCluster(input: PlanInput, registry: Registry, cutoff: Cutoff): Promise<HeldCluster> {
  const resolved = resolveNames(withoutPlay(resolve(input, registry)), registry);
  const test = testOf(resolved);
  const others = resolved
    .faultTable({ thorough: true })
    .rows.filter(({ refusal, form }) => !refusal && !form.needs.some((each) => /^(disks|power)$/.test(each)));
  return bringUp({ ...test, faults: [...test.faults, ...others.map(({ form }) => form)] }, cutoff);
}

/** The names of the faults that the cluster can take. */
export function faultsOf(held: HeldCluster, registry: Registry): string[] {
  const canTake = ({ refusal, form }: FaultRow): boolean =>
    refusal === undefined && form.needs.every((ability) => held.abilities.has(ability));
  return resolveNames(held.plan, registry)
    .faultTable()
    .rows.flatMap((row) => (canTake(row) ? row.name : []));
}

/** The fault of a step, which is validated as a script of its own. Throws UsageError. */
export function faultOf(step: Step, held: HeldCluster, registry: Registry): Fault {
  try {
    const plan: Plan = parsePlan({ ...held.plan, faults: [step.fault], script: [step] }, "");
    const [fault] = testOf(resolveNames(plan, registry)).faults as [Fault];
    if (fault.needs.every((ability) => held.abilities.has(ability))) return fault;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(error.message.replace(/^(: )?script\.0[.\w]*: /, ""));
  }
  throw new UsageError(
    `fault ${step.fault} has to be prepared before the nodes start; start the cluster again with --faults ${step.fault}`,
  );
}
