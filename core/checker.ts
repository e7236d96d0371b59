/** A checker: a pure, synchronous check of a finished history. */
import type { Excerpt } from "./history/excerpt.ts";
import type { History } from "./history/history.ts";
import type { Json, Nanos, NodeId, Signature } from "./history/op.ts";
import type { Omission } from "./scope.ts";

/**
 * The outcome of a check. "unknown" means that something was not checked or could not be, and never counts as valid.
 */
export type Validity = "valid" | "invalid" | "unknown";

/**
 * The values that an anomaly is about, for reports and programs: nobody has to read them out of its explanation. Fields
 * that end in `Ns` are durations. docs/guides/extending.md lists the usual ones.
 */
export interface Facts {
  /** An event of the operation whose result is wrong, by its index in the history. */
  readonly culprit?: number | undefined;
  /** An event of the operation that the culprit contradicts. */
  readonly against?: number | undefined;
  /** An event of the last operation before the culprit that still saw the right state. */
  readonly lastRight?: number | undefined;
  /** The node on which it was seen, if no client saw it. */
  readonly node?: NodeId | undefined;
  readonly [field: string]: Json | undefined;
}

/** One violation of a guarantee. */
export interface Anomaly {
  /** The literature's name: "stale read", "lost update", "split brain", "G1a", … */
  readonly name: string;
  /** The guarantee that does not hold: "linearizability", "watch: ordered", "mutual exclusion", … */
  readonly guarantee: string;
  /** One or two sentences in plain words that name processes, nodes, keys and values. */
  readonly explanation: string;
  /** Indexes of the events in the history that together prove it: as few as possible. */
  readonly witness: readonly number[];
  /**
   * When the anomaly appeared, if no operation of the witness ended then, as in a watch that continues after a wrong
   * event.
   */
  readonly time?: Nanos;
  readonly facts?: Facts;
  /**
   * For a violation of linearizability: how far the history can be linearized. It is missing if that is too costly to
   * find.
   */
  readonly prefix?: Prefix;
}

/**
 * The end of one linearization of the longest linearizable prefix of an object's history. Operations are named by the
 * `event` of their invocation, and described by `text`; states are texts too.
 */
export interface Prefix {
  /** How many operations the linearization has. */
  readonly length: number;
  /** The state before `last`. */
  readonly before: string;
  /** Its last updates and its last operation, in order, each with the state after it. */
  readonly last: readonly { readonly event: number; readonly text: string; readonly state: string }[];
  /** Its last forty operations, reads included. Missing if they were not recorded. */
  readonly order?: Prefix["last"];
  /** Operations that were running then and do not fit that state. The first must come next, and fits in no order. */
  readonly next: readonly { readonly event: number; readonly text: string }[];
  /** How many operations besides that one were still running, or had an unknown outcome. */
  readonly open: number;
}

/** A guarantee is named "family" or "family: part". */
export function familyOf(guarantee: string): string {
  return guarantee.split(":", 1)[0] as string;
}

/**
 * The rank of an anomaly; smaller is reported first. Anomalies that clients saw come first, then internal violations,
 * and then timeouts, which the others may explain.
 */
export function precedence({ guarantee, witness }: Pick<Anomaly, "guarantee" | "witness">): number {
  if (familyOf(guarantee) === "liveness") return 2;
  return witness.length > 0 ? 0 : 1;
}

/**
 * How much of the evidence for one guarantee a checker has excused, and why. If it has excused more items than it has
 * checked, the scope lists the guarantee as not checked.
 */
export interface Excused {
  /** The guarantee, as its anomalies name it. */
  readonly guarantee: string;
  /** The plural of what is counted, such as "watches". */
  readonly unit: string;
  /** How many items could have shown a violation, and were not excused. */
  readonly checked: number;
  /** How many items were excused, by cause. A cause is a clause, such as "a fault hit their node". */
  readonly causes: { readonly [cause: string]: number };
  /** A sentence that says how to get more evidence. */
  readonly remedy?: string;
  /** True if the checker checks nothing else. Without all such guarantees, the checker is not listed as checked. */
  readonly isWhole?: boolean;
  /** True if the workload exists for this guarantee. Without all such guarantees, the verdict is unknown. */
  readonly isEssential?: boolean;
}

