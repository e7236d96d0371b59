/** One living process: its attributes, threads and signals. The registers of its threads are in the heap, with their tracees. */
import fs from "node:fs";
import { ints, longAt, longs, SIG } from "../kernel/abi.ts";
import { GONE } from "../kernel/machine.ts";
import { SYS } from "../kernel/numbers.ts";
import type { Process } from "../kernel/process.ts";
import { must, theHost } from "../supervisor/host.ts";
import { cloneOf, type Sandbox } from "../supervisor/sandbox.ts";
import type { Tracee } from "../supervisor/tracee.ts";
import { inject, refuse } from "./calls.ts";
import { SavedMemory } from "./memory.ts";
import type { ChoosePid } from "./namespaces.ts";
import { processAt, type RealProcess, type Status, statFields, statusOf } from "./processes.ts";

const [PR_SET_NAME, PR_SET_MM, PR_SET_MM_MAP, PR_GET_TID_ADDRESS] = [15, 35, 14, 40];
const [PR_SET_CHILD_SUBREAPER, PR_GET_CHILD_SUBREAPER] = [36, 37];
/** What `pthread_create` shares. */
const THREAD = 0x5_0f00;
const [KCMP_VM, LIMITS, ACTION_BYTES, ROBUST_LIST_BYTES] = [1, 16, 32, 24];
const [IGNORE, BY_DEFAULT] = [longs(1, 0, 0, 0), longs(0, 0, 0, 0)];

interface SavedThread extends Status {
  readonly task: Tracee;
  readonly blocked: bigint;
  readonly vectors: Buffer;
  readonly signalStack: Buffer;
  /** The addresses that Linux uses when the thread ends. */
  readonly cleared: number;
  readonly robustList: number;
}

export class SavedProcess {
  readonly real: RealProcess;
  readonly task: Tracee;
  readonly memory: SavedMemory;
  readonly #threads: readonly SavedThread[];
  readonly #program: string;
  readonly #directory: string;
  readonly #actions = new Map<number, Buffer>();
  readonly #limits: readonly Buffer[];
  /** Where its code, heap and arguments lie, for PR_SET_MM_MAP. */
  readonly #layout: Buffer;
  readonly #isSubreaper = ints(0);

  /** `seen` is for `SavedMemory`. */
  constructor(process: Process, real: RealProcess, parent: SavedProcess | undefined, seen: Set<string>) {
    const task = process.first.task as Tracee;
    this.real = real;
    this.task = task;
    if (parent && theHost().call(SYS.kcmp, task.pid, parent.task.pid, KCMP_VM) === 0) refuse("a vfork");
    if (process.threads.size !== real.threads.size) refuse("a thread that is ending");
    this.#threads = Array.from(process.threads, (thread) =>
      saveThread(thread.task as Tracee, real.threads.get(thread.tid) as Status),
    );
    this.memory = new SavedMemory(task, seen);
    this.#program = fs.readlinkSync(`${task.proc}/exe`);
    this.#directory = fs.readlinkSync(`${task.proc}/cwd`);
    for (const signal of real.handled) {
      const action = Buffer.alloc(ACTION_BYTES);
      inject(task, "rt_sigaction", signal, 0, action, 8);
      this.#actions.set(signal, action);
    }
    this.#limits = Array.from({ length: LIMITS }, (_, resource) => limitOf(task, resource));
    const [heap, rest] = [statFields(real, 26, 27, 45, 46, 47), statFields(real, 28, 48, 49, 50, 51)];
    this.#layout = Buffer.concat([longs(...heap, inject(task, "brk", 0), ...rest, 0), ints(0, -1)]);
    inject(task, "prctl", PR_GET_CHILD_SUBREAPER, this.#isSubreaper);
  }

  /** Whether the process that now has its pid can be reset. It cannot undo the other changes. */
  isAliveAs(now: RealProcess): boolean {
    const isKept = (["parent", "group", "session", "filters"] as const).every(
      (name) => now[name] === this.real[name],
    );
    return isKept && !now.isZombie && fs.readlinkSync(`/proc/${now.outer}/exe`) === this.#program;
  }

