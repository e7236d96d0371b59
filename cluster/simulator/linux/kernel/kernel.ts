/** One incarnation of a node: runs one thread at a time, chosen by the seed, and keeps its clock near the simulator's. */

import type { Nanos } from "../../../../core/history/op.ts";
import type { Random } from "../../../../core/runtime/random.ts";
import { MICROSECOND, MILLISECOND, type NodeRuntime, type Timer } from "../../../../core/runtime/runtime.ts";
import { programWork } from "../../../cpu-time.ts";
import type { Wire } from "../../network/socket.ts";
import type { End } from "../../network/stream.ts";
import { E, Failure, SIG } from "./abi.ts";
import type { Alarm } from "./alarm.ts";
import { Futexes } from "./calls/futex.ts";
import { handlerOf } from "./calls/table.ts";
import { Choices } from "./choices.ts";
import type { Pipe } from "./files/pipe.ts";
import { resume } from "./foresight.ts";
import type { Ignored } from "./ignored.ts";
import { GONE, type Machine, MachineError, type Task, type Time } from "./machine.ts";
import { Pace } from "./pace.ts";
import type { Process } from "./process.ts";
import type { InternetSocket } from "./sockets/internet.ts";
import type { UnixSocket } from "./sockets/unix.ts";
import type { StallWatches } from "./stalls.ts";
import type { Storage } from "./storage.ts";
import { EARLY_CALLS } from "./sure.ts";
import { type Blocking, type Deadline, PASS, type Result, type Thread, type Wait } from "./thread.ts";

/** How far a busy node may get ahead of the simulator before the other nodes have a turn. */
const MOST_AHEAD: Nanos = 100 * MICROSECOND;
/** The probability, at each call, that a thread has to give way although it could go on. */
const PREEMPTION = 0.05;
/** An idle node notices a jump of its wall clock within this time. */
const LONGEST_REST: Nanos = 100 * MILLISECOND;
/** Nodes that start together must not read the same time: etcd seeds its election timeouts with it. */
const LONGEST_START: Nanos = MILLISECOND;
const MOST_REFUSED = 100;

export type KernelRuntime = Pick<NodeRuntime, "node" | "network" | "clock" | "random" | "timer">;

/** The node that a kernel runs on. */
export interface Computer {
  readonly machine: Machine;
  readonly storage: Storage;
  readonly wire: Wire;
  /** The ports in TIME_WAIT. */
  readonly lingering: Map<string, { readonly until: Nanos; readonly mayReuse: boolean }>;
  /** The calls that were refused although Linux has them, each with its error. The latest is last. */
  readonly refused: Set<string>;
  /** The text of /etc/hosts. */
  readonly hosts: string;
  readonly hostname: string;
  /** Wall time since the simulator's epoch, minus the node's monotonic time. */
  wallOffset(): Nanos;
  isPaused(): boolean;
  /** Reports how long the calls of one turn have taken. */
  worked?(time: Nanos): void;
  /** Reports a call to the faults that wait for one. They may end the kernel at once. */
  called(name: string, target: string): void;
  /** Reports that a thread has written so many bytes to a TCP connection. */
  wrote(end: End, length: number, task: Task | undefined): void;
  /** Reports that a thread has read some bytes from one. */
  read(end: End, task: Task | undefined): void;
  /** Reports a sleep, a timeout or a timer that is due after this time. */
  waits(time: Nanos): void;
  /** Takes a line of assertions, as Antithesis's SDKs write them. */
  asserted(line: string): void;
  /** Whether a fault waits for a call. */
  isAimedAt(): boolean;
  readonly beforeCall: ((thread: Thread) => void) | undefined;
  /** Ends the run with an error. */
  abort(error: unknown): void;
  readonly onCall: ((thread: Thread, result: Result) => void) | undefined;
}

