/** What the trials of a suite measure, and the sums of those measurements for a cell. */

import { z } from "zod";
import type { Nanos } from "../../../core/history/op.ts";
import { byName } from "../../../core/result/schemas.ts";
import type { Run } from "../../../core/runner/run.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { median } from "../../../core/statistics.ts";
import { leadersOf } from "../../../reports/explain/leadership.ts";
import { amount, lasting, listed } from "../../../reports/html/format.ts";
import { describeUnavoidable } from "../../../reports/longest-outage.ts";
import { byLatency, quantile, type Request } from "../../metrics/requests.ts";
import { Measured } from "../../metrics/table.ts";
import { accountsOf } from "./accounts.ts";
import { WATCHED, type Watched } from "./suite.ts";
import type { CellSummary } from "./summary.ts";
import type { Attempt, Trial } from "./trial.ts";

interface Figure {
  readonly name: string;
  readonly shortName: string;
  readonly unit: Nanos;
}

/** How the figures that nights compare are called, and their units. */
export const FIGURES: { readonly [figure in Watched]: Figure } = {
  failover: { name: "failover time", shortName: "failover", unit: SECOND },
  outage: { name: "mean outage during faults", shortName: "mean outage", unit: SECOND },
  latency: { name: "median latency", shortName: "latency", unit: MILLISECOND },
  "latency-p99": { name: "p99 latency", shortName: "p99", unit: MILLISECOND },
};

/** The figures of a cell. A measurement is missing if no trial has it, as an outage is in a cell without faults. */
export const CellFigures = z
  .object({
    /** A trial that explores, or that repeats a scenario, makes many runs. */
    runs: z.number(),
    operations: z.number(),
    /** How many faults were injected. */
    faults: z.number(),
    /** The longest time for which no node served some kind of operation, in seconds. */
    longestOutage: z.number().exactOptional(),
    /** For how many of those seconds the faults left no majority. */
    unavoidableOutage: z.number().exactOptional(),
    /** True if the load ended before the longest outage did. */
    isOutageLowerBound: z.boolean().exactOptional(),
    /** How many failovers the valid trials have measured. */
    failovers: z.number().exactOptional(),
    /** The percentage of a run's operations that did not succeed, as a mean over the trials. Missing before release 0.8. */
    unserved: z.number().exactOptional(),
    /** The medians over the valid trials. Latencies are in milliseconds, and the others in seconds. */
    medians: byName(WATCHED, z.number().exactOptional()),
  })
  .readonly();
export type CellFigures = z.infer<typeof CellFigures>;

export function figuresOfRun(run: Run): Attempt["figures"] {
  const measured = new Measured(run);
  const { timeline } = measured;
  const { unserved, outage } = measured.samples(["unserved", "outage"]);
  const longest = timeline.longestOutage;
  const failovers = failoversIn(measured);
  return {
    ...(unserved && { unserved: unserved.value }),
    ...latenciesOf(measured.requests),
    ...(outage && { outage: outage.value }),
    ...((longest ?? outage) && {
      "longest-outage": (longest?.length ?? 0) / SECOND,
      "unavoidable-outage": longest ? timeline.unavoidable(longest) / SECOND : 0,
      "rough-outages": Number(longest?.isOpen === true),
    }),
    ...(failovers.length > 0 && { failover: median(failovers) / SECOND, failovers: failovers.length }),
  };
}

/**
 * A request that has timed out or failed counts with the time that it took, or else a slowdown beyond the timeout would
 * vanish. Failures that came sooner than the median success are left out, since they would pass for speed.
 */
export function latenciesOf(requests: readonly Request[]): Attempt["figures"] {
  const sorted = byLatency(requests.filter(({ outcome }) => outcome !== "unsent"));
  const served = sorted.filter(({ outcome }) => outcome === "served");
  const usual = quantile(served, 0.5)?.latency ?? 0;
  const slowest = sorted.at(-1);
  if (slowest === undefined) return {};
  const all = [
    ...sorted.filter(({ outcome, latency }) => outcome === "served" || latency > usual),
    // These requests timed out while they waited for a free client.
    ...requests.filter(({ outcome }) => outcome === "unsent").map(() => slowest),
  ];
  const at = (share: number): number => (quantile(all, share) ?? slowest).latency / MILLISECOND;
  return { latency: at(0.5), "latency-p99": at(0.99) };
}

/** The length of each failover that a run has measured. */
export function failoversIn({ run, timeline }: Measured): readonly Nanos[] {
  return timeline.longestOutage ? timeline.failovers(electionsIn(run)).map(({ length }) => length) : [];
}

