/**
 * Replays all changes in the order of their revisions, and compares every reply with the state at its revision.
 *
 * Revisions without an acknowledged write are filled with writes of unknown outcome, by a depth-first search: it goes
 * back only if something does not fit that may depend on a choice. What cannot depend on any is a violation at once.
 */
import type { Budget } from "../../core/checker.ts";
import type { Findings } from "../findings.ts";
import { RankSet, type Ranks } from "../keyspace.ts";
import { Blame } from "./conflict.ts";
import { Prospects, shows } from "./feasibility.ts";
import type { Gaps } from "./gaps.ts";
import { WIDE } from "./key-histories.ts";
import { described, type Mismatch, ORDER, type Origins, show } from "./mismatch.ts";
import { type Deadlines, eventsOf } from "./order.ts";
import { Playback } from "./playback.ts";
import type { EtcdRecord } from "./signature.ts";
import type { Mark, Store } from "./store.ts";
import type { Timeline } from "./timeline.ts";

/** A revision without an acknowledged write, and the write that is assumed to have made it. */
interface Choice {
  readonly revision: number;
  /** The state before it. */
  readonly mark: Mark;
  chosen: EtcdRecord | undefined;
  readonly tried: Set<EtcdRecord>;
  /** Why those that were tried do not do: earlier choices, by revision, and keys as they are before it. */
  readonly conflict: Set<number>;
  readonly blame: Blame;
}

/** Where the replay goes on: at a revision that is made already, or not yet. */
interface Place {
  readonly revision: number;
  readonly made: boolean;
}

/** Something that does not fit, but may if others are chosen: one of these, by revision. */
interface Doubt {
  readonly revision: number;
  readonly mismatch: Mismatch;
  readonly conflict: Set<number>;
}

/** How often the replay may leap before it goes back without leaving any choice out. */
const LEAPS = 1_000;

/** What all replays of one history share. */
export interface Known {
  readonly timeline: Timeline;
  readonly deadlines: Deadlines;
  readonly origins: Origins;
  /** Asked for when the first revision without an owner comes. */
  gaps(): Gaps;
  /** For each revision, the write to try first. */
  readonly guess: ReadonlyMap<number, EtcdRecord>;
}

export class Replay {
  readonly #timeline: Timeline;
  readonly #findings: Findings;
  readonly #budget: Budget;
  readonly #store: Store;
  readonly #playback: Playback;
  readonly #known: Known;
  readonly #deadlines: Deadlines;
  #gaps: Gaps | undefined;
  #prospects: Prospects | undefined;
  readonly #choices: Choice[] = [];
  /** By the revision that it is taken to have made. */
  readonly #used: Map<EtcdRecord, number>;
  /** What did not fit at the revision it is at. */
  #noted: Mismatch[] = [];
  /** The revision it is at, if nobody can have made it. */
  #unfilled: Choice | undefined;
  readonly #reported = new Set<string>();
  /** Keys whose state may be wrong by a choice that was left as it is: what differs from it proves nothing. */
  readonly #astray: RankSet;
  /** The doubt that was come to last, in the order of revisions. */
  #furthest: Doubt | undefined;
  /** What comes after it is replayed for the first time, and costs nothing of the budget. */
  #reached = 0;
  /** Keys that were found not to come to what is shown of them if nobody minds at a revision. */
  readonly #minded = new Map<number, Set<number>>();
  /** How often it may still leap over choices, which is quicker mostly, but may miss a way; and whether it did. */
  #leaps = LEAPS;
  #leapt = false;
  /** Steps that may still be spent beyond one for each choice. */
  #patience: number;
  /** The budget or the patience ran out: what was not found need not be missing. */
  #broke = false;
  /** Revisions that were filled with a write of unknown outcome. */
  get filled(): number {
    return this.#choices.length;
  }

  constructor(known: Known, findings: Findings, budget: Budget, patience: number) {
    this.#known = known;
    this.#timeline = known.timeline;
    this.#deadlines = known.deadlines;
    this.#findings = findings;
    this.#budget = budget;
    this.#patience = patience;
    this.#playback = new Playback(known.timeline, known.deadlines, known.origins);
    this.#store = this.#playback.store;
    this.#used = this.#playback.used;
    this.#astray = new RankSet(known.timeline.keyspace.keys.length);
  }

