/** What a run of a study keeps besides its metrics: how its load went, and the curves that the page draws. */

import { z } from "zod";
import { groupBy } from "../../../../core/history/group.ts";
import type { Plan } from "../../../../core/plan.ts";
import type { RequestRecord } from "../../../../core/result/requests.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { playOf } from "../../../../core/script/play.ts";
import { atRank } from "../../../../core/statistics/rank.ts";
import { meanOf, median } from "../../../../core/statistics.ts";
import { latenciesOf } from "../../../../core/timeline/load-requests.ts";
import { GAVE_UP } from "../../../../core/timeline/requests.ts";
import type { MeasuredRun } from "../../../metrics/measured-run.ts";
import { fallsBehind } from "./keeping-up.ts";

const share = z.number().min(0).max(1);
const curve = z.array(z.tuple([z.number(), z.number()]));
/** Points as [x, y], from left to right. */
export type Curve = z.infer<typeof curve>;

export const LoadFigures = z.object({
  /** Operations a second; 0 for no limit. */
  rate: z.number(),
  clients: z.number(),
  /** In seconds. */
  timeout: z.number(),
  requests: z.number(),
  isOpenLoop: z.boolean(),
  /** The shares of the requests that failed or timed out, that were rejected, and that waited for a client. */
  lost: share,
  rejected: share,
  waited: share,
  /** The share of the requests that the tester sent late although a client was free, and their mean delay. Missing if it was not measured. */
  late: share.optional(),
  lateMs: z.number().optional(),
  /** The share of the offered load for which the workload had no request. */
  heldBack: share,
  /** The share of the requests that were attempted again at another node. Missing if there are none. */
  retried: share.optional(),
  /** The share of the waits for a lock or for leadership that their clients gave up. Missing likewise. */
  gaveUp: share.optional(),
  /** The share of the requests that lost a race with another client. Missing likewise. */
  conflicted: share.optional(),
  /** Set if the system fell behind the load, so that its latency kept growing. For several runs, most of them did. */
  isBehind: z.boolean().optional(),
});
export type LoadFigures = z.infer<typeof LoadFigures>;

export const Curves = z.object({
  /** Milliseconds by percentile. */
  percentiles: curve.optional(),
  /** By the seconds since the first fault: the successful requests a second, and the median latency in milliseconds. */
  servedAroundFault: curve.optional(),
  latencyAroundFault: curve.optional(),
  /** By the offered load: the successful requests a second, and the p99 latency in milliseconds. */
  servedByLoad: curve.optional(),
  latencyByLoad: curve.optional(),
});
export type Curves = z.infer<typeof Curves>;

const PERCENTILES = [0, 25, 50, 60, 70, 75, 80, 85, 90, 93, 95, 97, 98, 99, 99.5, 99.9];
/** A timeline has this many intervals before the fault, and this many after it unless an outage lasts longer. */
const INTERVALS = { before: 10, after: 80 };
const LONGEST_TIMELINE_SECONDS = 60;
const REQUESTS_PER_INTERVAL = 3;

/** `heldBack` counts the requests that were due, and that the workload did not make. */
export function loadFiguresOf({ requests, operations, run }: MeasuredRun, heldBack: number): LoadFigures {
  const { plan } = run;
  const count = Math.max(1, requests.length);
  const shareOf = (...outcomes: readonly RequestRecord["outcome"][]): number =>
    requests.filter(({ outcome }) => outcomes.includes(outcome)).length / count;
  const retried = requests.filter(({ isRetried }) => isRetried).length;
  const conflicted = shareOf("conflicted");
  const givenUp = operations.filter(({ error }) => error?.startsWith(GAVE_UP));
  const waits = operations.filter(({ f }) => f === givenUp[0]?.f);
  const delayed = requests.filter(({ due, sent = Infinity }) => sent > due);
  const isReal = plan.place !== "simulated";
  const delays = delayed.flatMap(({ due, sent, isQueued }) =>
    isReal && !isQueued && sent ? 1_000 * (sent - due) : [],
  );
  return {
    rate: plan.rate,
    clients: plan.concurrency,
    timeout: plan.timeout,
    requests: requests.length,
    isOpenLoop: run.requests !== undefined && run.result.waits === undefined,
    lost: shareOf("lost", "unsent"),
    rejected: shareOf("rejected"),
    waited: (delayed.length - delays.length) / count,
    ...(delays.length > 0 && { late: delays.length / count, lateMs: meanOf(delays) }),
    heldBack: heldBack / (heldBack + count),
    ...(retried > 0 && { retried: retried / count }),
    ...(conflicted > 0 && { conflicted }),
    ...(givenUp.length > 0 && { gaveUp: givenUp.length / waits.length }),
    ...(run.requests && fallsBehind(requests) && { isBehind: true }),
  };
}

export function curvesOf(measured: MeasuredRun, plan: Plan): Curves {
  const sorted = latenciesOf(measured.requests);
  const slowest = Math.max(1_000 * plan.timeout, sorted.findLast(Number.isFinite) ?? 0);
  const percentiles = PERCENTILES.filter((percent) => (1 - percent / 100) * sorted.length > 0.99).map(
    (percent): Curve[number] => [percent, Math.min(atRank(sorted, percent / 100) ?? 0, slowest)],
  );
  return { percentiles, ...timelineOf(measured, plan) };
}

