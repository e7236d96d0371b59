/** The metrics of a run. Each gives one number, or none if the run has no data for it. */

import { z } from "zod";
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { endOfLoad } from "../../core/result/finished-run.ts";
import type { Run } from "../../core/runner/run.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import type { Interval } from "../../core/statistics.ts";
import { faultsInForce } from "../../core/timeline/in-force.ts";
import { type Duration, isPrecise } from "../../core/timeline/outages.ts";
import { type Timeline, timelineOf } from "../../core/timeline/timeline.ts";
import { LIMITS } from "../../nemesis/limits.ts";
import { leadersOf } from "../../reports/explain/leadership.ts";
import { SUSPECT, TRUST } from "../../systems/patterns/failure-detector.ts";
import { byLatency, initialLatency, quantile, type Request, requestsOf } from "./requests.ts";

export const Sample = z
  .object({
    value: z.number(),
    /** For a rate, how much was observed, in the unit that the rate is per. It says how much a rate of zero proves. */
    exposure: z.number().exactOptional(),
    /** Set if no client was asking when an outage ended, so that the value may be far off. */
    isRough: z.boolean().exactOptional(),
    /** Set if the true value may be far higher: a latency of a request that timed out, or a throughput that kept up. */
    isLowerBound: z.boolean().exactOptional(),
  })
  .readonly();
export type Sample = z.infer<typeof Sample>;

export interface Metric {
  readonly name: string;
  readonly unit: string;
  /** What it measures. */
  readonly summary: string;
  readonly better: "less" | "more";
  /** Only a run with faults has data for it. */
  readonly needsFaults?: boolean;
  /** The greatest value that it can have, if there is one. */
  readonly most?: number;
  /** Whether it is measured on the requests, so that each kind of operation has its own, such as `latency.read`. */
  readonly ofRequests?: boolean;
  /** For a percentile of the latency, the share of the requests that are faster. */
  readonly percentile?: number;
  /** `requests` are those of the run, or those of one kind. */
  measure(run: Measured, requests: readonly Request[]): Sample | undefined;
}

const HOUR: Nanos = 3_600 * SECOND;
/** How long after a fault an election or a suspicion is attributed to it. */
const AFTERMATH: Nanos = 20 * SECOND;
/** A system that serves this share of the offered load in time has kept up. */
const KEPT_UP = 0.9;

type MeasuredRun = Pick<Run, "history" | "trace" | "result" | "arrivals">;

/** A run under load, as metrics look at it. */
export class Measured {
  readonly run: MeasuredRun;
  readonly from: Nanos;
  readonly until: Nanos;
  /** The faults injected under load, except those that are network conditions. */
  readonly faults: readonly FaultSpan[];
  /** The operations invoked under load. */
  readonly operations: readonly Operation[];
  /** The clients' timeout. Without it, a latency is that of the successful requests alone. */
  readonly timeout: Nanos | undefined;
  readonly #isPinned: boolean;
  #requests: readonly Request[] | undefined;

  /** `networkFaults` are part of the network conditions, so they excuse nothing. */
  constructor(run: MeasuredRun, networkFaults: readonly string[] = [], timeout?: Nanos, isPinned = true) {
    this.#isPinned = isPinned;
    this.timeout = timeout;
    const { load = 0, end = 0 } = run.result.phases;
    this.run = run;
    this.from = load;
    this.until = endOfLoad(run) ?? end;
    this.operations = run.history.client.filter(({ invokeTime }) => this.during(invokeTime));
    this.faults = faultsInForce(run).filter(
      ({ fault, from, refused }) =>
        this.during(from) && refused === undefined && !networkFaults.includes(fault),
    );
  }

  get timeline(): Timeline {
    return timelineOf(this.run.history);
  }

  /** The requests that were due under load. A load that was cut short has no later ones. */
  get requests(): readonly Request[] {
    const { arrivals = [], result } = this.run;
    const circumstances = {
      arrivals,
      timeout: this.timeout ?? 0,
      isReal: result.traceHash === "",
      firstFault: this.faults[0]?.from ?? Infinity,
    };
    this.#requests ??= requestsOf(this.operations, circumstances).filter(({ due }) => due < this.until);
    return this.#requests;
  }

