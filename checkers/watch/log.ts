/**
 * The reference for all watches: every change of the store that left a trace, by revision.
 *
 * Acknowledged writes say what changed at which revision. Watch events say it too, and alone for writes whose
 * outcome is unknown: such a write is in the log if any watch delivered it. Where sources contradict each other,
 * an acknowledged write wins, then what fits the key's history, then what most watches say; the others are compared with it.
 */

import { listIn } from "../../core/history/group.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import { type Findings, who } from "../findings.ts";
import { Keyspace, type Ranks } from "../keyspace.ts";
import { visitPrecedents } from "../precedence.ts";
import {
  type Account,
  type AcknowledgedWrite,
  type Claim,
  contradiction,
  createsKey,
  deliveries,
  type Entry,
  entryOf,
  lifeOf,
  proof,
  sameChange,
  sameEvent,
  sameValue,
  settle,
  type Write,
  witnessOf,
} from "./change.ts";
import {
  type Change,
  describe,
  matches,
  type ObservedEvent,
  UNRECORDED,
  type WatchOperation,
  type WatchRequest,
  type WatchSignature,
} from "./signature.ts";
import { type Reader, readAbreast, type WatchStream } from "./stream.ts";

/** How many times as long as the log the lists of the ranges that are asked for may be, together. */
const SHARES = 4;

export function isOf({ low, high }: Ranks, { rank }: Entry): boolean {
  return rank >= low && rank < high;
}

export class EventLog {
  readonly #findings: Findings;
  readonly #history: History<WatchSignature>;
  /** The changes of each revision. */
  readonly #revisions = new Map<number, Entry[]>();
  /** By key and value, the attempts to put them, in the order of their invocations. */
  readonly #puts = new Map<string, Write[]>();
  /** Unknown writes per key that may have happened unseen. */
  readonly #openPuts = new Map<string, number>();
  readonly #openDeletes: { readonly key: string; readonly end: string }[] = [];
  /** By number. */
  readonly #accounts: (Account | undefined)[] = [undefined];
  /** Events whose previous value may be all that is left of a write of unknown outcome. */
  readonly #previous: Account[] = [];
  #entries: readonly Entry[] = [];
  /** The keys that were ever changed. */
  keyspace = new Keyspace([]);
  /** Of each key, by rank. */
  #byKey: readonly Entry[][] = [];
  /** Of ranges of keys that were asked for, and how many entries more may be listed there. */
  readonly #shared = new Map<string, readonly Entry[]>();
  #left = 0;

