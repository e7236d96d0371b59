/**
 * A replica that has just started is right. A restart also repairs a replica, and the writes of the probes may repair its
 * copy. So the old replicas are first compared with each other, and one is replaced before the probes only if they differ.
 */
import type { Comparison, StaleRead } from "../../../checkers/end-state/checkers.ts";
import type { ComparableReads } from "../../../checkers/end-state/reads.ts";
import { isSame, leavesOf } from "../../../checkers/serial/values.ts";
import type { Call, Nanos, NodeId } from "../../../core/history/op.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import type { ListedOperation } from "../../../core/workload.ts";
import { distinct, drawnReads } from "./control.ts";
import { acrossReplicas, acrossTime, type Observer, pairOf, type Reading } from "./observer.ts";

/** How many of the latest calls of each read are repeated. */
const REPEATED = 10;

/** The last reading, and the fields that were wrong in every one, each as "CALL FIELD". */
export interface Disagreement {
  readonly reading: Reading;
  readonly lasting: Set<string>;
}

/** A reading in which some fields may be behind. */
export interface Lag {
  readonly reading: Reading;
  /** Whether it was made at the end of the patience. */
  readonly hasWaited: boolean;
  /** Whether the replicas were seen to follow a write. */
  readonly hasFollowed?: boolean;
  /** It takes "CALL FIELD", with the position of the call. */
  isSuspect(field: string): boolean;
}

/** The reads of a `Lag` that have changed. */
export interface CatchUp {
  readonly changed: readonly StaleRead[];
  /** The last reading. */
  readonly reading: Reading;
  /** Those whose new result another replica had returned all along, so that no late write can have made it. */
  readonly confirmed: readonly StaleRead[];
}

/** How long replicas that agree are given to follow a write while a minority is broken, and to change once it is back. */
const GLANCE = { before: SECOND, after: 4 * SECOND };

export class ReplicaComparison {
  readonly #observer: Observer;
  readonly #reads: ComparableReads;
  readonly #patience: Nanos;
  readonly #calls: readonly Call[];
  /** When the old replicas were last read. */
  #seenAfter: Nanos = 0;
  /** The fields that differed between old replicas, and between new ones too. */
  readonly unsettled = new Set<string>();

