/** The progress of a campaign, while it runs or when it is interrupted. */

/** Counts of trials. */
export interface Tally {
  readonly done: number;
  /** Undefined if only the budget ends the campaign. */
  readonly planned: number | undefined;
  readonly invalid: number;
  /** Those that ended in an internal error. */
  readonly broken: number;
}

/** Of the whole campaign, including what ran before it was resumed. */
export interface Progress extends Tally {
  readonly seconds: number;
  /** An estimate; undefined while there is none. */
  readonly secondsLeft: number | undefined;
}

/** A campaign rejects with this when its signal is aborted. The `cause` is the signal's reason. */
export class Interrupted extends Error {
  override readonly name = "AbortError";
  readonly progress: Progress;
  /** The command that continues the campaign, if its trials are recorded. */
  readonly resume: string | undefined;

  constructor(progress: Progress, resume: string | undefined, cause: unknown) {
    const { done, planned, invalid, seconds } = progress;
    const trials = `${done}${planned === undefined ? "" : ` of ${planned}`} trials, ${invalid} invalid`;
    super(
      `interrupted after ${Math.round(seconds)} s and ${trials}${resume ? `; resume with ${resume}` : ""}`,
      { cause },
    );
    this.progress = progress;
    this.resume = resume;
  }
}
