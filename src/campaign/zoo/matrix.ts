/** Turns many hunts into the table that shows how reliably Faultline finds bugs. */

import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import type { Scope } from "../../../core/scope.ts";
import { type Estimate, estimate, median } from "../../../core/statistics.ts";
import type { Hunt } from "./hunt.ts";
import type { BugTarget, Planted } from "./targets.ts";

const ANY = "any workload";

/** The size of a bug's shrunk run. */
export const ShrunkSize = z
  .object({ nodes: z.number(), faults: z.number(), operations: z.number(), cpuSeconds: z.number() })
  .readonly();
export type ShrunkSize = z.infer<typeof ShrunkSize>;

export interface Row {
  readonly bug: string;
  readonly workload: string;
  readonly starts: number;
  /** Starts that found it within the limit. */
  readonly found: number;
  /** Starts in which clients alone could tell, of `asked` that went on until they could. */
  readonly seen: number;
  readonly asked: number;
  /** Over all starts; a start that found nothing counts with what it used. */
  readonly cpuSeconds: Estimate;
  readonly seeds: Estimate;
  /** A seed that shows it, to clients if any does. */
  readonly seed: number | undefined;
  /** The checker that must find it, if the bug names one, and all that did. */
  readonly expected: string;
  readonly checkers: readonly string[];
  readonly shrunk: ShrunkSize | undefined;
}

/** A build without a bug, or with a mutation that violates no guarantee, under the same plans: nothing must be found. */
export interface Control {
  readonly name: string;
  readonly workload: string;
  readonly seeds: number;
  /** How many of these runs were valid. */
  readonly valid: number;
  readonly cpuSeconds: number;
  /** A false alarm: the checkers that objected and the seed; undefined if all was well. */
  readonly alarm: { readonly seed: number; readonly checkers: readonly string[] } | undefined;
}

export interface Score {
  readonly bugs: number;
  /** Bugs that every start found. */
  readonly always: number;
  /** Bugs that most starts found, and those that clients alone could tell in most. */
  readonly mostly: number;
  readonly mostlySeen: number;
  /** Median over the bugs of their median CPU-seconds. */
  readonly medianCpuSeconds: number;
  readonly medianFaults: number;
  readonly medianOperations: number;
}

/** The result of {@link zoo}. */
export interface Zoo {
  readonly system: string;
  /** True if the hunts did not know what exposes each bug. */
  readonly blind: boolean;
  readonly bugs: readonly Planted[];
  /** CPU-seconds after which a start was given up. */
  readonly limit: number;
  /** The percentage of the bugs that had to be found. A bug counts as found if more than half of its hunts found it. */
  readonly require: number;
  /** The plan fields that `--set` and `--place` gave every run, by their path. */
  readonly overrides?: { readonly [path: string]: unknown };
  readonly rows: readonly Row[];
  readonly controls: readonly Control[];
  /**
   * The plans that failed in a `blind` hunt, but also failed with the planted bug switched off. Any such plan makes the
   * campaign invalid.
   */
  readonly falseAlarms: readonly PlanInput[];
  readonly score: Score;
  readonly scope: Scope;
}

/** The row of a bug, from hunts of which the first `asked` continued until clients saw it. */
export function row(
  target: BugTarget & { readonly checker: string },
  hunts: readonly Hunt[],
  asked: number,
  shrunk: ShrunkSize | undefined,
): Row {
  const found = hunts.flatMap((hunt) => hunt.found ?? []);
  const seen = hunts.slice(0, asked).flatMap((hunt) => hunt.seen ?? []);
  return {
    bug: target.name,
    workload: (seen[0] ?? found[0])?.plan.workload ?? target.workload ?? ANY,
    starts: hunts.length,
    found: found.length,
    seen: seen.length,
    asked,
    cpuSeconds: estimate(hunts.map((hunt) => (hunt.found ?? hunt).cpuSeconds)),
    seeds: estimate(hunts.map((hunt) => (hunt.found ?? hunt).seeds)),
    seed: (seen[0] ?? found[0])?.seed,
    expected: target.checker,
    checkers: [...new Set([...found, ...seen].flatMap(({ checkers }) => checkers))],
    shrunk,
  };
}

export function control(target: BugTarget, { seeds, valid, cpuSeconds, found }: Hunt): Control {
  const { name, workload = target.plan?.workload ?? ANY } = target;
  const alarm = found && { seed: found.seed, checkers: found.checkers };
  return { name: name === "" ? "no bug" : name, workload, seeds, valid, cpuSeconds, alarm };
}

/** For a control without an alarm. */
export function validRuns({ seeds, valid }: Pick<Control, "seeds" | "valid">): string {
  return valid === seeds ? "all valid" : `${valid} valid, ${seeds - valid} unknown`;
}

export function score(rows: readonly Row[]): Score {
  const sizes = rows.flatMap(({ shrunk }) => shrunk ?? []);
  return {
    bugs: rows.length,
    always: rows.filter(({ found, starts }) => found === starts).length,
    mostly: rows.filter(({ found, starts }) => 2 * found > starts).length,
    mostlySeen: rows.filter(({ seen, asked }) => 2 * seen > asked).length,
    medianCpuSeconds: median(rows.map(({ cpuSeconds }) => cpuSeconds.median)),
    medianFaults: median(sizes.map(({ faults }) => faults)),
    medianOperations: median(sizes.map(({ operations }) => operations)),
  };
}
