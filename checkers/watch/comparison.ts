/** Compares the events that one watch received with those that it should have received, by the log of all changes. */

import type { Facts } from "../../core/checker.ts";
import type { Nanos } from "../../core/history/op.ts";
import { patienceFor } from "../../core/timeline/hang.ts";
import { lowerBound } from "../bisect.ts";
import { type Findings, who } from "../findings.ts";
import type { Ranks } from "../keyspace.ts";
import { type Account, createsKey, type Entry, proof, replaced, sameVersion, witnessOf } from "./change.ts";
import type { Compactions } from "./compactions.ts";
import { passing, pieces, waiting } from "./explanation.ts";
import { type EventLog, isOf } from "./log.ts";
import {
  describe,
  describeRequest,
  matches,
  type ObservedEvent,
  type ObservedResponse,
  type ObservedVersion,
  STOPPED,
  UNRECORDED,
  type WatchOperation,
  type WatchRequest,
} from "./signature.ts";
import type { WatchStream } from "./stream.ts";
import type { Attempt, Successors } from "./successors.ts";

/** What a watch is compared with, and where what is found goes. */
export interface Reference {
  readonly log: EventLog;
  readonly compactions: Compactions;
  /** Takes the delay of each event, or its wait if it never came, and the time at which its write was acknowledged. */
  readonly delays: { add(delay: Nanos, isDelivered: boolean, acknowledged: Nanos): void };
  readonly findings: Findings;
  /** True if a watch may skip and repeat values, as long as it does not go back. */
  readonly isLatestOnly: boolean;
}

/** An event that did not come in its place in the log; compared when its revision is over. */
interface Displaced {
  readonly event: ObservedEvent;
  readonly time: Nanos;
  /** What was delivered just before it, of the same revision. */
  readonly neighbour: ObservedEvent | undefined;
}

/** A change passed over, and whether it came before all that was delivered. */
interface Missed {
  readonly entry: Entry;
  readonly operation: WatchOperation;
  readonly atStart: boolean;
}

const KEPT = " A compaction at that very revision had been requested, and has to keep it.";

/** A version that is `unknown` is left out. */
function versionOf({ revision, version }: ObservedVersion, unknown = UNRECORDED): string {
  return `revision ${revision}${version === unknown ? "" : `, version ${version}`}`;
}

export class CheckedWatch {
  readonly #stream: WatchStream;
  readonly #request: WatchRequest;
  readonly #reference: Reference;
  /** Invocation of the operation that opened it. */
  readonly #opened: number;
  /** The operation that delivered the response being checked, and when it did. */
  #operation: WatchOperation;
  #time: Nanos = 0;
  readonly #keys: Ranks;
  /** Changes of the keys asked for, and perhaps of others. */
  readonly #changes: readonly Entry[];
  /** The first revision that the watch must deliver. It is unknown for a watch from "now" whose creation was never confirmed. */
  #first: number | undefined;
  /** First revision that is compared; undefined before the first event. */
  #from: number | undefined;
  /** The change to be delivered next, or to be passed over. */
  #next = 0;
  /** Position of the first change of the last revision delivered. */
  #group = 0;
  /** Events of the last revision that did not come in their place. */
  readonly #displaced: Displaced[] = [];
  /** Nothing was delivered before the last revision. */
  #beginning = true;
  readonly #missed = new Map<Entry, Missed>();
  /** Events that came behind later ones, or are not in the log of what it asked for: wrong, but not missing. */
  readonly #strays = new Set<string>();
  #lastEvent = 0;
  #lastDelivered: ObservedEvent | undefined;
  #lastBookmark = 0;
  /** The last response announced more of its revision. */
  #unfinished = false;
  events = 0;
  bookmarks = 0;
  compacted = false;

  constructor(stream: WatchStream, reference: Reference) {
    const { request, opening } = stream;
    this.#stream = stream;
    this.#operation = opening;
    this.#opened = opening.input.resumes ?? opening.invokeIndex;
    this.#request = request;
    this.#reference = reference;
    this.#keys = reference.log.keyspace.ranks(request);
    this.#changes = reference.log.changesOf(this.#keys);
    this.#first = request.start > 0 ? request.start : undefined;
  }

