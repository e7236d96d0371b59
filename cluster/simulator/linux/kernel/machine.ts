/** What the kernel needs from whatever intercepts system calls. Linux keeps memory, files, pids and pending signals. */

import type { Stack } from "../../../../core/cluster/logged-stacks.ts";
import type { Nanos } from "../../../../core/history/op.ts";

/** The mount point of a node's disk, a file system of its own. */
export const DISK = "/faultline";
/** Programs expect to write here, and projects may lie here too. Writes go to a layer over the host's files. */
export const TEMPORARY = ["/tmp", "/var/tmp"];

/** Text, bytes and lists are passed by address, and bytes are copied back. A list becomes an array of longs. */
export type Argument = number | string | Buffer | readonly Argument[];

/** Thrown by a task that has ended. */
export const GONE = Symbol("gone");

/** The simulation of a program cannot go on. That is an error of the run, and never a finding. */
export class MachineError extends Error {}

export interface Time {
  /** Monotonic. A program advances it by reading it. */
  now: Nanos;
  /** Wall time since the simulator's epoch, minus `now`. */
  readonly wallOffset: Nanos;
}

/** Results that a thread may get without a stop. A descriptor is -1 if there is none. */
export interface Foresight {
  /** Reading it gives `bytes`, at most half a page, and then EAGAIN. */
  readonly socket: number;
  readonly bytes: Buffer;
  /** It has no events. */
  readonly epoll: number;
  /** So many calls that are `sure` (see sure.ts) may be made before the time `until`, each at this cost. */
  readonly calls: number;
  readonly until: Nanos;
  readonly cost: Nanos;
  readonly sure: Uint8Array;
  /** Whether each read of the clock has to stop. */
  readonly stopsAtClock?: boolean;
}

/** A real thread, stopped at a system call. Errors are negative results. */
export interface Task {
  /** The number of that call; -1 if the thread has stopped elsewhere. */
  readonly number: number;
  /** Its directory in the host's /proc. */
  readonly proc: string;
  /** The base of its thread-local storage, which is also its `pthread_t`. */
  readonly threadPointer: number;
  readonly framePointer: number;
  /** Sets of signals. */
  readonly pending: bigint;
  readonly blocked: bigint;
  /** Whether its code can make calls without a stop. */
  readonly mayRunAhead: boolean;
  /** Whether it has made the present call in that way. No other task may then move before this one is resumed. */
  readonly isAhead: boolean;
  /** Where it was when it got a signal that ends its process, such as SIGSEGV. */
  readonly crash: { readonly signal: number; readonly stack: Stack } | undefined;
  argument(position: number): number;
  /** Where a descriptor is in its file, before the present call. */
  positionOf(fd: number): number;
  /**
   * Ends the call with `result`, or without one leaves it to Linux, and runs the thread to its next stop. Returns
   * whether it has read the bytes of `foresight` on the way.
   */
  resume(result: number | undefined, time: Time, foresight: Foresight): boolean;
  /** Has Linux perform a call that does not block, by default the present one. The first for each stop costs least. */
  perform(number?: number, args?: readonly Argument[]): number;
  clone(flags: number, ...rest: number[]): number | { readonly id: number; readonly task: Task };
  /** Performs the present exec, or an execve with `args`. `random` is the new program's AT_RANDOM. */
  execute(random: Buffer, args?: readonly Argument[]): number;
  /** Both return how many bytes they have copied. */
  read(address: number, into: Uint8Array): number;
  write(address: number, bytes: Uint8Array): number;
  /** Overwrites at least eight bytes of code. */
  patch(address: number, code: Buffer): void;
  signal(signal: number, whom: "thread" | "process", info?: Buffer): void;
  /** For the first thread of a dying process: waits until the process is gone, and returns its wait status. */
  reap(): number;
}

/** A real open file that is kept outside the node's processes. */
export interface Held {
  /** Returns the new descriptor, which has close-on-exec. */
  giveTo(task: Task): number;
  isReadable(): boolean;
  release(): void;
}

/** One node's share of Linux. It outlives the node's incarnations. */
export interface Machine {
  /** The path under which the host reaches the node's root. An absolute link below it leads to the host's files. */
  readonly root: string;
  /** Makes a process without a program, in a process group of its own, with /dev/null as its standard streams. */
  spawn(): { readonly id: number; readonly task: Task };
  /** From now on, these calls stop too, in the task's process and in its future children. */
  stopAt(task: Task, numbers: readonly number[]): void;
  /** Removes the zombies that have no parent. */
  collectOrphans(): void;
  /** The next part of a file that is no hole. The descriptor is the host's. */
  nextData(fd: number, from: number): { readonly start: number; readonly end: number } | undefined;
  hold(pid: number, fd: number): Held | undefined;
}
