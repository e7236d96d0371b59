/**
 * Looks for the writes of unknown outcome that made the revisions which no acknowledged write owns. The search replays the
 * store revision by revision, and goes back to its last choice whenever a response contradicts the state. It tries the
 * most recent write first, so it seldom goes back in the history of a correct store.
 */
import { listIn } from "../../core/history/group.ts";
import type { Json } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import { identity } from "./mismatch.ts";
import type { Answered, Reply, Sight } from "./revisions.ts";

/** The search gives up after so many steps, and so many more for each operation. */
const STEPS = { least: 50_000, perOperation: 10 };

/** The furthest that any choice of writes gets. Either no write can have made the revision, or `by` contradicts its state. */
export interface DeadEnd {
  readonly revision: number;
  readonly isUnowned: boolean;
  readonly by: Answered;
}

type Entry = Required<Omit<Sight, "key" | "at">>;

const ABSENT: Entry = { value: null, modRevision: 0, createRevision: 0, version: 0 };

/** A revision without an owner, its remaining candidates, and the length of the trail before it. */
interface Choice {
  readonly revision: number;
  readonly candidates: Iterator<Reply | null>;
  readonly trail: number;
  taken?: Reply | null;
}

/** The revisions of the responses must already be known to be distinct, and to have no more gaps than there are writes. */
export function explainUnowned(replies: readonly Reply[]): DeadEnd | "explained" | "undecided" {
  const unknown = replies.filter(({ type, changes }) => type === "info" && changes.length > 0);
  if (unknown.length === 0) return "explained";
  const answered = replies.filter(
    (each): each is Answered => each.type === "ok" && each.revision !== undefined,
  );
  if (!answered.some(({ linearizable }) => linearizable)) return "explained";
  return new Search(answered, unknown).run(STEPS.least + STEPS.perOperation * replies.length);
}

class Search {
  /** The writes of unknown outcome, in the order of their invocation. */
  readonly #unknown: readonly Reply[];
  /** The store was empty at `#base`. It may have been used before the run, so revisions up to `#first` need no owner. */
  readonly #base: number;
  readonly #first: number;
  /** For each revision from `#base` on, the first response that showed that the store had reached that revision. */
  readonly #proofs: Answered[] = [];
  readonly #owners = new Map<number, Answered>();
  readonly #sightsAt = new Map<number, { readonly sight: Sight; readonly by: Answered }[]>();
  readonly #sightsOf = new Map<string, Sight[]>();
  readonly #refusalsAt = new Map<number, Answered[]>();
  /** By key and value, where a response or a guard names that value: the revision of its write, if that is certain. */
  readonly #named = new Map<string, number | undefined>();
  readonly #pinned = new Map<number, Reply>();
  readonly #state = new Map<string, Entry>();
  /** The entries that the changes so far have replaced. */
  readonly #trail: (readonly [key: string, entry: Entry])[] = [];
  readonly #used = new Set<Reply | null | undefined>();
  #steps = 0;

