/**
 * Searches for an order of the registers' versions in which the transactions are serializable, or have snapshot isolation.
 * That problem is NP-complete (Papadimitriou, JACM 1979), but the order of completion is nearly right for real histories.
 *
 * The search runs the transactions in that order, each after those that it has to wait for. A write waits for all readers
 * of the version that it replaces. If transactions wait for each other in a cycle, one of those writes must instead come
 * before that version. The search assumes each of these alternatives in turn. When all have failed, it returns to the
 * latest assumption that took part in the failures (Prosser's conflict-directed backjumping, 1993).
 */
import type { Budget } from "../../core/checker.ts";
import { listIn } from "../../core/history/group.ts";
import type { Level } from "./dependencies.ts";
import { completedInOrder } from "./order.ts";
import type { Registers } from "./registers.ts";
import { NONE, OK } from "./table.ts";

export interface Demands {
  /** If true, a transaction reads when it begins and writes when it commits, and writers of one key do not overlap. */
  readonly snapshots: boolean;
  /** With 1, the order of each process counts. With 2, real time counts. */
  readonly level: Level;
  /** Whether it counts that a range has not found a key. */
  readonly ranges: boolean;
}

export type Found =
  | { readonly kind: "ordered" | "exhausted" }
  | { readonly kind: "refuted"; readonly transactions: readonly number[] };

/** A *point* is the beginning or the commit of a transaction. Without snapshots, both are one point. */
interface Wait {
  readonly point: number;
  /** Set if the wait is needed only because this transaction has written a key before the waiting one. */
  readonly rival: number;
  /** Set if the wait is an assumption, which has this position in the list of conflicts. */
  readonly assumption: number;
}

/** A cycle of waits, and what has been tried to break it. */
interface Conflict {
  /** The pairs of transactions whose order has yet to be reversed. */
  readonly alternatives: (readonly [earlier: number, later: number])[];
  /** The point that has to wait under the current alternative. */
  delayed: number;
  /** The assumptions and the transactions that took part in the cycle, or in the failure of an alternative. */
  readonly causes: Set<number>;
  readonly transactions: Set<number>;
}

/** Each value must have one writer, and each read must show the last write of a transaction that did not fail, or nothing. */
export function searchVersions(registers: Registers, demands: Demands, budget: Budget): Found {
  return new VersionSearch(registers, demands).run(budget);
}

class VersionSearch {
  readonly #registers: Registers;
  readonly #demands: Demands;
  /** A point, shifted right by this many bits, is its transaction. */
  readonly #shift: number;
  readonly #byCompletion: Int32Array;
  /** For each transaction: the committed one before it in its process, and its position in `#byCompletion`. */
  readonly #previous: Int32Array;
  readonly #rank: Int32Array;
  /** For each access that counts as a read: its transaction, and the read of the same version before it. */
  readonly #reader: Int32Array;
  readonly #earlierRead: Int32Array;
  /** For each version: its last read, how many of its reads are still to come, and the version that it has replaced. */
  readonly #lastRead: Int32Array;
  readonly #unread: Int32Array;
  readonly #replaced: Int32Array;
  /** For each key: its current version, and the writer that has begun but not committed. */
  readonly #current: Int32Array;
  readonly #holder: Int32Array;
  /** The points that have been placed, and for each point its position among them. */
  readonly #order: number[] = [];
  readonly #position: Int32Array;
  readonly #conflicts: Conflict[] = [];
  readonly #assumed = new Map<number, Wait[]>();
  /** The transactions before this position in `#byCompletion` have committed. */
  #done = 0;

