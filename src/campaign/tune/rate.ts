/** What a study stores of the configurations of one network: their figures, their ratings, and what their runs showed. */

import { histogramName } from "../../decide/measurement.ts";
import { kindOf, metricOf, withKinds } from "../../metrics/table.ts";
import { exercisesOf } from "./effect.ts";
import { curvesOfAll, figuresOf } from "./figures.ts";
import { unreachedIn, violationIn, whyUntested } from "./flaws.ts";
import { type Groups, twoGroups } from "./groups.ts";
import { commonest } from "./load/errors.ts";
import { meanLoad } from "./load/profile.ts";
import { isBound } from "./order.ts";
import { outagesByFault } from "./outages.ts";
import { withLimitsAsked } from "./questions.ts";
import type { Measured, Rated } from "./rated.ts";
import type { Reading } from "./reading.ts";
import { isRepeatable, type Study } from "./study.ts";
import { type Verdict, verdictsOn } from "./verdicts.ts";

export function rate(study: Study, measured: readonly Measured[], isVacuous: boolean): Rated[] {
  const all = measured.map((each) => withLimitsAsked(study, each));
  const verdicts = verdictsOn(study, all, isVacuous);
  // Histograms are large, and a comparison of two studies reads only these.
  const kept = ["latency", ...study.metrics].map((name) => histogramName(metricOf(name)));
  return all.map((each, i) => {
    const { network, setting, plan, readings, duringFaults } = each;
    const kinds = readings.flatMap(({ figures }) =>
      Object.keys(figures).flatMap((name) => kindOf(name) ?? []),
    );
    const ofKinds = figuresOf(
      withKinds(study.metrics, [...new Set(kinds)])
        .filter((name) => !study.metrics.includes(name))
        .sort(),
      readings,
    );
    const lowerBounds = [...(each.lowerBounds ?? []), ...ofKinds.lowerBounds];
    const violation = violationIn(each);
    const groups = groupsIn(study, readings).filter(([metric]) => !isBound(metric, each));
    const incomplete = violation ? undefined : whyUntested(each);
    const load = meanLoad(readings.flatMap((reading) => reading.load ?? []));
    const [commonestError] = commonest(readings.flatMap(({ errors = [] }) => errors));
    const outages = outagesByFault(readings.flatMap((reading) => reading.outages ?? []));
    const hits = readings.flatMap(({ faults = [] }) => faults.filter((count) => count.hits > 0));
    const unreachedLimits = unreachedIn(readings).filter((name) => !hits.some(({ fault }) => fault === name));
    const mechanisms = exercisesOf(study, readings);
    const raisedTtl = readings.find((reading) => reading.raisedTtl)?.raisedTtl;
    // Which later runs were stored too depends on the number of jobs and shards.
    const isShown = (reading: Reading): boolean =>
      reading === readings[0] || reading === violation || !isRepeatable(plan);
    return {
      network,
      setting,
      plan,
      ...(readings[0]?.server && { server: readings[0].server }),
      figures: { ...each.figures, ...ofKinds.figures },
      ...(lowerBounds.length > 0 && { lowerBounds }),
      ...(duringFaults && { duringFaults }),
      ...(verdicts[i] as Verdict).rating,
      ...(groups.length > 0 && { groups: Object.fromEntries(groups) }),
      ...(unreachedLimits.length > 0 && { unreachedLimits }),
      ...(raisedTtl !== undefined && { raisedTtl }),
      ...(readings.every(({ faults }) => faults) && { faults: [...new Set(hits.map(({ fault }) => fault))] }),
      ...(outages.length > 0 && { outages }),
      ...(mechanisms.length > 0 && { mechanisms }),
      ...(commonestError && { commonestError }),
      ...(incomplete !== undefined && { incomplete }),
      ...(violation?.stored && { stored: violation.stored }),
      ...(load && { load, curves: curvesOfAll(readings) }),
      readings: readings.map((reading) => {
        const { seed, figures, missing, validity, summary, stored, capacity, outages, isLate, serverLimit } =
          reading;
        const histograms = Object.entries(reading.histograms ?? {}).filter(([name]) => kept.includes(name));
        const report = stored && isShown(reading) && { report: stored.report };
        return {
          ...report,
          seed,
          figures,
          ...(histograms.length > 0 && { histograms: Object.fromEntries(histograms) }),
          ...(missing && { missing }),
          validity,
          summary,
          ...(capacity && { capacity }),
          ...(outages && { outages }),
          ...(isLate && { isLate }),
          ...(serverLimit && { serverLimit }),
        };
      }),
    };
  });
}

/** By unit, the least gap between two groups of runs. Counts are left out, since any two counts would form two groups. */
const LEAST_GAPS: { readonly [unit: string]: number } = { s: 0.2, ms: 1, "/s": 0, "%": 5 };

function groupsIn({ metrics }: Study, readings: readonly Reading[]): (readonly [string, Groups])[] {
  return metrics.flatMap((metric) => {
    const gap = LEAST_GAPS[metricOf(metric).unit];
    if (gap === undefined) return [];
    const values = readings.flatMap(({ seed, figures: { [metric]: own } }) =>
      own ? { seed, value: own.value } : [],
    );
    const groups = twoGroups(values, gap);
    return groups ? [[metric, groups] as const] : [];
  });
}
