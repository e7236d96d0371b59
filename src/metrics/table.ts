/**
 * The table of metrics, which nights, studies and comparisons read. To add a metric, add its record here: every study can
 * then ask for the metric, and with `compared.isWatched` a suite's `maxSlowdown` can limit it. Each metric also
 * needs a calibration in tests/laws/testing/known-answers, and its stories in tests/laws/unfinished.slow.test.ts.
 */

import { overstayIn } from "../../checkers/coordination/expiry.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { type Interval, sumOf } from "../../core/statistics.ts";
import { SUSPECT, TRUST } from "../../systems/patterns/failure-detector.ts";
import { duplicates } from "./duplicates.ts";
import { unaskedAmong, withElections } from "./leaders.ts";
import { leasesLost } from "./leases.ts";
import { type Compared, MARGIN, type Metric, type Planned, unfinishedIf } from "./metric.ts";
import { longestOutage, meanOutage, meanRecovery, medianFailover } from "./outages.ts";
import { AFTERMATH, rateWithoutFaults } from "./rates.ts";
import { latency, throughput, unservedShare } from "./served.ts";
import { watchesCompacted, watchLag } from "./watches.ts";

/** A record has the usual margin unless it gives another. */
type Definition = Omit<Metric, "name" | "margin"> &
  Partial<Pick<Metric, "margin">> &
  ({ better: "less" } | { compared?: never });

/** Every workload with leases or sessions has one of these operations. */
const LEASING = ["keepalive", "acquire", "resume"];

const CALM = `time before the faults or ${AFTERMATH / SECOND} s after them`;
const NEEDS_FAULT = "a fault under load; inject faults earlier";
const NEEDS_REQUESTS =
  "such requests under load; raise the rate or the duration, or name another operation, since a watch, a read of a cache or a wait for a lock is no request";
const NEEDS_WATCH = "watches that deliver events; use the workload watch";
const UNENDED = "an outage had not ended when the probes did; end the faults earlier";
const UNDELIVERED =
  "watches ended while events were overdue, so their full lag is unknown; keep the watches open with workloadOptions.kept=1, and end the faults before the load ends";

function withoutCalm(remedy: string): (planned: Planned) => string | undefined {
  return ({ isNeverCalm }) =>
    isNeverCalm
      ? `counts nothing during a fault and for ${AFTERMATH / SECOND} s after it, and the scheduled faults leave no other time; ${remedy}`
      : undefined;
}

/** Any fault may take a leader away, as a lossy link or a fast clock can. So only a plan without faults is ruled out. */
function withoutFaults({ hasFaults }: Planned): string | undefined {
  return hasFaults ? undefined : "is measured at faults, and there are none; add faults";
}

function withoutOperation(f: string): (planned: Planned) => string | undefined {
  return ({ operations }) =>
    operations?.includes(f) === false
      ? `needs the operation ${f}, which the workload does not have; choose another workload`
      : undefined;
}

