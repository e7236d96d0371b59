/**
 * The corpus: the drafts that reached a feature first, valued by how rare that feature still is (Böhme et al., CCS
 * 2016).
 */
import type { Random } from "../../../core/runtime/random.ts";
import type { Draft } from "./draft.ts";

interface Entry {
  readonly draft: Draft;
  /** The features that no trial before it had. */
  readonly discovered: readonly number[];
  readonly cost: number;
}

/** How many entries are kept for each workload. */
const CAPACITY = 100;
/** The size of the tournament: the best of this many random entries is varied. */
const TOURNAMENT = 4;

export class Corpus {
  /** For each feature, the trials that had it. */
  readonly #counts = new Map<number, number>();
  readonly #entries = new Map<string, Entry[]>();

  get features(): number {
    return this.#counts.size;
  }

  /** Counts the features of a trial, and returns those that were new. */
  count(features: readonly number[]): readonly number[] {
    const discovered = features.filter((feature) => !this.#counts.has(feature));
    for (const feature of features) this.#counts.set(feature, (this.#counts.get(feature) ?? 0) + 1);
    return discovered;
  }

  add(entry: Entry): void {
    const entries = [...(this.#entries.get(entry.draft.workload) ?? []), entry];
    const kept = entries.length > 2 * CAPACITY ? this.#ranked(entries).slice(0, CAPACITY) : entries;
    this.#entries.set(entry.draft.workload, kept);
  }

  /** A draft of the workload that is worth varying. */
  parent(workload: string, random: Random): Draft | undefined {
    const entries = this.#entries.get(workload);
    return entries && this.#ranked(Array.from({ length: TOURNAMENT }, () => random.pick(entries)))[0]?.draft;
  }

  #ranked(entries: readonly Entry[]): Entry[] {
    const worth = ({ discovered, cost }: Entry): number =>
      discovered.reduce((sum, feature) => sum + 1 / (this.#counts.get(feature) as number), 0) /
      Math.sqrt(cost);
    return entries
      .map((entry) => ({ entry, worth: worth(entry) }))
      .sort((a, b) => b.worth - a.worth)
      .map(({ entry }) => entry);
  }
}
