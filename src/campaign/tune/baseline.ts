/** A study without a goal or limits compares each configuration with the first one, in every metric. */

import { metricOf } from "../../metrics/table.ts";
import { isUnchecked, violationIn } from "./flaws.ts";
import { decisive } from "./order.ts";
import type { Change, Rated } from "./rated.ts";
import type { Study } from "./study.ts";
import { shownRatio } from "./words.ts";

export interface MetricChange {
  readonly metric: string;
  readonly own: Rated;
  readonly verdict: Change;
}

/** Whether its figures can be compared with those of others. */
export function isSound(own: Rated): boolean {
  return !violationIn(own) && !own.incomplete && !isUnchecked(own);
}

/** `all` are the configurations in one network. */
export function baselineOf(study: Study, all: readonly Rated[]): Rated | undefined {
  return decisive(study).length === 0 && all.length > 1 ? all.find(isSound) : undefined;
}

export function changesOf(own: Rated): MetricChange[] {
  return Object.entries(own.changes ?? {}).map(([metric, verdict]) => ({ metric, own, verdict }));
}

/** The undecided changes whose figures are worse by more than the margin, in the first metric that has any. The worst is first. */
export function suspectsAmong(
  study: Study,
  changes: readonly MetricChange[],
  baseline: Rated,
): MetricChange[] {
  const loss = ({ metric, own }: MetricChange): number => {
    const ratio = shownRatio(metric, own, baseline);
    return metricOf(metric).better === "less" ? ratio : 1 / ratio;
  };
  const suspects = changes.filter(
    (each) => each.verdict === "undecided" && loss(each) > 1 + study.margin / 100,
  );
  return suspects.filter(({ metric }) => metric === suspects[0]?.metric).sort((a, b) => loss(b) - loss(a));
}

export function isUndecided({ verdict }: MetricChange): boolean {
  return verdict === "undecided" || verdict === "unmeasured";
}
