/**
 * The guidance of `sweep --guided`. It varies the drafts that reached a feature first, and prefers those whose features
 * are still rare (Böhme et al., CCS 2016).
 */
import type { Draft } from "../hunt/draft.ts";
import type { Hunter } from "../hunt/hunter.ts";
import { drawTrial } from "../hunt/strategies/random.ts";
import type { Strategy } from "../hunt/strategies/strategy.ts";

interface Entry {
  readonly draft: Draft;
  /** The features that no trial before it had. */
  readonly discovered: readonly number[];
  readonly cost: number;
}

/** The share of the mutations among the trials, and the share of its parent's choices that a mutation draws again. */
const SHARE = 0.3;
const CHANGE = 0.15;
/** The best of this many random entries is varied. */
const TOURNAMENT = 4;

/** Takes the place of the strategy `random`, for a hunter with one workload. */
export function mutations(hunter: Hunter): Strategy {
  const entries: Entry[] = [];
  const countOf = (feature: number): number => hunter.features.get(feature) ?? 1;
  const worth = ({ discovered, cost }: Entry): number =>
    discovered.reduce((sum, feature) => sum + 1 / countOf(feature), 0) / Math.sqrt(cost);
  return {
    propose(turn) {
      const length = turn.random.chance(SHARE) && entries.length > 0 ? TOURNAMENT : 0;
      const [best] = Array.from({ length }, () => turn.random.pick(entries)).sort(
        (a, b) => worth(b) - worth(a),
      );
      return drawTrial(hunter, { ...turn, parent: best && { draft: best.draft, change: CHANGE } });
    },
    absorb({ task: { draft }, seen, isOrdinary, cost }) {
      if (!seen || !isOrdinary || seen.validity === "invalid") return;
      const discovered = seen.features.filter((feature) => countOf(feature) === 1);
      if (discovered.length > 0) entries.push({ draft, discovered, cost });
    },
  };
}