  constructor(
    observer: Observer,
    reads: ComparableReads,
    operations: readonly ListedOperation[],
    patience: Nanos,
  ) {
    this.#observer = observer;
    this.#reads = reads;
    this.#patience = patience;
    const earlier = operations.flatMap(({ f, isRead }) => {
      const calls = isRead
        ? observer.scene.history.byFunction(f).map(({ input }) => ({ f, value: input }))
        : [];
      return distinct(calls).slice(-REPEATED);
    });
    this.#calls = distinct([...drawnReads(operations), ...earlier]).filter(
      ({ f }) => reads.shown(f, null) !== undefined,
    );
  }

  /** Undefined if the replicas come to agree. */
  async disagreement(): Promise<Disagreement | undefined> {
    if (this.#observer.scene.nodes.length === 1) return undefined;
    const settled = await this.#settle(acrossReplicas);
    return settled.lasting.size === 0 ? undefined : settled;
  }

  /** Undefined if the replicas come to agree. */
  async amongOld(): Promise<Comparison<StaleRead> | undefined> {
    const found = await this.disagreement();
    return found && this.decide(found);
  }

  /**
   * What may be behind. Replicas that agree may all be, but only time tells, so they get the whole patience only after a
   * reading from `before` the last write. A field that has followed that write is not behind.
   */
  async lag(before: Reading | undefined): Promise<Lag | undefined> {
    if (this.#calls.length === 0) return undefined;
    const found = await this.disagreement();
    if (found)
      return { reading: found.reading, hasWaited: true, isSuspect: (field) => found.lasting.has(field) };
    if (before !== undefined) {
      const { old, moving } = await this.#rest();
      const followed = this.#wrongIn(old, (one) =>
        acrossTime(
          before.filter(({ call }) => isSame(call, one[0]?.call)),
          one,
        ),
      );
      const isSuspect = (field: string): boolean => !moving.has(field) && !followed.has(field);
      return { reading: old, hasWaited: true, hasFollowed: followed.size > 0, isSuspect };
    }
    await this.#observer.sleep(GLANCE.before);
    return { reading: await this.#observer.read(this.#calls), hasWaited: false, isSuspect: () => true };
  }

  /**
   * The reads of a `lag` that have changed since, without any new write, and on which all replicas now agree. A member that
   * comes back may cause an election, and cost leases for a moment, so after a full wait only a lasting change counts.
   */
  async caughtUp({ reading: old, hasWaited, isSuspect }: Lag): Promise<CatchUp> {
    let reading: Reading = [];
    let behind: string[] | undefined;
    for (const pause of hasWaited ? [this.#patience / 4, this.#patience / 4] : [GLANCE.after]) {
      await this.#observer.sleep(pause);
      reading = await this.#observer.read(old.map(({ call }) => call));
      const changed = this.#wrongIn(reading, (one, i) => acrossTime(old.slice(i, i + 1), one));
      const differing = this.#wrongIn(reading, acrossReplicas);
      behind = (behind ?? [...changed]).filter(
        (each) => changed.has(each) && isSuspect(each) && !differing.has(each),
      );
    }
    const isKept = (each: string): boolean => {
      const i = Number.parseInt(each, 10);
      const pairs = acrossTime(old.slice(i, i + 1), reading.slice(i, i + 1));
      return pairs.some((pair) => !this.#reads.wrongFields(pair).includes(fieldOf(each)));
    };
    return {
      reading,
      changed: this.#stale(old, reading, new Set(behind)),
      confirmed: this.#stale(old, reading, new Set(behind?.filter(isKept))),
    };
  }

  /** Undefined if no new replica became ready. */
  async withNew(first = this.#observer.scene.nodes[0] as NodeId): Promise<Comparison<StaleRead> | undefined> {
    const observer = this.#observer;
    const { nodes } = observer.scene;
    if (this.#calls.length === 0) return undefined;
    if (nodes.length === 1) return this.#alone(first);
    // Until they agree, the first replica may be the only stale one.
    const amongOld = await this.amongOld();
    if (amongOld !== undefined || !(await observer.renew(first))) return amongOld;
    const { reading, lasting } = await this.#settle(acrossReplicas);
    if (lasting.size > 0) return this.decide({ reading, lasting });
    return this.#comparison(
      acrossReplicas(reading.filter(({ results }) => results[nodes.indexOf(first)] !== undefined)).length / 2,
      [],
    );
  }

  async #alone(node: NodeId): Promise<Comparison<StaleRead> | undefined> {
    const observer = this.#observer;
    const { old, moving } = await this.#rest();
    this.#seenAfter = observer.now();
    if (!(await observer.renew(node))) return undefined;
    const { reading, lasting } = await this.#settle((one, i) => acrossTime(old.slice(i, i + 1), one));
    for (const each of moving) lasting.delete(each);
    return this.#comparison(acrossTime(old, reading).length, this.#stale(old, reading, lasting));
  }

  /** Nothing tells when a single replica has caught up, so it gets all the time. `moving` changed in the second half. */
  async #rest(): Promise<{ readonly old: Reading; readonly moving: Set<string> }> {
    const observer = this.#observer;
    // A cache may refresh itself only when it is read.
    await observer.read(this.#calls);
    await observer.sleep(this.#patience / 2);
    const earlier = await observer.read(this.#calls);
    await observer.sleep(this.#patience / 2);
    const old = await observer.read(this.#calls);
    return { old, moving: this.#wrongIn(old, (one, i) => acrossTime(earlier.slice(i, i + 1), one)) };
  }

  /** Replaces all replicas. Where the new ones agree, they tell which of the old ones was wrong. */
  async decide(
    { reading: old, lasting: suspects }: Disagreement,
    seenAfter = this.#observer.now(),
  ): Promise<Comparison<StaleRead> | undefined> {
    const observer = this.#observer;
    this.#seenAfter = seenAfter;
    for (const node of observer.scene.nodes) if (!(await observer.renew(node))) return undefined;
    const { reading } = await this.#settle(acrossReplicas);
    for (const each of this.#wrongIn(reading, acrossReplicas))
      if (suspects.delete(each)) this.unsettled.add(fieldOf(each));
    return this.#comparison(acrossTime(old, reading).length, this.#stale(old, reading, suspects));
  }

  #comparison(compared: number, wrong: readonly StaleRead[]): Comparison<StaleRead> {
    return { compared, seenAfter: this.#seenAfter, waited: this.#patience, wrong };
  }

  /** Reads until nothing has been wrong in every reading, or the patience has ended. */
  async #settle(pairsOf: PairsOf): Promise<Disagreement> {
    let reading: Reading = [];
    let lasting: string[] | undefined;
    await this.#observer.until(this.#patience, async () => {
      reading = await this.#observer.read(this.#calls);
      const wrong = this.#wrongIn(reading, pairsOf);
      lasting = (lasting ?? [...wrong]).filter((each) => wrong.has(each));
      return lasting.length === 0;
    });
    return { reading, lasting: new Set(this.#observer.scene.isOver() ? [] : lasting) };
  }

  /** Each as "CALL FIELD", with the position of the call. */
  #wrongIn(reading: Reading, pairsOf: PairsOf): Set<string> {
    return new Set(
      reading.flatMap((each, i) =>
        pairsOf([each], i).flatMap((pair) => this.#reads.wrongFields(pair).map((field) => `${i} ${field}`)),
      ),
    );
  }

  /** One for each read and replica. */
  #stale(old: Reading, renewed: Reading, suspects: ReadonlySet<string>): StaleRead[] {
    const found = new Map<string, StaleRead>();
    for (const [i, { call, results, times }] of old.entries())
      for (const [n, node] of this.#observer.scene.nodes.entries())
        for (const pair of pairOf(call, results[n], renewed[i]?.results[n])) {
          const [f, ...both] = pair;
          const field = this.#reads.wrongFields(pair).find((each) => suspects.has(`${i} ${each}`));
          const [actual = null, expected = null] = both.map((result) => this.#reads.shown(f, result));
          if (field === undefined) continue;
          const isMasked = leavesOf(both).length > leavesOf([actual, expected]).length;
          const read = { f, input: call.value, node, field, actual, expected, ended: Number(times[n]) };
          found.set(`${node} ${f}`, isMasked ? { ...read, isMasked } : read);
        }
    return [...found.values()];
  }
}

/** The field in "CALL FIELD". */
function fieldOf(each: string): string {
  return each.slice(each.indexOf(" ") + 1);
}

/** The results to compare of one call, which is at `position` among all. */
type PairsOf = (one: Reading, position: number) => ReturnType<typeof acrossReplicas>;