  constructor(history: History<WatchSignature>, watches: readonly WatchStream[], findings: Findings) {
    this.#history = history;
    this.#findings = findings;
    for (const write of history.client) {
      if (write.f !== "put" && write.f !== "txn") continue;
      for (const change of changesOf(write)) {
        if (change.type !== "put") continue;
        const attempts = listIn(this.#puts, nameOf(change));
        if (attempts.at(-1) !== write) attempts.push(write);
      }
    }
    this.#addWrites();
    readAbreast(watches.map((watch) => this.#claimsOf(watch)));
    this.#addPrevious();
    this.#settle();
  }

  /** All changes by revision, and by order within it. */
  get entries(): readonly Entry[] {
    return this.#entries;
  }

  /** All changes of these keys, and perhaps of others, by revision. Watches of the same keys share the list. */
  changesOf(keys: Ranks): readonly Entry[] {
    const { low, high } = keys;
    if (high <= low) return [];
    if (high === low + 1) return this.#byKey[low] as readonly Entry[];
    if (low === 0 && high === this.keyspace.keys.length) return this.#entries;
    const name = `${low} ${high}`;
    let shared = this.#shared.get(name);
    if (shared === undefined) {
      if (this.#left <= 0) return this.#entries;
      shared = this.#entries.filter((entry) => isOf(keys, entry));
      this.#left -= shared.length;
      this.#shared.set(name, shared);
    }
    return shared;
  }

  /** Undefined for 0. */
  account(number: number): Account | undefined {
    return this.#accounts[number];
  }

  find(revision: number, key: string): Entry | undefined {
    return this.#revisions.get(revision)?.find((entry) => entry.key === key);
  }

  /** Whether the log has no such change of the key in these revisions, of which one belongs to no acknowledged write. */
  mayLack(key: string, type: Entry["type"] | undefined, from: number, upTo: number): boolean {
    const own = this.changesOf(this.keyspace.ranks({ key, end: "" }));
    const since = own.slice(
      lowerBound(own, ({ revision }) => revision < from),
      lowerBound(own, ({ revision }) => revision <= upTo),
    );
    if (since.some((entry) => entry.type === (type ?? entry.type))) return false;
    for (let revision = from; revision <= upTo; revision++)
      if (this.#revisions.get(revision)?.[0]?.write === undefined) return true;
    return false;
  }

  /** Whether an acknowledged write has made the revision, or a watch has reported a change of these keys in it. */
  accountsFor(revision: number, keys: Pick<WatchRequest, "key" | "end">): boolean {
    const entries = this.#revisions.get(revision) ?? [];
    return entries.some(({ write, key }) => write !== undefined || matches(keys, key));
  }

  #attemptsAt(put: Put): readonly Write[] {
    return this.#puts.get(nameOf(put)) ?? [];
  }

  /** No event arrives before the write that made it has begun. */
  checkArrival(event: ObservedEvent, time: Nanos, by: WatchOperation): void {
    let write: Write | undefined = this.find(event.revision, event.key)?.write;
    if (write === undefined && event.type === "put") {
      const attempts = this.#attemptsAt(event);
      write = attempts.find(isOpen) ?? attempts[0];
    }
    if (write !== undefined && time < write.invokeTime)
      this.#phantom(event, by, write, `${who(write)} began that write only after the event had arrived`);
  }

  /** After an acknowledged delete, none of its keys exists, including those that its response does not name. */
  checkSurvivors(): void {
    for (const f of ["delete", "txn"] as const)
      for (const write of this.#history.byFunction(f)) {
        if (write.type !== "ok") continue;
        const ranges =
          write.f === "delete" ? [write.input] : write.input.changes.filter(({ type }) => type === "delete");
        for (const { low, high } of ranges.map((range) => this.keyspace.ranks(range)))
          for (let rank = low; rank < high; rank++) this.#checkGone(this.#byKey[rank] as Entry[], write);
      }
  }

  #checkGone(changes: readonly Entry[], write: AcknowledgedWrite): void {
    const { revision } = write.output;
    const last = changes[lowerBound(changes, (entry) => entry.revision <= revision) - 1];
    if (last?.type !== "put" || last.write === write || this.mayBeDeleted(last.key)) return;
    this.#findings.add(
      "lost write",
      "linearizability of writes",
      [proof(last), write.completeIndex],
      () =>
        `A delete of ${who(write)} was acknowledged at revision ${revision} without deleting ${last.key}, although that key had existed since revision ${last.revision}, ${witnessOf(last)}.`,
      { key: last.key, revision },
    );
  }

  #addWrites(): void {
    const writes: AcknowledgedWrite[] = [];
    for (const f of ["put", "delete", "txn"] as const)
      for (const write of this.#history.byFunction(f)) if (write.type === "ok") writes.push(write);
    const effective = writes.filter((write) => effects(write).length > 0);
    for (const write of effective) {
      const { revision } = write.output;
      const owner = this.#revisions.get(revision)?.[0]?.write;
      if (owner !== undefined) {
        this.#findings.add(
          "shared revision",
          "one write per revision",
          [owner.completeIndex, write.completeIndex],
          () =>
            `The writes of ${who(owner)} and ${who(write)} were both acknowledged at revision ${revision}.`,
          { revision },
        );
        continue;
      }
      const entries = effects(write).map((change, order): Entry => {
        const value = change.type === "put" ? change.value : "";
        return entryOf({ revision, key: change.key, type: change.type, value }, write, order);
      });
      this.#revisions.set(revision, entries);
    }
    visitPrecedents(
      writes,
      (write) => write.output.revision,
      (later, earlier) => {
        const growth = later.output.revision - earlier.output.revision;
        if (growth > 0) return;
        // A write that changes nothing repeats the revision. Two changes at one revision have been reported above.
        if (growth === 0 && (effects(later).length === 0 || effects(earlier).length > 0)) return;
        this.#findings.add(
          "revision did not grow",
          "linearizability of writes",
          [earlier.completeIndex, later.invokeIndex, later.completeIndex],
          () =>
            `${who(earlier)} had been acknowledged revision ${earlier.output.revision} before ${who(later)} began a write that was acknowledged at revision ${later.output.revision}.`,
          { revision: later.output.revision, earlierRevision: earlier.output.revision },
        );
      },
    );
  }

