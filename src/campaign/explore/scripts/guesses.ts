/** The small scripts that the shrinker tries first, in place of a failing run of a replicated store. */
import { CONCLUDE, type Plan } from "../../../../core/plan.ts";
import { withFewerNodes } from "../../../../core/regions.ts";
import { scripted } from "../../../../core/shrink/script.ts";
import type { Resolved } from "../../../run/assemble.ts";
import { isTelling, plainRounds } from "./rounds.ts";
import { ScriptWriter, THREADS_PER_NODE } from "./writer.ts";

/** The faults in the order in which the shrinker prefers them. */
const FAULTS: readonly string[] = ["kill", "partition", "pause", "power"];

/** The scripts that have only faults of the plan, with the plan's settings on three nodes. The plainest come first. */
export function guessesFor({ plan: failing, system }: Pick<Resolved, "plan" | "system">): Plan[] {
  const plan = withFewerNodes(failing, 3);
  const { nodes, faults } = plan;
  if (plan.workload !== "register" || plan.services !== undefined || nodes < 2) return [];
  const failsOver = nodes > 2 && system.quorum !== "all";
  const style = { nodes, failsOver, hasLeader: true, readsFollowers: true, manyWrites: 0 };
  const [plain, ending] = [false, true].map((hasEnding) => new ScriptWriter({ ...style, hasEnding })) as [
    ScriptWriter,
    ScriptWriter,
  ];
  const rounds = FAULTS.flatMap((fault) =>
    plainRounds(nodes).filter(([round]) => round?.fault === fault && isTelling(round)),
  );
  // A plan that limits its faults may describe a store that survives no others.
  const isLimited = plan.target !== undefined || plan.maxFaultDuration !== undefined;
  const scripts = [
    plain.calm(),
    ...rounds.map((each) => plain.ofRounds(each)),
    ...(failsOver ? rounds.map((each) => ending.ofRounds(each)) : []),
  ];
  return scripts.flatMap((steps, i) => {
    const used = [...new Set(steps.flatMap(({ fault }) => fault ?? []))];
    if (used.some((fault) => isLimited || !faults.includes(fault))) return [];
    return {
      ...scripted(plan, [{ at: 0, f: CONCLUDE, value: null }]),
      seed: (plan.seed + i) % Number.MAX_SAFE_INTEGER,
      scriptSteps: steps,
      faults: used,
      duration: plan.duration,
      concurrency: THREADS_PER_NODE * nodes,
      availability: { ...plan.availability, minority: false },
    };
  });
}
