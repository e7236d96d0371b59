/** A node's log as far as its messages have shown it. The trace has each change, from which a report rebuilds the log. */

/** The kind of these events. Its detail is a `LogChange`, or empty once no more are recorded. */
export const LOG_SHOWN = "log-shown";

export type LogChange = {
  /** The terms of the entries from the index `first` on, with 0 for one that is not known. */
  readonly first: number;
  readonly terms: number[];
  /** Whether the log ends with them. */
  readonly isEnd?: boolean;
  readonly commit?: number;
  readonly snapshot?: number;
};

export class ShownLog {
  /** By index. An entry that no message has shown is missing. */
  readonly terms = new Map<number, number>();
  last = 0;
  commit = 0;
  snapshot = 0;

  /** The first index at which the change replaces an entry. */
  conflictWith({ first, terms }: LogChange): number | undefined {
    const at = terms.findIndex((term, i) => term > 0 && (this.terms.get(first + i) ?? term) !== term);
    return at < 0 ? undefined : first + at;
  }

  /** Returns whether it was news. */
  apply(change: LogChange): boolean {
    const { first, terms, isEnd, commit = 0, snapshot = 0 } = change;
    const [before, conflict, end] = [this.#summary, this.conflictWith(change), first + terms.length - 1];
    if (conflict !== undefined || isEnd) this.#cut(conflict ?? end + 1);
    for (const [i, term] of terms.entries()) if (term > 0) this.terms.set(first + i, term);
    this.snapshot = Math.max(this.snapshot, snapshot);
    this.commit = Math.max(this.commit, commit, snapshot);
    this.last = Math.max(this.last, end, this.commit);
    return conflict !== undefined || this.#summary !== before;
  }

  get #summary(): string {
    return `${this.terms.size} ${this.last} ${this.commit} ${this.snapshot}`;
  }

  #cut(from: number): void {
    if (from > this.last) return;
    for (const index of this.terms.keys()) if (index >= from) this.terms.delete(index);
    this.last = from - 1;
    this.commit = Math.min(this.commit, this.last);
    this.snapshot = Math.min(this.snapshot, this.last);
  }
}