  constructor(registers: Registers, demands: Demands) {
    const { table, external, read, initial } = registers;
    const none = (length: number): Int32Array => new Int32Array(length).fill(NONE);
    this.#registers = registers;
    this.#demands = demands;
    this.#shift = Number(demands.snapshots);
    this.#byCompletion = completedInOrder(table);
    this.#previous = none(table.size);
    this.#rank = new Int32Array(table.size).fill(table.size);
    this.#reader = none(table.key.length);
    this.#earlierRead = new Int32Array(table.key.length);
    this.#lastRead = none(table.valueCount);
    this.#unread = new Int32Array(table.valueCount);
    this.#replaced = new Int32Array(table.valueCount);
    this.#current = initial.slice();
    this.#holder = none(table.keys.length);
    this.#position = none(table.size << this.#shift);
    for (let i = 0; i < this.#byCompletion.length; i++) this.#rank[this.#byCompletion[i] as number] = i;
    const latest = new Map<number, number>();
    for (let t = 0; t < table.size; t++) {
      if (demands.level === 1) this.#previous[t] = latest.get(table.process[t] as number) ?? NONE;
      if (table.outcome[t] !== OK) continue;
      if (demands.level === 1) latest.set(table.process[t] as number, t);
      for (let at = table.first[t] as number; at < (table.first[t + 1] as number); at++) {
        if (external[at] === 0 || (!demands.ranges && table.predicate?.[at] === 1)) continue;
        const v = read[at] as number;
        this.#reader[at] = t;
        this.#earlierRead[at] = this.#lastRead[v] as number;
        this.#lastRead[v] = at;
        this.#unread[v] = (this.#unread[v] as number) + 1;
      }
    }
  }

  /** A transaction of unknown outcome is placed only if a reader waits for it. */
  run(budget: Budget): Found {
    /** Each point of this path waits for the next. */
    const path: Wait[] = [];
    const isOnPath = new Uint8Array(this.#position.length);
    while (this.#done < this.#byCompletion.length) {
      const first = this.#commit(this.#byCompletion[this.#done] as number);
      if (this.#isPlaced(first)) {
        this.#done++;
        continue;
      }
      if (!budget.spend()) return { kind: "exhausted" };
      const point = path.at(-1)?.point ?? first;
      const wait = this.#waitOf(point);
      if (wait === undefined) {
        this.#place(point);
        isOnPath[point] = 0;
        path.pop();
      } else if (wait.point !== first && isOnPath[wait.point] === 0) {
        isOnPath[wait.point] = 1;
        path.push(wait);
      } else {
        const start = path.findLastIndex((each) => each.point === wait.point) + 1;
        const transactions = this.#resolve([...path.slice(start), wait]);
        if (transactions !== undefined) return { kind: "refuted", transactions };
        for (const each of path.splice(0)) isOnPath[each.point] = 0;
      }
    }
    return { kind: "ordered" };
  }

  #begin(t: number): number {
    return t << this.#shift;
  }

  #commit(t: number): number {
    return (t << this.#shift) + this.#shift;
  }

  #isPlaced(point: number): boolean {
    return this.#position[point] !== NONE;
  }

  #waitOf(point: number): Wait | undefined {
    const t = point >> this.#shift;
    if (point === this.#begin(t))
      return this.#waitToBegin(t) ?? (this.#shift ? undefined : this.#waitToCommit(t));
    return this.#isPlaced(this.#begin(t)) ? this.#waitToCommit(t) : waitFor(this.#begin(t));
  }

