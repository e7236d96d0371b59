/** A planted mistake that takes a hunt or an exploration to find. ../searches.ts makes its tests. */

/** One form of a service. */
export interface Form {
  /** The value of `--set`. */
  readonly set?: string;
  readonly env?: NodeJS.ProcessEnv;
}

export interface Mistake {
  /** The value of `--system`. */
  readonly system: string;
  readonly cwd?: string;
  /** The variables of both forms. */
  readonly env?: NodeJS.ProcessEnv;
  readonly broken?: Form;
  readonly fixed?: Form;
  /**
   * If the fix removes the call that the last fault of an explored case aims at: the call that takes its place.
   * The control aims at that one, since a fault that hits nothing proves nothing.
   */
  readonly fixedCall?: string;
  /** Whether the fix leaves the fault nothing to hit. The control is then valid, but vacuous. */
  readonly isFaultAvoided?: boolean;
  /** An operation that both forms get before the script. A run in which none succeeds cannot be valid. */
  readonly prelude?: { readonly f: string; readonly value: object };
  /** The command that finds it, with the flags that keep it short. */
  readonly search: string;
  /** As "checker: anomaly". */
  readonly anomaly: string;
  /** The anomaly that the search finds, if it is another one than that of the stored plan. */
  readonly searchAnomaly?: string;
  /** What the search and the replay print. */
  readonly prints?: readonly (string | RegExp)[];
  readonly searchPrints?: readonly (string | RegExp)[];
  /** The most operations that the search may take. */
  readonly maxOperations?: number;
}

export interface Mistakes {
  readonly [name: string]: Mistake;
}

export const FIXED: Form = { set: "fixed=true" };
