/** Why the answer to a comparison does not mean what it says, so that more seeds would not help. */

import { isThroughput, metricOf } from "../../metrics/table.ts";
import { isDeterministic } from "../../registry.ts";
import { differingPaths, isExercised, seedsAlike } from "./effect.ts";
import { whyRetryIsHidden } from "./load/moving-on.ts";
import { meanLoad } from "./load/profile.ts";
import { isBound } from "./order.ts";
import type { Asked } from "./questions.ts";
import type { Figured } from "./rated.ts";
import { FREE_BYTES, freeSizes } from "./sizes.ts";
import type { Study } from "./study.ts";
import { isTimedOut, subjectOf } from "./words.ts";

/** Every run exercises these settings, since Faultline itself applies them. */
const ALWAYS_EXERCISED =
  /^(system|nodes|workload|workloadOptions|client|rate|concurrency|duration|faults|regions|cpuLimit|bandwidthLimit|valueSize|initialData|initialKeys)(\.|$)/;

export const SAME_RUN = "both had the very same run";

/** `hasEffect` says whether the two configurations are shown to differ in another metric. */
export function obstacleTo(
  { decision, doubt, question: { metric: goal } }: Asked,
  study: Study,
  own: Figured,
  best: Figured,
  hasEffect: boolean,
): string | undefined {
  const isHeld = decision === "held";
  const [alike, seeds] = [seedsAlike(own, best), Math.min(own.readings.length, best.readings.length)];
  if ((isHeld || alike === seeds) && freeSizes([own, best]).length > 0) return FREE_BYTES;
  if (alike === seeds || (isHeld && 2 * alike > seeds))
    return `${SAME_RUN} with ${alike} of ${seeds} seeds, so the runs do not exercise the difference between them`;
  const bounded = [best, own].find((each) => isBound(goal, each));
  if (bounded && (isHeld || doubt === "unfinished")) return whyBounded(goal, bounded);
  if (!isHeld) return undefined;
  const paths = differingPaths(study, [own.setting, best.setting]);
  const load = meanLoad(own.readings.flatMap((reading) => reading.load ?? []));
  const hidden =
    paths.some((path) => /^retry\b/.test(path)) && load && whyRetryIsHidden(goal, { ...own, load });
  if (hidden) return hidden;
  const unproven = paths.filter(
    (path) =>
      !ALWAYS_EXERCISED.test(path) && ![own, best].every(({ readings }) => isExercised(path, readings)),
  );
  return unproven.length === 0 || hasEffect || isDeterministic(own.plan)
    ? undefined
    : `their ${goal} is within ${study.margin}%, but on real nodes Faultline cannot tell whether any run exercised ${unproven.join(" or ")}`;
}

function whyBounded(goal: string, own: Figured): string {
  if (isThroughput(goal))
    return own.readings.some(({ capacity }) => capacity)
      ? `the load could not be raised until ${own.setting} fell behind`
      : `${own.setting} kept up with the fixed rate, so the study measured only the offered load`;
  return isTimedOut(goal, own)
    ? `so many requests failed or timed out that the ${goal} could not be measured`
    : `with ${own.setting}, ${metricOf(goal).ifUnfinished ?? `the runs give only a lower bound of the ${subjectOf(goal)}`}`;
}
