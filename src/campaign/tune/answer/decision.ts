/** Decides what a study answers in one network. `answer.ts` puts that decision into words. */
import { baselineOf, changesOf, isSound, suspectsAmong } from "../baseline.ts";
import { ranked } from "../order.ts";
import type { Rated } from "../rated.ts";
import { hasLost, isOpen, isTwin } from "../standing.ts";
import type { Study } from "../study.ts";
import { isAboutLimits } from "./conditions.ts";
import { type Threshold, thresholdsOf } from "./thresholds.ts";
import { isUnseen } from "./unseen.ts";

/** `chosen` are the configurations that can be recommended, with the best one first. */
export type GoalDecision =
  | { readonly kind: "none" }
  /** `metric` is the goal, or the metric that broke a tie in the goal. */
  | {
      readonly kind: "winner";
      readonly chosen: readonly [Rated];
      readonly metric: string;
      readonly rival: Rated | undefined;
    }
  /** `rival` is the best of the configurations that are worse than all chosen ones. */
  | { readonly kind: "tie"; readonly chosen: readonly [Rated, ...Rated[]]; readonly rival: Rated | undefined }
  | { readonly kind: "undecided"; readonly best: Rated; readonly rival: Rated };

/** The configurations by whether they keep the limits. A configuration whose figures do not count is in no list. */
type ByLimits = Readonly<Record<"kept" | "broken" | "open", readonly Rated[]>>;

export type LimitDecision =
  | ({ readonly kind: "threshold"; readonly threshold: Threshold } & ByLimits)
  | ({ readonly kind: "limits" } & ByLimits);

/** A study without a goal or limits chooses nothing, and compares each configuration with its `baseline`. */
export type Decision =
  | GoalDecision
  | LimitDecision
  | { readonly kind: "baseline" }
  /** Real nodes have shown the opposite order, so the `best` of the study cannot be recommended. */
  | { readonly kind: "contradicted"; readonly best: Rated };

/** `all` are the configurations in one network. */
export function decide(study: Study, all: readonly Rated[], isContradicted = false): Decision {
  const { goal } = study;
  const best = all.find(({ standing }) => standing === "best");
  if (isContradicted && best) return { kind: "contradicted", best };
  const hasKeeper = all.some((each) => each.keepsLimits || isUnseen(study, each));
  if (isAboutLimits(study) && (goal === undefined || hasKeeper)) return decideByLimits(study, all);
  return goal === undefined ? { kind: "baseline" } : decideByGoal(goal, all);
}

/** The metrics that the headline in one network speaks of, besides the goal and the limits. */
export function headlineMetrics(study: Study, all: readonly Rated[]): readonly string[] {
  const baseline = baselineOf(study, all);
  if (baseline === undefined) {
    const decision = study.goal === undefined ? undefined : decideByGoal(study.goal, all);
    return decision?.kind === "winner" ? [decision.metric] : [];
  }
  const changes = all.flatMap(changesOf);
  const named =
    changes.find(({ verdict }) => verdict === "worse") ?? suspectsAmong(study, changes, baseline)[0];
  return named ? [named.metric] : study.metrics;
}

function decideByLimits(study: Study, all: readonly Rated[]): LimitDecision {
  const [kept = [], broken = [], open = []] = [true, false, undefined].map((wanted) =>
    all.filter((each) => (isUnseen(study, each) || each.keepsLimits) === wanted && isSound(each)),
  );
  const threshold = thresholdsOf(study, all).find(({ others }) => others === "");
  return threshold
    ? { kind: "threshold", threshold, kept, broken, open }
    : { kind: "limits", kept, broken, open };
}

export function decideByGoal(goal: string, all: readonly Rated[]): GoalDecision {
  const inOrder = ranked(goal, all);
  const best = all.find(({ standing }) => standing === "best");
  if (best === undefined) return { kind: "none" };
  const equals = inOrder.filter(({ standing }) => standing === "as good");
  const rival = inOrder.find(({ standing }) => standing === "worse");
  const open = inOrder.filter(isOpen);
  if (open[0] !== undefined) {
    return all.some(hasLost) && open.every(isTwin)
      ? { kind: "tie", chosen: [best, ...equals, ...open], rival }
      : { kind: "undecided", best, rival: open[0] };
  }
  const peers = equals.filter(
    (each) =>
      metricsWhere("worse", each).length === 0 &&
      (each.openLimits?.length ?? 0) <= (best.openLimits?.length ?? 0),
  );
  return (
    tieBreak(best, equals) ??
    (peers.length > 0
      ? { kind: "tie", chosen: [best, ...peers], rival }
      : { kind: "winner", chosen: [best], metric: goal, rival })
  );
}

/** The metrics other than the goal in which a configuration differs from the best configuration. */
export function metricsWhere(verdict: "better" | "worse", { differences = {} }: Rated): string[] {
  return Object.keys(differences).filter((metric) => differences[metric] === verdict);
}

/** Among configurations that are equivalent by the goal, the winner is better in another metric and worse in none. */
function tieBreak(best: Rated, equals: readonly Rated[]): GoalDecision | undefined {
  const [first] = equals;
  if (first === undefined) return undefined;
  const [[gain], [loss]] = [metricsWhere("better", first), metricsWhere("worse", first)];
  if (equals.length === 1 && gain && !loss)
    return { kind: "winner", chosen: [first], metric: gain, rival: best };
  const loses = (each: Rated): boolean =>
    metricsWhere("worse", each).length > 0 && metricsWhere("better", each).length === 0;
  return loss && equals.every(loses)
    ? { kind: "winner", chosen: [best], metric: loss, rival: first }
    : undefined;
}
