/**
 * Chooses the scripts in which one node falls behind and then has to recover. The long scripts come first, and measure the
 * store's thresholds. Once those are known, further scripts take their numbers of writes from them.
 */
import type { Random } from "../../../../../core/runtime/random.ts";
import type { Pending } from "../cases.ts";
import type { Reached } from "./reached.ts";
import { type Absence, longScript, recoveryScript } from "./script.ts";
import { type Allowance, CHEAP_WRITES, type Side, strandedWrites, writesOn } from "./sizes.ts";
import type { Knowledge } from "./sketch.ts";

type Script = Pick<Pending, "event" | "steps" | "learn">;

/** An absence without its numbers. */
interface Shape extends Pick<Absence, "changesMembers" | "outlastsTimeouts"> {
  /** How many writes the node misses, compared with the lag at which it needs a snapshot. Otherwise it misses only one. */
  readonly missed?: Side | undefined;
  /** How many writes it gets as a leader that is cut off, compared with those that it misses. Otherwise it is a follower. */
  readonly stranded?: Side | undefined;
}

/** The writes of the long scripts. Each is a little above some usual thresholds of snapshots. */
const LONG_WRITES = [70, 270, 1_100, 4_200];
/** A search without an end makes a long script once its other scripts have had so many times as many operations. */
const OPERATIONS_PER_LONG_WRITE = 6;
/**
 * The recoveries that every store gets. A former leader has to undo writes or a change of members, either as it installs a
 * snapshot or in a log that has been compacted. Those at the threshold narrow it down, which makes later scripts cheaper.
 */
const LISTED: readonly Shape[] = [
  { missed: "above", stranded: "above", outlastsTimeouts: true },
  { stranded: "below", changesMembers: true },
  { missed: "above" },
  { missed: "at", stranded: "above" },
  { missed: "above", stranded: "below", changesMembers: true },
  { missed: "at", stranded: "at" },
  { stranded: "above" },
];
/** The share of the recoveries among the drawn scripts: while some listed ones are left, and afterwards. */
const SHARE = { listed: 0.5, drawn: 0.08 };

export class Recoveries {
  readonly #reached: Reached;
  readonly #allowance: Allowance;
  readonly #listed = [...LISTED];
  /** Undefined while a long script is under way, and after the last one. */
  #longWrites = LONG_WRITES[0];

  constructor(reached: Reached, allowance: Allowance) {
    this.#reached = reached;
    this.#allowance = allowance;
  }

  /** The next long script, if a threshold is unknown. Unless it `isUrgent`, it waits until the search can afford it. */
  long(store: Knowledge, random: Random, isUrgent: boolean): Script | undefined {
    const writes = this.#longWrites;
    if (writes === undefined) return undefined;
    // If requests for snapshots already lead to every recovery, only the store's own snapshots are left to find.
    const patience = store.faults.includes("snapshot") && store.lagForSnapshot !== undefined ? 3 : 1;
    if (!isUrgent && writes * OPERATIONS_PER_LONG_WRITE * patience > this.#allowance.operations)
      return undefined;
    this.#longWrites = undefined;
    const steps = longScript(store, writes, random);
    const learn: Script["learn"] = (result) => {
      const reached = this.#reached;
      reached.measure(steps, result);
      reached.measureLag(steps, result);
      if (reached.writesPerSnapshot === undefined || (canFallBehind(store) && !reached.lagForSnapshot))
        this.#longWrites = LONG_WRITES.find((more) => more > writes);
    };
    return { event: "long", steps, learn };
  }

  /** Now and then a recovery, once a snapshot has been seen. */
  next(store: Knowledge, random: Random): Script | undefined {
    const lag = store.lagForSnapshot ?? guessedLag(store);
    if (lag === undefined || !canFallBehind(store)) return undefined;
    const listed = this.#listed.find((shape) => isPossible(shape, store));
    if (!random.chance(listed ? SHARE.listed : SHARE.drawn)) return undefined;
    const { missed: side, stranded, ...circumstances } = listed ?? drawShape(store, random);
    const missed = side === undefined ? 0 : writesOn(side, lag);
    const isAged = side === undefined || (!listed && lag.above <= CHEAP_WRITES && random.chance(0.5));
    const absence: Absence = {
      earlier: isAged ? lag.above : 0,
      missed,
      stranded: stranded && strandedWrites(stranded, missed),
      ...circumstances,
    };
    const steps = recoveryScript(store, absence, random);
    if (!this.#allowance.allows(steps)) return undefined;
    if (listed) this.#listed.splice(this.#listed.indexOf(listed), 1);
    const learn: Script["learn"] = (result) => this.#reached.measureLag(steps, result);
    // A follower may get entries that have waited in its connection, which says nothing about the threshold.
    const measures = missed > 0 && (stranded !== undefined || !(store.hasLeader && store.isSymmetric));
    return { event: "recovery", steps, ...(measures && { learn }) };
  }
}

function canFallBehind({ hasEnding, failsOver }: Knowledge): boolean {
  return hasEnding && failsOver;
}

/** A store mostly keeps the entries since its last snapshot but one. */
function guessedLag({ writesPerSnapshot: writes }: Knowledge): Knowledge["lagForSnapshot"] {
  return writes === undefined ? undefined : { below: writes, above: Math.ceil(2.1 * writes) };
}

function isPossible({ stranded, changesMembers }: Shape, { hasLeader, faults }: Knowledge): boolean {
  return (stranded === undefined || hasLeader) && (!changesMembers || faults.includes("membership"));
}

function drawShape(store: Knowledge, random: Random): Shape {
  const missed = random.pick([undefined, "below", "at", "at", "above", "above"] as const);
  const stranded = store.hasLeader ? random.pick([undefined, "below", "at", "above"] as const) : undefined;
  const plain = { missed, stranded, outlastsTimeouts: random.fork("timeouts").chance(0.3) };
  const shape = { ...plain, changesMembers: stranded !== undefined && random.chance(0.3) };
  return isPossible(shape, store) ? shape : plain;
}
