/**
 * Steers a hunt away from a violation that it knows, which would otherwise end every trial before the next bug shows.
 * Each choice of a trial (its workload, each fault, each value of a setting) loses weight if the trial only repeated one.
 */
import type { Finished } from "./strategy.ts";

/** The decay of a choice's record with each of its trials. */
const MEMORY = 0.95;
/** No choice is ever dropped. */
const LEAST_WEIGHT = 0.1;

export const workloadKey = (name: string): string => `workload ${name}`;
export const faultKey = (name: string): string => `fault ${name}`;
export const choiceKey = (label: string, value: unknown): string => `${label}=${JSON.stringify(value)}`;

export class Avoider {
  readonly #records = new Map<string, { readonly trials: number; readonly wasted: number }>();

  absorb({ task, isOrdinary, wasted }: Finished): void {
    if (!isOrdinary) return;
    const { workload, faults, choices } = task.draft;
    const keys = [
      workloadKey(workload),
      ...faults.map(faultKey),
      ...Object.entries(choices).map(([label, value]) => choiceKey(label, value)),
    ];
    for (const key of keys) {
      const before = this.#records.get(key) ?? { trials: 0, wasted: 0 };
      this.#records.set(key, {
        trials: before.trials * MEMORY + 1,
        wasted: before.wasted * MEMORY + Number(wasted),
      });
    }
  }

  /** Returns 1 for a choice that has wasted no trial. */
  weightOf(key: string): number {
    const { trials = 0, wasted = 0 } = this.#records.get(key) ?? {};
    const useful = 1 - wasted / (trials + 1);
    return Math.max(LEAST_WEIGHT, useful * useful);
  }
}
