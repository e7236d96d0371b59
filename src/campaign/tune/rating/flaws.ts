/** What rules a configuration out, whatever the others do. */

import { ineffectiveFaults } from "../../../../core/result.ts";
import { whyScriptIsVacuous } from "../../../../core/script/step-scope.ts";
import { metricOf, noDataFor } from "../../../metrics/table.ts";
import { whyIncomplete } from "../../scope.ts";
import type { ServerLimit } from "../causes/server-limits.ts";
import { meanLoad } from "../load/profile.ts";
import type { Reading } from "../reading.ts";
import type { Study } from "../study.ts";
import { limitText, named } from "../words.ts";
import { decisive } from "./order.ts";
import type { Figured, Measurement, Rated, Rating } from "./rated.ts";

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
export function whyUntested({ plan, readings, idle }: Measurement): string | undefined {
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
export function flaw({ limits, goal }: Study, candidate: Figured): Rating | undefined {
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
  let doubt: Rating | undefined = candidate.readings.some(({ validity }) => validity === "valid")
    ? undefined
    : { standing: "doubtful", reason: `no run could be checked: ${candidate.readings[0]?.summary}` };
  for (const metric of decisive({ limits, goal })) {
    const blind = candidate.readings.find(
      ({ validity, samples, isLate }) => validity === "unknown" && !isLate && !(metric in samples),
    );
    if (blind)
      doubt ??= {
        standing: "doubtful",
        reason: `seed ${blind.seed} has no data for ${metric}: ${blind.summary}`,
      };
  }
  for (const [metric, limit] of Object.entries(limits)) {
    const known = candidate.figures[metric];
    if (known === undefined) return { standing: "doubtful", reason: noDataFor(metric) };
    const unseen = candidate.readings.find(({ missing }) => missing?.[metric]);
    if (unseen)
      doubt ??= {
        standing: "doubtful",
        reason: `seed ${unseen.seed} has no data for ${metric}, since ${unseen.missing?.[metric]}`,
      };
    const { better, ifUnfinished } = metricOf(metric);
    const [least, most] = better === "less" ? [known.low, known.value] : [-known.high, -known.value];
    const bound = better === "less" ? limit : -limit;
    const against = `${named(metric, candidate)}, ${better === "less" ? "above" : "below"} the limit of ${limitText(metric, limit)}`;
    // A lower bound shows neither that a maximum is kept, nor that a minimum is missed.
    if (candidate.lowerBounds?.includes(metric) && most > bound === (better === "more"))
      doubt ??= {
        standing: "doubtful",
        reason: [
          `${named(metric, candidate)}, which may not keep the limit of ${limitText(metric, limit)}`,
          ifUnfinished ?? [],
        ]
          .flat()
          .join(", since "),
      };
    // No further run brings a mean back to 0.
    else if (least > bound || (bound === 0 && most > 0))
      return { standing: "bad", reason: against, keepsLimits: false };
    else if (most > bound) doubt ??= { standing: "doubtful", reason: `${against}, but not significantly` };
    else if (better === "less" && metricOf(metric).ofRequests && isBehind(candidate))
      doubt ??= {
        standing: "doubtful",
        reason: `${named(metric, candidate)}, but it fell behind the load, so a longer run may break the limit of ${limitText(metric, limit)}`,
      };
  }
  return doubt;
}

function isBehind({ readings }: Measurement): boolean {
  return meanLoad(readings.flatMap(({ load }) => load ?? []))?.isBehind === true;
}

/** Whether none of its runs has reached a verdict. */
export function isUnchecked({ readings }: Pick<Rated, "readings">): boolean {
  return readings.every(({ validity }) => validity === "unknown");
}