  constructor(answered: readonly Answered[], unknown: readonly Reply[]) {
    this.#unknown = unknown;
    this.#first = answered.reduce(
      (least, { linearizable, revision, changes }) =>
        linearizable ? Math.min(least, revision - Math.sign(changes.length)) : least,
      Infinity,
    );
    this.#base = Math.min(this.#first, Math.max(0, this.#first - unknown.length));
    const proofs = this.#proofs;
    for (const by of answered) {
      const i = Math.max(0, by.revision - this.#base);
      if (by.completeIndex < (proofs[i]?.completeIndex ?? Infinity)) proofs[i] = by;
      if (by.changes.length > 0) this.#owners.set(by.revision, by);
      for (const sight of by.sees) {
        listIn(this.#sightsAt, Math.max(this.#base, sight.at)).push({ sight, by });
        listIn(this.#sightsOf, sight.key).push(sight);
      }
    }
    for (let i = proofs.length - 2; i >= 0; i--) {
      const later = proofs[i + 1] as Answered;
      if (later.completeIndex < (proofs[i]?.completeIndex ?? Infinity)) proofs[i] = later;
    }
    for (const sights of this.#sightsOf.values()) sights.sort((a, b) => a.at - b.at);
    this.#noteValues(answered);
  }

  #noteValues(answered: readonly Answered[]): void {
    const writers = new Map<string, Reply[]>();
    for (const write of [...this.#owners.values(), ...this.#unknown])
      for (const { key, value } of write.changes) listIn(writers, identity(key, value)).push(write);
    for (const { guard } of [...answered, ...this.#unknown])
      if (guard !== undefined) this.#named.set(identity(guard.key, guard.value), undefined);
    // A client may compare revisions instead of values, so a value that was written twice may rightly be refused.
    for (const by of answered)
      if (by.guard && by.changes.length === 0)
        if ((writers.get(identity(by.guard.key, by.guard.value))?.length ?? 0) < 2)
          listIn(this.#refusalsAt, by.revision).push(by);
    const keys = new Set(this.#unknown.flatMap(({ changes }) => changes.map(({ key }) => key)));
    for (const { key, value = null, modRevision } of [...keys].flatMap(
      (each) => this.#sightsOf.get(each) ?? [],
    )) {
      if (value === null) continue;
      const written = identity(key, value);
      const [only, other] = writers.get(written) ?? [];
      const isPinned = modRevision !== undefined && only?.type === "info" && other === undefined;
      this.#named.set(written, isPinned ? modRevision : this.#named.get(written));
      if (isPinned) this.#pinned.set(modRevision, only);
    }
  }

  run(limit: number): DeadEnd | "explained" | "undecided" {
    const choices: Choice[] = [];
    let furthest: DeadEnd | undefined;
    const note = (end: DeadEnd): void => {
      if (end.revision > (furthest?.revision ?? -Infinity)) furthest = end;
    };
    for (let revision = this.#base; ++this.#steps < limit; ) {
      const by = this.#objectionAt(revision);
      if (by === undefined) {
        if (++revision === this.#base + this.#proofs.length) return "explained";
        const owner = this.#owners.get(revision);
        if (owner === undefined)
          choices.push({ revision, candidates: this.#candidatesFor(revision), trail: this.#trail.length });
        else if (this.#isPossible(owner)) {
          this.#apply(owner, revision);
          continue;
        } else note({ revision, isUnowned: false, by: owner });
      } else note({ revision, isUnowned: false, by });
      let choice = choices.at(-1);
      for (; choice !== undefined && !this.#takeNext(choice); choice = choices.at(-1)) {
        note({ revision: choice.revision, isUnowned: true, by: this.#proofOf(choice.revision) });
        choices.pop();
      }
      if (choice === undefined) return furthest as DeadEnd;
      revision = choice.revision;
    }
    return "undecided";
  }

  /** Undoes everything since the choice, and applies its next candidate if there is one. */
  #takeNext(choice: Choice): boolean {
    for (const [key, entry] of this.#trail.splice(choice.trail).reverse()) this.#state.set(key, entry);
    this.#used.delete(choice.taken);
    const { done, value } = choice.candidates.next();
    if (done) return false;
    choice.taken = value;
    this.#used.add(value);
    if (value !== null) this.#apply(value, choice.revision);
    return true;
  }

  /** Null stands for a revision from before the run. Of several writes that no response tells apart, only one is tried. */
  *#candidatesFor(revision: number): Generator<Reply | null> {
    const pinned = this.#pinned.get(revision);
    const { completeIndex } = this.#proofOf(revision);
    if (pinned === undefined && revision <= this.#first && this.#trail.length === 0) yield null;
    const writes = pinned ? [pinned] : this.#unknown;
    const tried = new Set<string>();
    for (let i = lowerBound(writes, ({ invokeIndex }) => invokeIndex < completeIndex) - 1; i >= 0; i--) {
      const write = writes[i] as Reply;
      this.#steps++;
      if (this.#used.has(write) || !this.#isPossible(write) || !this.#fitsLater(write, revision)) continue;
      const kind = write.changes
        .map(({ key, value }) =>
          value === null || this.#named.has(identity(key, value)) ? [key, value] : [key],
        )
        .map((change) => JSON.stringify([change, write.guard]))
        .join();
      if (!tried.has(kind)) yield write;
      tried.add(kind);
    }
  }

  /** A write makes a revision only if its guard holds, and if the keys that it deletes exist. */
  #isPossible({ guard, changes }: Reply): boolean {
    return (
      (guard === undefined || this.#has(guard.key, guard.value)) &&
      changes.every(({ key, value }) => value !== null || this.#entryOf(key) !== ABSENT)
    );
  }

  /** Rules a write out early, by the revision of its value and by the next response that shows its key. */
  #fitsLater({ changes }: Reply, revision: number): boolean {
    return changes.every(({ key, value }) => {
      if ((this.#named.get(identity(key, value)) ?? revision) !== revision) return false;
      const sights = this.#sightsOf.get(key) ?? [];
      const { modRevision = 0, createRevision = Infinity } =
        sights[lowerBound(sights, ({ at }) => at < revision)] ?? {};
      return modRevision === 0 || (modRevision >= revision && (value !== null || createRevision > revision));
    });
  }

  #apply({ changes }: Reply, revision: number): void {
    for (const { key, value } of changes) {
      const old = this.#entryOf(key);
      this.#trail.push([key, old]);
      const createRevision = old.createRevision || revision;
      const entry = { value, modRevision: revision, createRevision, version: old.version + 1 };
      this.#state.set(key, value === null ? ABSENT : entry);
    }
  }

  /** A response that contradicts the current state, which is that of the revision. */
  #objectionAt(revision: number): Answered | undefined {
    const wrong = this.#sightsAt.get(revision)?.find(({ sight }) => {
      const entry = this.#entryOf(sight.key);
      return (
        (sight.value !== undefined && !this.#has(sight.key, sight.value)) ||
        (sight.modRevision ?? entry.modRevision) !== entry.modRevision ||
        (sight.createRevision ?? entry.createRevision) !== entry.createRevision ||
        (sight.version ?? entry.version) !== entry.version
      );
    });
    return (
      wrong?.by ??
      this.#refusalsAt.get(revision)?.find(({ guard }) => guard && this.#has(guard.key, guard.value))
    );
  }

  #has(key: string, value: Json): boolean {
    const own = this.#entryOf(key).value;
    return own === value || identity(key, own) === identity(key, value);
  }

  #entryOf(key: string): Entry {
    return this.#state.get(key) ?? ABSENT;
  }

  #proofOf(revision: number): Answered {
    return this.#proofs[revision - this.#base] as Answered;
  }
}
