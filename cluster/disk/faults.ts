/** What is wrong with one disk, simulated or mounted, and how often that was felt. */

import type { LastingFault } from "../../core/cluster/lasting-faults.ts";
import type { DiskFault } from "../../core/cluster.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";

type Effect =
  | "slowed"
  | "spared"
  | "errors"
  | "full"
  | "syncErrors"
  | "liedSyncs"
  | "bitsFlipped"
  | "bytesTruncated"
  | "disksLost"
  | "lostPages"
  | "tornPages"
  | "lostNames";

/** The effects that count for each kind of fault. A lying sync shows in what the next power loss takes. */
const EFFECTS: { readonly [kind in DiskFault["kind"]]: readonly Effect[] } = {
  slow: ["slowed", "spared"],
  error: ["errors"],
  full: ["full"],
  "sync-error": ["syncErrors"],
  "lying-sync": ["liedSyncs", "lostPages", "tornPages", "lostNames"],
  "bit-flip": ["bitsFlipped"],
  truncate: ["bytesTruncated"],
  damage: ["bitsFlipped", "bytesTruncated"],
  repair: [],
  loss: ["disksLost"],
};

/** Returns `faults` without one equal fault for each of `ended`. A fault may have been sent through another process. */
export function without<Fault extends DiskFault>(
  faults: readonly Fault[],
  ended: readonly DiskFault[],
): Fault[] {
  const left = [...faults];
  for (const text of ended.map((fault) => JSON.stringify(fault))) {
    const at = left.findIndex((fault) => JSON.stringify(fault) === text);
    if (at >= 0) left.splice(at, 1);
  }
  return left;
}

/** Each question is asked by a request that would feel the answer, and counted if it does. */
export class DiskFaults {
  readonly #random: Random;
  #inForce: LastingFault[] = [];
  #effects = new Map<Effect, number>();
  /** Whether the disk has become full, and no write has taken its last bytes yet. */
  #hasLastBytes = false;

  constructor(random: Random) {
    this.#random = random;
  }

  get inForce(): boolean {
    return this.#inForce.length > 0;
  }

  /** Unlike the questions below, this is not counted. */
  get isLying(): boolean {
    return this.#inForce.some(({ kind }) => kind === "lying-sync");
  }

  /** This is not counted either. */
  get isSlow(): boolean {
    return this.#inForce.some(({ kind }) => kind === "slow");
  }

  add(fault: LastingFault): void {
    if (fault.kind === "full") this.#hasLastBytes = true;
    this.#inForce.push(fault);
  }

  /** Ends all faults. Returns what was hit since the last heal; the next heal still reports it. */
  end(): { readonly [effect: string]: number } {
    this.#inForce = [];
    return Object.fromEntries(this.#effects);
  }

  /** Ends `only` these faults, or all. Returns what faults of their kinds have hit since their last heal. */
  heal(only?: readonly DiskFault[]): { readonly [effect: string]: number } {
    const effects = this.effects(only);
    this.#inForce = only === undefined ? [] : without(this.#inForce, only);
    this.#effects = new Map([...this.#effects].filter(([effect]) => !(effect in effects)));
    return effects;
  }

  /** The result that `heal` would have now. */
  effects(only?: readonly DiskFault[]): { readonly [effect: string]: number } {
    const isOwn = (effect: Effect): boolean =>
      only?.some(({ kind }) => EFFECTS[kind].includes(effect)) ?? true;
    return Object.fromEntries([...this.#effects].filter(([effect]) => isOwn(effect)));
  }

  /**
   * How much longer a request takes that waits for the device. What only reaches the page cache does not wait. A request
   * that could have been delayed, and by chance was not, is counted as spared.
   */
  slowness(): Nanos {
    let latency = 0;
    for (const fault of this.#inForce) {
      if (fault.kind !== "slow") continue;
      if (fault.probability === undefined || this.#random.chance(fault.probability)) {
        latency += fault.latency;
        this.count("slowed", 1);
      } else if (fault.probability > 0) this.count("spared", 1);
    }
    return latency;
  }

  fails(): boolean {
    for (const fault of this.#inForce)
      if (fault.kind === "error" && this.#random.chance(fault.probability)) {
        this.count("errors", 1);
        return true;
      }
    return false;
  }

  isFull(): boolean {
    return this.#has("full", "full");
  }

  /** True for one write after the disk has become full. */
  cutsWrite(): boolean {
    const cuts = this.#hasLastBytes && this.isFull();
    this.#hasLastBytes = false;
    return cuts;
  }

  /** A sync fails, and what it was to write is taken for written. */
  syncFailsOnce(): boolean {
    const at = this.#inForce.findIndex((fault) => fault.kind === "sync-error");
    if (at < 0) return false;
    this.#inForce.splice(at, 1);
    this.count("syncErrors", 1);
    return true;
  }

  /** A sync reports success and does nothing. */
  lies(): boolean {
    return this.#has("lying-sync", "liedSyncs");
  }

  count(effect: Effect, times: number): void {
    if (times > 0) this.#effects.set(effect, (this.#effects.get(effect) ?? 0) + times);
  }

  #has(kind: LastingFault["kind"], effect: Effect): boolean {
    for (const fault of this.#inForce)
      if (fault.kind === kind) {
        this.count(effect, 1);
        return true;
      }
    return false;
  }
}

/** After these, a node may lack what it has synced, through no fault of its own. */
export const DESTRUCTIVE: readonly DiskFault["kind"][] = [
  "sync-error",
  "lying-sync",
  "bit-flip",
  "truncate",
  "damage",
];
