/** The outage of each fault, in one run and over the runs of a configuration, and the metrics by which a study limits outages. */

import { z } from "zod";
import { groupBy } from "../../../core/history/group.ts";
import type { Plan } from "../../../core/plan.ts";
import { playOf } from "../../../core/script/play.ts";
import { median } from "../../../core/statistics.ts";
import type { MeasuredRun } from "../../metrics/measured-run.ts";
import { outagesOfFaults, secondsOf } from "../../metrics/outages.ts";
import type { Study } from "./study.ts";

const Subject = z.object({
  fault: z.string(),
  /** The fault's position in the plan's `faultSchedule`. It is missing for a fault that occurs at random times. */
  entry: z.number().exactOptional(),
  /** Set if an outage had not ended. */
  isLowerBound: z.boolean().exactOptional(),
});

/** One injection of a fault in one run. A harmless fault has the short gap of a healthy cluster. */
export const InjectionOutage = Subject.extend({ seconds: z.number() }).readonly();
export type InjectionOutage = z.infer<typeof InjectionOutage>;

/** One entry of the schedule, or one kind of random fault, in all runs of a configuration. */
export const FaultOutages = Subject.extend({
  injections: z.number(),
  /** The median and the maximum of their outages, in seconds. */
  typical: z.number(),
  longest: z.number(),
  /** Set if the outages that may have lasted longer can raise the median. */
  isTypicalLowerBound: z.boolean().exactOptional(),
}).readonly();
export type FaultOutages = z.infer<typeof FaultOutages>;

/** In the order of the injections. */
export function outagesOfRun(measured: MeasuredRun, plan: Plan): InjectionOutage[] {
  const play = playOf(plan);
  const schedule = [...((play.kind === "load" && play.schedule) || []).entries()];
  // A scheduled fault occurs only at its scheduled times, so its entries and its injections have the same order.
  const entries = groupBy(
    schedule.sort(([, a], [, b]) => a.at - b.at),
    ([, { fault }]) => fault,
  );
  const outages = outagesOfFaults(measured);
  return measured.attemptedFaults.flatMap((span) => {
    const [entry] = entries.get(span.fault)?.shift() ?? [];
    const outage = outages.find(({ fault }) => fault === span);
    if (outage === undefined) return [];
    return {
      fault: span.fault,
      ...(entry !== undefined && { entry }),
      seconds: secondsOf(outage),
      ...(outage.isUnfinished && { isLowerBound: true }),
    };
  });
}

/** The entries of the schedule come first, in the order in which the plan lists them. */
export function outagesByFault(all: readonly InjectionOutage[]): FaultOutages[] {
  return [...groupBy(all, ({ fault, entry }) => entry ?? fault).values()]
    .map((same): FaultOutages => {
      const { fault, entry } = same[0] as InjectionOutage;
      const lengths = same.map(({ seconds }) => seconds);
      const utmost = same.map(({ seconds, isLowerBound }) => (isLowerBound ? Infinity : seconds));
      return {
        fault,
        ...(entry !== undefined && { entry }),
        injections: same.length,
        typical: median(lengths),
        ...(median(utmost) > median(lengths) && { isTypicalLowerBound: true }),
        longest: lengths.reduce((most, each) => Math.max(most, each), 0),
        ...(same.some(({ isLowerBound }) => isLowerBound) && { isLowerBound: true }),
      };
    })
    .sort((a, b) => (a.entry ?? Infinity) - (b.entry ?? Infinity) || (a.fault < b.fault ? -1 : 1));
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
