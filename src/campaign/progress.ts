/** The progress of a campaign, while it runs or when it is interrupted. */
import { counted } from "../../reports/html/format.ts";

/** Counts of trials. */
export interface Tally {
  readonly done: number;
  /** The number of planned trials; undefined if only the budget ends the campaign. */
  readonly planned: number | undefined;
  /** The number of explored cases so far, while the campaign only explores. Their total is not known in advance. */
  readonly cases?: number | undefined;
  readonly invalid: number;
  /** The number of trials that ended in an internal error. */
  readonly broken: number;
}

/** The cells of a suite. */
export interface CellsProgress {
  readonly total: number;
  /** How many cells have no trial left to run. */
  readonly done: number;
  /** The cells that have a trial under way. */
  readonly running: readonly {
    readonly id: string;
    /** Whether its trials run in real time. */
    readonly isReal: boolean;
    /** The number of its current trial, from 1. */
    readonly trial: number;
    /** The number of its trials; undefined if only the budget ends the cell. */
    readonly planned: number | undefined;
    /** While it explores: the number of cases so far. */
    readonly cases: number | undefined;
  }[];
}

/** The progress of a whole campaign, including the trials from before it was resumed. */
export interface Progress extends Tally {
  readonly seconds: number;
  /** The seconds after which the campaign ends at the latest; undefined without a budget. */
  readonly budget?: number | undefined;
  /** The estimated time left; undefined until there is an estimate. */
  readonly secondsLeft: number | undefined;
  /** Only a suite has cells. */
  readonly cells?: CellsProgress;
}

/**
 * A campaign rejects with this when its signal is aborted. The `cause` is the signal's reason.
 *
 * @example
 * try {
 *   await hunt({}, { signal: AbortSignal.timeout(10_000) });
 * } catch (error) {
 *   if (!(error instanceof Interrupted)) throw error;
 *   console.log(error.resume);
 * }
 */
export class Interrupted extends Error {
  override readonly name = "AbortError";
  readonly progress: Progress;
  /** The command that continues the campaign, if its trials are recorded. */
  readonly resume: string | undefined;
  /** The result of the trials so far, of the type that the campaign returns. Undefined if they are too few for one. */
  readonly outcome: unknown;

  constructor(progress: Progress, resume: string | undefined, cause: unknown, outcome?: unknown) {
    const { done, planned, cases, invalid, seconds } = progress;
    const trials = `${done}${planned === undefined ? "" : ` of ${planned}`} runs`;
    const counts = `${cases === undefined ? trials : counted(cases, "case")}, ${invalid} invalid`;
    super(
      `interrupted after ${Math.round(seconds)} s and ${counts}${resume ? `; resume with ${resume}` : ""}`,
      { cause },
    );
    this.progress = progress;
    this.resume = resume;
    this.outcome = outcome;
  }
}
