/**
 * A metric covers the whole load, so a longer run would make any scheduled incident look harmless. A study that asks
 * whether a limit on a latency holds therefore also checks the requests that were due during the faults.
 */
import { SECOND } from "../../../core/runtime/runtime.ts";
import type { Interval } from "../../../core/statistics.ts";
import { listed } from "../../../reports/html/format.ts";
import type { Measured } from "../../metrics/measured.ts";
import type { Request } from "../../metrics/requests.ts";
import { kindOf, metricOf } from "../../metrics/table.ts";
import { isAboutLimits } from "./answer/conditions.ts";
import { pooledPercentile } from "./figures.ts";
import { type IncidentLatencies, latenciesByKind, PooledLatencies } from "./load/latencies.ts";
import type { Rated } from "./rating.ts";
import type { Reading } from "./reading.ts";
import type { Study } from "./study.ts";
import { type Figures, figure, subjectOf } from "./words.ts";

/** A fault that is over at once, such as a transfer of leadership, counts as lasting this long. */
const SHORTEST_INCIDENT = SECOND;
/** Faults take a moment to start, so an incident with this share of the load stands for the whole load. */
const WHOLE = 0.95;

export function incidentLatenciesOf({ requests, faults, timeline }: Measured): IncidentLatencies {
  const all = requests.filter(({ due }) =>
    faults.some(({ from, until }) => from <= due && due < Math.max(until, from + SHORTEST_INCIDENT)),
  );
  const isOutside = ({ due }: Request): boolean =>
    !timeline.outages.some(({ from, until }) => from <= due && due < until);
  return { all: latenciesByKind(all), outsideOutages: latenciesByKind(all.filter(isOutside)) };
}

/** The requests during the faults. A limit on the outage or on unserved requests allows for the requests in an outage. */
export function incidentPool(
  { limits }: Study,
  metric: string,
  readings: readonly Reading[],
): PooledLatencies {
  const allowsOutages = Object.keys(limits).some(
    (name) => metricOf(name).awaits === "outage" || name.startsWith("unserved"),
  );
  const runs = readings.map(({ incident }) => incident?.[allowsOutages ? "outsideOutages" : "all"] ?? {});
  return new PooledLatencies(runs, kindOf(metric));
}

function isCheckedDuringFaults(study: Study, metric: string): boolean {
  return isAboutLimits(study) && metricOf(metric).percentile !== undefined;
}

/** Replaces the figure of the whole load wherever the figure during the faults does worse against its limit. */
export function withIncident(study: Study, whole: Figures, readings: readonly Reading[]): Figures {
  let known = whole;
  for (const [metric, limit] of Object.entries(study.limits)) {
    const ofLoad = whole.figures[metric];
    if (ofLoad === undefined || !isCheckedDuringFaults(study, metric)) continue;
    const pool = incidentPool(study, metric, readings);
    if (pool.requests === 0) continue;
    const [during, isLowerBound] = pooledPercentile(pool, metricOf(metric).percentile as number, readings);
    const severity = ({ low, value, high }: Interval): number =>
      [low, value, high].filter((each) => each > limit).length;
    if (severity(during) <= severity(ofLoad)) continue;
    const { figures, lowerBounds = [], duringFaults = [] } = known;
    known = {
      figures: { ...figures, [metric]: during },
      lowerBounds: [...lowerBounds.filter((each) => each !== metric), ...(isLowerBound ? [metric] : [])],
      duringFaults: [...duringFaults, metric],
    };
  }
  return known;
}

/** Names the other limits, in which healthy time counts as much as the time of the faults. */
export function onWholeLoad(study: Study, rated: readonly Rated[]): string | false {
  const kept = rated.filter(({ keepsLimits, load }) => keepsLimits && (load?.underFaults ?? 1) < WHOLE);
  const metrics = Object.keys(study.limits).filter(
    (metric) =>
      metricOf(metric).isDiluted &&
      !isCheckedDuringFaults(study, metric) &&
      kept.some(({ figures }) => figures[metric]?.value),
  );
  const share = Math.min(...kept.map(({ load }) => load?.underFaults ?? 1));
  return (
    metrics.length > 0 &&
    `The limit on the ${listed(metrics.map(subjectOf))} covers the whole run, and the faults lasted only ${figure(100 * share)}% of it. To limit the incident alone, let the faults last for the whole run.`
  );
}
