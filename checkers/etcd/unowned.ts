/**
 * Looks for the writes of unknown outcome that made the revisions which no acknowledged write owns. The search replays the
 * store revision by revision, and goes back to its last choice whenever a response contradicts the state. It tries
 * recent writes first, and above all those that a later response needs, so it seldom goes back for a correct store.
 */
import { listIn } from "../../core/history/group.ts";
import type { Json } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import { ByValue } from "../by-value.ts";
import { same } from "./mismatch.ts";
import type { Answered, Reply, Sight } from "./revisions.ts";

/** The search gives up after so many steps, and so many more for each operation. */
const STEPS = { least: 50_000, perOperation: 10 };

/** So many of the latest writes are examined for whether a later response needs them. */
const RECENT = 50;
/** A write that is needed ranks by the revision until which it is needed. The others rank behind, by whether they cause a need. */
const [HARMLESS, HARMFUL] = [2 ** 60, 2 ** 61];

/** The furthest that any choice of writes gets. Either no write can have made the revision, or `by` contradicts its state. */
export interface DeadEnd {
  readonly revision: number;
  readonly isUnowned: boolean;
  readonly by: Answered;
}

interface Entry {
  readonly value: Json;
  readonly modRevision: number;
  readonly createRevision: number;
  readonly version: number;
}

const ABSENT: Entry = { value: null, modRevision: 0, createRevision: 0, version: 0 };

/** A revision without an owner, its remaining candidates, and the length of the trail before it. */
interface Choice {
  readonly revision: number;
  readonly candidates: Iterator<Reply | null>;
  readonly trail: number;
  taken?: Reply | null;
}

/**
 * The revisions of the responses must already be known to be distinct, and to have no more gaps than there are writes.
 * Returns undefined if no response shows at which revision the run began.
 */
