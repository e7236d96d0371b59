/** A trial: one cell of a suite with one seed, and its result. */

import type { Tallies } from "../../../checkers/isolation/checker.ts";
import type { Validity } from "../../../core/checker.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { Failure } from "../../../core/result/failure.ts";
import type { FaultCount, RunResult } from "../../../core/result.ts";
import type { Scope } from "../../../core/scope.ts";
import type { Seen } from "../../findings/sightings.ts";
import { signatureOf } from "../../findings/violation.ts";
import type { Observation } from "../hunt/trial.ts";

/** A violation by its checker and anomaly alone, as a matrix lists it under `known`. */
interface Found extends Failure {
  readonly summary: string;
  /** The rerun that showed it, if the trial's own run did not. */
  readonly run?: string;
}

/** The result of one run. */
export interface Attempt
  extends Observation,
    Pick<RunResult, "traceHash">,
    Pick<Trial, "runs" | "injections"> {
  readonly failures: readonly Found[];
  /** What the run measured, by name: the figures that nights compare, `unserved`, `longest-outage`, and some counts. */
  readonly figures: { readonly [metric: string]: number };
  /** Only the workload `isolation` has these. */
  readonly phenomena?: Tallies | undefined;
}

/** The result of a run that was stored. */
export interface Kept extends Attempt, Pick<RunResult, "nondeterminism"> {
  /** Path of the run directory. */
  readonly run: string;
  /** The line that repeats it. */
  readonly repeat: string;
}

export function isKept(attempt: Attempt): attempt is Kept {
  return "run" in attempt;
}

export interface Trial extends Pick<RunResult, "assertions" | "missedSteps"> {
  readonly cell: string;
  readonly seed: number;
  /** broken: it could not be run, and nothing is known of the system. */
  readonly status: Validity | "broken";
  /** Whether a usage error broke it, rather than an internal one. */
  readonly refused?: boolean;
  readonly summary: string;
  /** Missing on an internal error, and in the trials of earlier releases. */
  readonly scope?: Scope;
  /** For a round of a hunt's scripts: the seed of their search. Its `scope` is that of all rounds so far. */
  readonly search?: number;
  /** The first of `failures`, and all that release 0.1.0 kept. */
  readonly failure?: Failure;
  readonly failures?: readonly Found[];
  /** The violations of each run that failed, the trial's own first. A case has a plan of its own. */
  readonly seen?: readonly (Seen & Pick<Trial, "plan">)[];
  /** The plan that a hunt drew, or the variation of a scenario, if it failed. It has not passed the gate. */
  readonly plan?: { readonly [field: string]: unknown };
  /** How many runs it made, if it explored or repeated a scenario. */
  readonly runs?: number;
  readonly operations: number;
  /** How many faults were injected in all its runs. Missing in the trials of earlier releases. */
  readonly injections?: number;
  /** The duration of the history, in virtual or real time. */
  readonly seconds: number;
  readonly faults: readonly FaultCount[];
  /** Missing on an internal error. */
  readonly figures?: Attempt["figures"];
  readonly phenomena?: Tallies;
  /** Where the run is kept, and the line that repeats it; missing if it was not kept. */
  readonly run?: string;
  readonly repeat?: string;
  /** How often it failed, of how many attempts at the same plan; missing if it did not. */
  readonly failed?: { readonly times: number; readonly of: number };
  /** Milliseconds that the suite had run when the trial was over, interruptions left out. */
  readonly elapsed: number;
}

export function failuresIn({ failure, failures, summary }: Trial): readonly Found[] {
  return failures ?? (failure === undefined ? [] : [{ ...failure, summary }]);
}

/**
 * The kinds that distinguish a simulated trial that is not valid from others of its cell. One run of each kind is
 * stored.
 */
export function kindsOf(
  cell: string,
  failures: readonly Failure[],
  status: Trial["status"],
): readonly string[] {
  return (failures.length === 0 ? [status] : failures.map(signatureOf)).map((kind) => `${cell} ${kind}`);
}

/** The first of each signature. */
export function distinct<F extends Failure>(failures: readonly F[]): readonly F[] {
  return [...groupBy<F, string>(failures, signatureOf).values()].map(([first]) => first);
}

export function keyOf({ cell, seed }: Pick<Trial, "cell" | "seed">): string {
  return `${cell} ${seed}`;
}

/** Keeps only the last outcome of a trial that was run again. */
export function latest(trials: readonly Trial[]): readonly Trial[] {
  return [...new Map(trials.map((trial) => [keyOf(trial), trial])).values()];
}
