/** The clients of a study repeat a hanging request at another node. That can decide a figure in place of a setting. */
import { HANGING } from "../../../../core/runner/failover.ts";
import { metricOf } from "../../../metrics/table.ts";
import type { Rated } from "../rated.ts";
import { figure, isTimedOut } from "../words.ts";

type Own = Pick<Rated, "plan" | "load" | "figures" | "lowerBounds">;

/** Whether the metric is a latency that is so long that its requests may have been served by such an attempt. */
function isOfLaterAttempts(metric: string, own: Own): boolean {
  const { retried, timeout = 0 } = own.load ?? {};
  if (!retried || metricOf(metric).percentile === undefined) return false;
  // The latencies are kept to three digits.
  return (own.figures[metric]?.value ?? 0) >= Number((1_000 * HANGING.ofTimeout * timeout).toPrecision(3));
}

function whatClientsDo({ load }: Own): string {
  const after = figure(HANGING.ofTimeout * (load?.timeout ?? 0));
  return `clients repeat a request at another node if it fails, or hangs for ${after} s (a fifth of the timeout)`;
}

/** Why equal figures do not show that values of `retry.after` are equivalent; undefined if they do. */
export function whyRetryIsHidden(goal: string, own: Own): string | undefined {
  const isHidden =
    metricOf(goal).percentile === undefined ? own.load?.retried !== undefined : isOfLaterAttempts(goal, own);
  return isHidden
    ? `retry.after asks the same node again, and its effect is hidden, because the ${whatClientsDo(own)}; vary timeout, or set clientFailover: false`
    : undefined;
}

/** The remark for a study in which those attempts may have decided a latency, or competed with `retry.after`. */
export function onMovingOn(metrics: readonly string[], rated: readonly Own[]): string | false {
  const own = rated.find(
    (each) =>
      (each.load?.retried !== undefined && each.plan.retry?.after !== undefined) ||
      metrics.some((metric) => isOfLaterAttempts(metric, each) && !isTimedOut(metric, each)),
  );
  return (
    own !== undefined &&
    `The ${whatClientsDo(own)}, and the figures count the first response. To keep each client on its node, set clientFailover: false.`
  );
}