export class Kernel implements Time {
  now: Nanos;
  wallOffset: Nanos;
  hasEnded = false;
  /** When the present turn is over. */
  turnEnd: Nanos = 0;
  /** The thread whose call is being handled. */
  current: Thread | undefined;
  /** The last crash of one of its processes. */
  crash: Task["crash"];
  readonly runtime: KernelRuntime;
  readonly computer: Computer;
  readonly machine: Machine;
  readonly processes = new Set<Process>();
  readonly threads = new Set<Thread>();
  /** Threads that run before all others, if they can. */
  readonly preferred = new Set<Thread>();
  readonly alarms = new Set<Alarm>();
  readonly futexes = new Futexes();
  /** Bound sockets, and named pipes by their inodes. */
  readonly internetSockets = new Set<InternetSocket>();
  readonly unixSockets = new Map<string, UnixSocket>();
  readonly pipes = new Map<string, Pipe>();
  readonly tcpRandom: Random;
  readonly choices: Choices;
  /** Only in a run that may hold threads. */
  readonly stalls: StallWatches | undefined;
  readonly #entropy: Random;
  readonly #ready: Thread[] = [];
  #timer: Timer | undefined;
  /** When the next turn begins; -Infinity during one. */
  #turnAt: Nanos = Infinity;
  readonly #pace = new Pace();

  constructor(runtime: KernelRuntime, computer: Computer, stalls?: StallWatches) {
    this.stalls = stalls;
    this.runtime = runtime;
    this.computer = computer;
    this.machine = computer.machine;
    this.now = runtime.clock.monotonic() + runtime.random.fork("start").below(LONGEST_START);
    this.wallOffset = computer.wallOffset();
    this.tcpRandom = runtime.random.fork("tcp");
    this.choices = new Choices(runtime.random.fork("threads"));
    this.#entropy = runtime.random.fork("entropy");
  }

  randomBytes(length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    for (let i = 0; i < length; i++) bytes[i] = this.#entropy.below(256);
    return bytes;
  }

  /** Names in the verdict an option or flag that would have an effect on Linux, and has none here. */
  ignored(setting: Ignored): void {
    this.computer.wire.ignored(this.runtime.node, setting);
  }

  /** Returns the result of a call that Linux may allow, and notes it for the error if the node does not boot. */
  refuse(call: string, error: keyof typeof E): number {
    const { refused } = this.computer;
    const entry = `${call} (${error})`;
    refused.delete(entry);
    if (refused.add(entry).size > MOST_REFUSED) refused.delete(refused.values().next().value as string);
    return -E[error];
  }

  /** As monotonic time. */
  timeOf({ deadline = Infinity, isWall }: Deadline): Nanos {
    return isWall ? deadline - this.wallOffset : deadline;
  }

