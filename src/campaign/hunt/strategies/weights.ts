/**
 * Decides where a hunt spends its effort. Every choice of a trial (its workload, each fault, each value of a setting)
 * is credited with the coverage that the trial added for its cost, and blamed if the trial only repeated a known
 * violation. Choices are then weighted by their recent record, within bounds: none is ever dropped, since coverage is
 * only a proxy for bugs.
 */
import type { Finished, Proposal, Strategy } from "./strategy.ts";

interface Account {
  trials: number;
  novelty: number;
  cost: number;
  wasted: number;
}

/** The decay of a choice's record with each of its trials. */
const MEMORY = 0.95;
/** The prior: every record begins with this many average trials. */
const PRIOR = 4;
const [LEAST, MOST] = [0.5, 2];

export const workloadKey = (name: string): string => `workload ${name}`;
export const faultKey = (name: string): string => `fault ${name}`;
export const choiceKey = (label: string, value: unknown): string => `${label}=${JSON.stringify(value)}`;

export class Weights implements Strategy {
  readonly #accounts = new Map<string, Account>();
  readonly #all: Account = { trials: 0, novelty: 0, cost: 0, wasted: 0 };

  propose(): Proposal {
    return { weight: (key) => this.of(key) };
  }

  absorb({ task, isOrdinary, novelty, cost, wasted }: Finished): void {
    if (!isOrdinary) return;
    const { workload, faults, choices } = task.draft;
    const added = { trials: 1, novelty, cost, wasted: Number(wasted) };
    add(this.#all, added);
    // The reward is relative to the trials of the same time, since the first ones find everything new.
    const { trials } = this.#all;
    const relative = {
      ...added,
      novelty: this.#all.novelty > 0 ? (novelty * trials) / this.#all.novelty : 1,
      cost: (cost * trials) / this.#all.cost,
    };
    const keys = [
      workloadKey(workload),
      ...faults.map(faultKey),
      ...Object.entries(choices).map(([label, value]) => choiceKey(label, value)),
    ];
    for (const key of keys) {
      const record = this.#accounts.get(key) ?? { trials: 0, novelty: 0, cost: 0, wasted: 0 };
      this.#accounts.set(key, record);
      add(record, relative);
    }
  }

  /** Returns 1 for an average choice. */
  of(key: string): number {
    const record = this.#accounts.get(key);
    if (record === undefined) return 1;
    const growth = Math.min(MOST, Math.max(LEAST, (record.novelty + PRIOR) / (record.cost + PRIOR)));
    const useful = 1 - record.wasted / (record.trials + 1);
    return growth * Math.max(0.1, useful * useful);
  }
}

function add(record: Account, added: Account): void {
  for (const key of Object.keys(added) as (keyof Account)[]) record[key] = record[key] * MEMORY + added[key];
}
