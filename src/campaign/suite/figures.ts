/** What the trials of a suite measure, and the sums of those measurements for a cell. */

import { z } from "zod";
import { byName } from "../../../core/result/schemas.ts";
import { cameToItsEnd } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { meanOf, sumOf } from "../../../core/statistics.ts";
import { amount, lasting, listed } from "../../../reports/html/format.ts";
import { describeUnavoidable } from "../../../reports/longest-outage.ts";
import { estimate } from "../../decide/estimate.ts";
import { measure } from "../../decide/measurement.ts";
import { MeasuredRun } from "../../metrics/measured-run.ts";
import { failoversIn } from "../../metrics/outages.ts";
import { COMPARED, WATCHED } from "../../metrics/table.ts";
import { accountsOf } from "./accounts.ts";
import { measurementOf, runsWithFigures } from "./readings.ts";
import type { CellSummary } from "./summary.ts";
import { type Attempt, hasFigures, type Trial } from "./trial.ts";

/** The figures of a cell. A measurement is missing if no trial has it, as an outage is in a cell without faults. */
export const CellFigures = z
  .object({
    /** A trial that explores, or that repeats a scenario, makes many runs. */
    runs: z.number(),
    operations: z.number(),
    /** How many faults were injected. */
    faults: z.number(),
    /** The longest gap between successful probes, in seconds. */
    longestOutage: z.number().exactOptional(),
    /** For how many of those seconds the faults left no majority. */
    unavoidableOutage: z.number().exactOptional(),
    /** Set if a node without peers was down or cut off in that time. */
    isOfLoneNode: z.boolean().exactOptional(),
    /** True if some run has not shown how long its longest outage was. */
    isOutageLowerBound: z.boolean().exactOptional(),
    /** How many failovers the valid trials have measured. */
    failovers: z.number().exactOptional(),
    /** The percentage of a run's operations that did not succeed, as a mean over the trials. */
    unserved: z.number().exactOptional(),
    /** The estimate of each metric from the runs that have figures. Latencies are in milliseconds, and the others in seconds. */
    medians: byName(WATCHED, z.number().exactOptional()),
    /** Which of the medians and `unserved` are only lower bounds. */
    lowerBounds: z.array(z.string()).readonly().exactOptional(),
  })
  .readonly();
export type CellFigures = z.infer<typeof CellFigures>;

export function figuresOfRun(
  run: Run,
): Pick<Attempt, "figures" | "lowerBounds" | "histograms" | "missing" | "isWhole"> {
  const measured = new MeasuredRun(run);
  const {
    seed: _,
    figures: own,
    ...rest
  } = measure(measured, [...COMPARED.map(({ name }) => name), "longest-outage"]);
  const lowerBounds = Object.keys(own).filter((metric) => own[metric]?.isUnfinished);
  const longest = "longest-outage" in own ? run.result.longestOutage : undefined;
  const figures = {
    ...Object.fromEntries(Object.entries(own).map(([metric, { value }]) => [metric, value])),
    ...(longest && { "unavoidable-outage": longest.unavoidable / SECOND }),
    ...(longest?.isOfLoneNode && { "lone-node-outages": 1 }),
    ...("failover" in own && { failovers: failoversIn(measured).length }),
  };
  const { validity, phases, nodeEnds } = run.result;
  const isWhole =
    validity === "invalid" && cameToItsEnd({}, phases) && nodeEnds.every(({ kind }) => kind !== "crash");
  return { figures, ...rest, ...(lowerBounds.length > 0 && { lowerBounds }), ...(isWhole && { isWhole }) };
}

/** Sums up the trials of one cell. Broken trials made no run, and so do not count. Its `measuring` runs add only figures. */
export function figuresOfCell(trials: readonly Trial[], measuring: readonly Trial[] = []): CellFigures {
  const made = trials.filter(({ status }) => status !== "broken");
  const all = [...new Set([...made, ...measuring])];
  const measured = runsWithFigures(all);
  const valuesOf = (metric: string, among: readonly Trial[]): number[] =>
    among.flatMap(({ figures }) => figures?.[metric] ?? []);
  const longestOutage = valuesOf("longest-outage", all).reduce((most, each) => Math.max(most, each), -1);
  const worst = all.find(({ figures }) => figures?.["longest-outage"] === longestOutage)?.figures;
  const { "unavoidable-outage": unavoidableOutage = 0 } = worst ?? {};
  const failovers = sumOf(valuesOf("failovers", measured.filter(hasFigures)));
  const unserved = meanOf(valuesOf("unserved", measured));
  const runs = measured.map(measurementOf);
  const estimates = WATCHED.flatMap((name) => {
    const own = estimate(name, runs);
    return own ? { ...own, name } : [];
  });
  const lowerBounds = estimates.flatMap(({ name, isUnfinished }) => (isUnfinished ? name : []));
  return {
    runs: sumOf(made.map(({ runs = 1 }) => runs)),
    operations: sumOf(made.map(({ operations }) => operations)),
    faults: sumOf(
      accountsOf(trials)?.uses.map(({ kind, count }) => (kind === "operation" ? 0 : count)) ??
        made.map(({ injections = 0 }) => injections),
    ),
    ...(worst && { longestOutage }),
    ...(unavoidableOutage > 0 && { unavoidableOutage }),
    ...(worst?.["lone-node-outages"] === 1 && { isOfLoneNode: true }),
    ...(all.some((trial) => trial.lowerBounds?.includes("longest-outage")) && { isOutageLowerBound: true }),
    ...(failovers > 0 && { failovers }),
    ...(unserved !== undefined && { unserved }),
    medians: Object.fromEntries(estimates.map(({ name, value }) => [name, value])),
    ...(lowerBounds.length > 0 && { lowerBounds }),
  };
}

interface Counts extends Pick<CellFigures, "runs" | "operations"> {
  /** Undefined if no test has figures. */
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
  return `${isOutageLowerBound ? "at least " : ""}${lasting(length)}${describeUnavoidable(length, unavoidableOutage * SECOND, figures.isOfLoneNode)}`;
}
