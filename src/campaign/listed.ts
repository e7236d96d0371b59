/** A campaign whose trials are numbered in advance: the source and the ledger of tune and zoo. */
import { z } from "zod";
import type { Spent } from "../run/cpu-budget.ts";
import { type Shard, shareOf, WHOLE } from "../settings/shard.ts";
import type { Engine } from "./engine.ts";
import type { TrialKind } from "./executor/executor.ts";
import type { Part } from "./lifecycle.ts";
import type { Tally } from "./progress.ts";
import { SPENT } from "./trial.ts";

/** `trial` counts from 0. `began` is in the campaign's `seconds`. */
export type Listed<Result> = {
  readonly trial: number;
  readonly result: Result;
  readonly began: number;
} & Spent;

export function listedEntry<Result>(result: z.ZodType<Result>): z.ZodType<Listed<Result>> {
  return z.object({ trial: z.number().int().min(0), result, began: z.number(), ...SPENT });
}

export abstract class ListedTrials<Task, Result> {
  protected readonly results = new Map<number, Result>();
  protected readonly shard: Shard;
  protected abstract readonly kind: TrialKind<Task, Result>;
  /** The number of trials in all shards. */
  protected abstract readonly count: number;
  #next: number;

  constructor(shard: Shard = WHOLE) {
    this.shard = shard;
    this.#next = shard.index - 1;
  }

  protected abstract taskAt(trial: number): Task;

  protected abstract isInvalid(result: Result): boolean;

  /** Whether the trial should run, as far as that is known yet. */
  protected isWanted(_trial: number): boolean {
    return true;
  }

  /** To be called when more trials have become wanted, while none is running. */
  protected rewind(): void {
    this.#next = this.shard.index - 1;
  }

  get tally(): Tally {
    const invalid = [...this.results.values()].filter((result) => this.isInvalid(result)).length;
    return { done: this.results.size, planned: shareOf(this.count, this.shard), invalid, broken: 0 };
  }

  absorb({ trial, result }: Listed<Result>): void {
    this.results.set(trial, result);
  }

  next({ executor, record, spent }: Engine<Listed<Result>>): Promise<void> | undefined {
    while (this.#next < this.count && (this.results.has(this.#next) || !this.isWanted(this.#next)))
      this.#next += this.shard.count;
    const trial = this.#next;
    if (trial >= this.count) return undefined;
    this.#next += this.shard.count;
    const began = spent().seconds;
    return executor
      .run(this.kind, this.taskAt(trial))
      .then((result) => record({ trial, result, began, ...spent() }));
  }

  /** Throws UsageError unless each shard has all of its trials. */
  requireAll(shards: readonly Part<Listed<Result>>[]): this {
    for (const part of shards) {
      const done = new Set<number>();
      part.replay({ absorb: ({ trial }) => done.add(trial) });
      for (let trial = part.shard.index - 1; trial < this.count; trial += part.shard.count)
        if (!done.has(trial)) throw part.incomplete();
    }
    return this;
  }
}
