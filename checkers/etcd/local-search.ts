/**
 * Looks for the writes that made the revisions without a known write by changing a complete guess, one move at a time,
 * where it does not fit: focused Metropolis search (S. Seitz, M. Alava and P. Orponen, 2005). Unlike backtracking it
 * does not undo the thousands of good choices between a mistake and its consequence, but it proves nothing: its guess
 * only tells the replay what to try first.
 */
import type { Budget } from "../../core/checker.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { lowerBound } from "../bisect.ts";
import type { Keyspace, Ranks } from "../keyspace.ts";
import { Assignment, type Point, type Task } from "./assignment.ts";
import type { Execution } from "./execution.ts";
import type { Gaps } from "./gaps.ts";
import { Lifetimes, leasesOf } from "./lifetimes.ts";
import type { Origins } from "./mismatch.ts";
import type { Deadlines } from "./order.ts";
import { compare, type Observation, Playback } from "./playback.ts";
import { comparesOf } from "./reach.ts";
import { type EtcdRecord, partsOf } from "./signature.ts";
import type { Timeline } from "./timeline.ts";
import { isAnchor } from "./tracks.ts";

/** Probability that a move is kept which adds 1 to the cost. */
const NOISE = 0.07;
/** How many gaps away a write is moved at most, when it is moved without an aim. */
const NEARBY = 8;

export class LocalSearch {
  readonly #timeline: Timeline;
  readonly #deadlines: Deadlines;
  readonly #gaps: Gaps;
  readonly #origins: Origins;
  readonly #lifetimes: Lifetimes;
  readonly #assignment: Assignment;
  /** Gaps for which there is a choice, in order, and the writes that there are to choose from, by invocation. */
  readonly #open: Task[] = [];
  readonly #writes: readonly EtcdRecord[];
  /** The same by the rank of each key that they may change. */
  readonly #changing = new Map<number, readonly EtcdRecord[]>();
  /** Writes that are the only ones that can have made some revision. */
  readonly #pinned = new Set<EtcdRecord>();
  readonly #banned = new Set<EtcdRecord>();
  /** Replies that are a part of the cost, by invocation; or parts of them. */
  readonly #required = new Set<number | Observation>();
  /** A verdict does not depend on the machine, nor on the run. */
  readonly #random = seededRandom(1);