function electionsIn(run: Measured["run"]): readonly Nanos[] {
  return leadersOf(run, run.history.end, ({ kind, detail }) =>
    kind === "become-leader" ? { leads: true, term: Number(detail.term) } : undefined,
  ).map(({ from }) => from);
}

/** Sums up the trials of one cell. Broken trials made no run, and so do not count. */
export function figuresOfCell(trials: readonly Trial[]): CellFigures {
  const made = trials.filter(({ status }) => status !== "broken");
  const valid = made.filter(({ status }) => status === "valid");
  const valuesOf = (metric: string, among: readonly Trial[]): number[] =>
    among.flatMap(({ figures }) => figures?.[metric] ?? []);
  const longestOutage = valuesOf("longest-outage", made).reduce((most, each) => Math.max(most, each), -1);
  const worst = made.find(({ figures }) => figures?.["longest-outage"] === longestOutage)?.figures;
  const { "unavoidable-outage": unavoidableOutage = 0, "rough-outages": open = 0 } = worst ?? {};
  const failovers = sumOf(valuesOf("failovers", valid));
  const unserved = meanOf(valuesOf("unserved", made));
  const medians = WATCHED.map((figure) => [figure, median(valuesOf(figure, valid))] as const);
  return {
    runs: sumOf(made.map(({ runs = 1 }) => runs)),
    operations: sumOf(made.map(({ operations }) => operations)),
    // Earlier releases counted only the starts of faults.
    faults: sumOf(
      accountsOf(trials)?.uses.map(({ kind, count }) => (kind === "operation" ? 0 : count)) ??
        made.map(({ injections, faults }) => injections ?? sumOf(faults.map(({ starts }) => starts))),
    ),
    ...(worst && { longestOutage }),
    ...(unavoidableOutage > 0 && { unavoidableOutage }),
    ...(open > 0 && { isOutageLowerBound: true }),
    ...(failovers > 0 && { failovers }),
    ...(unserved !== undefined && { unserved }),
    medians: Object.fromEntries(medians.filter(([, value]) => !Number.isNaN(value))),
  };
}

/** A value of the figure with its unit, such as "1.3 s". */
export function measureOf(figure: Watched, value: number): string {
  return lasting(value * FIGURES[figure].unit);
}

export function nanosOf(figure: Watched, value: number | undefined): Nanos | undefined {
  return value && value * FIGURES[figure].unit;
}

interface Counts extends Pick<CellFigures, "runs" | "operations"> {
  /** The nights of early releases did not count faults. */
  readonly faults: number | undefined;
}

/** Every output takes the counts of a test and of a whole night from here, so that they add up. */
export function countsOf(cells: readonly CellSummary[]): Counts {
  const faults = cells.flatMap(({ figures }) => figures?.faults ?? []);
  return {
    runs: sumOf(
      cells.map(({ figures, valid, invalid, unknown }) => figures?.runs ?? valid + invalid + unknown),
    ),
    operations: sumOf(cells.map(({ figures, operations }) => figures?.operations ?? operations)),
    faults: faults.length === 0 ? undefined : sumOf(faults),
  };
}

/** "2,114 operations" */
export function amountOf(count: number, noun: string): string {
  return `${amount(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** "3 runs, 2,114 operations and 19 faults" */
export function countsInWords({ runs, operations, faults }: Counts): string {
  const injected = faults === undefined ? [] : [amountOf(faults, "fault")];
  return listed([amountOf(runs, "run"), amountOf(operations, "operation"), ...injected]);
}

/** The counts in fixed widths, so that the lines of tests that finish one by one form columns. */
export function countsInColumns({ runs, operations, faults }: CellFigures): string {
  const column = (count: number, noun: string, width: number): string =>
    `${amountOf(count, noun)}${count === 1 ? " " : ""}`.padStart(width);
  return `${column(runs, "run", 10)} ${column(operations, "operation", 20)} ${column(faults, "fault", 14)}`.trimEnd();
}

/** The longest outage, such as "at least 6.4 s (5.9 s of it without a majority)". */
export function outageInWords(figures: CellFigures): string | undefined {
  const { longestOutage, unavoidableOutage = 0, isOutageLowerBound } = figures;
  if (!longestOutage) return longestOutage === 0 ? "none seen" : undefined;
  const length = longestOutage * SECOND;
  return `${isOutageLowerBound ? "at least " : ""}${lasting(length)}${describeUnavoidable(length, unavoidableOutage * SECOND)}`;
}

export function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}

export function meanOf(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : sumOf(values) / values.length;
}