/** Outputs list the compared metrics in this order, so the most telling one comes first. */
const TABLE = {
  "false-elections": {
    unit: "/h",
    summary: "elections without a fault",
    restsOn: "events",
    better: "less",
    needs: `a system that reports its leaders, and ${CALM}; measure leader-changes, which also counts during faults`,
    method: 2,
    obstacle: withoutCalm("use leader-changes, which also counts during faults"),
    measure: (measured) =>
      withElections(measured, (times) => rateWithoutFaults(measured, unaskedAmong(times, measured))),
  },
  "leader-changes": {
    unit: "/run",
    summary: "times that a leader was elected under load, also during faults",
    restsOn: "events",
    better: "less",
    needs: "a system that reports its leaders; measure outage instead",
    method: 1,
    measure: (measured) => withElections(measured, ({ length }) => ({ value: length })),
  },
  "false-detections": {
    unit: "/h",
    summary: "times that a node suspected a peer without a fault",
    restsOn: "events",
    better: "less",
    needs: `the events suspect and trust, and ${CALM}; use fewer faults or longer runs`,
    method: 1,
    obstacle: withoutCalm("start the faults later"),
    measure(measured) {
      const events = measured.run.trace.filter(({ kind }) => kind === SUSPECT || kind === TRUST);
      const suspicions = events.flatMap(({ kind, time }) => (kind === SUSPECT ? time : []));
      return events.length > 0 ? rateWithoutFaults(measured, suspicions) : undefined;
    },
  },
  failover: {
    unit: "s",
    summary:
      "median gap between successful probes, over the faults that stopped, paused or cut off the leader and left a majority",
    heading: "mean failover",
    restsOn: "leaders",
    better: "less",
    needs: "a fault that takes a known leader away and leaves a majority; kill the leader, or measure outage",
    ifUnfinished: UNENDED,
    method: 4,
    awaits: "outage",
    compared: {
      noun: "failover time",
      shortName: "failover",
      isWatched: true,
      least: 1e-3,
      isOfFaults: false,
    },
    obstacle: withoutFaults,
    measure: medianFailover,
  },
  outage: {
    unit: "s",
    summary:
      "mean, over all faults, of the longest gap between successful probes from the start of a fault until the next",
    heading: "mean outage",
    better: "less",
    needs: NEEDS_FAULT,
    ifUnfinished: UNENDED,
    method: 4,
    awaits: "outage",
    compared: {
      noun: "mean outage during faults",
      shortName: "mean outage",
      isWatched: true,
      least: 0.01,
      isOfFaults: true,
    },
    obstacle: withoutFaults,
    measure: meanOutage,
  },
  "mean-outage": {
    unit: "s",
    summary: "the same as `outage`, but a limit applies to the mean",
    better: "less",
    needs: NEEDS_FAULT,
    ifUnfinished: UNENDED,
    method: 2,
    awaits: "outage",
    obstacle: withoutFaults,
    measure: meanOutage,
  },
  "longest-outage": {
    unit: "s",
    summary: "the longest gap between two successful probes of one kind, on any nodes",
    better: "less",
    needs: "probes that succeed twice; raise the duration",
    ifUnfinished: UNENDED,
    isMaximum: true,
    method: 2,
    awaits: "outage",
    measure: longestOutage,
  },
  recovery: {
    unit: "s",
    summary:
      "mean time from a heal that left no fault in force until every node has served each kind of probe",
    heading: "mean recovery",
    better: "less",
    needs:
      "a fault that is healed under load while no other fault is in force; give the fault a duration that ends earlier",
    ifUnfinished:
      "a recovery had not ended when the next fault began or the probes ended; leave more time after each fault",
    method: 4,
    awaits: "recovery",
    obstacle: withoutFaults,
    measure: meanRecovery,
  },
  unserved: {
    unit: "%",
    summary: "the share of requests that were not served in any attempt, without those that lost a race",
    better: "less",
    needs: NEEDS_REQUESTS,
    isDiluted: true,
    method: 4,
    most: 100,
    ofRequests: true,
    compared: {
      noun: "share of operations without success",
      shortName: "unserved",
      key: "operations without success",
      isWatched: false,
      least: 1,
      isOfFaults: true,
    },
    measure: unservedShare,
  },
  throughput: {
    unit: "/s",
    summary:
      "requests served within one duration from the first response, divided by the duration; without a fixed rate, the most that the system serves within the limits",
    better: "more",
    needs: NEEDS_REQUESTS,
    isDiluted: true,
    method: 4,
    ofRequests: true,
    measure: throughput,
  },
  latency: {
    unit: "ms",
    summary:
      "median time from when a request was due until its response, with infinity for a request that was neither served nor refused",
    better: "less",
    needs: NEEDS_REQUESTS,
    isDiluted: true,
    method: 5,
    ofRequests: true,
    percentile: 0.5,
    compared: {
      noun: "median latency",
      shortName: "latency",
      isWatched: true,
      least: 1e-3,
      isOfFaults: false,
    },
    measure: latency,
  },
  "latency-p99": {
    unit: "ms",
    summary:
      "99th percentile of the time from when a request was due until its response, with infinity for a request that was neither served nor refused",
    better: "less",
    needs: NEEDS_REQUESTS,
    isDiluted: true,
    method: 5,
    ofRequests: true,
    percentile: 0.99,
    compared: {
      noun: "p99 latency",
      shortName: "p99",
      key: "latency of 99 in 100",
      isWatched: true,
      least: 1e-3,
      isOfFaults: true,
    },
    measure: latency,
  },
  "watch-lag": {
    unit: "ms",
    summary: "median time from an acknowledged write to its watch event",
    better: "less",
    needs: NEEDS_WATCH,
    isDiluted: true,
    method: 2,
    ifUnfinished: UNDELIVERED,
    lagPercentile: 0.5,
    measure: (measured, _, periods) => watchLag(measured, 50, periods),
  },
  "watch-lag-p99": {
    unit: "ms",
    summary: "p99 time from an acknowledged write to its watch event",
    better: "less",
    needs: NEEDS_WATCH,
    isDiluted: true,
    method: 2,
    ifUnfinished: UNDELIVERED,
    lagPercentile: 0.99,
    measure: (measured, _, periods) => watchLag(measured, 99, periods),
  },
  "watch-errors": {
    unit: "/M",
    summary: "missing, duplicated, wrong or reordered watch events, per million",
    better: "less",
    needs: NEEDS_WATCH,
    // One wrong event makes a run invalid, so healthy time hides nothing.
    method: 1,
    measure(measured) {
      const { events, anomalies = {} } = measured.evidence("watch") ?? {};
      if (typeof events !== "number" || events === 0) return undefined;
      const wrong = Object.values(anomalies as { readonly [name: string]: number });
      const exposure = events / 1e6;
      return { value: sumOf(wrong) / exposure, exposure };
    },
  },
  "watches-compacted": {
    unit: "/h",
    summary:
      "running or resumed watches that the store ended because it had compacted the revisions that they needed",
    better: "less",
    needs: "clients that watch; use the workload watch or mirror",
    ifUnfinished:
      "a broken watch was not resumed before the load ended; end the faults earlier, or raise the duration",
    isDiluted: true,
    method: 2,
    obstacle: ({ operations }) =>
      operations?.some((f) => f === "watch" || f === "look") === false
        ? "needs a workload with watches, such as watch or mirror; choose another workload"
        : undefined,
    measure: watchesCompacted,
  },
  "leases-lost": {
    unit: "/h",
    summary: "leases that expired while their owner was still renewing them",
    better: "less",
    needs: "clients that renew leases; use the workload lease, or longer runs",
    ifUnfinished:
      "no renewal showed whether some leases had survived; end the faults earlier, raise the duration or the rate, or use the workload lease",
    isDiluted: true,
    method: 3,
    obstacle: withoutOperation("keepalive"),
    measure: leasesLost,
  },
  "lease-overstay": {
    unit: "s",
    summary: "the longest time under load for which a lease was still alive after its TTL had passed",
    heading: "longest lease overstay",
    better: "less",
    needs: "a client that finds an abandoned lease; use the workload lease or registry, or longer runs",
    ifUnfinished: "a lease was still alive when the load ended; raise the duration",
    isMaximum: true,
    method: 2,
    compared: {
      noun: "longest lease overstay per run",
      shortName: "overstay",
      isWatched: true,
      least: 0.01,
      isOfFaults: true,
    },
    obstacle: ({ operations }) =>
      operations?.some((f) => LEASING.includes(f)) === false
        ? "needs a workload with leases, such as lease or registry; choose another workload"
        : undefined,
    measure({ run }) {
      const { longestNs, isLowerBound } = overstayIn(run.result.verdicts) ?? {};
      if (longestNs === undefined) return undefined;
      return unfinishedIf(isLowerBound === true, { value: longestNs / SECOND });
    },
  },
  duplicates: {
    unit: "%",
    summary: "counter increments applied more than once",
    better: "less",
    needs: "increments and a read of a counter; use the workload counter",
    ifUnfinished:
      "an increment had an unknown outcome, or came after the last read, and so can hide a duplicate; raise the timeout, or end the faults earlier",
    // One duplicate makes a run invalid, so healthy time hides nothing.
    method: 1,
    obstacle: withoutOperation("add"),
    measure: duplicates,
  },
} as const satisfies { readonly [name: string]: Definition };

