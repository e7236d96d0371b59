/** The small scripts that the shrinker tries first, in place of a failing run of a replicated store. */
import { CONCLUDE, type Plan } from "../../../../core/plan.ts";
import { withFewerNodes } from "../../../../core/regions.ts";
import type { Step } from "../../../../core/script/steps.ts";
import { scripted } from "../../../../core/shrink/script.ts";
import type { Resolved } from "../../../run/assemble.ts";
import { isTelling, plainRounds } from "./rounds.ts";
import { ScriptWriter } from "./writer.ts";

/** The faults in the order in which the shrinker prefers them. */
const FAULTS: readonly string[] = ["kill", "partition", "pause", "power"];
/** The roles that a plan's `target` covers. Any other target names nodes, services or regions, and covers no role. */
const ROLES_OF_TARGET: ReadonlyMap<string, readonly string[]> = new Map([
  ["leaders", ["leader"]],
  ["followers", ["follower", "followers"]],
  ["one", ["leader", "follower"]],
  ["minority", ["leader", "follower"]],
]);

/** The scripts that have only faults of the plan, with the plan's settings on three nodes. The plainest come first. */
export function guessesFor({ plan: failing, system }: Pick<Resolved, "plan" | "system">): Plan[] {
  const plan = withFewerNodes(failing, 3);
  const { nodes } = plan;
  if (plan.workload !== "register" || plan.services !== undefined || nodes < 2) return [];
  const failsOver = nodes > 2 && system.quorum !== "all";
  const style = { nodes, failsOver, hasLeader: true, readsFollowers: true };
  const [plain, ending] = [false, true].map((hasEnding) => new ScriptWriter({ ...style, hasEnding })) as [
    ScriptWriter,
    ScriptWriter,
  ];
  const rounds = FAULTS.flatMap((fault) =>
    plainRounds(nodes).filter((round) => round.fault === fault && isTelling(round)),
  );
  const scripts = [
    plain.calm(),
    ...rounds.map((each) => plain.ofRound(each)),
    ...(failsOver ? rounds.map((each) => ending.ofRound(each)) : []),
  ];
  return scripts.flatMap((steps, i) => {
    const used = [...new Set(steps.flatMap(({ fault }) => fault ?? []))];
    if (!steps.every((step) => isAllowed(step, plan))) return [];
    return {
      ...scripted(plan, [{ at: 0, f: CONCLUDE, value: null }]),
      seed: (plan.seed + i) % Number.MAX_SAFE_INTEGER,
      scriptSteps: steps,
      faults: used,
      duration: plan.duration,
      concurrency: Math.max(nodes, plan.concurrency),
      availability: { ...plan.availability, minority: false },
    };
  });
}

/** A plan that limits its faults may describe a store that survives no others. */
function isAllowed({ fault, target: role = "" }: Step, { faults, target, maxFaultDuration }: Plan): boolean {
  if (fault === undefined) return true;
  const isCovered = target === undefined || target === "all" || ROLES_OF_TARGET.get(target)?.includes(role);
  return faults.includes(fault) && isCovered === true && maxFaultDuration === undefined;
}