  /** Adds the anomalies that it finds. Returns the reason if the result is inconclusive. */
  run(): string | undefined {
    const { first, last } = this.#timeline;
    let revision = first;
    let made = true;
    while (revision <= last) {
      if (revision <= this.#reached && !this.#spend()) return this.#exhausted(revision);
      this.#reached = Math.max(this.#reached, revision);
      if (!made) this.#make(revision);
      if (this.#broke) return this.#exhausted(revision);
      if (this.#unfilled === undefined) this.#playback.observe(revision, this.#note);
      made = false;
      const doubt = this.#settle(revision);
      if (doubt === undefined) {
        revision++;
        continue;
      }
      const back = this.#goBack(doubt);
      if (back === undefined) {
        if (this.#broke) return this.#exhausted(revision);
        const { mismatch } = this.#furthest as Doubt;
        this.#report(mismatch);
        return undefined;
      }
      ({ revision, made } = back);
    }
    return undefined;
  }

  #spend(): boolean {
    this.#broke = --this.#patience + this.#choices.length < -1 || !this.#budget.spend();
    return !this.#broke;
  }

  #exhausted(revision: number): string {
    const doubt = this.#furthest === undefined ? "" : ` (${this.#furthest.mismatch.explain()})`;
    return `the budget ran out at revision ${revision} of ${this.#timeline.last}, while writes of unknown outcome were tried for revisions without a known write${doubt}`;
  }

  /** Makes the change of a revision. */
  #make(revision: number): void {
    const { replies, writes } = this.#timeline;
    const owner = writes.get(revision);
    if (owner !== undefined) {
      this.#playback.execution.change(replies.at(owner).record, revision);
      this.#note(this.#playback.execution.mismatches);
      return;
    }
    if (this.#isRevocation(revision)) return;
    this.#store.reversible = true;
    const gaps = this.#openGaps();
    const choice: Choice = {
      revision,
      mark: this.#store.mark(),
      chosen: undefined,
      tried: new Set(),
      conflict: new Set(),
      blame: new Blame(gaps, this.#store),
    };
    if (this.#chooseNext(choice)) this.#choices.push(choice);
    else this.#unfilled = choice;
  }

  #openGaps(): Gaps {
    if (this.#gaps === undefined) {
      this.#gaps = this.#known.gaps();
      this.#prospects = new Prospects(this.#gaps, this.#store, this.#used);
    }
    return this.#gaps;
  }

  /** Where no outcome is unknown, the one revocation that was acknowledged with a revision has made it. */
  #isRevocation(revision: number): boolean {
    const { unknown, leases } = this.#timeline;
    const revocations = leases.get(revision)?.filter(({ f }) => f === "revoke") ?? [];
    const [only] = revocations;
    if (unknown.length > 0 || only === undefined || revocations.length > 1) return false;
    if (only.invokeIndex >= (this.#deadlines[revision - this.#timeline.first] as number)) return false;
    this.#playback.execution.change(only, revision);
    if (this.#playback.execution.changed) this.#used.set(only, revision);
    else this.#noted.push(this.#missingWrite(revision));
    return true;
  }

  /** Takes the next that fits what is known, one that may change any of the `preferred` keys if there is one. */
  #chooseNext(choice: Choice, preferred: readonly number[] = []): boolean {
    const { revision, mark, tried, conflict } = choice;
    const gaps = this.#gaps as Gaps;
    const due = this.#dueAt(choice);
    const neededBefore = (record: EtcdRecord) =>
      (this.#prospects as Prospects).neededBefore(record, revision);
    const guessed = this.#known.guess.get(revision);
    for (const record of gaps.candidates(
      revision,
      this.#used,
      neededBefore,
      [...due, ...preferred],
      guessed,
    )) {
      if (tried.has(record) || !due.every((rank) => gaps.touches(record, rank))) continue;
      tried.add(record);
      const user = this.#used.get(record);
      if (user !== undefined) {
        conflict.add(user);
        continue;
      }
      if (
        record.f === "revoke" &&
        record.type === "info" &&
        !this.#playback.leases.mayEnd(record.input, revision)
      ) {
        choice.blame.addAll();
        continue;
      }
      if (!this.#spend()) return false;
      this.#playback.execution.change(record, revision);
      this.#used.set(record, revision);
      const reasons = this.#reasonsAgainst(choice, record);
      if (reasons === undefined) {
        choice.chosen = record;
        return true;
      }
      this.#used.delete(record);
      this.#store.rollback(mark);
      for (const ranks of reasons) choice.blame.addPresent(ranks, revision);
    }
    return false;
  }

  /** The keys that cannot come to what is shown of them unless they change at a revision. */
  #dueAt({ revision, blame, conflict }: Choice): readonly number[] {
    const due: number[] = [];
    for (const { f, input } of this.#timeline.leases.get(revision) ?? [])
      if (f === "revoke") due.push(...this.#store.attachedTo(input));
    for (const rank of this.#minded.get(revision) ?? []) {
      const users = this.#prospects?.obstacles(rank, revision);
      if (users === undefined) continue;
      for (const user of users) conflict.add(user);
      due.push(rank);
    }
    for (const rank of due) blame.addPresent({ low: rank, high: rank + 1 }, revision);
    return due;
  }

  /**
   * Undefined if what was just tried fits what is shown of its revision, and leaves a way to what is shown later. Else
   * the keys because of which it does not, as they were before it.
   */
  #reasonsAgainst(
    { revision, mark, conflict, blame }: Choice,
    record: EtcdRecord,
  ): readonly Ranks[] | undefined {
    const gaps = this.#gaps as Gaps;
    const { puts, deletes, compares } = gaps.reachOf(record);
    const because = (rank: number): readonly Ranks[] => [
      { low: rank, high: rank + 1 },
      ...(gaps.touches(record, rank) ? compares : []),
    ];
    if (this.#playback.execution.refused) blame.addAll();
    if (!this.#playback.execution.changed || this.#playback.execution.refused)
      return [...puts.map((rank) => ({ low: rank, high: rank + 1 })), ...deletes, ...compares];
    for (const fact of gaps.factsOf(revision))
      if (!shows(this.#store, revision, fact)) return because(fact.rank);
    // What was acknowledged here as revoked has nothing attached.
    for (const { f, input } of this.#timeline.leases.get(revision) ?? []) {
      const [rank] = f === "revoke" ? this.#store.attachedTo(input) : [];
      if (rank !== undefined) return because(rank);
    }
    const prospects = this.#prospects as Prospects;
    const against = (users: readonly number[]) => {
      for (const user of users) if (user !== revision) conflict.add(user);
    };
    const rivals = prospects.rivals(record, revision);
    if (rivals !== undefined) {
      against(rivals);
      return [];
    }
    const concerned = new Set([...this.#store.changedSince(mark), ...puts]);
    for (const { low, high } of deletes)
      for (let rank = low; rank < Math.min(high, low + WIDE); rank++) concerned.add(rank);
    for (const rank of concerned) {
      const users = prospects.obstacles(rank, revision);
      if (users === undefined) continue;
      against(users);
      return because(rank);
    }
    return undefined;
  }

  readonly #note = (mismatches: readonly Mismatch[]): void => {
    for (const mismatch of mismatches) this.#noted.push(mismatch);
  };

  /** Reports what cannot depend on a choice. Only if all may is there a doubt. */
  #settle(revision: number): Doubt | undefined {
    const doubts: Doubt[] = [];
    const unfilled = this.#unfilled;
    this.#unfilled = undefined;
    if (unfilled !== undefined) {
      for (const culprit of unfilled.blame.culprits(this.#choices)) unfilled.conflict.add(culprit);
      doubts.push({ revision, mismatch: this.#missingWrite(revision), conflict: unfilled.conflict });
    }
    for (const mismatch of this.#noted.splice(0))
      doubts.push({ revision, mismatch, conflict: this.#culprits(mismatch, revision) });
    if (doubts.length === 0) return undefined;
    for (const { mismatch, conflict } of doubts)
      if (conflict.size === 0 && this.#astray.count(mismatch.ranks) === 0) this.#report(mismatch);
    // Once a violation is certain, nothing is to be searched for.
    if (!this.#findings.none) {
      for (const { mismatch, conflict } of doubts) {
        const { low, high } = mismatch.ranks;
        if (conflict.size > 0) for (let rank = low; rank < high; rank++) this.#astray.add(rank);
      }
      return undefined;
    }
    // The one that goes back the furthest.
    const last = ({ conflict }: Doubt) => Math.max(...conflict);
    const doubt = doubts.reduce((one, other) => (last(other) < last(one) ? other : one));
    if (this.#furthest === undefined || revision >= this.#furthest.revision) this.#furthest = doubt;
    return doubt;
  }

  #culprits({ ranks, since }: Mismatch, revision: number): Set<number> {
    if (this.#choices.length === 0) return new Set();
    const blame = new Blame(this.#openGaps(), this.#store);
    // What was seen just before a change may come from the very reply that does not fit.
    blame.add(ranks, revision - 1, since);
    return blame.culprits(this.#choices);
  }

  #report({ name, guarantee, by, others, explain, facts = {} }: Mismatch): void {
    const once = `${by.invokeIndex} ${name}`;
    if (this.#reported.has(once)) return;
    this.#reported.add(once);
    this.#findings.add(name, guarantee, eventsOf(...others, by), explain, facts);
  }

  /** To a choice that was made differently, or is to be made again; undefined if there is none. */
  #goBack({ revision, mismatch, conflict: first }: Doubt): Place | undefined {
    const { low, high } = mismatch.suspects ?? mismatch.ranks;
    const preferred = high - low > WIDE ? [] : Array.from({ length: high - low }, (_, i) => low + i);
    const beginning = this.#choices[0] as Choice;
    for (let conflict = first; conflict.size > 0;) {
      const culprit = this.#leaps > 0 ? this.#suspect(conflict, preferred) : Math.max(...conflict);
      this.#minded.set(culprit, new Set([...(this.#minded.get(culprit) ?? []), ...preferred]));
      const at = this.#choices.findLastIndex((choice) => choice.revision === culprit);
      const choice = this.#choices[at] as Choice;
      this.#takeBack(at);
      for (const other of conflict) if (other < culprit) choice.conflict.add(other);
      if (choice.chosen !== undefined) this.#gaps?.learn(choice.chosen, revision, false);
      choice.chosen = undefined;
      if (this.#chooseNext(choice, preferred)) {
        this.#choices.push(choice);
        return { revision: culprit, made: true };
      }
      if (this.#broke) return undefined;
      conflict = choice.conflict;
      for (const other of choice.blame.culprits(this.#choices)) conflict.add(other);
    }
    if (!this.#leapt) return undefined;
    // Nothing was found by leaps: again from the beginning, without any.
    this.#leaps = 0;
    this.#leapt = false;
    if (this.#choices.length > 0) this.#takeBack(0);
    return { revision: beginning.revision, made: false };
  }

  /** The last that did change one of these keys, be there one after it that could have. */
  #suspect(conflict: ReadonlySet<number>, ranks: readonly number[]): number {
    const gaps = this.#gaps as Gaps;
    const changing = this.#choices.findLast(
      ({ revision, chosen }) =>
        conflict.has(revision) && chosen !== undefined && ranks.some((rank) => gaps.touches(chosen, rank)),
    );
    const last = Math.max(...conflict);
    if (changing === undefined || changing.revision === last) return last;
    this.#leaps--;
    this.#leapt = true;
    return changing.revision;
  }

  #takeBack(from: number): void {
    const [first, ...others] = this.#choices.splice(from);
    for (const { chosen } of [first as Choice, ...others])
      if (chosen !== undefined) this.#used.delete(chosen);
    this.#store.rollback((first as Choice).mark);
  }

  #missingWrite(revision: number): Mismatch {
    const [fact] = this.#gaps?.factsOf(revision) ?? [];
    // The proof is computed only if the mismatch is reported. Most are dropped for another choice.
    const proof = () =>
      fact?.by ??
      (this.#timeline.history.client.find(
        ({ completeIndex }) => completeIndex === this.#deadlines[revision - this.#timeline.first],
      ) as EtcdRecord);
    const { keys } = this.#timeline.keyspace;
    const shown =
      fact === undefined
        ? `there was a revision ${revision}`
        : `${keys[fact.rank]}${fact.entry?.value === undefined ? "" : ` = ${show(fact.entry.value)}`} was ${fact.deleted ? "deleted" : "put"} at revision ${revision}`;
    return {
      name: "revision without a write",
      guarantee: ORDER,
      get by() {
        return proof();
      },
      others: [],
      ranks: { low: 0, high: keys.length },
      since: 0,
      ...(fact === undefined ? {} : { suspects: { low: fact.rank, high: fact.rank + 1 } }),
      explain: () =>
        `${described(proof())} shows that ${shown}, which belongs to no acknowledged write, and no write of unknown outcome can have made it.`,
    };
  }
}
