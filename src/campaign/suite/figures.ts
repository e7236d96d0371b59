/** What the trials of a suite measure, and the sums of those measurements for a cell. */

import { isPrecise } from "../../../checkers/progress/outages.ts";
import type { Run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { lasting } from "../../../reports/html/format.ts";
import { Measured } from "../tune/metrics.ts";
import type { Attempt, Trial } from "./trial.ts";

/** The metrics of studies that every trial records. */
const METRICS = ["unserved", "latency", "latency-p99"];

/** The figures of a cell. A measurement is missing if no trial has it, as an outage is in a cell without faults. */
export interface CellFigures {
  /** A trial that explores, or that repeats a scenario, makes many runs. */
  readonly runs: number;
  readonly operations: number;
  /** How many faults were injected. */
  readonly faults: number;
  /** The longest time from a fault until every kind of operation was served again, in seconds. */
  readonly longestOutage?: number;
  /** The mean of the runs' median latencies, in milliseconds. */
  readonly latency?: number;
  /** The mean of the runs' p99 latencies, in milliseconds. */
  readonly latencyP99?: number;
}

export function figuresOfRun(run: Run): Attempt["figures"] {
  const measured = new Measured(run);
  const samples = Object.entries(measured.samples(METRICS)).map(([metric, { value }]) => [metric, value]);
  // If no client was asking when an outage ended, only its lower bound is a fact.
  const outages = measured.faults
    .map((fault) => measured.outages.of(fault))
    .map((outage) => (isPrecise(outage) ? outage.most : outage.least) / SECOND);
  return {
    ...Object.fromEntries(samples),
    ...(outages.length > 0 && { "longest-outage": Math.max(...outages) }),
  };
}

/** Sums up the trials of one cell. Broken trials made no run, and so do not count. */
export function figuresOfCell(trials: readonly Trial[]): CellFigures {
  const made = trials.filter(({ status }) => status !== "broken");
  const valuesOf = (metric: string): number[] => made.flatMap(({ figures }) => figures?.[metric] ?? []);
  const outages = valuesOf("longest-outage");
  const [latency, latencyP99] = [meanOf(valuesOf("latency")), meanOf(valuesOf("latency-p99"))];
  return {
    runs: sumOf(made.map(({ runs = 1 }) => runs)),
    operations: sumOf(made.map(({ operations }) => operations)),
    // Earlier releases counted only the starts of faults.
    faults: sumOf(
      made.map(({ injections, faults }) => injections ?? sumOf(faults.map(({ starts }) => starts))),
    ),
    ...(outages.length > 0 && { longestOutage: outages.reduce((most, each) => Math.max(most, each)) }),
    ...(latency !== undefined && { latency }),
    ...(latencyP99 !== undefined && { latencyP99 }),
  };
}

/** "3 runs, 2,114 operations, 19 faults, longest outage 1.3 s" */
export function figuresInWords({ runs, operations, faults, longestOutage }: CellFigures): string {
  const counts = Object.entries({ run: runs, operation: operations, fault: faults }).map(
    ([noun, count]) => `${count.toLocaleString("en-US")} ${noun}${count === 1 ? "" : "s"}`,
  );
  const outage = longestOutage === undefined ? [] : `longest outage ${lasting(longestOutage * SECOND)}`;
  return counts.concat(outage).join(", ");
}

export function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}

export function meanOf(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : sumOf(values) / values.length;
}
