/**
 * Schedules the threads of a server's processes. At most one runs, and the simulation blocks until it waits again. The
 * seed chooses among those that could run.
 */
import fs from "node:fs";
import { constants } from "node:os";
import type { Nanos } from "../../../core/history/op.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { type Clock, SECOND } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { realNow } from "../../cpu-time.ts";
import { cpuSeconds, statusOf, threadsOf } from "../../proc.ts";
import {
  channelName,
  encodeReply,
  REPORT,
  type Report,
  SYS,
  type SystemCall,
  timeOf,
} from "./preload/protocol.ts";
import { outerPid, serverProcesses } from "./process-tree.ts";
import type { Sandbox } from "./sandbox.ts";

/** The server's first process. A shell has the pid before it. */
export const MAIN = 2;
const { SIGALRM, SIGCHLD, SIGKILL } = constants.signals;
const INTERRUPTED = -constants.errno.EINTR;
const P_PID = 1;
const WEXITED_WNOWAIT = 0x1000004;
/** Virtual time stands still while the server computes, so no timeout of its own would end an endless statement. */
const MOST_CPU_SECONDS = 5;
/** Heartbeats for which the server may be blocked in a call that the library does not replace. */
const MOST_IDLE_BEATS = 15;
/** Older heartbeats may be queued; a look at /proc is worth its time only after so long. */
const LOOK_MS = 100;

interface Thread {
  readonly pid: number;
  readonly tid: number;
  readonly channel: number;
  /** What it has reported last. */
  report: Report;
  deadline: Nanos;
  /** What its call returns; undefined while it cannot run. */
  result: number | undefined;
  /** System calls that it makes before it goes on. */
  readonly calls: SystemCall[];
}

/** What the threads do to their connections. */
export interface Observer {
  accepted(pid: number, descriptor: number): void;
  forked(parent: number, child: number): void;
}

export class Threads {
  /** The exit status of the main process, once it has ended. */
  status: number | undefined;
  readonly #sandbox: Sandbox;
  readonly #channels: string;
  readonly #random: Random;
  readonly #observer: Observer;
  /** The threads by tid. The tid of a process's first thread is its pid. */
  readonly #threads = new Map<number, Thread>();
  /** The parent of each living process. */
  readonly #parents = new Map<number, number>([[MAIN, 1]]);
  readonly #alarms = new Map<number, Nanos>();
  /** Has to run before any other. */
  #next: Thread | undefined;
  #now: Nanos = 0;
  #time = timeOf(0, 0);
  /** While the server boots: its outer pid, to count its threads. */
  #booting: number | undefined;
  #watch = { lookedAt: 0, began: Number.NaN, cpu: 0, idleBeats: 0 };

  /** `channels` is their directory in the sandbox. */
  constructor(sandbox: Sandbox, channels: string, random: Random, observer: Observer) {
    this.#sandbox = sandbox;
    this.#channels = channels;
    this.#random = random;
    this.#observer = observer;
  }