  constructor(timeline: Timeline, deadlines: Deadlines, gaps: Gaps, origins: Origins) {
    this.#timeline = timeline;
    this.#deadlines = deadlines;
    this.#gaps = gaps;
    this.#origins = origins;
    this.#lifetimes = new Lifetimes(
      timeline,
      deadlines,
      (write) => this.#assignment.placed.get(write)?.revision,
    );
    this.#assignment = new Assignment(timeline, gaps, origins, (lease, revision) =>
      this.#lifetimes.isUsable(lease, revision),
    );
    for (const gap of this.#assignment.gaps) {
      const [only, ...others] = gaps.makersOf(gap.revision) ?? [];
      if (only === undefined || others.length > 0 || this.#pinned.has(only)) this.#open.push(gap);
      else {
        this.#pinned.add(only);
        this.#assignment.assign(gap, only);
        this.#assignment.settle();
      }
    }
    this.#writes = timeline.unknown.filter((write) => !this.#pinned.has(write));
  }

  /** By revision. */
  get guess(): ReadonlyMap<number, EtcdRecord> {
    return new Map(
      this.#assignment.gaps.flatMap(({ revision, write }) => (write ? [[revision, write]] : [])),
    );
  }

  /** Goes on until everything fits, or `patience` moves in a row for each conflict have brought nothing. */
  improve(patience: number, budget: Budget): void {
    this.#banned.clear();
    // Most replies fit as soon as the landmarks do: those that do not are added to the costs, round by round.
    do this.#descend(patience, budget);
    while (budget.left > 0 && this.#learnFromReplay());
  }

  #descend(patience: number, budget: Budget): void {
    const assignment = this.#assignment;
    let least = assignment.cost;
    for (let idle = 0; idle < patience * assignment.conflicts.length && budget.spend(); idle++) {
      this.#moveFor(this.#random.pick(assignment.conflicts));
      if (assignment.cost >= least) continue;
      least = assignment.cost;
      idle = 0;
    }
  }

  /** Replays the guess, and makes what does not fit a part of the cost. False if nothing was new. */
  #learnFromReplay(): boolean {
    const { first, last, writes, replies } = this.#timeline;
    const playback = new Playback(this.#timeline, this.#deadlines, this.#origins);
    const { execution } = playback;
    const { guess } = this;
    const { cost } = this.#assignment;
    for (let revision = first; revision <= last; revision++) {
      const owner = writes.get(revision);
      const write = owner === undefined ? guess.get(revision) : replies.at(owner).record;
      if (write !== undefined) {
        execution.change(write, revision);
        if (owner === undefined) playback.used.set(write, revision);
        if (execution.refused) for (const lease of leasesOf(write)) this.#ban(lease);
        else if (execution.mismatches.length > 0)
          this.#require(write, revision - 1, (on) => on.change(write, revision));
      }
      playback.observe(revision, (mismatches, what) => {
        if (what !== undefined) this.#require(what, revision, (on) => compare(on, what, revision));
        else for (const { by, since } of mismatches) if (since === 0) this.#ban(by.input as string);
      });
    }
    return this.#assignment.cost > cost;
  }

  #require(what: Observation, revision: number, reply: (execution: Execution) => void): void {
    const name = "f" in what ? what.invokeIndex : what;
    if (this.#required.has(name)) return;
    if (this.#assignment.require(revision, keysOf(what, this.#timeline.keyspace), reply))
      this.#required.add(name);
  }

  /** The guess is wrong about when a lease exists: it does without one of the writes that concern it, for a while. */
  #ban(lease: string): void {
    const assignment = this.#assignment;
    const suspects = this.#open.filter(
      ({ write }) => write?.type === "info" && leasesOf(write).includes(lease),
    );
    if (suspects.length === 0) return;
    const gap = this.#random.pick(suspects);
    this.#banned.add(gap.write as EtcdRecord);
    assignment.assign(gap, undefined);
    assignment.settle();
  }

  /** Tries one random move that may help a conflict. */
  #moveFor(conflict: Point | Task): void {
    const random = this.#random;
    if (!("points" in conflict)) this.#moveBefore(conflict);
    else if (conflict.points.length > 0 && (conflict.reply !== undefined || random.chance(0.5)))
      this.#moveBefore(random.pick(conflict.points));
    else this.#try(conflict, this.#candidate(conflict, this.#writes));
  }

  /** Tries a move that changes the state of a key before a point. */
  #moveBefore(point: Point): void {
    const random = this.#random;
    const gaps: Task[] = [];
    let anchor = point.previous as Point;
    for (; anchor.previous !== undefined; anchor = anchor.previous) {
      if (anchor.task?.write !== undefined) gaps.push(anchor.task);
      // Several landmarks of one moment may each tell a part.
      else if (anchor.landmark !== undefined && anchor.moment < point.moment && isAnchor(anchor.landmark))
        break;
    }
    if (gaps.length > 0 && random.chance(0.5)) {
      const gap = random.pick(gaps);
      const kind = random.below(4);
      // What a write does depends on the keys that it compares.
      if (kind === 0 || this.#pinned.has(gap.write as EtcdRecord)) this.#moveBefore(random.pick(gap.points));
      else if (kind === 1)
        this.#try(this.#open[this.#openBefore(gap.moment) + random.between(-NEARBY, NEARBY)], gap.write);
      else this.#try(gap, kind === 2 && random.chance(0.3) ? undefined : this.#candidate(gap, this.#writes));
      return;
    }
    const [from, to] = [this.#openBefore(anchor.moment), this.#openBefore(point.moment)];
    if (from === to) return;
    const gap = this.#open[random.between(from, to - 1)] as Task;
    const write = this.#candidate(gap, this.#changingKey(point.rank));
    if (write !== undefined) this.#try(gap, write);
  }

  /** One of the writes that had begun in time for a gap. Most take effect soon, but any may: its age is log-uniform. */
  #candidate({ revision }: Task, writes: readonly EtcdRecord[]): EtcdRecord | undefined {
    const random = this.#random;
    const revocations = this.#gaps.revocationsAt(revision);
    if (revocations.length > 0 && random.chance(0.3)) return random.pick(revocations);
    const among = this.#gaps.makersOf(revision) ?? writes;
    const deadline = this.#deadlines[revision - this.#timeline.first] as number;
    const begun = lowerBound(among, ({ invokeIndex }) => invokeIndex < deadline);
    const reach = Math.min(begun, 4 << random.below(32 - Math.clz32(begun >> 1)));
    return among[begun - 1 - random.below(reach)];
  }

  /** Puts a write into a gap; what was there takes its former place, if it can. Undoes it if it costs too much. */
  #try(gap: Task | undefined, write: EtcdRecord | undefined): void {
    const assignment = this.#assignment;
    if (gap === undefined || gap.write === write) return;
    const displaced = gap.write;
    if (displaced !== undefined && this.#pinned.has(displaced)) return;
    if (write !== undefined && (this.#pinned.has(write) || !this.#allows(gap, write))) return;
    const former = write && assignment.placed.get(write);
    const exchanged = former && displaced && this.#allows(former, displaced) ? displaced : undefined;
    const { cost } = assignment;
    this.#exchange(gap, write, former, exchanged);
    if (assignment.cost > cost && !this.#random.chance(Math.exp(Math.log(NOISE) * (assignment.cost - cost))))
      this.#exchange(gap, displaced, former, write);
  }

  #exchange(
    gap: Task,
    write: EtcdRecord | undefined,
    other: Task | undefined,
    its: EtcdRecord | undefined,
  ): void {
    const assignment = this.#assignment;
    if (other !== undefined) assignment.assign(other, undefined);
    assignment.assign(gap, write);
    if (other !== undefined) assignment.assign(other, its);
    assignment.settle();
  }

  #allows({ revision }: Task, write: EtcdRecord): boolean {
    if (this.#banned.has(write) || !this.#gaps.isCandidate(write, revision)) return false;
    return write.f !== "revoke" || write.type === "ok" || this.#lifetimes.mayEnd(write.input, revision);
  }

  /** How many of the open gaps lie before a moment. */
  #openBefore(moment: number): number {
    return lowerBound(this.#open, (gap) => gap.moment < moment);
  }

  #changingKey(rank: number): readonly EtcdRecord[] {
    let writes = this.#changing.get(rank);
    if (writes === undefined) {
      writes = [...this.#gaps.changing(rank)]
        .filter((write) => !this.#pinned.has(write) && this.#gaps.touches(write, rank))
        .sort((a, b) => a.invokeIndex - b.invokeIndex);
      this.#changing.set(rank, writes);
    }
    return writes;
  }
}

/** All keys that a request reads or changes. */
function keysOf(what: Observation, keyspace: Keyspace): readonly Ranks[] {
  if (!("f" in what)) return [keyspace.ranks(what.range)];
  if (what.f === "txn")
    return [...partsOf(what.input), ...comparesOf(what.input)].map((keys) => keyspace.ranks(keys));
  return what.f === "range" || what.f === "put" || what.f === "delete" ? [keyspace.ranks(what.input)] : [];
}
