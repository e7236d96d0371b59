/**
 * A share, a rate or a percentile covers the whole load, so a longer run would make any scheduled incident look harmless.
 * A limit on such a metric therefore also has to hold for the time of the faults alone.
 */

import { SECOND } from "../../../core/runtime/runtime.ts";
import type { Interval } from "../../../core/statistics.ts";
import { longGapsIn } from "../../../core/timeline/gaps.ts";
import { type Period, union } from "../../../core/timeline/periods.ts";
import type { MeasuredRun } from "../../metrics/measured-run.ts";
import { failoversIn } from "../../metrics/outages.ts";
import { kindOf, metricOf } from "../../metrics/table.ts";
import { figuresOf, forLimits } from "./figures.ts";
import { asCapacities } from "./load/keeping-up.ts";
import { type Latencies, latenciesByKind, PooledLatencies, watchLagsOf } from "./load/latencies.ts";
import type { Reading } from "./reading.ts";
import type { Study } from "./study.ts";
import type { Figures } from "./words.ts";

/** A fault that is over at once, such as a transfer of leadership, counts as lasting this long. */
const SHORTEST_INCIDENT = SECOND;

type Incident = NonNullable<Reading["duringFaults"]>;
type Demands = Pick<Study, "limits"> & { readonly goal?: string | undefined };

export function incidentOf(measured: MeasuredRun, wanted: readonly string[]): Incident {
  const { faults, run, sentUntil } = measured;
  const diluted = wanted.filter((name) => metricOf(name).isDiluted);
  const partOf = (periods: readonly Period[]): Incident["all"] => ({
    samples: asCapacities(measured.figures(diluted, periods).figures, measured, periods),
    latencies: latenciesByKind(measured.requestsIn(periods)),
    ...(diluted.some((name) => metricOf(name).lagPercentile) && {
      watchLags: watchLagsOf(measured, periods),
    }),
  });
  const all = union(
    faults.map(({ from, until }) => ({
      from,
      until: Math.min(sentUntil, Math.max(until, from + SHORTEST_INCIDENT)),
    })),
  );
  const outside = (gaps: readonly Period[]): Incident["all"] => partOf(gaps.reduce(without, all));
  return {
    all: partOf(all),
    outsideOutages: outside(longGapsIn(run.history.columns.probes ?? [])),
    ...(wanted.includes("failover") && {
      outsideFailovers: outside(failoversIn(measured)),
    }),
  };
}

function without(periods: readonly Period[], gap: Period): Period[] {
  return union(
    periods.flatMap(({ from, until }) => [
      { from, until: Math.min(until, gap.from) },
      { from: Math.max(from, gap.until), until },
    ]),
  );
}

/**
 * The run as if its load had only the time of the scheduled faults, if it has any. A goal or a limit on the outage accepts
 * that there are outages, so these do not count against a limit on requests or on their events. One on the failover or on
 * unserved requests excuses only what it counts itself: no outage without an election, and no request that was served late.
 */
export function duringFaults({ limits, goal }: Demands, metric: string, reading: Reading): Reading {
  const { ofRequests, lagPercentile, percentile } = metricOf(metric);
  const { duringFaults: incident } = reading;
  if (incident === undefined) return { ...reading, samples: {} };
  const demands = [...Object.keys(limits), ...(goal === undefined ? [] : [goal])];
  const accepted = demands.filter(
    (name) => (ofRequests || lagPercentile !== undefined) && metricOf(name).awaits === "outage",
  );
  if (accepted.some((name) => name !== "failover")) return { ...reading, ...incident.outsideOutages };
  const all = (accepted.length > 0 && incident.outsideFailovers) || incident.all;
  const whole = { ...reading, ...all };
  const counting = demands.filter((name) => name.startsWith("unserved"));
  if (percentile === undefined || counting.length === 0) return whole;
  const latencies = withoutLostInOutages({ ...incident, all }, (f) =>
    counting.some((name) => f === (kindOf(name) ?? f)),
  );
  const value = new PooledLatencies([latencies], kindOf(metric)).percentile(percentile);
  // The percentile is not a number if no request is left, and infinite if it still lies among the lost requests.
  const samples = Number.isNaN(value) ? {} : value === Infinity ? whole.samples : { [metric]: { value } };
  return { ...whole, latencies, samples };
}

/** The latencies during the faults, without the requests of the excused kinds that got no response in an outage. */
function withoutLostInOutages(
  { all, outsideOutages }: Incident,
  isExcused: (f: string) => boolean,
): Latencies {
  return Object.fromEntries(
    Object.entries(all.latencies).map(([f, buckets]) => {
      const lost = (isExcused(f) ? outsideOutages : all).latencies[f]?.filter(([ms]) => ms === null) ?? [];
      return [f, [...buckets.filter(([ms]) => ms !== null), ...lost]];
    }),
  );
}

/** Replaces the figure of the whole load wherever the figure during the faults does worse against its limit. */
export function withIncident(
  study: Study,
  whole: Figures,
  readings: readonly Reading[],
  needsInterval: (metric: string) => boolean,
): Figures {
  let known = whole;
  for (const [metric, limit] of Object.entries(study.limits)) {
    const parts = readings.map((reading) => duringFaults(study, metric, reading));
    const own = forLimits(
      study,
      figuresOf([metric], parts, (name) => name === metric && needsInterval(name)),
      parts.length,
    );
    const [ofLoad, during] = [whole.figures[metric], own.figures[metric]];
    const severity = ({ low, value, high }: Interval, { lowerBounds }: Figures): number => {
      // A lower bound shows neither that a maximum is kept, nor that a minimum is missed.
      const isOpen = lowerBounds?.includes(metric);
      return [low, value, isOpen ? Infinity : high].filter((each) =>
        metricOf(metric).better === "less" ? each > limit : each < limit,
      ).length;
    };
    if (!ofLoad || !during || severity(during, own) <= severity(ofLoad, whole)) continue;
    const others = (known.lowerBounds ?? []).filter((each) => each !== metric);
    known = {
      ...known,
      figures: { ...known.figures, [metric]: during },
      lowerBounds: own.lowerBounds?.includes(metric) ? [...others, metric] : others,
      duringFaults: [...(known.duringFaults ?? []), metric],
    };
  }
  return known;
}

/** The runs, or their parts, from which the figure of this metric comes. */
export function readingsBehind(
  study: Study,
  metric: string,
  own: Figures & { readonly readings: readonly Reading[] },
): readonly Reading[] {
  return own.duringFaults?.includes(metric)
    ? own.readings.map((each) => duringFaults(study, metric, each))
    : own.readings;
}
