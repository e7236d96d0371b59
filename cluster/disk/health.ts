/**
 * When the faults of a node's disk explain an exit of its program: while requests may fail, after the same process has
 * got an error, and while damage is on the disk. A slow or lying disk explains no exit. This file also says what the
 * faults of disks leave out of a verdict.
 */
import type { DiskFault } from "../../core/cluster.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import type { Omission } from "../../core/scope.ts";
import { without } from "./faults.ts";

/** Of one incarnation. A heal takes it back unless the incarnation has got an error, which it may act on much later. */
export interface DiskExcuse {
  readonly isValid: boolean;
}

const FAILING: readonly DiskFault["kind"][] = ["error", "full", "sync-error"];

export class DiskHealth {
  #failing: DiskFault[] = [];
  /** The damages that no repair has undone. */
  #damages = 0;
  #excuse = { isValid: false, isFinal: false };
  /** The last words of the first exit that was excused. */
  #excusedExit: string | undefined;
  /** Whether a slow disk has delayed a sync, and whether it has spared one by chance. */
  readonly syncs = { wasDelayed: false, wasSpared: false };

  get isDamaged(): boolean {
    return this.#damages > 0;
  }

  /** The node starts. */
  begin(): DiskExcuse {
    this.#excuse = { isValid: this.isDamaged || this.#failing.length > 0, isFinal: this.isDamaged };
    return this.#excuse;
  }

  /** Call this before a fault takes effect, since a real node may exit before the injection has completed. */
  injecting(fault: DiskFault): void {
    if (!FAILING.includes(fault.kind)) return;
    this.#failing.push(fault);
    this.#excuse.isValid = true;
  }

  /** `evidence` is what the disk has answered. */
  injected({ kind }: DiskFault, evidence: Json, isRunning: boolean): void {
    const hits = Number(typeof evidence === "number" ? evidence : (fields(evidence).hits ?? 0));
    if (kind === "repair") this.#damages = Math.max(0, this.#damages - hits);
    // A truncation may cut off preallocated zeros, which are no hits.
    if (kind !== "loss" && kind !== "truncate" && !(hits > 0 && (kind === "damage" || kind === "bit-flip")))
      return;
    this.#damages++;
    if (isRunning) Object.assign(this.#excuse, { isValid: true, isFinal: true });
  }

  /** `only` these faults, or all, have ended with these effects. */
  healed(
    { errors, full, syncErrors, slowed, spared }: { readonly [effect: string]: number },
    only?: readonly DiskFault[],
  ): void {
    if (slowed) this.syncs.wasDelayed = true;
    if (spared) this.syncs.wasSpared = true;
    const excuse = this.#excuse;
    if (this.#failing.length > 0 && (errors || full || syncErrors)) excuse.isFinal = true;
    this.#failing = only === undefined ? [] : without(this.#failing, only);
    if (this.#failing.length === 0 && !excuse.isFinal) excuse.isValid = false;
  }

  /** The node gets other files, so no damage is left. */
  renew(): void {
    this.#damages = 0;
  }

  /** The node has ended by itself, with these last words, and has no other reason to. */
  exited(words: string): void {
    if (!this.#excuse.isValid) return;
    this.#excuse.isFinal = true;
    this.#excusedExit ??= words;
  }

  /** Names the exits that were not reported as crashes. */
  omissions(node: NodeId): Omission[] {
    const detail = this.#excusedExit;
    const why = "a fault of the disk may have caused it, so it does not count as a crash";
    return detail === undefined ? [] : [{ what: `the exit of ${node}`, why, ...(detail && { detail }) }];
  }
}

/** Says so if `disk-slow` has spared every sync on these disks, which are all those of a run. */
export function undelayedSyncs(disks: readonly DiskHealth[]): Omission[] {
  if (disks.some(({ syncs }) => syncs.wasDelayed) || !disks.some(({ syncs }) => syncs.wasSpared)) return [];
  const why = "disk-slow was in force, but by chance delayed no sync";
  const remedy = "Raise its probability, or make more or longer runs.";
  return [{ what: "a slow sync", why, remedy, ofFault: "disk-slow" }];
}
