/** What speaks against a configuration, whatever the statistics say. */

import { ineffectiveFaults } from "../../../core/result.ts";
import { whyScriptIsVacuous } from "../../../core/script/step-scope.ts";
import { MARGIN } from "../../metrics/metric.ts";
import { metricOf, noDataFor } from "../../metrics/table.ts";
import { whyIncomplete } from "../scope.ts";
import type { ServerLimit } from "./causes/server-limits.ts";
import { type LoadFigures, meanLoad } from "./load/profile.ts";
import { cost, decisive } from "./order.ts";
import type { Figured, Measured, Rated, Rating } from "./rated.ts";
import type { Reading } from "./reading.ts";
import type { Study } from "./study.ts";
import { figure } from "./words.ts";

/** Its first run that broke a guarantee, or else the first that is invalid for lack of space. */
export function violationIn({ readings }: Pick<Rated, "readings">): Reading | undefined {
  const invalid = readings.filter(({ validity }) => validity === "invalid");
  return invalid.find(({ serverLimit }) => serverLimit === undefined) ?? invalid[0];
}

/** The limit of the server that rules it out, unless it has broken a guarantee too. */
export function serverLimitIn(own: Pick<Rated, "readings">): ServerLimit | undefined {
  const telling = violationIn(own) ?? (isUnchecked(own) ? own.readings[0] : undefined);
  return telling?.serverLimit;
}

export function unreachedIn(readings: readonly Reading[]): string[] {
  return [...new Set(readings.flatMap(({ unreachedLimits = [] }) => unreachedLimits))];
}

/** The rules by which a test of a suite is vacuous. A configuration that is spared a fault would win by that. */
export function whyUntested({ plan, readings, idle }: Measured): string | undefined {
  const unreached = unreachedIn(readings);
  const needsEffect = (fault: string): boolean => !unreached.includes(fault);
  const runs = readings.flatMap(({ faults, missedSteps }) =>
    faults ? { faults: faults.filter(({ fault }) => needsEffect(fault)), missedSteps } : [],
  );
  const asked = { ...plan, ...(plan.faults && { faults: plan.faults.filter(needsEffect) }) };
  const ineffective = ineffectiveFaults(runs, asked).join(", ");
  return (
    whyIncomplete(readings) ??
    (ineffective ? (whyScriptIsVacuous(runs, asked) ?? `${ineffective} never took effect`) : idle)
  );
}

/** Why a candidate is ruled out, whatever the others do. */
export function flawIn({ limits, goal }: Study, candidate: Figured): Rating | undefined {
  const broken = violationIn(candidate);
  const reached = serverLimitIn(candidate);
  if (reached !== undefined)
    return {
      standing: "bad",
      reason: broken
        ? `out of space with seed ${broken.seed}, and refused writes from then on: ${reached.error}`
        : `the server refused requests for their size: ${reached.error}`,
    };
  if (broken !== undefined)
    return {
      standing: "bad",
      reason: `invalid with seed ${broken.seed}: ${broken.headline ?? broken.summary}`,
    };
  const incomplete = whyUntested(candidate);
  if (incomplete !== undefined) return { standing: "doubtful", reason: incomplete };
  for (const metric of decisive({ limits, goal })) {
    const unseen = candidate.readings.find(({ missing }) => missing?.[metric]);
    if (unseen && candidate.figures[metric] === undefined)
      return { standing: "doubtful", reason: `no data for ${metric}, since ${unseen.missing?.[metric]}` };
  }
  if (goal !== undefined && candidate.figures[goal] === undefined)
    return { standing: "bad", reason: noDataFor(goal) };
  return undefined;
}

/** Why its runs can break a limit, but cannot keep one. A run that has not seen a metric may have had any value. */
export function doubtAbout(study: Study, { readings }: Measured): string | undefined {
  if (isUnchecked({ readings })) return `no run could be checked: ${readings[0]?.summary}`;
  for (const metric of decisive(study))
    for (const { seed, validity, summary, figures, missing, isLate } of readings) {
      if (metric in figures || isLate) continue;
      if (validity === "unknown") return `seed ${seed} has no data for ${metric}: ${summary}`;
      if (metric in study.limits && missing?.[metric])
        return `seed ${seed} has no data for ${metric}, since ${missing[metric]}`;
    }
  return undefined;
}

export function isBehind({ readings }: Measured): boolean {
  return meanLoad(readings.flatMap(({ load }) => load ?? []))?.isBehind === true;
}

/** Whether none of its runs has reached a verdict. */
export function isUnchecked({ readings }: Pick<Rated, "readings">): boolean {
  return readings.every(({ validity }) => validity === "unknown");
}

/** A configuration that fails this share of its requests more than another does not simply win on latency. */
const MORE_FAILURES = 0.05;

/** The ways in which a request can end without a latency of success, each with the metric whose limit allows for them. */
const FAILURES = [
  { verb: "fails", limit: "unserved", shareIn: ({ lost, rejected }: LoadFigures) => lost + rejected },
  { verb: "has conflicts in", limit: "throughput", shareIn: ({ conflicted = 0 }: LoadFigures) => conflicted },
];

/** A system can make its responses fast by failing requests. A limit says how much of that is acceptable. */
export function gainByFailing(
  goal: string,
  { limits }: Study,
  own: Figured,
  others: readonly Figured[],
): string | undefined {
  if (!metricOf(goal).percentile) return undefined;
  const bound = 1 + MARGIN.simulated / 100;
  for (const { verb, limit, shareIn } of FAILURES) {
    if (Object.keys(limits).some((name) => name.startsWith(limit))) continue;
    const failing = ({ readings }: Figured): number =>
      readings.reduce((sum, { load }) => sum + (load ? shareIn(load) : 0), 0) / readings.length;
    const other = others.find(
      (each) => failing(own) > failing(each) + MORE_FAILURES && cost(goal, own) < bound * cost(goal, each),
    );
    if (other === undefined) continue;
    const [more, fewer] = [own, other].map((each) => figure(100 * failing(each)));
    return `it ${verb} ${more}% of its requests, against ${fewer}% for ${other.setting}; if that is acceptable, set a limit on ${limit}`;
  }
  return undefined;
}