/** What one checker concluded. */
export interface Verdict {
  readonly checker: string;
  /** What a summary calls the guarantee that was checked, such as "snapshot isolation". By default, the checker's name decides. */
  readonly guarantee?: string;
  readonly validity: Validity;
  /** The reason, in one sentence. */
  readonly reason: string;
  /** How many items were checked. With 0, the verdict cannot be valid. */
  readonly checked: number;
  readonly anomalies: readonly Anomaly[];
  /** What the checker masked, or was told to waive. */
  readonly notCompared?: readonly Omission[];
  /** The evidence that a fault or an unknown outcome has excused, by guarantee. */
  readonly excused?: readonly Excused[];
  /** The rules or guarantees that the checker has checked in this run, by the names that `notCompared` has for them in other runs. */
  readonly parts?: readonly string[];
  /**
   * True if it is unknown only because the history has too few operations to show a violation.
   *
   * @hidden
   */
  readonly isUnexercised?: boolean;
  /** Further data for the report: counts, distributions, verdicts by key. */
  readonly evidence?: Json;
}

/** They are told now and then of a long search in this thread, which cannot be asked while it works. */
export const budgetListeners = new Set<(budget: Budget) => void>();
const STEPS_PER_REPORT = 250_000;

/** Steps of a search that is given no budget: some seconds. */
export const STEPS = 20_000_000;

/**
 * The number of steps that a search may take. Unlike a limit in seconds, it gives the same verdict on every machine.
 *
 * @example
 * registers.check(history, new Budget(1_000_000));
 */
export class Budget {
  #left: number;
  #nextReport = STEPS_PER_REPORT;
  readonly total: number;
  constructor(steps: number) {
    this.total = steps;
    this.#left = steps;
  }
  /** Spends steps, and returns false once they are used up. */
  spend(steps = 1): boolean {
    this.#left -= steps;
    if (this.total - this.#left >= this.#nextReport) {
      this.#nextReport = this.total - this.#left + STEPS_PER_REPORT;
      for (const listener of budgetListeners) listener(this);
    }
    return this.#left >= 0;
  }
  get left(): number {
    return Math.max(0, this.#left);
  }
}

/** A pure function from a history to a verdict, with a name. */
export interface Checker<S extends Signature = Signature> {
  readonly name: string;
  /**
   * Checks a history. It may get only a prefix, during a run or after an aborted one, so a violation in a prefix must
   * also be one in the whole. Properties of the final state must be skipped if `history.columns.unfinished` is true.
   */
  check(history: History<S>, budget: Budget): Verdict;
  /**
   * If this returns false, a run has no verdict of this checker.
   *
   * @hidden
   */
  appliesTo?(history: History<S>): boolean;
  /**
   * True if it allows for the writes that a service loses when it is restored from an older backup.
   *
   * @hidden
   */
  readonly allowsForRollbacks?: boolean | undefined;
  /**
   * The order of each object, for a report. A verdict has only a few, since every trial would pay for them.
   *
   * @hidden
   */
  linearizations?(history: History<S>): readonly Linearization[];
  /**
   * Set if it checks a share of the whole load. If the load was cut short, it gets the history as an unfinished one.
   *
   * @hidden
   */
  readonly needsWholeLoad?: boolean;
  /**
   * The checker for a run that was cut short, whose history may lack the record of a recovery. `bound` is in nanoseconds.
   *
   * @hidden
   */
  withRecovery?(recovery: { readonly bound: number; readonly nodes: readonly string[] }): Checker;
}

/** The end of an order of one object's operations. `last` is empty if finding one takes too long. */
export interface Linearization extends Pick<Prefix, "length" | "last"> {
  readonly object: string;
  /** Set if the object is not linearizable. The order is then that of this prefix. */
  readonly prefix?: Prefix;
}

/** A checker that decides parts of a history separately, so that other threads can help. */
export interface Divisible<S extends Signature = Signature> extends Checker<S> {
  /** Starts a check, and decides the cheap parts within about `patience` steps in all. */
  begin(history: History<S>, patience: number): PartialCheck;
  /** Decides one object, with at most `steps` steps for each question about it. The result is plain data. */
  settlement(history: History<S>, object: string, steps: number): unknown;
}

export function isDivisible<S extends Signature>(checker: Checker<S>): checker is Divisible<S> {
  return "begin" in checker;
}

/** A check that was started, and whose open parts other threads may decide. */
export interface PartialCheck {
  /** How many questions there are in all. */
  readonly size: number;
  /** The parts that take long to decide, the largest first. */
  readonly open: readonly OpenPart[];
  /** Takes the result of `Divisible.settlement`. */
  settle(object: string, settlement: unknown): void;
  /** Returns the same verdict as `Checker.check`, whichever parts other threads have decided. */
  verdict(budget: Budget): Verdict;
}

export interface OpenPart {
  readonly object: string;
  /** The part of the history that concerns the object. */
  excerpt(): Excerpt;
}