  /** The earliest monotonic time at which a thread has something to do. */
  get deadline(): Nanos {
    let earliest = Infinity;
    for (const { deadline } of this.#threads.values()) earliest = Math.min(earliest, deadline);
    for (const deadline of this.#alarms.values()) earliest = Math.min(earliest, deadline);
    return earliest;
  }

  /** Runs a server that has just been started until all its threads wait. */
  boot(clock: Clock): void {
    this.advance(clock);
    this.#booting = 0;
    this.#await(MAIN, MAIN);
    this.settle();
    this.#booting = undefined;
  }

  /** A step begins: timers that are due expire. */
  advance(clock: Clock): void {
    const now = clock.monotonic();
    this.#time = timeOf(clock.wall(), now);
    this.#now = now;
    this.#watch = { lookedAt: realNow(), began: Number.NaN, cpu: 0, idleBeats: 0 };
    for (const thread of this.#threads.values()) if (thread.deadline <= now) this.#wake(thread, 0);
    for (const [pid, deadline] of this.#alarms) {
      if (deadline > now) continue;
      this.#alarms.delete(pid);
      this.signal(pid, SIGALRM);
    }
  }

  /** One of the process's descriptors may have become ready. `call` is made before it looks. */
  poll(pid: number, call?: SystemCall): void {
    const thread = this.#threads.get(pid);
    if (call !== undefined) thread?.calls.push(call);
    if (thread?.report.kind === REPORT.waits) this.#wake(thread, INTERRUPTED);
  }

  signal(pid: number, signal: number): void {
    this.#threads.get(pid)?.calls.push([SYS.kill, pid, signal]);
    this.#signalled(pid, signal);
  }

  /** Runs threads until all wait. Returns the processes that ran or ended. Throws UsageError. */
  settle(): Set<number> {
    const ran = new Set<number>();
    const before = [...this.#parents.keys()];
    for (let thread = this.#choose(); thread !== undefined; thread = this.#choose()) {
      ran.add(thread.pid);
      this.#resume(thread, thread.result as number);
      this.#await(thread.pid, thread.tid);
      // Threads wake their event loop through a pipe.
      if (thread.tid !== thread.pid) this.poll(thread.pid);
    }
    for (const pid of before) if (!this.#parents.has(pid)) ran.add(pid);
    return ran;
  }

  close(): void {
    for (const { channel } of this.#threads.values()) fs.closeSync(channel);
    this.#threads.clear();
    this.#alarms.clear();
    this.#parents.clear();
    this.#next = undefined;
  }

  #choose(): Thread | undefined {
    if (this.#booting !== undefined) this.#gather();
    const next = this.#next;
    this.#next = undefined;
    if (next !== undefined) return next;
    const ready: Thread[] = [];
    for (const thread of this.#threads.values()) if (thread.result !== undefined) ready.push(thread);
    if (ready.length < 2) return ready[0];
    return ready.sort((a, b) => a.tid - b.tid)[this.#random.below(ready.length)];
  }

  /** A new thread runs freely until its first wait. Servers start theirs at boot. */
  #gather(): void {
    this.#booting ||= outerPid(this.#sandbox.pid, MAIN) ?? 0;
    const known = (): number => [...this.#threads.values()].filter(({ pid }) => pid === MAIN).length;
    while (this.status === undefined && known() < threadsOf(this.#booting).length) this.#receive(MAIN);
  }

  #resume(thread: Thread, result: number): void {
    thread.result = undefined;
    thread.deadline = Infinity;
    thread.report = RUNNING;
    fs.writeSync(thread.channel, encodeReply(thread.calls.splice(0), result, this.#time));
  }

  /** Until the thread has stopped running. */
  #await(pid: number, tid: number): void {
    while (this.#parents.has(pid) && (this.#threads.get(tid)?.report ?? RUNNING) === RUNNING)
      this.#receive(pid);
  }

  /** Handles one report. `running` is the process that is waited for. */
  #receive(running: number): void {
    const report = this.#sandbox.next();
    const { kind, pid, tid, first, second } = report;
    if (kind === REPORT.heartbeat) return void this.#look(running);
    if (kind === REPORT.ended) {
      this.status = first;
      return void this.close();
    }
    const isNew = !this.#threads.has(tid);
    const thread = this.#threads.get(tid) ?? this.#add(report);
    const duration = first * SECOND + second;
    thread.report = report;
    // A process that is exiting may still run destructors.
    if (kind !== REPORT.born && !this.#parents.has(pid)) return void this.#dismiss(thread);
    switch (kind) {
      case REPORT.waits:
      case REPORT.sleeps:
        thread.deadline = duration < 0 ? Infinity : this.#now + Math.max(1, duration);
        return;
      case REPORT.awaits:
        // A new thread may have missed a notification, and a spurious wake-up is allowed.
        if (isNew) thread.result = 0;
        return;
      case REPORT.born:
        thread.result = 0;
        return;
      case REPORT.forked:
        return void this.#forked(thread, first);
      case REPORT.exits:
        // The end of the main process is reported by its shell.
        if (pid === MAIN) break;
        this.#dismiss(thread);
        return void this.#ended(pid);
      case REPORT.notifies:
        for (const other of this.#threads.values())
          if (other.pid === pid && other.report.kind === REPORT.awaits && other.report.first === first)
            this.#wake(other, 0);
        break;
      case REPORT.alarm:
        if (duration > 0) this.#alarms.set(pid, this.#now + duration);
        else this.#alarms.delete(pid);
        break;
      case REPORT.killed:
        // SIGKILL cannot be blocked, so its target ends without a report.
        if (second !== SIGKILL) this.#signalled(Math.abs(first), second);
        else if (Math.abs(first) === MAIN) while (this.status === undefined) this.#receive(MAIN);
        else this.#ended(Math.abs(first));
        break;
      case REPORT.accepted:
        this.#observer.accepted(pid, first);
        break;
    }
    if (this.#threads.has(tid)) this.#resume(thread, 0);
  }

  #add(report: Report): Thread {
    const { pid, tid } = report;
    const channel = fs.openSync(this.#sandbox.path(`${this.#channels}/${channelName(tid)}`), "r+");
    const thread = { pid, tid, channel, report, deadline: Infinity, result: undefined, calls: [] };
    this.#threads.set(tid, thread);
    return thread;
  }

  #dismiss(thread: Thread): void {
    this.#resume(thread, 0);
    this.#remove(thread);
  }

  #remove({ tid, channel }: Thread): void {
    fs.closeSync(channel);
    this.#threads.delete(tid);
  }

  /** The child runs first, so a parent that blocks in `waitpid` for it at once does not wait forever. */
  #forked(parent: Thread, child: number): void {
    parent.result = 0;
    this.#parents.set(child, parent.pid);
    this.#observer.forked(parent.pid, child);
    this.#await(child, child);
    this.#next = this.#threads.get(child);
  }

  /** The parent goes on, but only when the kernel has finished with the process. */
  #ended(pid: number): void {
    const parent = this.#threads.get(this.#parents.get(pid) ?? 0);
    this.#parents.delete(pid);
    this.#alarms.delete(pid);
    for (const thread of this.#threads.values()) if (thread.pid === pid) this.#remove(thread);
    if (parent === undefined) return;
    parent.calls.push([SYS.waitid, P_PID, pid, 0, WEXITED_WNOWAIT]);
    this.#signalled(parent.pid, SIGCHLD);
    if (parent.result !== undefined) this.#next = parent;
  }

  #signalled(pid: number, signal: number): void {
    const thread = this.#threads.get(pid);
    const kind = thread?.report.kind;
    if (thread !== undefined && signal !== 0 && (kind === REPORT.waits || kind === REPORT.sleeps))
      this.#wake(thread, INTERRUPTED);
  }

  #wake(thread: Thread, result: number): void {
    thread.result ??= result;
  }

  /** A process that dies of a signal reports nothing, nor does one that never waits. */
  #look(running: number): void {
    const watch = this.#watch;
    if (realNow() - watch.lookedAt < LOOK_MS) return;
    watch.lookedAt = realNow();
    const outer = outerPid(this.#sandbox.pid, running);
    const state = outer === undefined ? "Z" : statusOf(outer)?.state;
    if (state === "Z" && running !== MAIN) return void this.#ended(running);
    const server = serverProcesses(this.#sandbox.pid);
    const cpu = cpuSeconds(server.filter((pid) => pid === outer));
    const isIdle = cpu === watch.cpu && server.every((pid) => statusOf(pid)?.state !== "R");
    watch.idleBeats = isIdle && state === "S" ? watch.idleBeats + 1 : 0;
    watch.cpu = cpu;
    if (Number.isNaN(watch.began)) watch.began = cpuSeconds(server);
    if (cpuSeconds(server) - watch.began > MOST_CPU_SECONDS)
      throw new UsageError(
        `it has computed for ${MOST_CPU_SECONDS} s without waiting, while virtual time stands still; look for an endless script or statement, or use --place processes`,
      );
    if (watch.idleBeats > MOST_IDLE_BEATS)
      throw new UsageError("it is blocked in a call that cannot be simulated; use --place processes");
  }
}

const RUNNING: Report = { kind: "", pid: 0, tid: 0, first: 0, second: 0 };
