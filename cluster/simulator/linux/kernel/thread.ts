/** A thread as the handlers of system calls see it: its memory, its descriptors and its pending signals. */
import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import type { Nanos } from "../../../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../../../core/runtime/runtime.ts";
import { E, ERESTARTSYS, fail, longAt, O_NONBLOCK, PAGE, SIG, signalBit } from "./abi.ts";
import { File } from "./files/file.ts";
import type { Kernel } from "./kernel.ts";
import type { Argument, Task } from "./machine.ts";
import { type CallName, SYS } from "./numbers.ts";
import type { Process } from "./process.ts";

/** What a handler returns to leave the call to the next handler of its name, and in the end to Linux. */
export const PASS = Symbol("pass");
/** An error is negative. */
export type Result = number | typeof PASS;

export interface Deadline {
  readonly deadline?: Nanos;
  /** Whether the deadline is a time of the wall clock, which may jump. */
  readonly isWall?: boolean;
}

/** What a handler yields to block its thread. It gets back whether `until` holds. */
export interface Wait extends Deadline {
  /** Is polled whenever the kernel chooses a thread. Call `kernel.wake` after a change from outside the node. */
  readonly until?: () => boolean;
  /** The error with which a signal ends the wait. Without one, signals wait for its end. */
  readonly interrupt?: number;
  /** The address of a signal mask that applies during the wait. */
  readonly mask?: number;
}
/** A wait in one shape for all, since the kernel looks at each of them whenever it chooses a thread. */
export interface Blocked extends Required<Deadline> {
  readonly until: Wait["until"];
  readonly interrupt: number | undefined;
  readonly mask: number | undefined;
  /** How often Go's monitor has yet to see it, once that is decided. */
  looks: number | undefined;
}
export type Blocking<Value = Result> = Generator<Wait, Value, boolean>;
export type Handler = (
  thread: Thread,
  ...args: [number, number, number, number, number, number]
) => Result | Blocking;
export type Handlers = { readonly [name in CallName]?: Handler };

/** The signals that are ignored by default. */
const HARMLESS = ["SIGCHLD", "SIGURG", "SIGWINCH", "SIGCONT", "SIGTSTP", "SIGTTIN", "SIGTTOU"] as const;

/** Room for values that are decoded at once. */
const [INT, TIME] = [Buffer.alloc(4), Buffer.alloc(16)];

export class Thread {
  readonly kernel: Kernel;
  readonly process: Process;
  readonly task: Task;
  tid: number;
  /** Both are set while it is blocked. */
  handler: Blocking | undefined;
  wait: Blocked | undefined;
  #held: File | undefined;
  /** Linux keeps the signals. It is asked only after one was sent. */
  #mayHaveSignals = false;
  #signals: { readonly version: number; readonly pending: bigint; interrupts?: boolean } | undefined;

  constructor(process: Process, tid: number, task: Task) {
    this.kernel = process.kernel;
    this.process = process;
    this.tid = tid;
    this.task = task;
    process.threads.add(this);
    this.kernel.threads.add(this);
  }

  /** Takes it from the scheduler, and lets the handler of its call clean up. */
  remove(): void {
    this.process.threads.delete(this);
    this.kernel.threads.delete(this);
    this.handler?.return(0);
    this.hold(undefined);
  }

  /** Keeps a file open until the present call ends, even if another thread closes it. */
  hold(file: File | undefined): void {
    const before = this.#held;
    this.#held = file;
    file?.retain();
    before?.release();
  }

  /** Has Linux perform the present call, or the named one. It must not block. */
  perform(name?: CallName, ...args: Argument[]): number {
    return name === undefined ? this.task.perform() : this.task.perform(SYS[name], args);
  }

