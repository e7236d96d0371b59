/**
 * A guess of which write made each revision without an acknowledged write, with how far it is from fitting the replies.
 *
 * Each key has a track: its changes and what was seen of it, in order, each with the state after it. Where a key was
 * seen, its track goes on from what was seen, whether that fitted or not. So a change of the guess has local effects,
 * and only these are computed again.
 */
import { lowerBound } from "../bisect.ts";
import { NO_KEYS, type Ranks } from "../keyspace.ts";
import { Execution } from "./execution.ts";
import type { Gaps } from "./gaps.ts";
import type { Origins } from "./mismatch.ts";
import type { EtcdRecord } from "./signature.ts";
import { Store, type Version } from "./store.ts";
import type { Timeline } from "./timeline.ts";
import { type Landmark, landmarksOf, MOMENTS, pass } from "./tracks.ts";

/** Something that may not fit. */
interface Costly {
  cost: number;
  /** Its position among the conflicts; -1 while it fits. */
  position: number;
}

/** A point of a key's track: a landmark, or where a task reads and perhaps changes the key. */
export interface Point extends Costly {
  readonly rank: number;
  readonly moment: number;
  readonly landmark: Landmark | undefined;
  readonly task: Task | undefined;
  /** After it; undefined while the key does not exist. */
  state: Version | undefined;
  previous: Point | undefined;
  next: Point | undefined;
}

/** What is executed on several keys at once: the write of a gap, or a reply that landmarks do not express. */
export interface Task extends Costly {
  readonly revision: number;
  readonly moment: number;
  readonly reply: ((execution: Execution) => void) | undefined;
  write: EtcdRecord | undefined;
  points: readonly Point[];
}

const GONE = { alive: false, modified: 0, lease: "" } as Version;

export class Assignment {
  /** The sum of all costs; 0 if everything that is known here fits. */
  cost = 0;
  readonly conflicts: (Point | Task)[] = [];
  /** By revision, in order. */
  readonly gaps: readonly Task[];
  /** Where each write is. A write that leaves keeps its key, since V8 is slow at a key that is often deleted and added. */
  readonly placed = new Map<EtcdRecord, Task | undefined>();
  readonly #gaps: Gaps;
  /** By rank, in order; the first of each stands before the history. */
  readonly #landmarks: readonly (readonly Point[])[];
  /** Holds the keys of one task at a time. */
  readonly #store: Store;
  readonly #execution: Execution;
  /** Tasks whose keys have changed; the earliest last. */
  readonly #stale: Task[] = [];

