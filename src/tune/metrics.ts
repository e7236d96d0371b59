/** What is measured of a run: each metric makes one number of it, or none if the run does not speak of it. */
import { Service } from "../../checkers/progress/service.ts";
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import type { Run } from "../../core/runner/run.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";

export interface Sample {
  readonly value: number;
  /** For rates: how much was looked at, in the unit that the rate is per. A rate of zero is worth as much as this. */
  readonly exposure?: number;
}

export interface Metric {
  readonly name: string;
  readonly unit: string;
  /** What it is, to go behind a number and its unit. */
  readonly summary: string;
  readonly better: "less" | "more";
  measure(run: Measured): Sample | undefined;
}

const HOUR: Nanos = 3_600 * SECOND;
/** How long after a fault an election is put down to it. */
const AFTERMATH: Nanos = 20 * SECOND;

/** A run under load, as metrics look at it. */
export class Measured {
  readonly run: Pick<Run, "history" | "trace" | "result">;
  readonly from: Nanos;
  readonly until: Nanos;
  /** What was done to the cluster while the load went on, but for what belongs to its network. */
  readonly faults: readonly FaultSpan[];
  readonly service: Service;
  /** What clients asked while the load went on. */
  readonly operations: readonly Operation[];

  /** `weather` names the faults that belong to the network: they excuse nothing. */
  constructor(run: Pick<Run, "history" | "trace" | "result">, weather: readonly string[] = []) {
    const { load = 0, recovery, end = 0 } = run.result.phases;
    this.run = run;
    this.from = load;
    this.until = recovery ?? end;
    this.service = new Service(run.history);
    this.operations = run.history.client.filter(({ invokeTime }) => this.during(invokeTime));
    this.faults = faultSpans(run.history).filter(
      ({ fault, from, refused }) => this.during(from) && refused === undefined && !weather.includes(fault),
    );
  }

  during(time: Nanos): boolean {
    return time >= this.from && time < this.until;
  }

  /** A mean over what the faults did; undefined without any. What lasted longer than the load counts as long as that. */
  meanOver(delay: (fault: FaultSpan) => Nanos): Sample | undefined {
    const delays = this.faults.map((fault) => Math.min(delay(fault), this.until - fault.from) / SECOND);
    if (delays.length === 0) return undefined;
    return { value: delays.reduce((sum, each) => sum + each, 0) / delays.length };
  }

  /** What the metrics of these names make of it; those that it does not speak of are missing. */
  samples(wanted: readonly string[]): { readonly [metric: string]: Sample } {
    const samples: { [metric: string]: Sample } = {};
    for (const metric of metrics) {
      const sample = wanted.includes(metric.name) ? metric.measure(this) : undefined;
      if (sample !== undefined) samples[metric.name] = sample;
    }
    return samples;
  }

  /** What the checker of this name found, in figures. */
  evidence(checker: string): { readonly [field: string]: Json } | undefined {
    const verdict = this.run.result.verdicts.find((each) => each.checker === checker);
    return verdict?.evidence as { readonly [field: string]: Json } | undefined;
  }
}

function perHour(count: number, watched: Nanos): Sample | undefined {
  const exposure = watched / HOUR;
  return exposure > 0 ? { value: count / exposure, exposure } : undefined;
}

/** Milliseconds below which this share of the operations that succeeded was answered. */
function latency({ operations }: Measured, share: number): Sample | undefined {
  const sorted = operations
    .filter(({ type }) => type === "ok")
    .map(({ invokeTime, completeTime }) => (completeTime - invokeTime) / MILLISECOND)
    .sort((a, b) => a - b);
  const value = sorted[Math.floor(share * sorted.length)];
  return value === undefined ? undefined : { value };
}

/** Milliseconds from the acknowledgement of a write until a watch told of it. */
function watchLag(measured: Measured, quantile: "p50" | "p99"): Sample | undefined {
  const delay = measured.evidence("watch")?.delay as
    | { readonly [quantile: string]: number }
    | null
    | undefined;
  const value = delay?.[quantile];
  return value === undefined ? undefined : { value };
}

/** Functions that begin or prolong a lease, and answer with its seconds. */
const LEASING = ["grant", "acquire", "register", "keepalive"];

/** Leases that expired although their owner had asked for them in time, each time. */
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
      // Who waits for a lock keeps its lease alive meanwhile.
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
    summary: "leaders replaced although nothing was wrong with them",
    better: "less",
    measure({ run, from, until, faults }) {
      // Real members do not tell of their elections; the first of a simulated run is always there.
      if (!run.trace.some(({ kind }) => kind === "become-leader")) return undefined;
      // Spans may overlap; what they cover counts once.
      let healthy = 0;
      let well = from;
      const spells: (readonly [from: Nanos, until: Nanos])[] = [];
      for (const fault of [...faults, undefined]) {
        const next = fault?.from ?? until;
        if (next > well) {
          spells.push([well, next]);
          healthy += next - well;
        }
        if (fault !== undefined) well = Math.max(well, fault.until + AFTERMATH);
      }
      const elected = run.trace.filter(
        ({ kind, time }) => kind === "become-leader" && spells.some(([a, b]) => time >= a && time < b),
      );
      return perHour(elected.length, healthy);
    },
  },
  {
    name: "outage",
    unit: "s",
    summary: "without service when a fault strikes",
    better: "less",
    measure: (measured) => measured.meanOver(({ from }) => measured.service.after(from) - from),
  },
  {
    name: "recovery",
    unit: "s",
    summary: "from the end of a fault until every member serves",
    better: "less",
    measure: (measured) => measured.meanOver(({ until }) => measured.service.everywhereAfter(until) - until),
  },
  {
    name: "unserved",
    unit: "%",
    summary: "of the operations without success",
    better: "less",
    measure({ operations }) {
      const failed = operations.filter(({ type }) => type !== "ok").length;
      return operations.length === 0 ? undefined : { value: (100 * failed) / operations.length };
    },
  },
  {
    name: "throughput",
    unit: "/s",
    summary: "operations that succeeded",
    better: "more",
    measure({ operations, from, until }) {
      const served = operations.filter(({ type }) => type === "ok").length;
      return until > from ? { value: served / ((until - from) / SECOND) } : undefined;
    },
  },
  {
    name: "latency",
    unit: "ms",
    summary: "median of the operations that succeeded",
    better: "less",
    measure: (measured) => latency(measured, 0.5),
  },
  {
    name: "latency-p99",
    unit: "ms",
    summary: "of the slowest hundredth of them, at least",
    better: "less",
    measure: (measured) => latency(measured, 0.99),
  },
  {
    name: "watch-lag",
    unit: "ms",
    summary: "from an acknowledged write until a watch tells of it, median",
    better: "less",
    measure: (measured) => watchLag(measured, "p50"),
  },
  {
    name: "watch-lag-p99",
    unit: "ms",
    summary: "the same for the latest hundredth of the events, at least",
    better: "less",
    measure: (measured) => watchLag(measured, "p99"),
  },
  {
    name: "watch-errors",
    unit: "/M",
    summary: "events missing, doubled, wrong or out of order, of a million",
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
    summary: "of what was added to a counter counted twice, at least",
    better: "less",
    measure({ run: { history } }) {
      const adds = history.client.filter(({ f, type }) => f === "add" && type !== "fail");
      const last = history.client.findLast(({ f, type }) => f === "read" && type === "ok");
      if (adds.length === 0 || last === undefined) return undefined;
      const added = adds.reduce((sum, { input }) => sum + Number(input), 0);
      return { value: (100 * Math.max(0, Number(last.output) - added)) / added };
    },
  },
];
