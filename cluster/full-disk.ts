/**
 * A full disk must not cost a verdict, since a run is checked from memory. So a write that only records a run or a
 * campaign is left out if it does not fit. The loss is noted, and keeps the command from passing.
 */
import { statfsSync } from "node:fs";
import { unlessThrown } from "../core/attempt.ts";

/** A disk with less room counts as full, since a write that has failed may have given its blocks back. */
const LEAST_BYTES = 32 * 1_024;

let firstLoss: string | undefined;
let announce = (loss: string): void => process.emitWarning(loss);

/** Returns the result of `write`, or undefined if the disk is full. Any other error is thrown. */
export function unlessDiskFull<T>(write: () => T): T | undefined {
  try {
    return write();
  } catch (error) {
    return tolerateFullDisk(error);
  }
}

/** Like `unlessDiskFull`, but returns whether `write` has succeeded. */
export function fitsOnDisk(write: () => unknown): boolean {
  return unlessDiskFull(() => [write()]) !== undefined;
}

/** Notes the loss if a full disk has caused `error`, and otherwise throws `error`. */
export function tolerateFullDisk(error: unknown): undefined {
  for (let each = error; each instanceof Error; each = each.cause) {
    const { code = "", path = "the store" } = each as NodeJS.ErrnoException;
    // The folder of this file may be among the earlier losses.
    if (code === "ENOENT" && firstLoss !== undefined) return undefined;
    if (code !== "ENOSPC" && code !== "EDQUOT") continue;
    const problem = code === "ENOSPC" ? "the disk is full" : "the disk quota is used up";
    noteLostWrite(
      `${path}: not all results are stored, because ${problem}; free some space, or write to another disk (${code})`,
    );
    return undefined;
  }
  throw error;
}

/** `loss` is a sentence of `lostWrite`, which may come from another thread. */
export function noteLostWrite(loss: string): void {
  if (firstLoss === undefined) announce(loss);
  firstLoss ??= loss;
}

/** A sentence about the first write that did not fit, if there was one. */
export function lostWrite(): string | undefined {
  return firstLoss;
}

/** Forgets earlier losses, and sends the next one to `listener` instead of Node's warnings. */
export function reportLostWriteTo(listener: (loss: string) => void): void {
  firstLoss = undefined;
  announce = listener;
}

export function isDiskFull(directory: string): boolean {
  const disk = unlessThrown(() => statfsSync(directory));
  return disk !== undefined && disk.blocks > 0 && disk.bavail * disk.bsize < LEAST_BYTES;
}
