/** Numbers of writes that follow from a store's own thresholds, and the share of a search that large numbers may take. */
import type { Step } from "../../../../../core/script/steps.ts";
import { SURPLUS_WRITES } from "../../../../search/scripts/writer.ts";

export type Side = "below" | "at" | "above";

/** A threshold lies between two numbers of writes: one that was too few for some effect, and one that was enough. */
export interface Threshold {
  readonly below: number;
  readonly above: number;
}

/** So many writes cost about as much as the rest of a script. */
export const CHEAP_WRITES = 150;
/** The scripts with more writes than that get one in so many of the operations of a search. */
const OPERATIONS_PER_COSTLY_WRITE = 3;
/** Besides the writes of a script, a new leader appends an entry of its own and one for the script's probe. */
const ENTRIES_OF_FAILOVER = 2;

/** Narrows a threshold down with the result of each script. */
export class Bisection {
  readonly #tooFew = new Set([0]);
  readonly #enough = new Set<number>();

  note(writes: number, isEnough: boolean): void {
    (isEnough ? this.#enough : this.#tooFew).add(writes);
  }

  /**
   * Undefined until some number has been enough. A number may be enough in one run and not in the next, since that depends
   * on when the last snapshot was taken. Then a larger number that has never failed takes its place, if there is one.
   */
  get threshold(): Threshold | undefined {
    if (this.#enough.size === 0) return undefined;
    const mostInVain = Math.max(...this.#tooFew);
    const reliable = [...this.#enough].filter((writes) => writes > mostInVain);
    const above = reliable.length > 0 ? Math.min(...reliable) : Math.max(...this.#enough);
    return { below: Math.max(...[...this.#tooFew].filter((writes) => writes < above)), above };
  }
}

/** The number "at" a threshold lies between its bounds, so a script with that number narrows the threshold further. */
export function writesOn(side: Side, { below, above }: Threshold): number {
  const least = Math.max(1, below);
  return { below: least, at: Math.floor(Math.sqrt(least * above)), above }[side];
}

/** The writes for a leader that is cut off, so that its log ends before, near or after the end of its successor's log. */
export function strandedWrites(side: Side, missed: number): number {
  return { below: 1, at: missed + ENTRIES_OF_FAILOVER, above: missed + SURPLUS_WRITES }[side];
}

/** How many calls the steps make that any node may serve. */
export function servedWritesIn(steps: readonly Step[]): number {
  return steps.reduce((sum, { f, on, times = 1 }) => sum + (f === "write" && !on ? times : 0), 0);
}

/** Says whether a search can afford another script with many writes. */
export class Allowance {
  /** The operations of all scripts so far. */
  operations = 0;
  #spent = 0;

  allows(steps: readonly Step[]): boolean {
    const writes = costlyWritesIn(steps);
    return writes === 0 || (this.#spent + writes) * OPERATIONS_PER_COSTLY_WRITE <= this.operations;
  }

  spend(steps: readonly Step[]): void {
    this.#spent += costlyWritesIn(steps);
  }
}

export function costlyWritesIn(steps: readonly Step[]): number {
  return steps.reduce((sum, { times = 1 }) => sum + (times > CHEAP_WRITES ? times : 0), 0);
}