  /** The last revision it vouches for: all changes up to it have been delivered. */
  get reached(): number {
    return Math.max(this.#lastBookmark, this.#unfinished ? this.#lastEvent - 1 : this.#lastEvent);
  }

  /** Once it has ended: what it asked for, and the revisions of which it must have delivered every such change. */
  get vouched(): { request: WatchRequest; from: number; upTo: number; by: WatchOperation } {
    return { request: this.#request, from: this.#from ?? Infinity, upTo: this.reached, by: this.#operation };
  }

  /** The changes that it has passed, and unless a compaction has ended it, those that began before its last operation ended. */
  *due(): Generator<Entry> {
    const { opening, last } = this.#stream;
    const end = this.compacted ? -1 : (last?.operation ?? opening).completeIndex;
    const first = this.#from ?? this.#first;
    // A watch whose start is unknown may not have begun yet.
    const wasEnded = last !== undefined && last.ended !== "" && last.ended !== STOPPED;
    for (const entry of this.#changes) {
      const began = entry.write?.invokeIndex ?? Infinity;
      const isAfterStart =
        first === undefined ? wasEnded && began > opening.invokeIndex : entry.revision >= first;
      if (isAfterStart && this.#wants(entry) && (entry.revision <= this.reached || began < end)) yield entry;
    }
  }

  /** Whether it has reached the revision for which it was opened, or delivers and is left open, where a stall would show. */
  get hasCaughtUp(): boolean {
    const { until } = this.#stream.opening.input;
    const { last } = this.#stream;
    if (until > 0) return this.reached >= until;
    return this.events > 0 && last?.ended === "" && last.operation.input.keep;
  }

  /** The reason why it is not certain that the watch received everything that it should. */
  get behind(): string | undefined {
    const { operation = this.#operation, ended = "" } = this.#stream.last ?? {};
    const { until, continues, keep } = operation.input;
    if (until === 0 || this.compacted || this.reached >= until) return undefined;
    // A store may end a watch that it has served for a while. A watch that was opened to reach a revision has to reach it.
    const wasServed = continues && keep && this.#stream.opening.input.until === 0;
    if (ended !== "" && ended !== STOPPED && wasServed) return undefined;
    return `a watch of ${who(operation)} was to reach revision ${until} and reached only ${this.reached}`;
  }

  /** `lead` describes its events, if that is known: see WatchStream. */
  hear(response: ObservedResponse, operation: WatchOperation, lead: Account | undefined): void {
    this.#operation = operation;
    this.#time = operation.invokeTime + response.at;
    switch (response.kind) {
      case "created":
        this.#first ??= response.revision + 1;
        // A bookmark for the whole stream may come before the watch exists.
        if (this.events === 0) this.#from = undefined;
        break;
      case "events":
        this.#checkEvents(response, lead);
        break;
      case "progress":
        this.#checkBookmark(response.revision);
        break;
      case "canceled":
        if (response.compactRevision > 0) this.#checkCompaction(response.compactRevision);
        break;
    }
  }

  /** To be called once it has heard everything. */
  end(successors: Successors): void {
    this.#finishRevision(this.#lastEvent <= this.reached);
    if (this.#from === undefined && this.#first !== undefined) this.#startFrom(this.#first);
    if (this.#from !== undefined) this.#passOver(this.reached + 1, false);
    this.#countOwed(successors);
    if (this.#reference.isLatestOnly) return;
    for (const missed of this.#missed.values()) this.#checkMissed(missed);
  }

  #add(
    name: string,
    guarantee: string,
    others: readonly number[],
    explain: () => string,
    facts: Facts,
  ): void {
    this.#reference.findings.addLazily(name, `watch: ${guarantee}`, () => ({
      witness: [...others, this.#operation.completeIndex],
      explanation: explain(),
      time: this.#time,
      facts: { ...facts, watch: this.#request },
    }));
  }

  /** The revision from which the watch had to receive events, if its request did not name one. */
  get #origin(): string {
    return this.#request.start > 0 || this.#first === undefined
      ? ""
      : ` It had begun at revision ${this.#first - 1}, and had to receive every later change.`;
  }

  get #self(): string {
    return `a watch of ${who(this.#operation)} (${describeRequest(this.#request)})`;
  }

  #checkEvents(response: ObservedResponse, lead: Account | undefined): void {
    const before = this.#lastEvent;
    const continues = this.#unfinished;
    const { events } = response;
    const time = this.#time;
    this.events += events.length;
    let at = this.#follow(events, lead, time);
    let fresh = at === 0;
    for (; at < events.length; at++) {
      const event = events[at] as ObservedEvent;
      const { revision } = event;
      const { isLatestOnly } = this.#reference;
      if (isLatestOnly && revision === Math.max(this.#lastEvent, this.#request.start - 1)) continue;
      if (this.#first !== undefined && revision < this.#first) this.#checkEarly(event, this.#first);
      const repeated = !isLatestOnly && revision <= this.#lastEvent && this.#isRepeated(event);
      // A bookmark is not wrong about events that were delivered in time.
      if (revision <= this.#lastBookmark && !repeated) this.#checkBehindBookmark(event);
      if (revision > this.#lastEvent) this.#begin(revision);
      else if (repeated) {
        this.#checkRepeated(event);
        continue;
      } else if (revision < this.#lastEvent) {
        this.#checkLate(event);
        continue;
      } else if (fresh && !continues && revision === before) this.#checkSplit(event);
      fresh = false;
      this.#deliver(event, time);
    }
    this.#unfinished = response.fragment;
  }

  /**
   * The common case: how many of the events are the very next changes in the log, one after another, with nothing
   * reported of them that is disputed.
   */
  #follow(events: readonly ObservedEvent[], lead: Account | undefined, time: Nanos): number {
    if (lead === undefined || this.#from === undefined || this.#displaced.length > 0) return 0;
    const least = Math.max(this.#first ?? 0, this.#lastBookmark + 1, this.#lastEvent + 1);
    if (lead.entry.revision < least) return 0;
    const { previous } = this.#request;
    let followed = 0;
    for (let account: Account | undefined = lead; followed < events.length; account = account.next) {
      if (account === undefined) break;
      const { entry } = account;
      if (!entry.agreed || entry !== this.#changes[this.#next] || !this.#wants(entry)) break;
      if ((account.event.previous !== undefined) !== (previous && entry.replaces)) break;
      if (entry.revision > this.#lastEvent) {
        if (this.#lastEvent >= this.#from) this.#beginning = false;
        this.#group = this.#next;
        this.#lastEvent = entry.revision;
      }
      this.#next++;
      this.#checkDelay(entry, time);
      followed++;
    }
    if (followed > 0) this.#lastDelivered = events[followed - 1];
    return followed;
  }

  /** Whether the same revision of the same key came before. */
  #isRepeated({ revision, key }: ObservedEvent): boolean {
    if (revision === this.#lastEvent) {
      for (let at = this.#group; at < this.#next; at++)
        if ((this.#changes[at] as Entry).key === key && this.#wants(this.#changes[at] as Entry)) return true;
      return this.#displaced.some(({ event }) => event.key === key);
    }
    if (this.#strays.has(`${revision} ${key}`)) return true;
    const entry = this.#reference.log.find(revision, key);
    if (entry === undefined || this.#from === undefined || revision < this.#from) return false;
    return this.#wants(entry) && !this.#missed.has(entry);
  }

  #startFrom(revision: number): void {
    this.#from = revision;
    this.#next = lowerBound(this.#changes, (entry) => entry.revision < revision);
  }

  /** The first event of a greater revision than all before has come. */
  #begin(revision: number): void {
    if (this.#from === undefined) this.#startFrom(this.#first ?? revision);
    else this.#finishRevision(true);
    this.#passOver(revision, this.#beginning && this.#request.start > 0);
    this.#group = this.#next;
    this.#lastEvent = revision;
    this.#lastDelivered = undefined;
  }

  /** Most events are the very next change in the log. */
  #deliver(event: ObservedEvent, time: Nanos): void {
    const changes = this.#changes;
    const neighbour = this.#lastDelivered;
    this.#lastDelivered = event;
    let entry = changes[this.#next];
    // What was not asked for is not waited for.
    while (entry !== undefined && !this.#wants(entry)) entry = changes[++this.#next];
    if (entry !== undefined && entry.revision === event.revision && entry.key === event.key) {
      this.#next++;
      this.#checkMatch(entry, event, time, this.#displaced.length === 0 ? undefined : neighbour);
    } else this.#displaced.push({ event, time, neighbour });
  }

  /** What is left of the last revision was delivered out of its place, or is missing if the watch vouches for it. */
  #finishRevision(vouched: boolean): void {
    const revision = this.#lastEvent;
    const changes = this.#changes;
    const atStart = this.#beginning && this.#request.start > 0;
    const displaced = this.#displaced;
    // What came out of its place is checked late, but showed when it came.
    const now = this.#time;
    for (; this.#next < changes.length; this.#next++) {
      const entry = changes[this.#next] as Entry;
      if (entry.revision !== revision) break;
      if (!this.#wants(entry)) continue;
      const at = displaced.findIndex(({ event }) => event.key === entry.key);
      const [found] = at < 0 ? [] : displaced.splice(at, 1);
      if (found !== undefined) {
        this.#time = found.time;
        this.#checkMatch(entry, found.event, found.time, found.neighbour);
      } else if (vouched) this.#missed.set(entry, { entry, operation: this.#operation, atStart });
    }
    if (revision >= (this.#from ?? 0)) this.#beginning = false;
    for (const { event, time } of displaced) {
      this.#time = time;
      this.#checkStray(event);
    }
    displaced.length = 0;
    this.#time = now;
  }

  #wants(entry: Entry): boolean {
    if (!isOf(this.#keys, entry)) return false;
    const { filters } = this.#request;
    return filters.length === 0 || !filters.includes(entry.type === "put" ? "no-put" : "no-delete");
  }

  /** Goes on to the first change of `revision`; what was to be delivered before it is missing. */
  #passOver(revision: number, atStart: boolean): void {
    const changes = this.#changes;
    for (; this.#next < changes.length; this.#next++) {
      const entry = changes[this.#next] as Entry;
      if (entry.revision >= revision) return;
      if (this.#wants(entry)) this.#missed.set(entry, { entry, operation: this.#operation, atStart });
    }
  }

  /** An event that is not among those it asked for. */
  #checkStray(event: ObservedEvent): void {
    this.#strays.add(`${event.revision} ${event.key}`);
    this.#checkFilter(event);
  }

  #checkFilter(event: ObservedEvent): void {
    const { filters } = this.#request;
    const unwanted =
      !matches(this.#request, event.key) ||
      (filters.length > 0 && filters.includes(event.type === "put" ? "no-put" : "no-delete"));
    if (!unwanted) return;
    this.#add(
      "event outside the filter",
      "filter",
      [],
      () =>
        `${this.#self} got "${describe(event)}" of revision ${event.revision}.${event.key === this.#request.end ? " The end of a range does not belong to it." : ""}`,
      { key: event.key, revision: event.revision },
    );
  }

  #checkEarly(event: ObservedEvent, first: number): void {
    this.#add(
      "event before the start",
      "never before its start",
      [],
      () =>
        `${this.#self} got "${describe(event)}" of revision ${event.revision}, but had to begin at revision ${first}.${waiting(this.#stream)}`,
      { key: event.key, revision: event.revision, start: first },
    );
  }

  #checkBehindBookmark(event: ObservedEvent): void {
    this.#add(
      "event behind a bookmark",
      "bookmarkable",
      [],
      () =>
        `${this.#self} got "${describe(event)}" of revision ${event.revision}, after a progress notification for revision ${this.#lastBookmark}.`,
      { key: event.key, revision: event.revision, progress: this.#lastBookmark },
    );
  }

  #checkRepeated(event: ObservedEvent): void {
    const change = this.#reference.log.find(event.revision, event.key)?.write;
    this.#add(
      "duplicate event",
      "unique",
      change === undefined ? [] : [change.completeIndex],
      () => `${this.#self} got "${describe(event)}" of revision ${event.revision} again.`,
      { key: event.key, revision: event.revision },
    );
  }

  #checkLate(event: ObservedEvent): void {
    this.#strays.add(`${event.revision} ${event.key}`);
    this.#checkFilter(event);
    const last = this.#lastEvent;
    this.#add(
      "event out of order",
      "ordered",
      [],
      () =>
        `${this.#self} got "${describe(event)}" of revision ${event.revision} after an event of revision ${last}.`,
      { key: event.key, revision: event.revision, earlierRevision: last },
    );
  }

  #checkSplit({ revision, key }: ObservedEvent): void {
    const write = this.#reference.log.find(revision, key)?.write;
    const maker =
      write === undefined
        ? ""
        : ` All were made by one ${write.f === "txn" ? "transaction" : write.f} of ${who(write)}.`;
    this.#add(
      "revision split over responses",
      "atomic",
      write === undefined ? [] : [write.completeIndex],
      () =>
        `${this.#self} got the changes of revision ${revision} in several responses: ${pieces(this.#stream, revision)}. None was marked as a fragment, to say that more of the revision would follow.${maker}`,
      { revision },
    );
  }

  #checkBookmark(revision: number): void {
    this.bookmarks++;
    const first = this.#first;
    if (first !== undefined && revision < first - 1)
      this.#add(
        "bookmark before the start",
        "never before its start",
        [],
        () =>
          `${this.#self} got a progress notification at revision ${revision}.${waiting(this.#stream)} A client that resumed from there would receive changes from before revision ${first}, which it never requested.`,
        { progress: revision, start: first },
      );
    if (this.#unfinished)
      this.#add(
        "unfinished response",
        "atomic",
        [],
        () =>
          `${this.#self} got events up to revision ${this.#lastEvent} as a fragment of a response, then a progress notification at revision ${revision} instead of the rest.`,
        { revision: this.#lastEvent },
      );
    const least = Math.max(this.#lastEvent, this.#lastBookmark);
    if (revision < least)
      this.#add(
        "bookmark went back",
        "bookmarkable",
        [],
        () =>
          `${this.#self} had reached revision ${least} when it got a progress notification at revision ${revision}.`,
        { progress: revision, earlierRevision: least },
      );
    // Without a confirmation, the first bookmark is the first sign of where a watch from "now" stands.
    if (this.#from === undefined && first === undefined) this.#startFrom(revision + 1);
    this.#lastBookmark = Math.max(this.#lastBookmark, revision);
    this.#unfinished = false;
  }

  #checkCompaction(revision: number): void {
    this.compacted = true;
    const { compactions } = this.#reference;
    const needed = Math.max(this.#first ?? 0, this.reached + 1);
    if (revision <= needed && revision > Math.max(this.#first ?? 0, this.#lastEvent + 1))
      this.#add(
        "event behind a bookmark",
        "bookmarkable",
        [],
        () =>
          `${this.#self} had a progress notification for revision ${this.#lastBookmark}, but was canceled because it still needed what a compaction at revision ${revision} had taken.`,
        { compacted: revision, progress: this.#lastBookmark },
      );
    else if (revision <= needed)
      this.#add(
        "needless cancellation",
        "ends with the right compaction error",
        [],
        () =>
          `${this.#self} needed only what came from revision ${needed} on, but was canceled because of a compaction at revision ${revision}, which keeps that.`,
        { compacted: revision, start: needed },
      );
    else if (
      !compactions.mayBeAt(revision, this.#operation.completeIndex) &&
      !compactions.othersMayHaveReached(revision, this.#operation)
    )
      this.#add(
        "false compaction",
        "ends with the right compaction error",
        [],
        () =>
          `${this.#self} was canceled because of a compaction at revision ${revision}, which no client had requested.`,
        { compacted: revision },
      );
  }

  #checkMatch(entry: Entry, event: ObservedEvent, time: Nanos, neighbour: ObservedEvent | undefined): void {
    if (event.type !== entry.type) this.#checkFilter(event);
    this.#checkPrevious(event, entry);
    if (entry.hidden) this.#checkHidden(entry);
    if (entry.write !== undefined && neighbour !== undefined)
      this.#checkOrder(entry, neighbour, entry.write.completeIndex);
    this.#checkDelay(entry, time);
  }

  /** Counts the changes that the watch still lacked when its client gave up, unless a later watch has taken them over. */
  #countOwed(successors: Successors): void {
    const { opening, last } = this.#stream;
    const retry = successors.retryOf(opening);
    if (last === undefined || retry?.type === "ok") return;
    const { operation, ended, endedAt } = last;
    const lastSeen = ended === "" || ended === STOPPED ? operation.completeTime : this.#time;
    const end = endedAt === undefined ? lastSeen : operation.invokeTime + endedAt;
    const isCutOff = operation.type !== "ok" || (ended !== "" && ended !== STOPPED && !this.compacted);
    // If the load ended before the thread's turn to resume, the time after the break says nothing about the store.
    const hasWaited = retry !== undefined || (isCutOff && !operation.input.willResume);
    const until = hasWaited ? successors.endOfWait(retry ?? operation) : end;
    // No write that began after the watch comes before a write that had ended by then.
    const first = lowerBound(
      this.#changes,
      ({ write }) => write?.type === "ok" && write.completeIndex < this.#opened,
    );
    for (let at = Math.max(this.#next, first); at < this.#changes.length; at++) {
      const entry = this.#changes[at] as Entry;
      const { write } = entry;
      if (write !== undefined && write.invokeTime > until) return;
      if (write?.type === "ok" && write.completeTime < until && this.#wants(entry) && !this.#hasRaced(write))
        this.#checkDelay(entry, until, false, retry);
    }
  }

  /** Whether a watch from "now" may have begun only after this write. Without a confirmation, it gets the time of a slow request. */
  #hasRaced({ invokeTime, completeTime }: Pick<Attempt, "invokeTime" | "completeTime">): boolean {
    const { opening, last } = this.#stream;
    if (this.#from !== undefined || invokeTime < opening.invokeTime) return false;
    return last?.dueFrom === undefined
      ? invokeTime < opening.invokeTime + patienceFor(completeTime - invokeTime)
      : invokeTime <= last.operation.invokeTime + last.dueFrom;
  }

  #checkDelay({ write }: Entry, time: Nanos, isDelivered = true, by: Attempt = this.#stream.opening): void {
    if (write === undefined || write.invokeIndex <= this.#opened) return;
    const { input, invokeTime } = by;
    const waited = Math.min(input.waited ?? 0, Math.max(0, invokeTime - write.completeTime));
    this.#reference.delays.add(
      Math.max(0, time - write.completeTime - waited),
      isDelivered,
      write.completeTime,
    );
  }

  /** Writes nobody saw must have come before this change, which was delivered. */
  #checkHidden(entry: Entry): void {
    const { before } = entry;
    if (before === undefined || before.revision + 1 < (this.#from as number)) return;
    if (this.#request.filters.length > 0) return;
    this.#add(
      "missed event",
      "reliable",
      [proof(before)],
      () =>
        `${this.#self} got "${describe(entry)}" of ${versionOf(entry, 0)}, but none of the changes of that key since ${versionOf(before, 0)}.`,
      { key: entry.key, upTo: entry.revision, against: undefined },
    );
  }

  /** Changes of one revision come in the order of the operations that made them. */
  #checkOrder(entry: Entry, neighbour: ObservedEvent, write: number): void {
    const other = this.#reference.log.find(neighbour.revision, neighbour.key);
    if (other?.order === undefined || entry.order === undefined || other.order < entry.order) return;
    this.#add(
      "event out of order",
      "ordered",
      [write],
      () =>
        `${this.#self} got "${describe(entry)}" right after "${describe(neighbour)}", both of revision ${entry.revision}; they were made in the other order.`,
      { key: entry.key, revision: entry.revision },
    );
  }

  #checkMissed(missed: Missed): void {
    const { entry, operation } = missed;
    if (this.#strays.has(`${entry.revision} ${entry.key}`)) return;
    const { name, guarantee, rule = "" } = this.#nameOf(missed);
    this.#reference.findings.addLazily(name, `watch: ${guarantee}`, () => {
      const { words, time } = passing(this.#stream, entry.revision);
      const compactions = this.#reference.compactions.before(time);
      const taken = compactions.find(({ input }) => input.revision > entry.revision);
      const remark =
        taken === undefined
          ? rule
          : ` By then ${who(taken)} had compacted the history below revision ${taken.input.revision}: a watch that still needs some of it has to end with a compaction error, and must not go on without it.`;
      const kept = compactions.find(({ input }) => rule !== "" && input.revision === entry.revision);
      const compact = taken ?? kept;
      return {
        witness: [
          proof(entry),
          ...(compact === undefined ? [] : [compact.completeIndex]),
          operation.completeIndex,
        ],
        explanation: `${this.#self} ${words}, but never got "${describe(entry)}" of revision ${entry.revision}, ${witnessOf(entry)}.${remark}${this.#origin}`,
        time,
        facts: { key: entry.key, revision: entry.revision, change: entry.type, watch: this.#request },
      };
    });
  }

  /** Bugs that have little in common lose events. What vouches for them, and which they are, tells them apart. */
  #nameOf({ entry, atStart }: Missed): {
    readonly name: string;
    readonly guarantee: string;
    readonly rule?: string;
  } {
    const { type, revision } = entry;
    // Compacting at a revision keeps its changes: a watch may begin there.
    const first = type === "delete" && revision === this.#request.start;
    const { compactions } = this.#reference;
    const compacted =
      first &&
      (compactions.mayBeAt(revision, this.#operation.completeIndex) || compactions.isReported(revision));
    if (revision <= this.#lastEvent) {
      if (compacted)
        return {
          name: "missed delete at a compaction",
          guarantee: "resumable",
          rule: KEPT,
        };
      return { name: "missed event", guarantee: atStart ? "resumable" : "reliable" };
    }
    // Nothing came after it: it was lost, or the bookmark was too early. If others are missing too, it was that.
    return compacted && this.#missed.size === 1
      ? { name: "missed event", guarantee: "resumable", rule: KEPT }
      : { name: "event behind a bookmark", guarantee: "bookmarkable" };
  }

  #checkPrevious(event: ObservedEvent, entry: Entry): void {
    const { previous } = event;
    if (!this.#request.previous) {
      if (previous !== undefined)
        this.#add(
          "wrong previous value",
          "prevKV",
          [],
          () =>
            `${this.#self} got a previous value with "${describe(event)}" of revision ${event.revision}, although it had not requested one.`,
          { key: event.key, revision: event.revision },
        );
      return;
    }
    const expected = replaced(entry, event);
    if (expected === undefined) return;
    if (previous === undefined) {
      if (expected === null) return;
      if (
        event.type === "put" &&
        createsKey(event) === undefined &&
        this.#reference.log.mayBeDeleted(event.key)
      )
        return;
      const { compactions } = this.#reference;
      if (compactions.mayHideStateBefore(event.revision, this.#operation.completeIndex)) return;
      if (compactions.othersMayHaveReached(event.revision, this.#operation)) return;
      this.#add(
        "missing previous value",
        "prevKV",
        [proof(expected)],
        () =>
          `${this.#self} got "${describe(event)}" of revision ${event.revision} without the previous value, ${expected.value} of revision ${expected.revision}, which no compaction can have taken.`,
        { key: event.key, revision: event.revision },
      );
      return;
    }
    if (expected !== null && sameVersion(previous, expected)) return;
    const { before } = entry;
    this.#add(
      "wrong previous value",
      "prevKV",
      before === undefined ? [] : [proof(before)],
      () =>
        `${this.#self} got "${describe(event)}" of revision ${event.revision} with the previous value ${previous.value} (${versionOf(previous)}); it was ${expected === null ? "none: the key did not exist" : `${expected.value} (${versionOf(expected, 0)})`}.`,
      { key: event.key, revision: event.revision },
    );
  }
}
