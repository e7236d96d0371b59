/** A trial of the zoo: one start of a timed hunt. It needs a process to itself, because CPU time is counted by process. */
import { z } from "zod";
import { cpuClock } from "../../../cluster/cpu-time.ts";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import { UncheckedPlan } from "../../../core/result/schemas.ts";
import { type Run, run } from "../../../core/runner/run.ts";
import { isDeterministic } from "../../registry.ts";
import { assemble, resolveNames } from "../../run/assemble.ts";
import { withDefaults } from "../../run/resolve.ts";
import { shrinkHintsOf } from "../../run/shrinking/hints.ts";
import { shrink } from "../../search/shrink/shrink.ts";
import type { TrialKind } from "../executor/executor.ts";
import { blindSearch } from "./blind.ts";
import { aimedSearch, Hunt, hunt, huntingPlan } from "./hunt.ts";
import { ShrunkSize } from "./matrix.ts";
import { type BugTarget, isAimed } from "./targets.ts";

export interface ZooTask {
  /** The bug to hunt. Workers of a queue read it under this key. */
  readonly target: BugTarget;
  readonly first: number;
  /** CPU-seconds. */
  readonly limit: number;
  readonly patience: number;
  /** CPU-seconds for shrinking what was found; 0 for none. */
  readonly shrinkBudget: number;
}

export const ZooResult = z
  .object({
    ...Hunt.unwrap().shape,
    shrunk: ShrunkSize.exactOptional(),
    /** Plans of a blind hunt that fail without the bug too. */
    falseAlarms: z.array(UncheckedPlan).readonly(),
  })
  .readonly();
export type ZooResult = z.infer<typeof ZooResult>;

export const zooTrial: TrialKind<ZooTask, ZooResult> = {
  name: "zoo",
  task: () => z.never(),
  async run({ target, first, limit, patience, shrinkBudget }, { project }) {
    const play = (plan: Plan): Promise<Run> =>
      run(assemble(plan, project), { record: () => {}, messages: false });
    const isSimulated = isDeterministic(withDefaults(huntingPlan(target), project));
    // A real cluster mostly waits.
    const cpu = isSimulated ? cpuClock() : (): number => performance.now() / 1_000;
    const falseAlarms: PlanInput[] = [];
    const search = isAimed(target)
      ? aimedSearch(target, first, play, project)
      : blindSearch(target, first, play, (plan) => falseAlarms.push(plan), project);
    const hunted = { ...(await hunt(search, { limit, patience, cpu })), falseAlarms };
    const found = (hunted.seen ?? hunted.found)?.plan;
    if (found === undefined || shrinkBudget === 0 || !isSimulated) return hunted;
    const spent = cpuClock();
    const resolved = resolveNames(found, project);
    const { plan, size } = await shrink(found, {
      run: play,
      ...shrinkHintsOf(resolved),
      spent: () => spent() / shrinkBudget,
    });
    return { ...hunted, shrunk: { nodes: plan.nodes, ...size, cpuSeconds: spent() } };
  },
};
