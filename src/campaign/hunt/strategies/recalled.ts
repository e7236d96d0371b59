import { aimedTrial } from "../aiming/plans.ts";
import type { Hunter } from "../hunter.ts";
import { mayAim } from "./aiming.ts";
import { drawOutlasting } from "./outlasting.ts";
import { drawTrial } from "./random.ts";
import type { Strategy, Trial, Turn } from "./strategy.ts";

export const failures = (hunter: Hunter): Strategy => ({ propose: (turn) => repeat(hunter, turn) });

/** Takes the first draft that can still be run. */
function repeat(hunter: Hunter, turn: Turn): Trial | undefined {
  const { space } = hunter;
  const draft = hunter.recalled.shift();
  if (draft === undefined) return undefined;
  if (draft.aim && mayAim(space)) return aimedTrial(space, draft, turn) ?? repeat(hunter, turn);
  const { outlasts: wait, faults, target } = draft;
  if (wait !== undefined) {
    const outlasting = drawOutlasting(hunter, turn, () => ({ wait, fault: faults[0], target }), draft);
    return outlasting ?? repeat(hunter, turn);
  }
  const workload = space.workloads.find(({ name }) => name === draft.workload) ?? turn.workload;
  return drawTrial(hunter, { ...turn, workload, parent: { draft, change: 0 } });
}