/** The width of an interval follows from the plan alone, so that the timelines of all seeds can be averaged. */
function timelineOf({ requests, faults: [fault] }: MeasuredRun, plan: Plan): Curves {
  const [first, last] = [requests[0], requests.at(-1)];
  if (fault === undefined || first === undefined || last === undefined) return {};
  const span = Math.min(
    plan.duration,
    hasSchedule(plan) ? Infinity : plan.faultInterval,
    LONGEST_TIMELINE_SECONDS,
  );
  const least = Math.max(span / INTERVALS.after, plan.rate > 0 ? REQUESTS_PER_INTERVAL / plan.rate : 0);
  // Unless equally many requests are due in each interval, a steady load looks like a sawtooth.
  const period = plan.rate > 0 ? (plan.burstSize ?? 1) / plan.rate : least;
  const width = period * Math.ceil(rounded(least / period));
  const intervalOf = (time: number): number => Math.floor((time - fault.from / SECOND) / width);
  const served = groupBy(
    requests.filter(({ outcome }) => outcome === "served"),
    ({ end = 0 }) => intervalOf(end),
  );
  const due = groupBy(requests, (each) => intervalOf(each.due));
  const timeline: { servedAroundFault: Curve; latencyAroundFault: Curve } = {
    servedAroundFault: [],
    latencyAroundFault: [],
  };
  const ofLoad = intervalOf(last.due);
  const planned = Math.min(ofLoad, Math.ceil(span / width));
  // An outage is followed to its end, since a line that stops at 0 does not show how long the outage was.
  const back = served.has(planned - 1)
    ? Infinity
    : Math.min(...[...served.keys()].filter((i) => i >= planned));
  const end = back === Infinity ? planned : Math.max(back + 1, Math.min(ofLoad, back + INTERVALS.before));
  for (let i = Math.max(intervalOf(first.due) + 1, -INTERVALS.before); i < end; i++) {
    const second = (i + 0.5) * width;
    timeline.servedAroundFault.push([second, (served.get(i)?.length ?? 0) / width]);
    const middle = atRank(latenciesOf(due.get(i) ?? []), 0.5) ?? Infinity;
    if (middle < Infinity) timeline.latencyAroundFault.push([second, middle]);
  }
  return timeline;
}

/** The mean of each curve over the runs. A point needs at least half of the runs that have its curve. */
export function meanCurves(all: readonly Curves[]): Curves {
  const means = Curves.keyof().options.flatMap((name) => {
    const curves = all.map((each) => each[name] ?? []).filter(({ length }) => length > 0);
    // A single run whose outage lasts longer would lift the mean latency by orders of magnitude.
    const average = name === "latencyAroundFault" ? median : meanOf;
    const points = [...groupBy(curves.flat(), ([x]) => x)]
      .filter(([, same]) => 2 * same.length >= curves.length)
      .map(([x, same]) => [rounded(x), rounded(average(same.map(([, y]) => y)) ?? 0)])
      .sort(([a = 0], [b = 0]) => a - b);
    return points.length === 0 ? [] : [[name, points]];
  });
  return Object.fromEntries(means);
}

/** Shares and counts are averaged, and the settings are the same in every run. */
export function meanLoad(all: readonly LoadFigures[]): LoadFigures | undefined {
  const mean = (name: "requests" | "lost" | "rejected" | "waited" | "heldBack"): number =>
    rounded(meanOf(all.map((each) => each[name])) ?? 0);
  const late = meanOf(all.map(({ late = 0 }) => late)) ?? 0;
  const delay = meanOf(all.map(({ late = 0, lateMs = 0 }) => late * lateMs)) ?? 0;
  const [retried = 0, gaveUp = 0, conflicted = 0] = (["retried", "gaveUp", "conflicted"] as const).map(
    (name) => meanOf(all.map((each) => each[name] ?? 0)),
  );
  if (all[0] === undefined) return undefined;
  const { isBehind: _, ...first } = all[0];
  return {
    ...first,
    ...(2 * all.filter(({ isBehind }) => isBehind).length >= all.length && { isBehind: true }),
    requests: mean("requests"),
    lost: mean("lost"),
    rejected: mean("rejected"),
    waited: mean("waited"),
    ...(late > 0 && { late: rounded(late), lateMs: rounded(delay / late) }),
    heldBack: mean("heldBack"),
    ...(retried > 0 && { retried: rounded(retried) }),
    ...(conflicted > 0 && { conflicted: rounded(conflicted) }),
    ...(gaveUp > 0 && { gaveUp: rounded(gaveUp) }),
  };
}

function rounded(value: number): number {
  return Number(value.toPrecision(4));
}

export function hasSchedule(plan: Parameters<typeof playOf>[0]): boolean {
  const play = playOf(plan);
  return play.kind === "load" && play.schedule !== undefined;
}