  constructor(
    timeline: Timeline,
    gaps: Gaps,
    origins: Origins,
    isUsable: (lease: string, revision: number) => boolean,
  ) {
    this.#gaps = gaps;
    this.#store = new Store(timeline.keyspace);
    this.#execution = new Execution(this.#store, origins, {
      isUsable,
      end: () => {},
      dependsOn: () => NO_KEYS,
    });
    this.#landmarks = landmarksOf(timeline, gaps).map((landmarks, rank) => {
      let last = pointAt(rank, -1, undefined, undefined);
      const points = [last];
      for (const landmark of landmarks) {
        last = link(last, pointAt(rank, landmark.moment, landmark, undefined));
        this.#pass(last, landmark);
        points.push(last);
      }
      return points;
    });
    this.gaps = gaps.revisions.map((revision) => taskAt(revision, revision * MOMENTS, undefined));
    for (const gap of this.gaps) this.#charge(gap, 1);
  }

  /** Gives a gap another write, one that is nowhere else, or none. Costs are up to date after `settle`. */
  assign(gap: Task, write: EtcdRecord | undefined): void {
    if (gap.write !== undefined) this.placed.set(gap.write, undefined);
    this.#detach(gap);
    gap.write = write;
    if (write !== undefined) {
      this.placed.set(write, gap);
      const { puts, deletes, compares } = this.#gaps.reachOf(write);
      this.#attach(gap, [...puts.map((low) => ({ low, high: low + 1 })), ...deletes, ...compares]);
    }
    this.#invalidate(gap);
  }

  /** From now on a reply must fit the state of these keys after `revision`, unless it does already: then false. */
  require(revision: number, keys: readonly Ranks[], reply: (execution: Execution) => void): boolean {
    const task = taskAt(revision, revision * MOMENTS + MOMENTS - 1, reply);
    this.#attach(task, keys);
    this.#execute(task);
    if (task.cost === 0) this.#detach(task);
    return task.cost > 0;
  }

  settle(): void {
    for (let task = this.#stale.pop(); task !== undefined; task = this.#stale.pop()) this.#execute(task);
  }

  #attach(task: Task, keys: readonly Ranks[]): void {
    const { moment } = task;
    const ranks = new Set<number>();
    for (const { low, high } of keys) for (let rank = low; rank < high; rank++) ranks.add(rank);
    const points: Point[] = [];
    for (const rank of ranks) {
      const landmarks = this.#landmarks[rank] as readonly Point[];
      let before = landmarks[lowerBound(landmarks, (point) => point.moment < moment) - 1] as Point;
      while (before.next !== undefined && before.next.moment < moment) before = before.next;
      points.push(link(before, pointAt(rank, moment, undefined, task)));
    }
    task.points = points;
  }

  #detach(task: Task): void {
    for (const { previous, next, state } of task.points) {
      (previous as Point).next = next;
      if (next !== undefined) next.previous = previous;
      if (!isSame(state, previous?.state)) this.#flow(next);
    }
    task.points = [];
  }

  #invalidate(task: Task): void {
    const at = lowerBound(this.#stale, ({ moment }) => moment > task.moment);
    if (!this.#stale.includes(task, at)) this.#stale.splice(at, 0, task);
  }

  #execute(task: Task): void {
    const { write, reply, points } = task;
    const execution = this.#execution;
    for (const { rank, previous } of points) this.#store.set(rank, previous?.state ?? GONE);
    let changes = false;
    if (write !== undefined) {
      execution.change(write, task.revision);
      changes = execution.changed && !execution.refused;
    }
    reply?.(execution);
    this.#charge(task, Number(reply === undefined ? !changes : execution.mismatches.length > 0));
    for (const point of points) {
      const state = changes ? this.#store.at(point.rank) : point.previous?.state;
      if (isSame(state, point.state)) continue;
      point.state = state;
      this.#flow(point.next);
    }
  }

  /** Computes a track again from a point on, until it is as it was or depends on a task. */
  #flow(from: Point | undefined): void {
    for (let point = from; point !== undefined; point = point.next) {
      const { landmark, state } = point;
      if (landmark === undefined) {
        this.#invalidate(point.task as Task);
        return;
      }
      this.#pass(point, landmark);
      if (isSame(state, point.state)) return;
    }
  }

  #pass(point: Point, landmark: Landmark): void {
    const { state, cost } = pass(landmark, point.previous?.state);
    point.state = state;
    this.#charge(point, cost);
  }

  #charge(what: Point | Task, cost: number): void {
    this.cost += cost - what.cost;
    what.cost = cost;
    if (cost > 0 && what.position < 0) what.position = this.conflicts.push(what) - 1;
    if (cost > 0 || what.position < 0) return;
    const last = this.conflicts.pop() as Point | Task;
    if (last !== what) this.conflicts[what.position] = last;
    last.position = what.position;
    what.position = -1;
  }
}

function pointAt(
  rank: number,
  moment: number,
  landmark: Landmark | undefined,
  task: Task | undefined,
): Point {
  return {
    cost: 0,
    position: -1,
    rank,
    moment,
    landmark,
    task,
    state: undefined,
    previous: undefined,
    next: undefined,
  };
}

function taskAt(revision: number, moment: number, reply: Task["reply"]): Task {
  return { cost: 0, position: -1, revision, moment, reply, write: undefined, points: [] };
}

/** Inserts a point that changes nothing yet. */
function link(previous: Point, point: Point): Point {
  point.previous = previous;
  point.next = previous.next;
  point.state = previous.state;
  if (previous.next !== undefined) previous.next.previous = point;
  previous.next = point;
  return point;
}

function isSame(a: Version | undefined, b: Version | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return (
    a.modified === b.modified &&
    a.version === b.version &&
    a.created === b.created &&
    a.value === b.value &&
    a.lease === b.lease
  );
}
