/** The metrics of the workload's requests. */
import type { RequestRecord } from "../../core/result/requests.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { nanosOf } from "../../core/timeline/gaps.ts";
import { latenciesOf } from "../../core/timeline/load-requests.ts";
import { lengthOf, type Period, periodAt } from "../../core/timeline/periods.ts";
import type { MeasuredRun } from "./measured-run.ts";
import type { Sample } from "./metric.ts";

type Requests = readonly RequestRecord[];

/** In a shorter part of the load, the throughput depends on where a single request falls. */
const FEWEST_SECONDS = 0.5;

/** A request that has lost a race is neither served nor unserved. */
export function unservedAmong(requests: Requests): Requests {
  return requests.filter(({ outcome }) => outcome !== "served" && outcome !== "conflicted");
}

/** In percent. */
export function unservedShare(_: MeasuredRun, requests: Requests): Sample | undefined {
  const { length } = requests.filter(({ outcome }) => outcome !== "conflicted");
  return length === 0 ? undefined : { value: (100 * unservedAmong(requests).length) / length };
}

export function latency(_: MeasuredRun, requests: Requests): Sample | undefined {
  const latencies = latenciesOf(requests);
  return latencies.length === 0 ? undefined : { latencies };
}

/**
 * An overloaded system works off its queue after the load, which must not count. So the responses count for as long as
 * the load lasted, from the first of them on. In `periods`, the responses of that time count.
 */
export function throughput(
  measured: MeasuredRun,
  requests: Requests,
  periods?: readonly Period[],
): Sample | undefined {
  const { run, from, sentUntil } = measured;
  const kinds = new Set(requests.map(({ f }) => f));
  const served = measured.requests.flatMap(({ f, outcome, end = 0 }) =>
    outcome === "served" ? { f, time: nanosOf(end) } : [],
  );
  const first = served.reduce((least, { time }) => Math.min(least, time), Infinity);
  const isPlanned = run.requests !== undefined && run.plan.roundsPerBoot === undefined;
  const length = Math.min(sentUntil - from, isPlanned ? run.plan.duration * SECOND : Infinity);
  const seconds = (periods ? lengthOf(periods) : length) / SECOND;
  if (requests.length === 0 || seconds <= 0 || (periods && seconds < FEWEST_SECONDS)) return undefined;
  const counted = periods ?? [{ from: first, until: first + length }];
  return { value: served.filter(({ f, time }) => kinds.has(f) && periodAt(counted, time)).length / seconds };
}
