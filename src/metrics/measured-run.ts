/**
 * From a run to its figures. It takes only what a stored run has, and no option, so a run has the same figures in a study,
 * in a night and in a comparison.
 */
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { workloadOperations } from "../../core/history/probe-records.ts";
import { endOfLoad } from "../../core/result/finished-run.ts";
import type { RequestRecord } from "../../core/result/requests.ts";
import type { Run } from "../../core/runner/run.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { atRank } from "../../core/statistics/rank.ts";
import { gapsIn, nanosOf, type Wait } from "../../core/timeline/gaps.ts";
import { faultsInForce } from "../../core/timeline/in-force.ts";
import { requestsIn } from "../../core/timeline/load-requests.ts";
import { type Period, periodAt } from "../../core/timeline/periods.ts";
import type { Figure, Sample } from "./metric.ts";
import { findMetric, kindOf, metricOf } from "./table.ts";

/** A fresh run has these parts, and so does a stored run that has finished. */
type Parts = Pick<Run, "plan" | "history" | "trace" | "result" | "requests">;

export interface RunFigures {
  readonly figures: { readonly [metric: string]: Figure };
  /** For the metrics that the run could not see: the reason, and the remedy. */
  readonly missing: { readonly [metric: string]: string };
}

export class MeasuredRun {
  readonly run: Parts;
  /** When the load began, and when it ended. */
  readonly from: Nanos;
  readonly until: Nanos;
  /** Every start of a fault, also if it was refused or came after the load. */
  readonly attemptedFaults: readonly FaultSpan[];
  /** The faults injected under load, except those that are network conditions. */
  readonly faults: readonly FaultSpan[];
  /** The operations that the workload invoked under load. Reads of a mock say nothing about the system, and are left out. */
  readonly operations: readonly Operation[];
  #requests: readonly RequestRecord[] | undefined;
  #gaps: readonly Wait[] | undefined;

  constructor(run: Parts) {
    const { phases, onlyObserves } = run.result;
    this.run = run;
    this.from = phases.load ?? 0;
    this.until = endOfLoad(run) ?? phases.end ?? 0;
    this.operations = onlyObserves
      ? []
      : workloadOperations(run.history).filter(({ invokeTime }) => this.during(invokeTime));
    this.attemptedFaults = faultsInForce(run);
    this.faults = this.attemptedFaults
      .filter(({ from, refused }) => this.during(from) && refused === undefined)
      .filter(({ fault }) => !run.plan.networkFaults?.includes(fault))
      .sort((a, b) => a.from - b.from);
  }

  /** The gaps between successful probes; none if the run had no probes. */
  get gaps(): readonly Wait[] {
    this.#gaps ??= gapsIn(this.run.history.columns.probes ?? []);
    return this.#gaps;
  }

  /** The requests that were due under load. */
  get requests(): readonly RequestRecord[] {
    this.#requests ??= requestsIn(this.run);
    return this.#requests;
  }

  /** The requests that were due in these periods, which are sorted and do not overlap; by default all. */
  requestsIn(periods?: readonly Period[]): readonly RequestRecord[] {
    return periods ? this.requests.filter(({ due }) => periodAt(periods, nanosOf(due))) : this.requests;
  }

  /** The functions that its requests call. */
  get kinds(): readonly string[] {
    return [...new Set(this.requests.map(({ f }) => f))];
  }

  /** When the clients stopped sending. The load ends later, since its last requests may hang until their timeout. */
  get sentUntil(): Nanos {
    const planned = this.from + this.run.plan.duration * SECOND;
    return Math.min(this.until, Math.max(planned, this.operations.at(-1)?.invokeTime ?? 0));
  }

  during(time: Nanos): boolean {
    return time >= this.from && time < this.until;
  }

  /** Undefined if nothing happened that the metric measures. With `periods`, the metric must be `isDiluted`. */
  sample(name: string, periods?: readonly Period[]): Sample | undefined {
    const [metric, kind] = [findMetric(name), kindOf(name)];
    const requests = metric?.ofRequests ? this.requestsIn(periods).filter(({ f }) => f === (kind ?? f)) : [];
    return kind !== undefined && !this.kinds.includes(kind)
      ? undefined
      : metric?.measure(this, requests, periods);
  }

  /** The samples as they are stored and shown. */
  figures(names: readonly string[], periods?: readonly Period[]): RunFigures {
    const figures: Record<string, Figure> = {};
    const missing: Record<string, string> = {};
    for (const name of names) {
      const sample = this.sample(name, periods);
      if (sample === undefined) continue;
      if ("missing" in sample) missing[name] = sample.missing;
      else figures[name] = "latencies" in sample ? this.#percentile(name, sample.latencies) : sample;
    }
    return { figures, missing };
  }

  /** JSON has no infinity, so a percentile among the unserved requests is at least the timeout. */
  #percentile(name: string, latencies: Float64Array): Figure {
    const value = atRank(latencies, metricOf(name).percentile as number) as number;
    const timeout = (this.run.plan.timeout * SECOND) / MILLISECOND;
    return value < Infinity ? { value } : { value: timeout, isUnfinished: true };
  }

  /** What the checker of this name found, in figures. */
  evidence(checker: string): { readonly [field: string]: Json } | undefined {
    const verdict = this.run.result.verdicts.find((each) => each.checker === checker);
    return verdict?.evidence as { readonly [field: string]: Json } | undefined;
  }
}
