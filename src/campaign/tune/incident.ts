/**
 * A share, a rate or a percentile covers the whole load, so a longer run would make any scheduled incident look harmless.
 * A limit on such a metric therefore also has to hold for the time of the faults alone.
 */

import { SECOND } from "../../../core/runtime/runtime.ts";
import { longGapsIn } from "../../../core/timeline/gaps.ts";
import { type Period, union } from "../../../core/timeline/periods.ts";
import {
  type Histogram,
  histogramName,
  type Measurement,
  measure,
  pooledPercentile,
} from "../../decide/measurement.ts";
import type { MeasuredRun } from "../../metrics/measured-run.ts";
import { failoversIn } from "../../metrics/outages.ts";
import { kindOf, metricOf, withKinds } from "../../metrics/table.ts";
import { asCapacities } from "./load/keeping-up.ts";
import type { Reading } from "./reading.ts";
import type { Study } from "./study.ts";

/** A fault that is over at once, such as a transfer of leadership, counts as lasting this long. */
const SHORTEST_INCIDENT = SECOND;

type Incident = NonNullable<Reading["duringFaults"]>;
type Demands = Pick<Study, "limits"> & { readonly goal?: string | undefined };

export function incidentOf(measured: MeasuredRun, wanted: readonly string[]): Incident {
  const { faults, run, sentUntil } = measured;
  const diluted = withKinds(
    wanted.filter((name) => metricOf(name).isDiluted),
    measured.kinds,
  );
  const partOf = (periods: readonly Period[]): Incident["all"] => {
    const { figures, histograms = {} } = measure(measured, diluted, periods);
    return { figures: asCapacities(figures, measured, periods), histograms };
  };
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
export function duringFaults({ limits, goal }: Demands, metric: string, reading: Reading): Measurement {
  const { ofRequests, lagPercentile, percentile } = metricOf(metric);
  const { seed, duringFaults: incident } = reading;
  if (incident === undefined) return { seed, figures: {} };
  const demands = [...Object.keys(limits), ...(goal === undefined ? [] : [goal])];
  const accepted = demands.filter(
    (name) => (ofRequests || lagPercentile !== undefined) && metricOf(name).awaits === "outage",
  );
  if (accepted.some((name) => name !== "failover")) return { seed, ...incident.outsideOutages };
  const all = (accepted.length > 0 && incident.outsideFailovers) || incident.all;
  const counting = demands.filter((name) => name.startsWith("unserved"));
  const figure = all.figures[metric];
  if (percentile === undefined || counting.length === 0 || figure === undefined) return { seed, ...all };
  const histogram = withoutLostInOutages({ ...incident, all }, kindOf(metric), (f) =>
    counting.some((name) => f === (kindOf(name) ?? f)),
  );
  if (histogram.length === 0) return { seed, figures: {} };
  const value = pooledPercentile([histogram], percentile);
  return {
    seed,
    figures: { [metric]: value < Infinity ? { value } : figure },
    histograms: { [histogramName(metricOf(metric))]: histogram },
  };
}

/** The latencies of one `kind` or of all during the faults, without the excused requests that got no response in an outage. */
function withoutLostInOutages(
  { all, outsideOutages }: Incident,
  kind: string | undefined,
  isExcused: (f: string) => boolean,
): Histogram {
  return Object.entries(all.histograms ?? {}).flatMap(([name, buckets]) => {
    const f = kindOf(name);
    if (f === undefined || f !== (kind ?? f)) return [];
    const lost =
      (isExcused(f) ? outsideOutages : all).histograms?.[name]?.filter(([ms]) => ms === null) ?? [];
    return [...buckets.filter(([ms]) => ms !== null), ...lost];
  });
}
