/** The outage of each fault, in one run and over the runs of a configuration, and the metrics by which a study limits outages. */

import { z } from "zod";
import { groupBy } from "../../../core/history/group.ts";
import type { Plan } from "../../../core/plan.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { playOf } from "../../../core/script/play.ts";
import { median, pValue, sumOf } from "../../../core/statistics.ts";
import type { Measured } from "../../metrics/measured.ts";
import { isOutageUnknown } from "../../metrics/measurements.ts";
import { ownOutageOf } from "../../metrics/shared-outages.ts";
import { downtimeOf } from "../../metrics/statistics/ratio.ts";
import type { Reading } from "./reading.ts";
import type { Study } from "./study.ts";

const Subject = z.object({
  fault: z.string(),
  /** The fault's position in the plan's `faultSchedule`. It is missing for a fault that occurs at random times. */
  entry: z.number().exactOptional(),
  /** Set if an outage may have lasted far longer. */
  isLowerBound: z.boolean().exactOptional(),
  /** Set if the service was down under the fault, in an outage whose whole length is listed under another fault. */
  isShared: z.boolean().exactOptional(),
});

/** One injection of a fault in one run. `seconds` is 0 if the fault did not interrupt the service. */
export const InjectionOutage = Subject.extend({ seconds: z.number() }).readonly();
export type InjectionOutage = z.infer<typeof InjectionOutage>;

/** One entry of the schedule, or one kind of random fault, in all runs of a configuration. */
export const FaultOutages = Subject.extend({
  /** How often the fault was injected, and how many of those injections interrupted the service. */
  injections: z.number(),
  interruptions: z.number(),
  /** The injections for which the requests do not show whether there was an outage. Missing if there are none. */
  unobserved: z.number().exactOptional(),
  /** The median and the maximum of those interruptions, in seconds. Both are 0 if there was none. */
  typical: z.number(),
  longest: z.number(),
  /** Set if the outages that may have lasted longer can raise the median. */
  isTypicalLowerBound: z.boolean().exactOptional(),
}).readonly();
export type FaultOutages = z.infer<typeof FaultOutages>;

/** In the order of the injections. */
export function outagesOfRun(measured: Measured, plan: Plan): InjectionOutage[] {
  const play = playOf(plan);
  const schedule = [...((play.kind === "load" && play.schedule) || []).entries()];
  // A scheduled fault occurs only at its scheduled times, so its entries and its injections have the same order.
  const entries = groupBy(
    schedule.sort(([, a], [, b]) => a.at - b.at),
    ([, { fault }]) => fault,
  );
  return measured.attemptedFaults.flatMap((span) => {
    const [entry] = entries.get(span.fault)?.shift() ?? [];
    if (!measured.faults.includes(span)) return [];
    const own = ownOutageOf(measured, span);
    const { length, isShared } = own;
    const isLowerBound = own.isLowerBound || (length === 0 && !isShared && isOutageUnknown(measured, span));
    return {
      fault: span.fault,
      ...(entry !== undefined && { entry }),
      seconds: length / SECOND,
      ...(isLowerBound && { isLowerBound }),
      ...(isShared && { isShared }),
    };
  });
}

/** The entries of the schedule come first, in the order in which the plan lists them. */
export function outagesByFault(all: readonly InjectionOutage[]): FaultOutages[] {
  return [...groupBy(all, ({ fault, entry }) => entry ?? fault).values()]
    .map((same): FaultOutages => {
      const { fault, entry } = same[0] as InjectionOutage;
      const lengths = same.flatMap(({ seconds }) => (seconds > 0 ? seconds : []));
      const utmost = same.flatMap(({ seconds, isLowerBound }) =>
        seconds > 0 ? (isLowerBound ? Infinity : seconds) : [],
      );
      const unobserved = same.filter(({ seconds, isLowerBound }) => isLowerBound && seconds === 0).length;
      return {
        fault,
        ...(entry !== undefined && { entry }),
        injections: same.length,
        interruptions: lengths.length,
        ...(unobserved > 0 && { unobserved }),
        typical: lengths.length > 0 ? median(lengths) : 0,
        ...(median(utmost) > median(lengths) && { isTypicalLowerBound: true }),
        longest: lengths.reduce((most, each) => Math.max(most, each), 0),
        ...(same.some(({ isLowerBound, seconds }) => isLowerBound && seconds > 0) && { isLowerBound: true }),
        ...(same.some(({ isShared }) => isShared) && { isShared: true }),
      };
    })
    .sort((a, b) => (a.entry ?? Infinity) - (b.entry ?? Infinity) || (a.fault < b.fault ? -1 : 1));
}

/** Below this p-value, one configuration is taken to have more outages than another. */
const MORE_OUTAGES = 0.01;

/** Whether faults interrupt `own` more often than `other`, and for longer in all. Short extra outages lower a mean. */
export function hasMoreOutages(own: readonly Reading[], other: readonly Reading[]): boolean {
  const [more, fewer] = [tallyOf(own), tallyOf(other)];
  return more.seconds / more.tries > fewer.seconds / fewer.tries && pValue(fewer, more) < MORE_OUTAGES;
}

function tallyOf(readings: readonly Reading[]): Record<"times" | "tries" | "seconds", number> {
  const all = readings.flatMap(({ outages = [] }) => outages.map(downtimeOf));
  return { times: all.filter((seconds) => seconds > 0).length, tries: all.length, seconds: sumOf(all) };
}

/**
 * In a new study, a limit on `outage` becomes a limit on `longest-outage`. A study that names `mean-outage` uses that name
 * throughout, so that its tables do not show the mean twice.
 */
export function withLimitOnLongestOutage(study: Study): Study {
  const { outage = Infinity, ...limits } = study.limits;
  const longest = Math.min(outage, limits["longest-outage"] ?? Infinity);
  const isLimited = longest < Infinity;
  const mean = study.metrics.includes("mean-outage") ? "mean-outage" : "outage";
  const renamed = (metric: string): string => (metric === "outage" ? mean : metric);
  return {
    ...study,
    ...(study.goal !== undefined && { goal: renamed(study.goal) }),
    limits: { ...limits, ...(isLimited && { "longest-outage": longest }) },
    metrics: [...new Set([...study.metrics.map(renamed), ...(isLimited ? ["longest-outage"] : [])])],
  };
}
