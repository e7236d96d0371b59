/** The cause of a failure, as found by running it again with changes. Each statement comes with the counts of its runs. */

/** How many runs were made, and how many of them failed in the same way. */
export interface Tally {
  readonly runs: number;
  readonly failed: number;
}

export interface Cause {
  /** The failure that the experiments looked for. */
  readonly failure: { readonly checker: string; readonly anomaly: string };
  /** True if it is read with the original of the shrunk run. That has another seed and size, so none of it need hold there. */
  readonly isOfAnotherRun?: true;
  /** When the campaign that made the experiments started, in ISO 8601, if that was an earlier one. */
  readonly foundAt?: string;
  /** The kinds of faults that are left in the shrunk run. Empty if the failure needs no fault. */
  readonly faults: readonly FaultEvidence[];
  /** The other fault kinds of the original run, which the failure does not need. */
  readonly removed: readonly string[];
  /** The settings of a shrunk script by roles that are not at their default, each as "path=value". */
  readonly settings?: readonly (Comparison & { readonly setting: string })[];
  /** The fault that Faultline added at the end of the shrunk run, if the failure came after it. It was not tested. */
  readonly ending?: string;
  /** How often new runs of the shrunk plan failed. Only real clusters have this. */
  readonly repeated?: Tally;
  /** Only simulated runs have futures. Their times are those of the shrunk run. */
  readonly futures?: { readonly proved: number; readonly moments: readonly Moment[] } | undefined;
  /** The suspect lines of a guest's code, if any stand out. */
  readonly suspects?: Suspects;
}

export interface FaultEvidence extends Comparison {
  readonly fault: string;
}

/** The runs with a fault or a setting, and those without it. */
export interface Comparison {
  readonly with: Tally;
  readonly without: Tally;
  /** Whether no run failed without it, and so many failed with it that the difference is significant. */
  readonly isNeeded: boolean;
}

/** A moment of a run, how many futures were drawn from there on, and how many of them failed as the run did. */
export interface Moment {
  /** Seconds since the start. */
  readonly at: number;
  readonly futures: number;
  readonly failed: number;
}

/** Blocks of the user's code that ran in all `failing` runs, and in few of the `passing` ones. */
export interface Suspects {
  readonly failing: number;
  readonly passing: number;
  readonly blocks: readonly {
    /** The path, relative to the working directory. */
    readonly file: string;
    readonly line: number;
    /** The column at which the block begins, from 0, and the one at which it ends if that is in the same line. */
    readonly column: number;
    readonly endColumn?: number;
    /** The block's first source lines. */
    readonly source: readonly string[];
    /** How many passing runs executed the block. */
    readonly passing: number;
  }[];
}
