/** Whether the runs of a configuration without a flaw prove its limits. */

import { fewestRequests } from "../../../metrics/statistics/percentile.ts";
import { SEEDS_FOR_RARE_EVENTS } from "../../../metrics/statistics/rare.ts";
import { kindOf, metricOf } from "../../../metrics/table.ts";
import { readingsBehind } from "../incident.ts";
import { PooledLatencies } from "../load/latencies.ts";
import { FREE_BYTES, freeSizes } from "../sizes.ts";
import type { Study } from "../study.ts";
import { type Figures, limitText, named } from "../words.ts";
import type { Figured, Rated, Rating } from "./rated.ts";

export const MEASURED: Rating = { standing: "measured", reason: "" };

/** The rating of a candidate without a flaw, by the limits alone. */
export function withinLimits(study: Study, own: Figured, all: readonly Figured[]): Rating {
  const metrics = Object.keys(study.limits);
  if (metrics.length === 0) return MEASURED;
  const within = (metric: string): string =>
    `${named(metric, own)}, within the limit of ${limitText(metric, study.limits[metric] as number)}`;
  const reason = metrics.map(within).join("; ");
  if (all.some((other) => freeSizes([own, other]).length > 0))
    return { standing: "undecided", reason: `${reason}, but ${FREE_BYTES}`, obstacle: FREE_BYTES };
  const [open] = unprovenLimits(study, own);
  if (open === undefined) return { standing: "measured", reason, keepsLimits: true };
  const lack = lackOfRequests(study, open, own);
  const duration = own.duringFaults?.includes(open) ? "duration of the faults" : "duration";
  const doubt = lack
    ? `${lack.made} requests are too few for that percentile, which takes ${lack.needed}; raise the rate, the ${duration} or the seeds`
    : restsOnAbsence(study, open, own)
      ? "the runs cannot rule out rare events"
      : own.figures[open]?.value === 0
        ? `${own.readings.length} runs are too few to show that; it takes ${SEEDS_FOR_RARE_EVENTS} (--trials)`
        : "not significantly";
  return { standing: "undecided", reason: `${within(open)}, but ${doubt}` };
}

/** For a percentile, the requests that a configuration has made and those that an upper bound takes, if it has too few. */
export function lackOfRequests(
  study: Study,
  metric: string,
  own: Figured,
): { made: number; needed: number } | undefined {
  const { percentile } = metricOf(metric);
  const readings = readingsBehind(study, metric, own);
  if (percentile === undefined || readings.some(({ latencies }) => !latencies)) return undefined;
  const runs = readings.map(({ latencies = {} }) => latencies);
  const pool = new PooledLatencies(runs, kindOf(metric));
  const [made, needed] = [pool.requests, fewestRequests(percentile)];
  return made < needed ? { made, needed } : undefined;
}

/** The limited metrics whose intervals reach beyond their limits. No number of runs proves a maximum of 0. */
export function unprovenLimits({ limits }: Study, { figures }: Figures): string[] {
  return Object.entries(limits).flatMap(([metric, limit]) => {
    const { low = 0, high = Infinity } = figures[metric] ?? {};
    return (metricOf(metric).better === "less" ? high <= limit && limit > 0 : low >= limit) ? [] : metric;
  });
}

/** Whether its limits are unproven only because they are on events that none of its runs has shown. */
export function isUnseen(study: Study, own: Rated): boolean {
  const open = unprovenLimits(study, own);
  return (
    !["bad", "doubtful"].includes(own.standing) &&
    own.obstacle !== FREE_BYTES &&
    open.length > 0 &&
    open.every((metric) => restsOnAbsence(study, metric, own))
  );
}

/** Whether no run has shown an event, and the limit is 0, a rate of such events, or below what the runs rule out. Any other limit just needs more runs. */
function restsOnAbsence(
  { limits }: Study,
  metric: string,
  { figures, readings, lowerBounds }: Figured,
): boolean {
  const { better, unit } = metricOf(metric);
  const isOfManyRuns = readings.length >= SEEDS_FOR_RARE_EVENTS && !lowerBounds?.includes(metric);
  return (
    figures[metric]?.value === 0 &&
    better === "less" &&
    (limits[metric] === 0 || unit === "/h" || unit === "/M" || isOfManyRuns)
  );
}