  #waitToBegin(t: number): Wait | undefined {
    const { table, read } = this.#registers;
    const first = this.#byCompletion[this.#done] as number;
    const before = this.#precedes(first, t) ? first : (this.#previous[t] as number);
    if (before !== NONE && !this.#isPlaced(this.#commit(before))) return waitFor(this.#commit(before));
    const [from, to] = [table.first[t] as number, table.first[t + 1] as number];
    for (let at = from; at < to; at++) {
      const writer =
        this.#reader[at] === NONE ? NONE : (table.writerTransaction[read[at] as number] as number);
      if (writer !== NONE && !this.#isPlaced(this.#commit(writer))) return waitFor(this.#commit(writer));
    }
    const assumed = this.#assumed.get(this.#begin(t))?.find(({ point }) => !this.#isPlaced(point));
    if (assumed !== undefined || !this.#demands.snapshots) return assumed;
    for (let at = from; at < to; at++) {
      const holder = table.writes[at] === 1 ? (this.#holder[table.key[at] as number] as number) : NONE;
      if (holder !== NONE) return waitFor(this.#commit(holder), holder);
    }
    return undefined;
  }

  #waitToCommit(t: number): Wait | undefined {
    const { table } = this.#registers;
    for (let at = table.first[t] as number; at < (table.first[t + 1] as number); at++) {
      const v = table.writes[at] === 1 ? (this.#current[table.key[at] as number] as number) : NONE;
      if (v === NONE) continue;
      let left = this.#unread[v] as number;
      for (let read = this.#lastRead[v] as number; left > 0; read = this.#earlierRead[read] as number) {
        const reader = this.#reader[read] as number;
        if (this.#isPlaced(this.#begin(reader))) continue;
        if (reader !== t) return waitFor(this.#begin(reader), table.writerTransaction[v]);
        left--;
      }
    }
    return undefined;
  }

  #precedes(earlier: number, later: number): boolean {
    const { outcome, completed, invoked } = this.#registers.table;
    return (
      this.#demands.level === 2 &&
      outcome[earlier] === OK &&
      (completed[earlier] as number) < (invoked[later] as number)
    );
  }

  #place(point: number): void {
    this.#position[point] = this.#order.push(point) - 1;
    this.#change(point, true);
  }

  /** Takes back a point, if it has been placed, and all points after it. */
  #rewind(point: number): void {
    while (this.#isPlaced(point)) {
      const last = this.#order.pop() as number;
      this.#position[last] = NONE;
      this.#change(last, false);
      this.#done = Math.min(this.#done, this.#rank[last >> this.#shift] as number);
    }
  }

  /** Applies the reads and writes of a point, or takes them back. */
  #change(point: number, isForward: boolean): void {
    const { table, read, intermediate } = this.#registers;
    const t = point >> this.#shift;
    const [begins, commits] = [point === this.#begin(t), point === this.#commit(t)];
    for (let at = table.first[t] as number; at < (table.first[t + 1] as number); at++) {
      if (begins && this.#reader[at] !== NONE) {
        const v = read[at] as number;
        this.#unread[v] = (this.#unread[v] as number) + (isForward ? -1 : 1);
      }
      const [k, v] = [table.key[at] as number, table.value[at] as number];
      if (table.writes[at] === 0 || intermediate[v] === 1) continue;
      this.#holder[k] = begins === isForward ? t : NONE;
      if (!commits) continue;
      if (isForward) this.#replaced[v] = this.#current[k] as number;
      this.#current[k] = isForward ? v : (this.#replaced[v] as number);
    }
  }

  /** Makes the next assumption after a cycle of waits. If there is none left, it returns the transactions to blame. */
  #resolve(cycle: readonly Wait[]): number[] | undefined {
    const conflicts = this.#conflicts;
    let conflict = this.#conflictOf(cycle);
    while (conflict.alternatives.length === 0) {
      const { causes, transactions } = conflict;
      if (causes.size === 0) return [...transactions].sort((a, b) => a - b);
      const latest = [...causes].reduce((a, b) => Math.max(a, b));
      while (conflicts.length > latest) {
        conflict = conflicts.pop() as Conflict;
        this.#assumed.get(conflict.delayed)?.pop();
      }
      for (const cause of causes) if (cause !== latest) conflict.causes.add(cause);
      for (const t of transactions) conflict.transactions.add(t);
    }
    const [earlier, later] = conflict.alternatives.pop() as [number, number];
    conflict.delayed = this.#begin(later);
    const wait = { point: this.#commit(earlier), rival: NONE, assumption: conflicts.push(conflict) - 1 };
    listIn(this.#assumed, conflict.delayed).push(wait);
    this.#rewind(conflict.delayed);
    return undefined;
  }

  #conflictOf(cycle: readonly Wait[]): Conflict {
    const conflict: Conflict = {
      alternatives: [],
      delayed: NONE,
      causes: new Set(),
      transactions: new Set(),
    };
    for (const [i, { rival, assumption }] of cycle.entries()) {
      const waiting = (cycle.at(i - 1) as Wait).point >> this.#shift;
      conflict.transactions.add(waiting);
      if (assumption !== NONE) conflict.causes.add(assumption);
      if (rival === NONE) continue;
      conflict.transactions.add(rival);
      if (!this.#precedes(rival, waiting)) conflict.alternatives.push([waiting, rival]);
    }
    // The rival that was placed last is tried first, since the least has to be taken back for it.
    const placedAt = (t: number): number => this.#position[this.#begin(t)] as number;
    conflict.alternatives.sort(([, a], [, b]) => placedAt(a) - placedAt(b));
    return conflict;
  }
}

function waitFor(point: number, rival = NONE): Wait {
  return { point, rival, assumption: NONE };
}