  /** The functions that its requests call. */
  get kinds(): readonly string[] {
    return [...new Set(this.requests.map(({ f }) => f))];
  }

  /** A misdirected request is unserved only if its application would not have asked another node. */
  unserved(requests: readonly Request[] = this.requests): readonly Request[] {
    return requests.filter(
      ({ outcome }) => outcome !== "served" && (this.#isPinned || outcome !== "misdirected"),
    );
  }

  /** When a leader followed another, or was elected again; undefined if the run shows no leader at all. */
  get leaderChanges(): readonly Nanos[] | undefined {
    const leaders = leadersOf(this.run, this.until, ({ kind, detail }) =>
      kind === "become-leader" ? { leads: true, term: Number(detail.term) } : undefined,
    );
    if (leaders.length === 0) return undefined;
    // Probes find the same leader many times.
    const changes = leaders.filter(({ node, term, isElected }, i) => {
      const last = leaders[i - 1];
      if (last === undefined) return isElected !== false;
      return node !== last.node || (term > 0 && last.term > 0 ? term !== last.term : isElected !== false);
    });
    return changes.map(({ from }) => from).filter((time) => this.during(time));
  }

  /** The faults, without the limits on a resource that stay until the load ends. */
  get incidents(): readonly FaultSpan[] {
    return this.faults.filter(({ fault, until }) => !isLimitFault(fault) || until < this.until);
  }

  during(time: Nanos): boolean {
    return time >= this.from && time < this.until;
  }

  /** How many of these times there are per hour without faults. */
  rateWithoutFaults(times: readonly Nanos[] | undefined): Sample | undefined {
    if (times === undefined) return undefined;
    // Spans may overlap; what they cover counts once.
    const healthy: (readonly [from: Nanos, until: Nanos])[] = [];
    let since = this.from;
    for (const fault of [...this.faults, undefined]) {
      const next = fault?.from ?? this.until;
      if (next > since) healthy.push([since, next]);
      if (fault !== undefined) since = Math.max(since, fault.until + AFTERMATH);
    }
    const events = times.filter((time) => healthy.some(([a, b]) => time >= a && time < b));
    return perHour(
      events.length,
      healthy.reduce((sum, [a, b]) => sum + b - a, 0),
    );
  }

  /** The metrics of these names; those without data are missing. */
  samples(wanted: readonly string[]): { readonly [metric: string]: Sample } {
    const samples: { [metric: string]: Sample } = {};
    for (const name of wanted) {
      const [metric, kind] = [findMetric(name), kindOf(name)];
      const requests = metric?.ofRequests ? this.requests.filter(({ f }) => f === (kind ?? f)) : [];
      const sample =
        kind !== undefined && requests.length === 0 ? undefined : metric?.measure(this, requests);
      if (sample !== undefined) samples[name] = sample;
    }
    return samples;
  }

  /** What the checker of this name found, in figures. */
  evidence(checker: string): { readonly [field: string]: Json } | undefined {
    const verdict = this.run.result.verdicts.find((each) => each.checker === checker);
    return verdict?.evidence as { readonly [field: string]: Json } | undefined;
  }
}

export function isLimitFault(name: string): boolean {
  return LIMITS.some(({ fault }) => fault === name);
}

/** In seconds; undefined without any. */
function meanOf(durations: readonly Duration[]): Sample | undefined {
  if (durations.length === 0) return undefined;
  const value = durations.reduce((sum, { length }) => sum + length, 0) / durations.length / SECOND;
  return durations.every(isPrecise) ? { value } : { value, isRough: true };
}

function perHour(count: number, watched: Nanos): Sample | undefined {
  const exposure = watched / HOUR;
  return exposure > 0 ? { value: count / exposure, exposure } : undefined;
}

/** A quantile of the latency, in milliseconds. */
function latency({ timeout }: Measured, requests: readonly Request[], share: number): Sample | undefined {
  const counted = timeout === undefined ? requests.filter(({ outcome }) => outcome === "served") : requests;
  const request = quantile(byLatency(counted), share);
  const isLowerBound = request?.outcome === "lost" || request?.outcome === "unsent";
  return request && { value: request.latency / MILLISECOND, ...(isLowerBound && { isLowerBound }) };
}

/**
 * An overloaded system works off its queue after the load has ended, which must not count. The first responses come one
 * latency after the load begins, so the last ones that count come as long after its end.
 */
function throughput(measured: Measured, requests: readonly Request[]): Sample | undefined {
  const { run, faults, from, until } = measured;
  const served = requests.filter(({ outcome }) => outcome === "served");
  if (run.arrivals === undefined)
    return until > from ? { value: served.length / ((until - from) / SECOND) } : undefined;
  const lead = initialLatency(measured.requests, faults[0]?.from);
  const inTime = served.filter(({ due, latency, deadline }) => due + latency <= deadline + lead).length;
  const seconds = run.arrivals.reduce((sum, each) => sum + each.until - each.from, 0) / SECOND;
  const offered = requests.filter(({ outcome }) => outcome !== "misdirected").length;
  const isLowerBound = inTime > 0 && inTime >= KEPT_UP * offered;
  return { value: inTime / seconds, ...(isLowerBound && { isLowerBound }) };
}

/** Milliseconds from the acknowledgement of a write until a watch delivered it. */
function watchLag(measured: Measured, percentile: "p50" | "p99"): Sample | undefined {
  const delay = measured.evidence("watch")?.delay as
    | { readonly [quantile: string]: number }
    | null
    | undefined;
  const value = delay?.[percentile];
  return value === undefined ? undefined : { value };
}

/** The functions that grant or renew a lease, and return its TTL in seconds. */
const LEASING = ["grant", "acquire", "register", "keepalive"];

/** Counts the leases that expired although their owner had always renewed them in time. */
function leasesLost(operations: readonly Operation[]): number {
  /** The lease of a client, or one of several, which has a name. */
  const leaseOf = ({ f, process, input, output }: Operation): Json =>
    ((f === "grant" ? output : input) as { readonly lease?: string } | null)?.lease ?? process;
  const revoked = new Set(operations.filter(({ f }) => f === "revoke").map(leaseOf));
  const kept = new Map<Json, { readonly asked: Nanos; readonly ttl: Nanos }>();
  let lost = 0;
  for (const operation of operations) {
    const { f, type, output, invokeTime, completeTime } = operation;
    if (!LEASING.includes(f)) continue;
    const lease = leaseOf(operation);
    const seconds = type === "ok" ? (output as { readonly ttl: number }).ttl : 0;
    const before = kept.get(lease);
    if (seconds > 0) {
      // A client that waits for a lock keeps its lease alive meanwhile.
      kept.set(lease, { asked: f === "acquire" ? completeTime : invokeTime, ttl: seconds * SECOND });
    } else if (f === "keepalive" && before !== undefined) {
      const slept = invokeTime - before.asked > before.ttl;
      if (type === "ok" && !slept && !revoked.has(lease)) lost++;
      if (type === "ok" || slept) kept.delete(lease);
      else kept.set(lease, { ...before, asked: invokeTime });
    }
  }
  return lost;
}

export const metrics: readonly Metric[] = [
  {
    name: "false-elections",
    unit: "/h",
    summary: "elections without a fault",
    better: "less",
    measure: (measured) => measured.rateWithoutFaults(measured.leaderChanges),
  },
  {
    name: "leader-changes",
    unit: "/run",
    summary: "times that a leader was elected under load, also during faults",
    better: "less",
    measure: ({ leaderChanges }) => leaderChanges && { value: leaderChanges.length },
  },
  {
    name: "false-detections",
    unit: "/h",
    summary: "times that a node suspected a peer without a fault",
    better: "less",
    measure(measured) {
      const events = measured.run.trace.filter(({ kind }) => kind === SUSPECT || kind === TRUST);
      const suspicions = events.flatMap(({ kind, time }) => (kind === SUSPECT ? time : []));
      return events.length > 0 ? measured.rateWithoutFaults(suspicions) : undefined;
    },
  },
  {
    name: "outage",
    unit: "s",
    summary: "time from a fault until every kind of operation is served again",
    better: "less",
    needsFaults: true,
    measure: ({ timeline, faults, incidents }) =>
      meanOf(
        faults.flatMap((fault) => {
          const outage = timeline.outageOf(fault);
          // A harmless limit beside a kill would halve the mean.
          if (outage.length === 0 && incidents.length > 0 && !incidents.includes(fault)) return [];
          // If a second kill takes the majority away, a short failover after the first must not halve the mean either.
          const joining = faults.filter(({ from }) => from > fault.from && from < fault.until);
          return joining
            .map((each) => timeline.outageOf(each))
            .reduce((longest, each) => (each.length > longest.length ? each : longest), outage);
        }),
      ),
  },
  {
    name: "recovery",
    unit: "s",
    summary: "time from the end of a fault until every node serves every kind of operation",
    better: "less",
    needsFaults: true,
    measure: ({ timeline, incidents }) =>
      meanOf(incidents.flatMap((fault) => timeline.fullRecoveryOf(fault, incidents) ?? [])),
  },
  {
    name: "unserved",
    unit: "%",
    summary: "the share of requests that did not succeed in any attempt",
    better: "less",
    most: 100,
    ofRequests: true,
    measure: (measured, requests) =>
      requests.length === 0
        ? undefined
        : { value: 100 * (measured.unserved(requests).length / requests.length) },
  },
  {
    name: "throughput",
    unit: "/s",
    summary: "successful operations; without a fixed rate, the most that the system serves within the limits",
    better: "more",
    ofRequests: true,
    measure: throughput,
  },
  {
    name: "latency",
    unit: "ms",
    summary: "median time from when a request was due to be sent until its response",
    better: "less",
    ofRequests: true,
    percentile: 0.5,
    measure: (measured, requests) => latency(measured, requests, 0.5),
  },
  {
    name: "latency-p99",
    unit: "ms",
    summary: "99th percentile of the time from when a request was due to be sent until its response",
    better: "less",
    ofRequests: true,
    percentile: 0.99,
    measure: (measured, requests) => latency(measured, requests, 0.99),
  },
  {
    name: "watch-lag",
    unit: "ms",
    summary: "median time from an acknowledged write to its watch event",
    better: "less",
    measure: (measured) => watchLag(measured, "p50"),
  },
  {
    name: "watch-lag-p99",
    unit: "ms",
    summary: "p99 time from an acknowledged write to its watch event",
    better: "less",
    measure: (measured) => watchLag(measured, "p99"),
  },
  {
    name: "watch-errors",
    unit: "/M",
    summary: "missing, duplicated, wrong or reordered watch events, per million",
    better: "less",
    measure(measured) {
      const { events, anomalies = {} } = measured.evidence("watch") ?? {};
      if (typeof events !== "number" || events === 0) return undefined;
      const wrong = Object.values(anomalies as { readonly [name: string]: number });
      const exposure = events / 1e6;
      return { value: wrong.reduce((sum, count) => sum + count, 0) / exposure, exposure };
    },
  },
  {
    name: "leases-lost",
    unit: "/h",
    summary: "leases that expired while their owner was still renewing them",
    better: "less",
    measure: ({ operations, from, until }) =>
      operations.some(({ f }) => f === "keepalive")
        ? perHour(leasesLost(operations), until - from)
        : undefined,
  },
  {
    name: "duplicates",
    unit: "%",
    summary: "counter increments applied more than once",
    better: "less",
    measure({ run: { history } }) {
      const adds = history.client.filter(({ f, type }) => f === "add" && type !== "fail");
      const last = history.client.findLast(({ f, type }) => f === "read" && type === "ok");
      if (adds.length === 0 || typeof last?.output !== "number") return undefined;
      const added = adds.reduce((sum, { input }) => sum + Number(input), 0);
      return { value: (100 * Math.max(0, last.output - added)) / added };
    },
  },
];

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
