/** Tells which programs of a node have read their moved clock, and which have worked without doing so. */
import { basename } from "node:path";
import { targetOf } from "../../files.ts";
import { activityOf } from "../../proc.ts";
import { openPortsOf } from "../nodes/listeners.ts";
import type { ProcessClock } from "./vdso.ts";

/** A process whose `activityOf` has grown by less than this may have been too idle to read a clock. */
const LEAST_ACTIVITY = 20;

interface Patched {
  readonly clock: ProcessClock;
  /** The file name of the executable. All processes of a program read the time in the same way. */
  readonly program: string;
  /** The `activityOf` the process when it was patched. */
  readonly activity: number;
}

/** How far a moved clock has reached into a node. */
export interface Reach {
  /** The programs that have worked without reading the clock through the patch. */
  readonly missed: readonly string[];
  /** True if every program that has worked was missed, or if every server was. */
  readonly isUnread: boolean;
}

export class ClockReaders {
  readonly #processes = new Map<number, Patched>();
  readonly #readers = new Set<string>();
  readonly #workers = new Set<string>();
  /** The programs that have been seen to listen on a port. */
  readonly #servers = new Set<string>();

  add(pid: number, clock: ProcessClock): void {
    const program = basename(targetOf(`/proc/${pid}/exe`) ?? "");
    if (program !== "") this.#processes.set(pid, { clock, program, activity: activityOf(pid) });
  }

  remove(pid: number): void {
    this.#processes.delete(pid);
  }

  /** A process takes its evidence with it when it ends, so call this often. */
  observe(): void {
    for (const [pid, { clock, program, activity }] of this.#processes) {
      if (this.#readers.has(program)) continue;
      const hasWorked = activityOf(pid) - activity >= LEAST_ACTIVITY;
      const wasRead = clock.wasRead();
      if (clock.offset() === undefined) continue;
      if (wasRead) this.#readers.add(program);
      else if (hasWorked) this.#workers.add(program);
    }
  }

  /** `hasOtherReader` says that a program follows the clock without a patch. */
  reach(hasOtherReader: boolean): Reach {
    this.observe();
    const missed = [...this.#workers].filter((program) => !this.#readers.has(program)).sort();
    if (missed.length === 0) return { missed, isUnread: false };
    for (const [pid, { program }] of this.#processes)
      if (openPortsOf([pid]) !== undefined) this.#servers.add(program);
    const isServer = (program: string): boolean => this.#servers.has(program);
    const readers = [...this.#readers];
    const isUnread = missed.some(isServer)
      ? !readers.some(isServer)
      : readers.length === 0 && !hasOtherReader;
    return { missed, isUnread };
  }
}