type Table = typeof TABLE;
/** The name of a metric that nights follow. */
export type Watched = {
  [Name in keyof Table]: Table[Name] extends { compared: { isWatched: true } } ? Name : never;
}[keyof Table];
export type ComparedMetric = Metric & Compared & { readonly key: string };

export const metrics: readonly Metric[] = Object.entries(TABLE).map(([name, record]) => ({
  name,
  margin: MARGIN,
  ...record,
}));

/** The metrics that every comparison checks. Each `key` has the unit, as the JSON of comparisons does. */
export const COMPARED: readonly ComparedMetric[] = metrics.flatMap(({ compared, ...metric }) =>
  compared ? { ...metric, ...compared, key: `${compared.key ?? compared.noun}, ${metric.unit}` } : [],
);

export const WATCHED = COMPARED.flatMap(({ name, isWatched }) => (isWatched ? name : [])) as [
  Watched,
  ...Watched[],
];

export function isWatched(name: string): name is Watched {
  return WATCHED.includes(name as Watched);
}

export function watchedMetric(name: Watched): ComparedMetric {
  return COMPARED.find((metric) => metric.name === name) as ComparedMetric;
}

/** The kind of operation in a name such as `latency.read`. */
export function kindOf(name: string): string | undefined {
  return /\.(.+)/s.exec(name)?.[1];
}

export function findMetric(name: string): Metric | undefined {
  const kind = kindOf(name);
  if (kind === undefined) return metrics.find((metric) => metric.name === name);
  const general = metrics.find((metric) => metric.ofRequests && `${metric.name}.${kind}` === name);
  return general && { ...general, name, summary: `${general.summary}, for the operation ${kind}` };
}

/** For a name that a study has accepted. */
export function metricOf(name: string): Metric {
  return findMetric(name) as Metric;
}

/** Says that the metric has no data, with the reason and the remedy. */
export function noDataFor(name: string): string {
  return `no data for ${name}, which needs ${metricOf(name).needs}`;
}

export function isThroughput(name: string): boolean {
  return name === "throughput" || name.startsWith("throughput.");
}

/** The metrics, and those of each of these kinds of operation that follow from them. */
export function withKinds(names: readonly string[], kinds: readonly string[]): readonly string[] {
  const general = names.filter((name) => findMetric(name)?.ofRequests && kindOf(name) === undefined);
  return [...new Set([...names, ...general.flatMap((name) => kinds.map((kind) => `${name}.${kind}`))])];
}

/** The part of an interval that the metric of this name can reach. None is ever negative. */
export function possible(metric: string, { value, low, high }: Interval): Interval {
  const most = findMetric(metric)?.most ?? Number.POSITIVE_INFINITY;
  return { value, low: Math.max(0, low), high: Math.min(most, high) };
}
