/** Counts the scripts in which each operation has met each fault, so that the next script can try a new pair. */
import { hitsOf } from "../../../../../core/result.ts";
import type { Random } from "../../../../../core/runtime/random.ts";
import type { Subject } from "../cases.ts";
import type { ScriptObservation } from "../trial.ts";

export interface Pair {
  /** Undefined for the workload's usual write, or for its random load. */
  readonly operation: string | undefined;
  /** Undefined once the operation has met every fault. */
  readonly fault: string | undefined;
}

/** A pair that so many scripts have aimed at in vain is given up, since its fault may never take effect. */
const MOST_ATTEMPTS = 2;
/** Scripts have the usual write as often as two of the other operations. */
const WEIGHT_OF_USUAL = 2;

export class Pairs {
  readonly #met = new Set<string>();
  readonly #attempts = new Map<string, number>();

  absorb({ workload, operations }: Subject, { successes = {}, faults = [] }: ScriptObservation): void {
    for (const operation of [undefined, ...operations.further.filter((f) => successes[f])])
      for (const each of faults) if (hitsOf(each) > 0) this.#met.add(keyOf(workload, operation, each.fault));
  }

  /** `faults` are those that a drawn script can inject. */
  next({ workload, operations: { further } }: Subject, faults: readonly string[], random: Random): Pair {
    const operation = random.pick([...Array<undefined>(WEIGHT_OF_USUAL).fill(undefined), ...further]);
    const attemptsAt = (key: string): number => this.#attempts.get(key) ?? 0;
    const untried = faults.filter((fault) => {
      const key = keyOf(workload, operation, fault);
      return !this.#met.has(key) && attemptsAt(key) < MOST_ATTEMPTS;
    });
    if (untried.length === 0) return { operation, fault: undefined };
    const fault = random.pick(untried);
    const key = keyOf(workload, operation, fault);
    this.#attempts.set(key, attemptsAt(key) + 1);
    return { operation, fault };
  }
}

function keyOf(workload: string, operation: string | undefined, fault: string): string {
  return JSON.stringify([workload, operation, fault]);
}