  /** How many quick calls the present thread can make before the turn ends, without giving way or meeting a fault. */
  undisturbedCalls(): number {
    const { computer } = this;
    // These act at a call, or look at the thread that makes it.
    if (computer.isAimedAt() || computer.beforeCall || computer.wire.recorder) return 0;
    if (this.stalls?.isLooking) return 0;
    if (computer.storage.mirror.disk.faulty || computer.isPaused()) return 0;
    if (this.preferred.size > 0 || !this.#pace.isQuickFor(EARLY_CALLS)) return 0;
    return this.choices.misses(PREEMPTION, EARLY_CALLS);
  }

  /** Kills the node's processes. */
  end(): void {
    this.hasEnded = true;
    this.#timer?.cancel();
    for (const process of this.processes) this.guarded(() => process.signal(SIG.SIGKILL));
  }

  /** An exception in an event of a node would count as the node's crash. */
  guarded(body: () => void): void {
    try {
      body();
    } catch (error) {
      this.hasEnded = true;
      this.computer.abort(error === GONE ? new MachineError("it was killed from outside; run again") : error);
    }
  }

  /** Asks for a turn, because something may let a thread go on. */
  wake(time: Nanos = 0): void {
    if (this.#turnAt <= this.now || this.hasEnded) return;
    const present = this.runtime.clock.monotonic();
    const at = Math.max(Math.min(time, present + LONGEST_REST), present, this.now);
    if (this.#turnAt <= at) return;
    this.#timer?.cancel();
    this.#turnAt = at;
    this.#timer = this.runtime.timer(at - present, () => this.guarded(this.#takeTurn));
  }

  readonly #takeTurn = (): void => {
    this.#timer = undefined;
    this.#turnAt = -Infinity;
    this.now = Math.max(this.now, this.runtime.clock.monotonic());
    this.wallOffset = this.computer.wallOffset();
    this.turnEnd = this.now + MOST_AHEAD;
    const began = this.now;
    const next = this.#run();
    this.computer.worked?.(this.now - began);
    this.#turnAt = Infinity;
    this.wake(next);
  };

  /** Returns when there is more to do. */
  #run(): Nanos {
    while (this.#mayRun()) {
      const thread = this.#choose();
      if (typeof thread === "number") {
        this.#pace.rest();
        return thread;
      }
      while (
        this.#step(thread) &&
        this.#mayRun() &&
        this.preferred.size === 0 &&
        !this.choices.chance(PREEMPTION)
      );
      // A pause cannot come between calls that have been made.
      while (thread.task.isAhead && !this.hasEnded && this.#step(thread));
    }
    return this.now;
  }

  #mayRun(): boolean {
    return this.now < this.turnEnd && !this.hasEnded && !this.computer.isPaused();
  }

  /** A thread that can run, or else the next deadline. */
  #choose(): Thread | Nanos {
    let next = Infinity;
    let count = 0;
    for (const alarm of this.alarms) {
      alarm.fireIfDue();
      next = Math.min(next, this.timeOf(alarm));
    }
    for (const thread of this.threads) {
      if (thread.process.isStopped) continue;
      const { wait } = thread;
      const deadline = wait === undefined ? 0 : wait.deadline - (wait.isWall ? this.wallOffset : 0);
      if (wait && deadline > this.now && !wait.until?.() && !thread.isInterrupted(wait))
        next = Math.min(next, deadline);
      else if (this.preferred.size > 0 && this.preferred.delete(thread)) return thread;
      else this.#ready[count++] = thread;
    }
    if (this.preferred.size > 0) this.preferred.clear();
    return count === 0 ? next : (this.#ready[this.choices.below(count)] as Thread);
  }

  /** Completes the thread's call and runs it to its next one. Returns false if it has blocked or ended instead. */
  #step(thread: Thread): boolean {
    const { process } = thread;
    this.current = thread;
    try {
      const result = this.#handle(thread);
      if (result === undefined || process.hasEnded) return false;
      thread.hold(undefined);
      this.computer.onCall?.(thread, result);
      const began = this.now;
      this.now += this.#pace.charge();
      process.stops++;
      programWork.systemCalls++;
      resume(thread, result === PASS ? undefined : result);
      process.processorTime += this.now - began;
      return true;
    } catch (error) {
      if (error !== GONE) throw error;
      // A thread that ends alone has left the set by now.
      if (this.threads.has(thread)) process.reap();
      else this.futexes.review();
      return false;
    }
  }

  /** Undefined if the call blocks. */
  #handle(thread: Thread): Result | undefined {
    const { task, handler, wait } = thread;
    if (task.number === -1) return PASS;
    thread.handler = thread.wait = undefined;
    try {
      if (handler === undefined || wait === undefined) {
        this.computer.beforeCall?.(thread);
        this.#pace.examine(thread);
        const stall = this.stalls?.isLooking ? this.stalls.before(thread) : undefined;
        const result = stall === undefined ? begin(thread) : beginAfter(stall, thread);
        return typeof result === "object" ? follow(thread, result, result.next()) : result;
      }
      const holds = wait.until?.() ?? false;
      if (holds || !thread.isInterrupted(wait)) return follow(thread, handler, handler.next(holds));
      // Only sigsuspend lends a mask to a signal's handler.
      if (wait.mask) thread.perform("rt_sigsuspend", wait.mask, 8);
      return follow(thread, handler, handler.throw(new Failure(wait.interrupt as number)));
    } catch (error) {
      if (error instanceof Failure) return -error.errno;
      throw error;
    }
  }
}

/** Hands the thread's call to its handler. */
function begin(thread: Thread): Result | Blocking {
  const { task } = thread;
  return handlerOf(task.number)(
    thread,
    task.argument(0),
    task.argument(1),
    task.argument(2),
    task.argument(3),
    task.argument(4),
    task.argument(5),
  );
}

function* beginAfter(stall: Wait, thread: Thread): Blocking {
  yield stall;
  const result = begin(thread);
  return typeof result === "object" ? yield* result : result;
}

function follow(thread: Thread, handler: Blocking, step: IteratorResult<Wait, Result>): Result | undefined {
  if (step.done) return step.value;
  thread.handler = handler;
  const { until, deadline, isWall = false, interrupt, mask } = step.value;
  thread.wait = { until, deadline: deadline ?? Infinity, isWall, interrupt, mask, looks: undefined };
  const { kernel } = thread;
  if (deadline !== undefined) kernel.computer.waits(kernel.timeOf(thread.wait) - kernel.now);
  return undefined;
}
