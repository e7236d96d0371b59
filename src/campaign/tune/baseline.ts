/** A study without a goal or limits compares each configuration with the first one, in every metric. */

import { LEVEL } from "../../metrics/statistics/paired.ts";
import type { Comparison } from "../../metrics/statistics/ratio.ts";
import { metricOf } from "../../metrics/table.ts";
import { compareBy } from "./rating/comparison.ts";
import { isUnchecked, violationIn } from "./rating/flaws.ts";
import { decisive, isOrderUnknown } from "./rating/order.ts";
import type { Rated } from "./rating/rated.ts";
import { freeSizes } from "./sizes.ts";
import type { Study } from "./study.ts";
import { shownRatio } from "./words.ts";

export interface Change extends Omit<Comparison, "verdict"> {
  readonly metric: string;
  readonly own: Rated;
  /**
   * `no worse`: the interval rules out a loss beyond the margin. `unmeasured`: more seeds would not decide, since the
   * figures are only bounds, or leave out the cost of bytes.
   */
  readonly verdict: Comparison["verdict"] | "no worse" | "unmeasured";
}

/** Whether its figures can be compared with those of others. */
export function isSound(own: Rated): boolean {
  return !violationIn(own) && !own.incomplete && !isUnchecked(own);
}

/** `all` are the configurations in one network. */
export function baselineOf(study: Study, all: readonly Rated[]): Rated | undefined {
  return decisive(study).length === 0 && all.length > 1 ? all.find(isSound) : undefined;
}

export function changesOf(study: Study, own: Rated, all: readonly Rated[]): Change[] {
  const baseline = baselineOf(study, all);
  if (baseline === undefined || own === baseline || !isSound(own)) return [];
  return study.metrics
    .filter((metric) => metric in own.figures || metric in baseline.figures)
    .map((metric) => changeIn(metric, study, own, baseline, all.length));
}

/** `count` is the number of configurations in the network. */
export function changeIn(metric: string, study: Study, own: Rated, other: Rated, count: number): Change {
  const change = { ...compareBy(metric, study, own, other, count), metric, own };
  const { verdict, ratio } = change;
  const isBound = ({ lowerBounds }: Rated): boolean => lowerBounds?.includes(metric) === true;
  if (isOrderUnknown(metric, own, other)) return { ...change, verdict: "unmeasured" };
  if (verdict === "worse" || verdict === "better") return change;
  const bound = 1 + study.margin / 100;
  const isNoWorse =
    change.confidence >= 1 - LEVEL &&
    (metricOf(metric).better === "less" ? ratio.high < bound : ratio.low > 1 / bound);
  if (verdict === "undecided" && !isNoWorse) return change;
  if (isBound(own) || isBound(other) || freeSizes([own, other]).length > 0)
    return { ...change, verdict: "unmeasured" };
  return verdict === "undecided" ? { ...change, verdict: "no worse" } : change;
}

/** The undecided changes whose figures are worse by more than the margin, with a ratio whose whole range is worse, in the first metric that has any. The worst is first. */
export function suspectsAmong(study: Study, changes: readonly Change[], baseline: Rated): Change[] {
  const loss = ({ metric, own }: Change): number => {
    const ratio = shownRatio(metric, own, baseline);
    return metricOf(metric).better === "less" ? ratio : 1 / ratio;
  };
  const isOneSided = ({ metric, ratio }: Change): boolean =>
    metricOf(metric).better === "less" ? ratio.low > 1 : ratio.high < 1;
  const suspects = changes.filter(
    (each) => isUndecided(each) && isOneSided(each) && loss(each) > 1 + study.margin / 100,
  );
  return suspects.filter(({ metric }) => metric === suspects[0]?.metric).sort((a, b) => loss(b) - loss(a));
}

export function isUndecided({ verdict }: Change): boolean {
  return verdict === "undecided" || verdict === "unmeasured";
}
