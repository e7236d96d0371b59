/**
 * Finds out whether a thread only waits for memory to change. If a round of its loop leaves all registers and all memory
 * as they were, then it does not matter how many rounds it has made. So although real time decides when the thread is
 * examined, it can be stopped in the same state in every run.
 */
import { createHash } from "node:crypto";
import { closeSync, openSync, readSync } from "node:fs";
import { PAGE } from "../kernel/abi.ts";
import type { Task } from "../kernel/machine.ts";
import { mappingsOf } from "../kernel/mappings.ts";

const MAX_ROUND_INSTRUCTIONS = 300;
/** In the last byte of an entry of `pagemap`. */
const PRESENT_OR_SWAPPED = 0xc0;

/** Runs one instruction, and returns the registers after it. Undefined if the thread cannot be stepped further. */
export type Step = () => string | undefined;

/**
 * Returns whether the thread is in such a loop, and then leaves it at the instruction that `turn` picks. Go cannot
 * preempt at every instruction, so each turn picks another.
 */
export function stopInCycle(task: Task, step: Step, turn: number): boolean {
  const first = step();
  if (first === undefined || stepTo(first, step) === undefined) return false;
  const memory = digestOfMemory(task);
  const states = stepTo(first, step);
  if (states === undefined || digestOfMemory(task) !== memory) return false;
  // Equal registers within a round may go with different memory.
  const distinct = states.filter((each) => states.indexOf(each) === states.lastIndexOf(each)).sort();
  const chosen = distinct[turn % distinct.length] as string;
  return stepTo(chosen, step) !== undefined;
}

/** The states until the thread next has this one. */
function stepTo(state: string, step: Step): string[] | undefined {
  const states: string[] = [];
  while (states.at(-1) !== state) {
    const next = states.length < MAX_ROUND_INSTRUCTIONS ? step() : undefined;
    if (next === undefined) return undefined;
    states.push(next);
  }
  return states;
}

/** Go maps far more than it touches, so only pages that exist are read. */
function digestOfMemory(task: Task): string {
  const [hash, page] = [createHash("sha1"), Buffer.alloc(PAGE)];
  const pagemap = openSync(`${task.proc}/pagemap`, "r");
  try {
    for (const { start, end } of mappingsOf(task).filter(({ isWritable }) => isWritable)) {
      const entries = Buffer.alloc((8 * (end - start)) / PAGE);
      readSync(pagemap, entries, 0, entries.length, (8 * start) / PAGE);
      for (let i = 0; 8 * i < entries.length; i++) {
        if (!(entries.readUInt8(8 * i + 7) & PRESENT_OR_SWAPPED)) continue;
        task.read(start + i * PAGE, page);
        hash.update(page);
      }
    }
  } finally {
    closeSync(pagemap);
  }
  return hash.digest("hex");
}
