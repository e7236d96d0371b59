/**
 * Chooses the pids and the System V ids of a sandbox. That takes capabilities which its own processes have dropped, so a
 * process outside joins its namespaces. Programs never see it.
 */
import { constants } from "node:fs";
import { PAGE, SIG } from "../kernel/abi.ts";
import type { Task } from "../kernel/machine.ts";
import { theHost } from "../supervisor/host.ts";
import { cloneOf, type Sandbox } from "../supervisor/sandbox.ts";
import { Tracee } from "../supervisor/tracee.ts";
import { inject, refuse } from "./calls.ts";

export const LAST_PID = "/proc/sys/kernel/ns_last_pid";
const [USERS_IPC_AND_PIDS, IPC_CREAT, IPC_RMID] = [0x3800_0000, 0o1000, 0];

/** The next process or thread gets this pid. */
export type ChoosePid = (pid: number) => void;

export class SavedNamespaces {
  /** Only its children are among the sandbox's pids. */
  readonly #outside: Tracee;
  /** Key, id, mode and size of each segment of shared memory. */
  readonly #segments: readonly string[];
  readonly #nextPid: number;

  constructor(sandbox: Sandbox) {
    const outside = new Tracee(theHost().startKeeper());
    this.#outside = outside;
    inject(outside, "setns", inject(outside, "pidfd_open", sandbox.first.pid), USERS_IPC_AND_PIDS);
    this.#segments = this.#listSegments();
    this.#nextPid = this.#inside((task) => {
      const own = inject(task, "getpid");
      write(task, LAST_PID, own - 1);
      return own;
    });
  }

  /** `remake` makes the missing processes. Afterwards pids go on as they did. */
  restore(remake: (choose: ChoosePid) => void): void {
    const [outside, now] = [this.#outside, this.#listSegments()];
    for (const segment of now.filter((each) => !this.#segments.includes(each)))
      inject(outside, "shmctl", Number(segment.split(" ")[1]), IPC_RMID);
    for (const segment of this.#segments.filter((each) => !now.includes(each))) {
      const [key, id, mode, size] = segment.split(" ");
      write(outside, "/proc/sys/kernel/shm_next_id", Number(id));
      const made = inject(outside, "shmget", Number(key), Number(size), IPC_CREAT | Number(`0o${mode}`));
      if (made !== Number(id)) refuse("a segment of shared memory");
    }
    this.#inside((task) => {
      const choose: ChoosePid = (pid) => write(task, LAST_PID, pid - 1);
      remake(choose);
      choose(this.#nextPid);
    });
  }

  #inside<Result>(use: (task: Task) => Result): Result {
    const { task } = cloneOf(this.#outside, 0);
    const result = use(task);
    task.signal(SIG.SIGKILL, "process");
    task.reap();
    inject(this.#outside, "wait4", -1);
    return result;
  }

  #listSegments(): string[] {
    const rowsOf = (kind: string): string[] =>
      read(this.#outside, `/proc/sysvipc/${kind}`).split("\n").slice(1, -1);
    if (rowsOf("sem").length > 0) refuse("a System V semaphore");
    return rowsOf("shm").map((row) => row.trim().split(/ +/, 4).join(" "));
  }
}

// These files show the namespaces of whoever uses them.

function read(task: Task, file: string): string {
  const [fd, bytes] = [inject(task, "open", file, constants.O_RDONLY), Buffer.alloc(PAGE)];
  let text = "";
  for (let length = 1; length > 0; text += bytes.toString("latin1", 0, length))
    length = inject(task, "read", fd, bytes, PAGE);
  inject(task, "close", fd);
  return text;
}

function write(task: Task, file: string, value: number): void {
  const fd = inject(task, "open", file, constants.O_WRONLY);
  inject(task, "write", fd, String(value), String(value).length);
  inject(task, "close", fd);
}
