/** A process: its descriptors, its relatives, its signals and its end. */
import fs from "node:fs";
import type { Nanos } from "../../../../core/history/op.ts";
import { programWork } from "../../../cpu-time.ts";
import { SIG } from "./abi.ts";
import type { Alarm } from "./alarm.ts";
import type { Description, File } from "./files/file.ts";
import type { Kernel } from "./kernel.ts";
import { MachineError, type Task } from "./machine.ts";
import { Sure, UNSURE } from "./sure.ts";
import { Thread } from "./thread.ts";

export class Process {
  readonly kernel: Kernel;
  readonly pid: number;
  readonly threads = new Set<Thread>();
  /** Those that the kernel follows. A simulated file has a real placeholder, so Linux chooses all numbers. */
  readonly descriptors = new Map<number, Description>();
  readonly signalFiles: Set<File>;
  /** POSIX timers by their ids, and that of `alarm`. */
  readonly timers = new Map<number | "alarm", Alarm>();
  readonly parent: Process | undefined;
  first: Thread;
  /** How often its threads have run, and for how long. */
  stops = 0;
  processorTime: Nanos = 0;
  /** How often one of its children has ended, stopped or continued. */
  childEvents = 0;
  /** The signal that it gets when its parent ends. */
  orphanSignal = 0;
  /** The descriptors that it is likely to read and to wait on next. */
  likelyRead = -1;
  likelyEpoll = -1;
  readonly sure = new Sure();
  hasEnded = false;
  hasExecuted = false;
  /** Whether its calls of `readlink` stop. */
  stopsAtLinks: boolean;
  isStopped = false;
  /** Whether it has stopped or continued since its parent last waited for that. */
  hasNews = false;
  /** Gets the wait status, in an event of its own. */
  onEnd: ((status: number) => void) | undefined;

  constructor(kernel: Kernel, pid: number, task: Task, parent?: Process) {
    programWork.processes++;
    this.kernel = kernel;
    this.pid = pid;
    this.parent = parent;
    this.stopsAtLinks = parent?.stopsAtLinks ?? false;
    this.first = new Thread(this, pid, task);
    this.signalFiles = new Set(parent?.signalFiles);
    kernel.processes.add(this);
    for (const [fd, description] of parent?.descriptors ?? []) this.install(fd, description);
  }

  /** Its directory in the host's /proc. */
  get proc(): string {
    return this.first.task.proc;
  }

  get group(): number {
    const stat = fs.readFileSync(`${this.kernel.machine.root}/proc/${this.pid}/stat`, "utf8");
    return Number(stat.replace(/.*\) /s, "").split(" ")[2]);
  }

  /** `fd` may be an error, and is returned. Without a description, the kernel no longer follows the descriptor. */
  install(fd: number, description: Description | undefined): number {
    if (fd < 0) return fd;
    description?.retain();
    this.close(fd);
    if (description) this.descriptors.set(fd, description);
    return fd;
  }

  close(fd: number): void {
    const description = this.descriptors.get(fd);
    this.descriptors.delete(fd);
    this.sure.kinds[fd] = UNSURE;
    description?.release();
  }

  /** Whether Linux has such a descriptor. */
  has(fd: number): boolean {
    return this.descriptors.has(fd) || fs.existsSync(`${this.proc}/fdinfo/${fd}`);
  }

  /** Follows Linux after it has closed several descriptors, which saves tracking close-on-exec. */
  dropClosed(): void {
    const open = new Set(fs.readdirSync(`${this.proc}/fd`).map(Number));
    for (const fd of this.descriptors.keys()) if (!open.has(fd)) this.close(fd);
  }

  /** The signal is real. Its receiver is stopped, so it arrives exactly when the scheduler next runs that. */
  signal(signal: number, thread?: Thread, info?: Buffer): void {
    if (this.hasEnded) return;
    if (signal !== SIG.SIGSTOP)
      (thread ?? this.first).task.signal(signal, thread ? "thread" : "process", info);
    if (signal === SIG.SIGKILL) this.reap(true);
    else this.signalled(signal, thread);
  }

  /** Notes a signal that Linux has queued, or a SIGSTOP. */
  signalled(signal: number, thread?: Thread): void {
    if (this.hasEnded) return;
    if (signal === (this.isStopped ? SIG.SIGCONT : SIG.SIGSTOP)) {
      this.isStopped = !this.isStopped;
      this.hasNews = true;
      if (this.parent) this.parent.childEvents++;
    }
    for (const each of thread ? [thread] : this.threads) each.expectSignal();
    for (const file of this.signalFiles) file.changed();
    // Whichever thread runs next takes the signal. Linux prefers the first, and Python relies on that.
    if (thread === undefined && this.threads.size > 1) this.kernel.preferred.add(this.first);
    this.kernel.wake();
  }

  /** Waits until the dying process is gone, so that its locks are free and its parent has its SIGCHLD. */
  reap(wasKilled = false): void {
    const { kernel, parent } = this;
    const status = this.first.task.reap();
    this.hasEnded = true;
    kernel.processes.delete(this);
    for (const { task } of this.threads)
      if (task.crash?.signal === (status & 0x7f)) kernel.crash = task.crash;
    for (const thread of this.threads) thread.remove();
    for (const timer of this.timers.values()) timer.cancel();
    if (status === SIG.SIGKILL && !wasKilled)
      throw new MachineError("it was killed from outside, perhaps for lack of memory; try fewer --jobs");
    kernel.machine.collectOrphans();
    for (const fd of this.descriptors.keys()) this.close(fd);
    if (kernel.hasEnded) return;
    kernel.futexes.review();
    // An orphan may belong to any ancestor that is a subreaper.
    for (let ancestor = parent; ancestor; ancestor = ancestor.parent) {
      ancestor.childEvents++;
      ancestor.signalled(SIG.SIGCHLD);
    }
    for (const child of kernel.processes)
      if (child.parent === this && child.orphanSignal) child.signal(child.orphanSignal);
    if (this.onEnd) kernel.runtime.timer(0, () => this.onEnd?.(status));
    kernel.wake();
  }
}
