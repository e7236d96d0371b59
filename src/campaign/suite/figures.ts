/** What the trials of a suite measure, and the sums of those measurements for a cell. */

import { z } from "zod";
import { isPrecise } from "../../../checkers/progress/outages.ts";
import type { Wait } from "../../../checkers/progress/service.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { byName } from "../../../core/result/schemas.ts";
import type { Run } from "../../../core/runner/run.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { median } from "../../../core/statistics.ts";
import { leadersOf } from "../../../reports/explain/leadership.ts";
import { counted, lasting } from "../../../reports/html/format.ts";
import { byLatency, quantile, type Request } from "../tune/load/requests.ts";
import { Measured } from "../tune/metrics.ts";
import { WATCHED, type Watched } from "./suite.ts";
import type { Attempt, Trial } from "./trial.ts";

/** How the figures that nights compare are called, and their units. */
export const FIGURES: { readonly [figure in Watched]: { readonly name: string; readonly unit: Nanos } } = {
  failover: { name: "failover time", unit: SECOND },
  outage: { name: "mean outage", unit: SECOND },
  latency: { name: "median latency", unit: MILLISECOND },
  "latency-p99": { name: "p99 latency", unit: MILLISECOND },
};

/** The figures of a cell. A measurement is missing if no trial has it, as an outage is in a cell without faults. */
export const CellFigures = z
  .object({
    /** A trial that explores, or that repeats a scenario, makes many runs. */
    runs: z.number(),
    operations: z.number(),
    /** How many faults were injected. */
    faults: z.number(),
    /** The longest time from a fault until every kind of operation was served again, in seconds. */
    longestOutage: z.number().exactOptional(),
    /** True if the end of some outage was not seen, so that the longest and the mean outage may have been longer. */
    isOutageLowerBound: z.boolean().exactOptional(),
    /** How many failovers the valid trials have measured. */
    failovers: z.number().exactOptional(),
    /** The medians over the valid trials. Latencies are in milliseconds, and the others in seconds. */
    medians: byName(WATCHED, z.number().exactOptional()),
  })
  .readonly();
export type CellFigures = z.infer<typeof CellFigures>;

export function figuresOfRun(run: Run): Attempt["figures"] {
  const measured = new Measured(run);
  const { unserved } = measured.samples(["unserved"]);
  const outages = measured.faults.map((fault) => ({ from: fault.from, ...measured.outages.of(fault) }));
  // If no client was asking when an outage ended, only its lower bound is a fact.
  const lengths = outages.map((outage) => (isPrecise(outage) ? outage.most : outage.least));
  const failovers = failoversAmong(outages, run);
  return {
    ...(unserved && { unserved: unserved.value }),
    ...latenciesOf(measured.requests),
    ...(lengths.length > 0 && {
      outage: sumOf(lengths) / lengths.length / SECOND,
      "longest-outage": Math.max(...lengths) / SECOND,
      "rough-outages": outages.filter((outage) => !isPrecise(outage)).length,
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

/**
 * The lengths of the outages that began while the cluster served, and in which a leader was elected. They vary far less
 * than all outages together, since many faults spare the leader and others overlap.
 */
function failoversAmong(outages: readonly (Wait & { readonly from: Nanos })[], run: Run): readonly Nanos[] {
  if (outages.length === 0) return [];
  const elections = leadersOf(run, run.history.end, ({ kind, detail }) =>
    kind === "become-leader" ? { leads: true, term: Number(detail.term) } : undefined,
  ).map(({ from }) => from);
  return outages
    .filter(
      (outage) =>
        isPrecise(outage) &&
        elections.some((time) => outage.from <= time && time <= outage.from + outage.most) &&
        !outages.some(({ from, least }) => from < outage.from && outage.from < from + least),
    )
    .map(({ most }) => most);
}

/** Sums up the trials of one cell. Broken trials made no run, and so do not count. */
export function figuresOfCell(trials: readonly Trial[]): CellFigures {
  const made = trials.filter(({ status }) => status !== "broken");
  const valid = made.filter(({ status }) => status === "valid");
  const valuesOf = (metric: string, among: readonly Trial[]): number[] =>
    among.flatMap(({ figures }) => figures?.[metric] ?? []);
  const outages = valuesOf("longest-outage", made);
  const failovers = sumOf(valuesOf("failovers", valid));
  const medians = WATCHED.map((figure) => [figure, median(valuesOf(figure, valid))] as const);
  return {
    runs: sumOf(made.map(({ runs = 1 }) => runs)),
    operations: sumOf(made.map(({ operations }) => operations)),
    // Earlier releases counted only the starts of faults.
    faults: sumOf(
      made.map(({ injections, faults }) => injections ?? sumOf(faults.map(({ starts }) => starts))),
    ),
    ...(outages.length > 0 && { longestOutage: outages.reduce((most, each) => Math.max(most, each)) }),
    ...(sumOf(valuesOf("rough-outages", made)) > 0 && { isOutageLowerBound: true }),
    ...(failovers > 0 && { failovers }),
    medians: Object.fromEntries(medians.filter(([, value]) => !Number.isNaN(value))),
  };
}

/** A value of the figure with its unit, such as "1.3 s". */
export function measureOf(figure: Watched, value: number): string {
  return lasting(value * FIGURES[figure].unit);
}

/** "3 runs, 2,114 operations, 19 faults, longest outage 1.3 s" */
export function figuresInWords({
  runs,
  operations,
  faults,
  longestOutage,
  isOutageLowerBound,
}: Omit<CellFigures, "medians">): string {
  const counts = Object.entries({ run: runs, operation: operations, fault: faults }).map(([noun, count]) =>
    counted(count, noun).replace(/\B(?=(\d{3})+ )/g, ","),
  );
  const [bound, why] = isOutageLowerBound ? ["at least ", " (the end of an outage was not seen)"] : ["", ""];
  const outage =
    longestOutage === undefined ? [] : `longest outage ${bound}${lasting(longestOutage * SECOND)}${why}`;
  return counts.concat(outage).join(", ");
}

export function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}

export function meanOf(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : sumOf(values) / values.length;
}
