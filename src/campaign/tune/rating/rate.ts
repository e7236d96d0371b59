/** Rates the configurations of one network: which are within the limits, and how each compares with the best. */

import { type Groups, twoGroups } from "../../../metrics/statistics/groups.ts";
import { paretoFront } from "../../../metrics/statistics/paired.ts";
import { missedShare } from "../../../metrics/statistics/rare.ts";
import { findMetric } from "../../../metrics/table.ts";
import { exercisesOf } from "../effect.ts";
import { curvesOfAll, limitedFigures } from "../figures.ts";
import { withIncident } from "../incident.ts";
import { commonest } from "../load/errors.ts";
import { meanLoad } from "../load/profile.ts";
import { outagesByFault } from "../outages.ts";
import type { Reading } from "../reading.ts";
import { isRepeatable, type Study } from "../study.ts";
import { differencesOf, standingsBy } from "./comparison.ts";
import { flaw, unreachedIn, violationIn, whyUntested } from "./flaws.ts";
import { MEASURED, withinLimits } from "./limits.ts";
import { costsOf, decisive, isBound } from "./order.ts";
import type { Measurement, Rated } from "./rated.ts";

/** A vacuous study ranks nothing, but still says which configurations break a limit or a guarantee. */
export function rate(
  study: Study,
  measured: readonly Measurement[],
  isVacuous: boolean,
  needsInterval = (_metric: string): boolean => true,
): Rated[] {
  const all = measured.map((each) => ({
    ...each,
    ...withIncident(study, limitedFigures(study, each.readings, needsInterval), each.readings, needsInterval),
  }));
  const { goal } = study;
  const axes = decisive(study);
  const points = (end: "atBest" | "atWorst") =>
    all.map((each) => axes.map((metric) => costsOf(metric, each)[end]));
  const front = paretoFront(points("atWorst"), points("atBest"));
  const standings = goal === undefined || isVacuous ? undefined : standingsBy(goal, study, all);
  const best = all.find((_, i) => standings?.[i]?.standing === "best");
  return all.map((each, i) => {
    const { network, setting, plan, readings, figures, lowerBounds = [], duringFaults } = each;
    const byLimits = flaw(study, each) ?? (isVacuous ? MEASURED : withinLimits(study, each, all));
    const { keepsLimits } = byLimits;
    const rating = standings?.[i] ?? byLimits;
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
      figures,
      ...(lowerBounds.length > 0 && { lowerBounds }),
      ...(duringFaults && { duringFaults }),
      ...rating,
      ...(keepsLimits !== undefined && { keepsLimits }),
      ...(groups.length > 0 && { groups: Object.fromEntries(groups) }),
      missedShare: missedShare(readings.length),
      ...(unreachedLimits.length > 0 && { unreachedLimits }),
      ...(raisedTtl !== undefined && { raisedTtl }),
      ...(best && best !== each && { differences: differencesOf(study, each, best, all.length) }),
      ...(readings.every(({ faults }) => faults) && { faults: [...new Set(hits.map(({ fault }) => fault))] }),
      ...(outages.length > 0 && { outages }),
      ...(mechanisms.length > 0 && { mechanisms }),
      ...(commonestError && { commonestError }),
      ...(incomplete !== undefined && { incomplete }),
      ...(violation?.stored && { stored: violation.stored }),
      pareto: axes.length > 0 && front[i] === true && rating.standing !== "bad" && !isVacuous && !incomplete,
      ...(load && { load, curves: curvesOfAll(readings) }),
      readings: readings.map((reading) => {
        const { seed, samples, missing, validity, summary, stored, capacity, outages, isLate, serverLimit } =
          reading;
        const report = stored && isShown(reading) && { report: stored.report };
        return {
          ...report,
          seed,
          samples,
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

/** Counts of events are left out, since any two counts would form two groups. */
function groupsIn({ metrics }: Study, readings: readonly Reading[]): (readonly [string, Groups])[] {
  return metrics.flatMap((metric) => {
    const { unit, compared } = findMetric(metric) ?? {};
    if (!["s", "ms", "/s"].includes(unit ?? "") && compared === undefined) return [];
    const values = readings.flatMap(({ seed, samples: { [metric]: own } }) =>
      own ? { seed, value: own.value } : [],
    );
    const groups = twoGroups(values, compared?.notable);
    return groups ? [[metric, groups] as const] : [];
  });
}