  /** Makes it again from its parent, which is restored already. */
  remake(sandbox: Sandbox, parent: SavedProcess | undefined, choose: ChoosePid): RealProcess {
    const { id, group, session } = this.real;
    choose(id);
    const made = parent ? cloneOf(parent.task, 0) : sandbox.spawn();
    const { task } = made;
    if (made.id !== id) refuse(`the pid ${id}`);
    if (parent === undefined || parent.#program !== this.#program)
      must("execve", task.execute(Buffer.alloc(16), [this.#program, [this.#program, 0], [0]]));
    if (session === id) inject(task, "setsid");
    else inject(task, "setpgid", 0, group);
    const now = processAt(task.pid, this.real.parent);
    if (!this.isAliveAs(now)) refuse(`the session or the filters of ${this.#program}`);
    return now;
  }

  /** `moved` is for `SavedMemory`. */
  reset(now: RealProcess, choose: ChoosePid, moved: Map<string, string>): void {
    const { task } = this;
    this.#endNewThreads(now);
    task.adopt(now.outer, now.outer);
    for (const [resource, limit] of this.#limits.entries())
      if (!limit.equals(limitOf(task, resource)))
        must("prlimit", theHost().call(SYS.prlimit64, task.pid, resource, limit));
    if (now.umask !== this.real.umask) inject(task, "umask", this.real.umask);
    inject(task, "chdir", this.#directory);
    inject(task, "prctl", PR_SET_CHILD_SUBREAPER, this.#isSubreaper.readInt32LE());
    this.memory.restore(moved);
    inject(task, "prctl", PR_SET_MM, PR_SET_MM_MAP, this.#layout, this.#layout.length);
    for (const thread of this.#threads) {
      thread.task.adopt(now.threads.get(thread.id)?.outer ?? this.#newThread(thread.id, choose), now.outer);
      resetThread(thread);
    }
  }

  /** Comes last, since its parent and its children send it signals while they are restored. */
  resetSignals(): void {
    const { task, real } = this;
    const now = this.#threads.map((thread) => statusOf(thread.task.tid));
    const stale = new Set(
      now.flatMap(({ pending, pendingForProcess }) => [...pending, ...pendingForProcess]),
    );
    // Ignoring a signal discards it.
    for (const signal of stale) inject(task, "rt_sigaction", signal, IGNORE, 0, 8);
    for (const signal of new Set([...stale, ...(now[0]?.handled ?? []), ...real.handled]))
      inject(task, "rt_sigaction", signal, this.#actions.get(signal) ?? BY_DEFAULT, 0, 8);
    for (const signal of real.pendingForProcess) task.signal(signal, "process");
    for (const thread of this.#threads)
      for (const signal of thread.pending) thread.task.signal(signal, "thread");
  }

  #endNewThreads(now: RealProcess): void {
    for (const { id, outer } of now.threads.values()) {
      if (this.real.threads.has(id)) continue;
      this.task.adopt(outer, now.outer);
      exit(this.task, SYS.exit, 0);
    }
  }

  #newThread(id: number, choose: ChoosePid): number {
    choose(id);
    const made = this.task.clone(THREAD);
    return typeof made === "object" && made.id === id ? made.task.tid : refuse(`the thread ${id}`);
  }
}

/** A process that has ended, and that its parent has yet to wait for. */
export class SavedZombie {
  readonly real: RealProcess;
  readonly #status: number;

  constructor(real: RealProcess) {
    this.real = real;
    [this.#status = 0] = statFields(real, 52);
    if (!real.isZombie || real.threads.size > 1) refuse("a process that is ending");
    if (![0, SIG.SIGKILL].includes(this.#status & 0xff)) refuse("a child that a signal has ended");
  }

  remake(parent: Tracee, choose: ChoosePid): void {
    const { id, group, session } = this.real;
    choose(id);
    const made = cloneOf(parent, 0);
    if (made.id !== id) refuse(`the pid ${id}`);
    if (session === id) inject(made.task, "setsid");
    else inject(made.task, "setpgid", 0, group);
    if (this.#status === SIG.SIGKILL) made.task.signal(SIG.SIGKILL, "process");
    else exit(made.task, SYS.exit_group, this.#status >> 8);
    made.task.reap();
  }
}

function exit(task: Tracee, number: number, code: number): void {
  try {
    task.perform(number, [code]);
  } catch (error) {
    if (error !== GONE) throw error;
  }
}

function limitOf({ pid }: Tracee, resource: number): Buffer {
  const limit = Buffer.alloc(16);
  must("prlimit", theHost().call(SYS.prlimit64, pid, resource, 0, limit));
  return limit;
}

function saveThread(task: Tracee, status: Status): SavedThread {
  const [signalStack, cleared, robustList] = [Buffer.alloc(24), longs(0), longs(0)];
  inject(task, "sigaltstack", 0, signalStack);
  inject(task, "prctl", PR_GET_TID_ADDRESS, cleared);
  inject(task, "get_robust_list", 0, robustList, longs(0));
  const { blocked, vectors } = task;
  return {
    ...status,
    task,
    blocked,
    vectors,
    signalStack,
    cleared: longAt(cleared, 0),
    robustList: longAt(robustList, 0),
  };
}

function resetThread({ task, signalStack, cleared, robustList, name, blocked, vectors }: SavedThread): void {
  inject(task, "sigaltstack", signalStack, 0);
  inject(task, "set_tid_address", cleared);
  inject(task, "set_robust_list", robustList, ROBUST_LIST_BYTES);
  inject(task, "prctl", PR_SET_NAME, name);
  task.blocked = blocked;
  task.vectors = vectors;
}