export function explainUnowned(replies: readonly Reply[]): DeadEnd | "explained" | "undecided" | undefined {
  const unknown = replies.filter(({ type, changes }) => type === "info" && changes.length > 0);
  const answered = replies.filter(
    (each): each is Answered => each.type === "ok" && each.revision !== undefined,
  );
  if (!answered.some(({ linearizable }) => linearizable)) return undefined;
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
  readonly #sightsAt = new Map<number, Answered[]>();
  /** Only the keys of the writes of unknown outcome are listed. */
  readonly #sightsOf = new Map<string, Sight[]>();
  readonly #refusalsAt = new Map<number, Answered[]>();
  /** By key and value, where a response or a guard names that value: the revision of its write, if that is certain. */
  readonly #named = new ByValue<number | undefined>();
  readonly #pinned = new Map<number, Reply>();
  /** By key: the changes whose revisions are certain, in the order of those revisions. */
  readonly #certain = new Map<string, { readonly revision: number; readonly value: Json }[]>();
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
    for (const { changes } of unknown) for (const { key } of changes) this.#sightsOf.set(key, []);
    const proofs = this.#proofs;
    for (const by of answered) {
      const i = Math.max(0, by.revision - this.#base);
      if (by.completeIndex < (proofs[i]?.completeIndex ?? Infinity)) proofs[i] = by;
      if (by.changes.length > 0) this.#owners.set(by.revision, by);
      let at: number | undefined;
      for (const sight of by.sees) {
        if (sight.at !== at) listIn(this.#sightsAt, Math.max(this.#base, sight.at)).push(by);
        at = sight.at;
        this.#sightsOf.get(sight.key)?.push(sight);
      }
    }
    for (let i = proofs.length - 2; i >= 0; i--) {
      const later = proofs[i + 1] as Answered;
      if (later.completeIndex < (proofs[i]?.completeIndex ?? Infinity)) proofs[i] = later;
    }
    for (const sights of this.#sightsOf.values()) sights.sort((a, b) => a.at - b.at);
    this.#noteValues(answered);
    for (const [revision, { changes }] of [...this.#owners, ...this.#pinned].sort(([a], [b]) => a - b))
      for (const { key, value } of changes)
        if (this.#sightsOf.has(key)) listIn(this.#certain, key).push({ revision, value });
  }

  #noteValues(answered: readonly Answered[]): void {
    // The replay asks only about the keys that have a guard, or a write of unknown outcome.
    const keys = new Set(this.#sightsOf.keys());
    for (const { guard } of [...answered, ...this.#unknown]) {
      if (guard === undefined) continue;
      keys.add(guard.key);
      this.#named.set(guard.key, guard.value, undefined);
    }
    const writers = new ByValue<Reply[]>();
    for (const write of [...this.#owners.values(), ...this.#unknown])
      for (const { key, value } of write.changes)
        if (keys.has(key)) writers.getOrInsert(key, value, () => []).push(write);
    // A client may compare revisions instead of values, so a value that was written twice may rightly be refused.
    for (const by of answered)
      if (by.guard && by.changes.length === 0)
        if ((writers.get(by.guard.key, by.guard.value)?.length ?? 0) < 2)
          listIn(this.#refusalsAt, by.revision).push(by);
    for (const sights of this.#sightsOf.values())
      for (const { key, value = null, modRevision } of sights) {
        if (value === null || this.#owners.has(modRevision ?? 0)) continue;
        const [only, other] = writers.get(key, value) ?? [];
        const isPinned = modRevision !== undefined && only?.type === "info" && other === undefined;
        this.#named.set(key, value, isPinned ? modRevision : this.#named.get(key, value));
        if (isPinned) this.#pinned.set(modRevision, only);
      }
  }

  run(limit: number): DeadEnd | "explained" | "undecided" {
    const choices: Choice[] = [];
    let furthest: DeadEnd | undefined;
    const note = (end: DeadEnd): void => {
      if (end.revision > (furthest?.revision ?? -Infinity)) furthest = end;
    };
    for (let revision = this.#base; ++this.#steps < limit;) {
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
    const tried = new Set<string>();
    const writes = pinned
      ? [pinned].filter(({ invokeIndex }) => invokeIndex < completeIndex)
      : this.#likelyFirst(revision, completeIndex);
    for (const write of writes) {
      this.#steps++;
      if (this.#used.has(write) || !this.#isPossible(write) || !this.#fitsLater(write, revision)) continue;
      const kind = write.changes
        .map(({ key, value }) => (value === null || this.#named.has(key, value) ? [key, value] : [key]))
        .map((change) => JSON.stringify([change, write.guard]))
        .join();
      if (!tried.has(kind)) yield write;
      tried.add(kind);
    }
  }

  /** The writes that were invoked before the event. The writes that a later response needs come first, then the latest. */
  *#likelyFirst(revision: number, event: number): Generator<Reply> {
    const end = lowerBound(this.#unknown, ({ invokeIndex }) => invokeIndex < event);
    const recent = this.#unknown.slice(Math.max(0, end - RECENT), end).reverse();
    const urgencyOf = ({ changes: [change] }: Reply): number => {
      const { key, value } = change as Reply["changes"][number];
      const entry = this.#entryOf(key);
      const need = this.#needOf(key, entry, revision);
      if (need !== undefined && need.isDelete === (value === null)) return need.until;
      return this.#needOf(key, after(entry, value, revision), revision + 1) ? HARMFUL : HARMLESS;
    };
    const ranked = recent
      .filter((write) => !this.#used.has(write))
      .map((write) => ({ write, urgency: urgencyOf(write) }));
    for (const { write } of ranked.sort((a, b) => a.urgency - b.urgency)) yield write;
    for (let i = end - RECENT - 1; i >= 0; i--) yield this.#unknown[i] as Reply;
  }

  /** The put or delete that the key needs between this revision and `until`, beyond its certain changes. */
  #needOf(key: string, entry: Entry, revision: number): { isDelete: boolean; until: number } | undefined {
    const [sight, changes = []] = [this.#nextSight(key, revision), this.#certain.get(key)];
    const next = changes[lowerBound(changes, (each) => each.revision < revision)];
    const isCertain = next !== undefined && next.revision <= (sight?.at ?? Infinity);
    if (isCertain && next.value === null)
      return entry === ABSENT ? { isDelete: false, until: next.revision } : undefined;
    const created = sight?.modRevision === 0 ? sight.at + 1 : sight?.createRevision;
    if (sight === undefined || created === undefined) return undefined;
    if (created > revision)
      return entry !== ABSENT && (!isCertain || next.revision === created)
        ? { isDelete: true, until: created }
        : undefined;
    if (this.#lackedPuts(sight, entry, revision) <= 0) return undefined;
    return { isDelete: false, until: created === revision ? revision : (sight.modRevision ?? sight.at) };
  }

  /** For a key that is not deleted from this revision to the sight: how many puts its version needs beyond the certain ones. */
  #lackedPuts({ key, at, version = Infinity }: Sight, entry: Entry, revision: number): number {
    const changes = this.#certain.get(key) ?? [];
    const certain =
      lowerBound(changes, (each) => each.revision <= at) -
      lowerBound(changes, (each) => each.revision < revision);
    return version - entry.version - certain;
  }

  #nextSight(key: string, revision: number): Sight | undefined {
    const sights = this.#sightsOf.get(key) ?? [];
    return sights[lowerBound(sights, ({ at }) => at < revision)];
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
      if ((this.#named.get(key, value) ?? revision) !== revision) return false;
      const sight = this.#nextSight(key, revision);
      if (!sight?.modRevision) return true;
      if (sight.modRevision < revision) return false;
      if ((sight.createRevision ?? Infinity) > revision) return true;
      return (
        value !== null &&
        (this.#pinned.has(revision) || this.#lackedPuts(sight, this.#entryOf(key), revision) > 0)
      );
    });
  }

  #apply({ changes }: Reply, revision: number): void {
    for (const { key, value } of changes) {
      const old = this.#entryOf(key);
      this.#trail.push([key, old]);
      this.#state.set(key, after(old, value, revision));
    }
  }

  /** A response that contradicts the current state, which is that of the revision. */
  #objectionAt(revision: number): Answered | undefined {
    const isWrong = (sight: Sight): boolean =>
      Math.max(this.#base, sight.at) === revision && !shows(sight, this.#entryOf(sight.key));
    return (
      this.#sightsAt.get(revision)?.find(({ sees }) => sees.some(isWrong)) ??
      this.#refusalsAt.get(revision)?.find(({ guard }) => guard && this.#has(guard.key, guard.value))
    );
  }

  #has(key: string, value: Json): boolean {
    return same(this.#entryOf(key).value, value);
  }

  #entryOf(key: string): Entry {
    return this.#state.get(key) ?? ABSENT;
  }

  #proofOf(revision: number): Answered {
    return this.#proofs[revision - this.#base] as Answered;
  }
}

/** The entry of a key after a put, or after a delete if the value is null. */
function after({ createRevision, version }: Entry, value: Json, revision: number): Entry {
  if (value === null) return ABSENT;
  return { value, modRevision: revision, createRevision: createRevision || revision, version: version + 1 };
}

function shows(sight: Sight, entry: Entry): boolean {
  return (
    (sight.value === undefined || same(sight.value, entry.value)) &&
    (sight.modRevision ?? entry.modRevision) === entry.modRevision &&
    (sight.createRevision ?? entry.createRevision) === entry.createRevision &&
    (sight.version ?? entry.version) === entry.version
  );
}