  #claimsOf(watch: WatchStream): Reader {
    const { leads } = watch;
    let last: Account | undefined;
    return watch.reader(({ events }, operation, nth) => {
      let lead: Account | undefined;
      let linked = true;
      for (const event of events) {
        let account = last?.next;
        if (account !== undefined && (account.latest === event || sameEvent(account.latest, event))) {
          account.latest = event;
          account.count++;
        } else {
          account = this.#addAccount(event, operation);
          if (last !== undefined) last.next ??= account;
          if (lead !== undefined && last?.next !== account) linked = false;
        }
        lead ??= account;
        last = account;
      }
      if (linked && lead !== undefined) leads[nth] = lead.number;
    });
  }

  /** Undefined if it cannot be true. */
  #addAccount(event: ObservedEvent, by: WatchOperation, next?: ObservedEvent): Account | undefined {
    const entry = this.#entryFor(listIn(this.#revisions, event.revision), event, by);
    if (entry === undefined) return undefined;
    let claim = entry.claims.find((other) => sameChange(other.event, event));
    if (claim === undefined) {
      claim = { event, by, next, accounts: [] };
      entry.claims.push(claim);
    }
    let account = claim.accounts.find((other) => sameEvent(other.event, event));
    if (account === undefined) {
      account = { number: this.#accounts.length, event, by, entry, latest: event, count: 0, next: undefined };
      claim.accounts.push(account);
      this.#accounts.push(account);
      if (event.previous !== undefined) this.#previous.push(account);
    }
    account.count++;
    return account;
  }

  #entryFor(entries: Entry[], event: ObservedEvent, by: WatchOperation): Entry | undefined {
    for (const entry of entries) if (entry.key === event.key) return entry;
    const owner = entries[0]?.write;
    if (owner !== undefined) {
      this.#phantom(event, by, owner, `revision ${event.revision} belongs to the write of ${who(owner)}`);
      return undefined;
    }
    const entry = entryOf(event, undefined, undefined);
    entries.push(entry);
    return entry;
  }

  /** A write of unknown outcome that no watch delivered may still show as the previous value of the next. */
  #addPrevious(): void {
    for (const { event, by } of this.#previous) {
      const { key, previous } = event;
      if (previous === undefined || !this.#attemptsAt({ key, value: previous.value }).some(isOpen)) continue;
      const entries = this.#revisions.get(previous.revision);
      if (entries?.some((entry) => entry.write !== undefined || entry.key === key) === true) continue;
      this.#addAccount({ type: "put", key, ...previous }, by, event);
    }
  }

  #phantom(event: ObservedEvent, by: WatchOperation, write: Write | undefined, why: string): void {
    this.#findings.add(
      "phantom event",
      "watch: reliable",
      [write?.completeIndex ?? by.completeIndex, by.completeIndex],
      () => `A watch of ${who(by)} delivered "${describe(event)}" at revision ${event.revision}, but ${why}.`,
      { key: event.key, revision: event.revision, change: event.type },
    );
  }

  /** Sorts, links each change to the one before it, and settles contradictions. */
  #settle(): void {
    const revisions = [...this.#revisions.keys()].sort((a, b) => a - b);
    const all: Entry[] = [];
    const last = new Map<string, Entry>();
    this.#collectOpenWrites();
    for (const revision of revisions)
      for (const entry of this.#revisions.get(revision) as Entry[]) {
        entry.before = last.get(entry.key);
        this.#choose(entry);
        last.set(entry.key, entry);
        all.push(entry);
      }
    this.#entries = all;
    this.#left = SHARES * all.length;
    this.keyspace = new Keyspace(last.keys());
    this.#byKey = this.keyspace.keys.map(() => []);
    for (const entry of all) {
      entry.rank = this.keyspace.rank(entry.key);
      this.#byKey[entry.rank]?.push(entry);
    }
    this.#checkValues();
    this.#checkDeletes();
  }

  #collectOpenWrites(): void {
    const seen = new Map<string, number>();
    for (const entries of this.#revisions.values())
      for (const { write, claims } of entries) {
        const puts = claims.filter(({ event }) => write === undefined && event.type === "put");
        for (const name of new Set(puts.map(({ event }) => nameOf(event))))
          seen.set(name, (seen.get(name) ?? 0) + 1);
      }
    for (const write of this.#history.client) {
      if (write.type !== "info") continue;
      if (write.f === "delete") this.#openDeletes.push(write.input);
      if (write.f !== "put" && write.f !== "txn") continue;
      for (const change of changesOf(write))
        if (change.type === "delete") this.#openDeletes.push({ key: change.key, end: "" });
    }
    for (const [name, attempts] of this.#puts) {
      const unseen = attempts.filter(isOpen).length - (seen.get(name) ?? 0);
      if (unseen <= 0) continue;
      const [key] = JSON.parse(name) as [string];
      this.#openPuts.set(key, (this.#openPuts.get(key) ?? 0) + unseen);
    }
  }

  /** Takes over the best account of a change and compares the others with it. */
  #choose(entry: Entry): void {
    let best: Claim | undefined;
    let bestRank = -1;
    for (const claim of entry.claims) {
      const agrees =
        entry.write === undefined || (claim.event.type === entry.type && sameValue(claim.event, entry));
      const rank = (agrees ? 4 : 0) + (this.#follows(claim.event, entry.before) === "next" ? 2 : 0);
      if (
        rank > bestRank ||
        (rank === bestRank && best !== undefined && deliveries(claim) > deliveries(best))
      ) {
        best = claim;
        bestRank = rank;
      }
    }
    if (best === undefined) {
      this.#infer(entry);
      return;
    }
    const { event } = best;
    if (entry.write === undefined) {
      entry.type = event.type;
      entry.value = event.type === "put" ? event.value : "";
    }
    if (event.created === UNRECORDED) this.#infer(entry, event.replaces);
    else if (event.type === "put" && entry.type === "put") {
      entry.created = event.created;
      entry.version = event.version;
    }
    for (const claim of entry.claims) {
      const isOpposed = createsKey(claim.event) === !(createsKey(event) ?? createsKey(claim.event));
      const differs = contradiction(claim.event, entry) ?? (isOpposed ? "creation" : undefined);
      if (differs === undefined) continue;
      const reference = entry.write?.completeIndex ?? best.by.completeIndex;
      this.#findings.add(
        differs === "content" ? "divergent event" : "wrong create flag",
        differs === "content" ? "watch: same events everywhere" : "watch: isCreate",
        [reference, claim.by.completeIndex],
        () =>
          `At revision ${entry.revision}, a watch of ${who(claim.by)} delivered "${describe(claim.event)}" (${lifeOf(claim.event)}); it was "${describe(entry)}" (${lifeOf(event.created === UNRECORDED ? event : entry)}), ${witnessOf(entry)}.`,
        { key: entry.key, revision: entry.revision },
      );
    }
    const follows = this.#follows(event, entry.before);
    entry.hidden = follows === "hidden";
    // A wrong version is no reference for later events, which would be blamed for being right.
    if (follows === "impossible") [entry.created, entry.version] = [0, 0];
    settle(entry);
    if (follows !== "impossible") return;
    const { before } = entry;
    this.#findings.add(
      "wrong create flag",
      "watch: isCreate",
      [before === undefined ? best.by.completeIndex : proof(before), best.by.completeIndex],
      () =>
        `A watch of ${who(best.by)} delivered "${describe(event)}" at revision ${event.revision} as ${lifeOf(event)}, but the change before it was "${before === undefined ? "nothing" : describe(before)}" at revision ${before?.revision ?? 0}${before?.version ? ` (${lifeOf(before)})` : ""}.`,
      { key: event.key, revision: event.revision },
    );
  }

  /** No event has its version: counts on from the change before, if that is known and nothing unknown may lie between. */
  #infer(entry: Entry, hasExisted = false): void {
    const { before, key } = entry;
    if (entry.type === "delete" || before === undefined) return;
    if ((this.#openPuts.get(key) ?? 0) > 0 || (!hasExisted && this.mayBeDeleted(key))) return;
    if (before.type === "delete") {
      entry.created = entry.revision;
      entry.version = 1;
    } else if (before.version > 0) {
      entry.created = before.created;
      entry.version = before.version + 1;
    }
  }

  /** Whether a change can follow another of the same key: next, with unknown writes hidden between, or not at all. */
  #follows(event: ObservedEvent, before: Entry | undefined): "next" | "hidden" | "impossible" {
    if (event.type === "put" && event.created === UNRECORDED) {
      // Such a history begins with an empty store.
      if (before?.type === "put" || !event.replaces) return "next";
      return (this.#openPuts.get(event.key) ?? 0) > 0 ? "hidden" : "impossible";
    }
    const creates = event.created === event.revision;
    // The store may hold keys from before the run.
    if (before === undefined)
      return event.type === "delete" || creates === (event.version === 1) ? "next" : "impossible";
    if (event.type === "delete") {
      if (before.type === "put") return "next";
      return (this.#openPuts.get(event.key) ?? 0) > 0 ? "hidden" : "impossible";
    }
    if (creates !== (event.version === 1)) return "impossible";
    const unseen = before.version === 0 && before.type === "put";
    const sameLife = before.type === "put" && (unseen || event.created === before.created);
    if (sameLife && !creates) {
      if (unseen || event.version === before.version + 1) return "next";
      const missing = event.version - before.version - 1;
      return missing > 0 && missing <= (this.#openPuts.get(event.key) ?? 0) ? "hidden" : "impossible";
    }
    if (before.type === "delete" && creates) return "next";
    if (event.created <= before.revision) return "impossible";
    const deleted = before.type === "delete" || this.mayBeDeleted(event.key);
    return deleted && event.version - 1 <= (this.#openPuts.get(event.key) ?? 0) ? "hidden" : "impossible";
  }

  /** Whether a write of unknown outcome may have deleted the key. */
  mayBeDeleted(key: string): boolean {
    return this.#openDeletes.some((range) => matches(range, key));
  }

  /** A delete that no response accounts for comes from a write of unknown outcome that began before its revision. */
  #checkDeletes(): void {
    const unowned = this.#entries.filter(({ type, write }) => type === "delete" && write === undefined);
    if (unowned.length === 0) return;
    const writes = this.#history.client.filter(
      (each) => each.f === "put" || each.f === "delete" || each.f === "txn",
    );
    const known = new Map<unknown, number>();
    visitPrecedents(
      writes,
      ({ output }) => output?.revision ?? 0,
      (write, { output }) => void known.set(write, output?.revision ?? 0),
    );
    const attempts = writes.flatMap((write) => {
      if (write.type !== "info" || write.f === "put") return [];
      const after = known.get(write) ?? 0;
      if (write.f === "delete") return { ...write.input, after };
      return write.input.changes.flatMap(({ type, key }) =>
        type === "delete" ? { key, end: "", after } : [],
      );
    });
    for (const { key, revision, claims } of unowned)
      if (claims[0] && !attempts.some((attempt) => attempt.after < revision && matches(attempt, key)))
        this.#phantom(claims[0].event, claims[0].by, undefined, "no delete of that key took effect then");
  }

  /** Each put was requested by a write that did not fail, and no write has made two of them. */
  #checkValues(): void {
    const made = new Map<string, Entry[]>();
    for (const entry of this.#entries) if (entry.type === "put") listIn(made, nameOf(entry)).push(entry);
    for (const [name, entries] of made) {
      const attempts = this.#puts.get(name) ?? [];
      this.#checkCount(entries, attempts.filter(({ type }) => type !== "fail").length);
      for (const entry of entries) this.#checkRequested(entry, attempts);
    }
  }

  /** `entries` put one value into one key, and so many `writes` may have made them. */
  #checkCount(entries: readonly Entry[], writes: number): void {
    for (const entry of entries.slice(Math.max(1, writes))) {
      const unowned = entries.find(({ write, revision }) => write === undefined && revision < entry.revision);
      const twin = (entry.write && unowned) ?? (entries[0] as Entry);
      const count =
        writes > 1 ? ` It took effect ${entries.length} times, but only ${writes} writes put it.` : "";
      this.#findings.add(
        "write applied twice",
        "each write takes effect once",
        [proof(twin), proof(entry)],
        () =>
          `"${describe(entry)}" is at revision ${twin.revision}, ${witnessOf(twin)}, and again at revision ${entry.revision}, ${witnessOf(entry)}.${count}`,
        { key: entry.key, revision: entry.revision, earlierRevision: twin.revision },
      );
    }
  }

  #checkRequested({ write, claims: [claim] }: Entry, attempts: readonly Write[]): void {
    if (claim === undefined || write !== undefined) return;
    const begun = attempts.filter(({ invokeIndex }) => invokeIndex < claim.by.completeIndex);
    const put = begun.find(({ type }) => type !== "fail") ?? begun[0];
    if (put === undefined)
      this.#phantom(claim.event, claim.by, undefined, "no client had tried to put that value into that key");
    else if (put.type === "fail")
      this.#phantom(
        claim.event,
        claim.by,
        put,
        `that put by ${who(put)} had definitely failed (${put.error})`,
      );
  }
}

interface Put {
  readonly key: string;
  readonly value: string;
}

/** Several writes may put the same value, even into the same key. */
function nameOf({ key, value }: Put): string {
  return JSON.stringify([key, value]);
}

function isOpen({ type }: Write): boolean {
  return type === "info";
}

function changesOf(write: OperationOf<WatchSignature, "put" | "txn">): readonly Change[] {
  return write.f === "txn" ? write.input.changes : [{ type: "put", ...write.input }];
}

/** What an acknowledged write changed, in order. */
export function effects(write: AcknowledgedWrite): readonly Change[] {
  if (write.f === "delete") return write.output.deleted.map((key) => ({ type: "delete", key }));
  if (write.f === "put") return [{ type: "put", ...write.input }];
  // Only the first of several deletes of a key finds it.
  const deleted = new Set(write.output.deleted);
  return write.input.changes.filter((change) => change.type === "put" || deleted.delete(change.key));
}