  /** Waits for something that only Linux knows, by repeating `attempt` while it gives EAGAIN. */
  *retry(attempt: () => number, interrupt: number = ERESTARTSYS, limit: Nanos = Infinity): Blocking<number> {
    for (let pause = MILLISECOND / 8; ; pause = Math.min(2 * pause, 16 * MILLISECOND)) {
      const result = attempt();
      if (result !== -E.EAGAIN || this.kernel.now >= limit) return result;
      yield { deadline: Math.min(limit, this.kernel.now + pause), interrupt };
    }
  }

  /** Undefined unless the descriptor is that of a simulated file. */
  file(fd: number): File | undefined {
    const description = this.process.descriptors.get(fd | 0);
    return description instanceof File ? description : undefined;
  }

  /** Gives a file a descriptor: by default the one that the present call makes. */
  open(file: File, flags: number, fd = this.perform()): number {
    file.blocks = !(flags & O_NONBLOCK);
    return this.process.install(fd, file);
  }

  read(address: number, length: number): Buffer {
    if (length < 0 || length >= 2 ** 31) fail(E.EINVAL);
    return this.#fill(Buffer.allocUnsafe(length), address);
  }

  #fill(bytes: Buffer, address: number): Buffer {
    if (bytes.length > 0 && this.task.read(address, bytes) < bytes.length) fail(E.EFAULT);
    return bytes;
  }

  /** Does nothing for a null pointer. Returns 0, the result of most calls that end with it. */
  write(address: number, bytes: Uint8Array): 0 {
    if (address !== 0 && bytes.length > 0 && this.task.write(address, bytes) < bytes.length) fail(E.EFAULT);
    return 0;
  }

  int(address: number): number {
    return this.#fill(INT, address).readInt32LE();
  }

  path(address: number): string {
    for (const most of [256, PAGE]) {
      const bytes = Buffer.allocUnsafe(most);
      const length = this.task.read(address, bytes);
      const end = bytes.indexOf(0);
      if (end >= 0 && end < length) return bytes.toString("utf8", 0, end);
      if (length < most) fail(E.EFAULT);
    }
    return fail(E.ENAMETOOLONG);
  }

  /** A timespec, or with the unit MICROSECOND a timeval. A null pointer means for ever. */
  time(address: number, unit = 1, epoch = 0): Nanos {
    if (address === 0) return Infinity;
    const bytes = this.#fill(TIME, address);
    const seconds = longAt(bytes, 0);
    const fraction = longAt(bytes, 8);
    if (seconds < 0 || fraction < 0 || fraction >= SECOND) fail(E.EINVAL);
    return (seconds - epoch) * SECOND + fraction * unit;
  }

  signalSet(address: number): bigint {
    return this.read(address, 8).readBigUInt64LE();
  }

  expectSignal(): void {
    this.#mayHaveSignals = true;
    this.#signals = undefined;
  }

  get pendingSignals(): bigint {
    if (!this.#mayHaveSignals) return 0n;
    const version = this.process.stops;
    if (this.#signals?.version !== version) this.#signals = { version, pending: this.task.pending };
    this.#mayHaveSignals = this.#signals.pending !== 0n;
    return this.#signals.pending;
  }

  isInterrupted({ interrupt, mask }: Blocked): boolean {
    if (!this.#mayHaveSignals || interrupt === undefined || this.pendingSignals === 0n || !this.#signals)
      return false;
    if (this.#signals.interrupts === undefined) {
      const due = this.#signals.pending & ~(mask ? this.signalSet(mask) : this.task.blocked);
      this.#signals.interrupts = due !== 0n && (due & ~this.#ignored()) !== 0n;
    }
    return this.#signals.interrupts;
  }

  /** A traced thread is sent even the signals that it ignores. */
  #ignored(): bigint {
    const status = readFileSync(`${this.task.proc}/status`, "utf8");
    const [, ignored, caught] = /^SigIgn:\t(\w+)\nSigCgt:\t(\w+)/m.exec(status) ?? [];
    const harmless = HARMLESS.reduce((all, name) => all | signalBit(SIG[name]), 0n);
    return BigInt(`0x${ignored}`) | (harmless & ~BigInt(`0x${caught}`));
  }
}
