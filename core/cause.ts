/** What running a failure again, with changes, has shown of its cause. Each statement has the runs that it rests on. */

/** Of so many runs, so many failed in the same way. */
export interface Tally {
  readonly runs: number;
  readonly failed: number;
}

export interface Cause {
  /** The failure that the experiments looked for. */
  readonly failure: { readonly checker: string; readonly anomaly: string };
  /** The kinds of faults that are left in the shrunk run. Empty if the failure needs no fault. */
  readonly faults: readonly FaultEvidence[];
  /** The other kinds of the run that was shrunk: it failed without all of them. */
  readonly removed: readonly string[];
  /** On a real cluster: new runs of the shrunk plan. */
  readonly repeated?: Tally;
  /** In the simulator. Its times are those of the shrunk run. */
  readonly futures?: { readonly proved: number; readonly moments: readonly Moment[] } | undefined;
  /** Of guests, if any lines stand out. */
  readonly suspects?: Suspects;
}

export interface FaultEvidence {
  readonly fault: string;
  readonly with: Tally;
  readonly without: Tally;
  /** No run failed without it, and so many failed with it that chance does not explain the difference. */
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
    /** From the working directory. */
    readonly file: string;
    readonly line: number;
    /** Where it begins in that line, from 0; and where it ends, if it does so there. */
    readonly column: number;
    readonly endColumn?: number;
    /** Its first lines, whole. */
    readonly source: readonly string[];
    /** The passing runs in which it ran. */
    readonly passing: number;
  }[];
}
