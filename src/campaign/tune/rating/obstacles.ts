/** Why more seeds would not decide a comparison. */

import { type Comparison, compareFigures } from "../../../metrics/statistics/ratio.ts";
import { isThroughput, metricOf } from "../../../metrics/table.ts";
import { isDeterministic } from "../../../registry.ts";
import { differingPaths, isExercised, seedsAlike } from "../effect.ts";
import { whyRetryIsHidden } from "../load/moving-on.ts";
import { meanLoad } from "../load/profile.ts";
import { FREE_BYTES, freeSizes } from "../sizes.ts";
import type { Study } from "../study.ts";
import { isTimedOut, subjectOf } from "../words.ts";
import { cost, mostOf } from "./order.ts";
import type { Figured } from "./rated.ts";

/** Every run exercises these settings, since Faultline itself applies them. */
const ALWAYS_EXERCISED =
  /^(system|nodes|workload|workloadOptions|client|rate|concurrency|duration|faults|regions|cpuLimit|bandwidthLimit|valueSize|initialData|initialKeys)(\.|$)/;

export const SAME_RUN = "both had the very same run";

/** Why the statistics of a comparison do not mean what they say; undefined if they do. */
export function obstacleTo(
  { verdict }: Comparison,
  goal: string,
  study: Study,
  own: Figured,
  best: Figured,
): string | undefined {
  const isNear =
    Math.abs(cost(goal, own) - cost(goal, best)) <= (Math.abs(cost(goal, best)) * study.margin) / 100;
  if ((verdict === "equivalent" || isNear) && freeSizes([own, best]).length > 0) return FREE_BYTES;
  const [alike, seeds] = [seedsAlike(own, best), Math.min(own.readings.length, best.readings.length)];
  if (alike === seeds || (verdict === "equivalent" && 2 * alike > seeds))
    return `${SAME_RUN} with ${alike} of ${seeds} seeds, so the runs do not exercise the difference between them`;
  const variesRetry = differingPaths(study, [own.setting, best.setting]).some((path) =>
    /^retry\b/.test(path),
  );
  const load = meanLoad(own.readings.flatMap((reading) => reading.load ?? []));
  const hidden = variesRetry && load && whyRetryIsHidden(goal, { ...own, load });
  if ((verdict === "equivalent" || isNear) && hidden) return hidden;
  const [isOwnBound, isBestBound] = [own, best].map(({ lowerBounds }) => lowerBounds?.includes(goal));
  if (isThroughput(goal) && (isOwnBound || (isBestBound && verdict === "equivalent")))
    return own.readings.some(({ capacity }) => capacity)
      ? "the load could not be raised until they fell behind"
      : "both kept up with the fixed rate, so the study measured only the offered load";
  const isBestOpen = mostOf(goal, best) === Infinity;
  const isOwnOpen = mostOf(goal, own) === Infinity;
  const isHidden = isBestOpen || (isOwnOpen && verdict === "equivalent");
  if (!isThroughput(goal) && isHidden) {
    const bounded = isBestOpen || !isOwnBound ? best : own;
    return isTimedOut(goal, bounded)
      ? `so many requests failed or timed out that the ${goal} could not be measured`
      : `with ${bounded.setting}, ${metricOf(goal).ifUnfinished ?? `the runs give only a lower bound of the ${subjectOf(goal)}`}`;
  }
  if (verdict !== "equivalent" || isDeterministic(own.plan)) return undefined;
  const unproven = differingPaths(study, [own.setting, best.setting]).filter(
    (path) =>
      !ALWAYS_EXERCISED.test(path) && ![own, best].every(({ readings }) => isExercised(path, readings)),
  );
  const criteria = {
    margin: study.margin,
    configurations: 2,
    tests: 2 * study.metrics.length,
    looksOnce: !study.addsSeeds,
  };
  const hasEffect = study.metrics.some((metric) => {
    const other = compareFigures(metricOf(metric), own, best, { ...criteria, better: "less" });
    return other.verdict === "better" || other.verdict === "worse";
  });
  return unproven.length === 0 || hasEffect
    ? undefined
    : `their ${goal} is within ${study.margin}%, but on real nodes Faultline cannot tell whether any run exercised ${unproven.join(" or ")}`;
}
