/**
 * How long a node's calls take. One that polls without rest pays ever more for each, since its time would else cost
 * half a million stops a second. Polling repeats itself, so a call that is new since the last rest counts as work.
 * So does every write to a file, which learns nothing that a program could wait for.
 */
import { readFileSync, statSync } from "node:fs";
import type { Nanos } from "../../../../core/history/op.ts";
import { MICROSECOND, MILLISECOND } from "../../../../core/runtime/runtime.ts";
import { longAt } from "./abi.ts";
import { BY_DIRECTORY, BY_PATH } from "./disk/paths.ts";
import { Output } from "./files/devices.ts";
import { nameOf } from "./numbers.ts";
import type { Thread } from "./thread.ts";

export const CALL_COST: Nanos = 2 * MICROSECOND;
/** So many calls without work or rest are quick. Over as many again, their cost rises to a millisecond. */
const QUICK_CALLS = 50_000;
/** A new call makes up for so many others. A thread that polls beside one that works is thus slowed all the same. */
const WORTH = 100;
/** A loop may never repeat, as when it counts in a file. After so many calls without a rest, nothing is work. */
const LONGEST_WORK = 2_000_000;

export class Pace {
  #sinceRest = 0;
  /** The calls that no work has made up for. */
  #idle = 0;
  readonly #seen = new Set<string>();

  /** Whether so many more calls will take the least time, unexamined. */
  isQuickFor(calls: number): boolean {
    return this.#idle + calls < QUICK_CALLS / 2;
  }

  /** No thread can run. */
  rest(): void {
    this.#sinceRest = this.#idle = 0;
    if (this.#seen.size > 0) this.#seen.clear();
  }

  /** Before a call is handled. Most nodes rest long before this looks at any. */
  examine(thread: Thread): void {
    if (this.#idle < QUICK_CALLS / 2 || this.#sinceRest > LONGEST_WORK) return;
    const known = this.#seen.size;
    if (writesFile(thread) || this.#seen.add(identityOf(thread)).size > known) this.#idle -= WORTH;
  }

  /** Returns the time that a completed call takes. */
  charge(): Nanos {
    this.#sinceRest++;
    this.#idle = Math.min(this.#idle + 1, 2 * QUICK_CALLS);
    return Math.min(MILLISECOND, CALL_COST + 20 * Math.max(0, this.#idle - QUICK_CALLS));
  }
}

function writesFile(thread: Thread): boolean {
  const { task, process } = thread;
  const fd = task.argument(0) | 0;
  if (!/^p?write/.test(nameOf(task.number)) || thread.file(fd) !== undefined || !process.has(fd))
    return false;
  return statSync(`${task.proc}/fd/${fd}`, { throwIfNoEntry: false })?.isFile() === true;
}

/** Only the first argument is sure to be one. The other registers may hold anything, such as the count of a loop. */
function identityOf(thread: Thread): string {
  const name = nameOf(thread.task.number);
  return `${name} ${BY_PATH.test(name) ? pathIn(thread, 0) : `${thread.task.argument(0)} ${subjectOf(thread, name)}`}`;
}

/** The path that a call looks up, its place in a file, or the first bytes that it sends. */
function subjectOf(thread: Thread, name: string): string | number {
  const { task, process } = thread;
  if (BY_DIRECTORY.test(name)) return pathIn(thread, 1);
  if (!/^(?:readv?|writev?|sendto)$/.test(name)) return "";
  const fd = task.argument(0) | 0;
  const file = thread.file(fd);
  if (file === undefined)
    return process.has(fd) ? (readFileSync(`${task.proc}/fdinfo/${fd}`, "utf8").split("\n")[0] ?? "") : "";
  if (name.startsWith("read") || file instanceof Output) return "";
  const span = name === "writev" ? bytesAt(thread, task.argument(1), 16) : undefined;
  const [address, length] = span ? [longAt(span, 0), longAt(span, 8)] : [task.argument(1), task.argument(2)];
  return bytesAt(thread, address, Math.min(length >>> 0, 256)).toString("latin1");
}

function pathIn(thread: Thread, position: number): string {
  return bytesAt(thread, thread.task.argument(position), 512).toString("latin1").split("\0", 1)[0] as string;
}

/** Zeros stand for what cannot be read. */
function bytesAt({ task }: Thread, address: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  task.read(address, bytes);
  return bytes;
}
