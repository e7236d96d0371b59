/**
 * The namespaces of one node. They have no network, and make pids and inode numbers repeat. Their first process runs
 * no code of its own: it makes the calls that the tracer gives it. When the tracer ends, for whatever reason, Linux
 * kills that process, and with it removes all the node's processes and files.
 */
import fs from "node:fs";
import { countServerCpu } from "../../../cpu-time.ts";
import { allowingNamespaces, probedOnce } from "../../namespaces.ts";
import { E, IN, ints, longAt, longs, O_CLOEXEC, PAGE, SIG, USER } from "../kernel/abi.ts";
import { GONE, type Held, type Machine, MachineError, type Task } from "../kernel/machine.ts";
import { SYS } from "../kernel/numbers.ts";
import { lacksBinaries } from "./binaries.ts";
import { must, SHARED, theHost } from "./host.ts";
import { unpin } from "./processor.ts";
import { mountRoot, type Perform, type ProjectView } from "./root.ts";
import { Tracee } from "./tracee.ts";

/** Mounts, host name, IPC, users, pids and network. */
const NAMESPACES = 0x7c02_0000;
const CLONE_PARENT = 0x8000;
const [PR_SET_TSC, PR_TSC_SIGSEGV, PR_SET_NO_NEW_PRIVS, PR_SET_PTRACER] = [26, 2, 38, 0x5961_6d61];
const [RLIMIT_STACK, RLIMIT_CORE, RLIMIT_NOFILE] = [3, 4, 7];
const [ADDR_NO_RANDOMIZE, CAPABILITIES_V3, WNOHANG] = [0x4_0000, 0x2008_0522, 1];
const [SET_MODE_FILTER, ALL_THREADS, SPEC_ALLOW] = [1, 1, 4];
/** Instructions and results of seccomp's programs, in classic BPF. */
const [LOAD, RETURN, SKIP_IF_EQUAL, SKIP_UNLESS_EQUAL] = [0x20, 6, 0x1_0015, 0x100_0015];
const [NUMBER, KILL, TRACE, ALLOW] = [0, 0x8000_0000, 0x7ff0_0000, 0x7fff_0000];
const [SIOCSIFFLAGS, SIOCSIFADDR] = [0x8914, 0x8916];

/** Why this machine cannot simulate Linux programs, with the remedy; undefined if it can. */
export const lacksSupervisor: () => string | undefined = probedOnce(probe);

function probe(): string | undefined {
  const lack = lacksBinaries();
  if (lack !== undefined) return `${lack}, or use --place processes`;
  try {
    new Sandbox("probe", "127.0.0.2", []).close();
    return undefined;
  } catch (error) {
    const allow = allowingNamespaces("kernel.yama.ptrace_scope=1");
    return `it needs Linux 5.12 with ptrace and user namespaces (${Object(error).message}); allow them (${allow}), or use --place processes`;
  }
}

export class Sandbox implements Machine {
  readonly root: string;
  readonly #keeper: number;
  readonly #first: Tracee;
  readonly #filter: Buffer;

  /** `unstopped` are the numbers of the calls that Linux performs without a stop. Throws MachineError. */
  constructor(name: string, address: string, unstopped: readonly number[], project?: ProjectView) {
    const keeper = new Tracee(theHost().startKeeper());
    this.#keeper = keeper.pid;
    this.#filter = filterOf(unstopped);
    try {
      this.#first = cloneOf(keeper, NAMESPACES | CLONE_PARENT).task;
      this.root = `${this.#first.proc}/root`;
      keeper.detach();
      this.#setUp(name, address, project);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  spawn(): { readonly id: number; readonly task: Task } {
    const child = cloneOf(this.#first, 0);
    const perform = performer(child.task);
    perform("setpgid");
    perform("close_range", SHARED.fd, 2 ** 31);
    perform("prctl", PR_SET_TSC, PR_TSC_SIGSEGV);
    perform("seccomp", SET_MODE_FILTER, SPEC_ALLOW, [this.#filter.length / 8, this.#filter]);
    child.task.blocked = 0n;
    return child;
  }

  stopAt(task: Task, numbers: readonly number[]): void {
    const stops = numbers.flatMap((number) => [SKIP_UNLESS_EQUAL, number, RETURN, TRACE]);
    const filter = ints(LOAD, NUMBER, ...stops, RETURN, ALLOW);
    performer(task)("seccomp", SET_MODE_FILTER, ALL_THREADS | SPEC_ALLOW, [filter.length / 8, filter]);
  }

  collectOrphans(): void {
    const usage = Buffer.alloc(144);
    const seconds = (at: number): number => longAt(usage, at) + longAt(usage, at + 8) / 1e6;
    while (this.#first.perform(SYS.wait4, [-1, 0, WNOHANG, usage]) > 0)
      countServerCpu(seconds(0) + seconds(16));
  }

  nextData(fd: number, from: number): { readonly start: number; readonly end: number } | undefined {
    const [SEEK_DATA, SEEK_HOLE] = [3, 4];
    const { call } = theHost();
    const start = call(SYS.lseek, fd, from, SEEK_DATA);
    if (start === -E.ENXIO) return undefined;
    return { start, end: must("lseek", call(SYS.lseek, fd, start, SEEK_HOLE)) };
  }

  hold(pid: number, fd: number): Held | undefined {
    const first = this.#first;
    const own = take(first, pid, fd);
    if (own < 0) return undefined;
    return {
      giveTo: (task) => take(task, 1, own),
      isReadable: () => first.perform(SYS.poll, [ints(own, IN), 1, 0]) > 0,
      release: () => void first.perform(SYS.close, [own]),
    };
  }

  close(): void {
    const { call } = theHost();
    call(SYS.kill, this.#keeper, SIG.SIGKILL);
    while (call(SYS.wait4, this.#keeper) === -E.EINTR);
    // The constructor may have failed before there was one.
    this.#first?.signal(SIG.SIGKILL, "process");
    this.#first?.reap();
    unpin();
  }

  #setUp(name: string, address: string, project: ProjectView | undefined): void {
    const first = this.#first;
    const perform = performer(first);
    const { call } = theHost();
    fs.writeFileSync(`${first.proc}/setgroups`, "deny");
    fs.writeFileSync(`${first.proc}/uid_map`, `${USER} ${call(SYS.geteuid)} 1`);
    fs.writeFileSync(`${first.proc}/gid_map`, `${USER} ${call(SYS.getegid)} 1`);
    // Linux schedules each session as a group. A new one would escape the tester's priority, and make stops dearer.
    perform("setpgid");
    perform("umask", 0o22);
    perform("sethostname", name, Math.min(Buffer.byteLength(name), 64));
    mountRoot(perform, this.root, project);
    // No packet uses the interface. It is there for programs that list their addresses.
    const socket = perform("socket", 2, 2);
    const request = (label: string, ...bytes: number[]): Buffer =>
      Buffer.concat([Buffer.from(label.padEnd(16, "\0")), Buffer.from(bytes)], 40);
    perform("ioctl", socket, SIOCSIFFLAGS, request("lo", 1));
    perform("ioctl", socket, SIOCSIFADDR, request("lo:0", 2, 0, 0, 0, ...address.split(".").map(Number)));
    perform("close", socket);
    for (let fd = 0; fd < SHARED.fd; fd++) perform("open", "/dev/null", fs.constants.O_RDWR);
    perform("personality", ADDR_NO_RANDOMIZE);
    const limit = (resource: number, soft: number, hard = soft): boolean =>
      first.perform(SYS.setrlimit, [resource, [soft, hard]]) === 0;
    // With a limit of 1, Linux does not even call the host's handler of core dumps.
    limit(RLIMIT_CORE, 1);
    [-1, 2 ** 23].some((hard) => limit(RLIMIT_STACK, 2 ** 23, hard));
    [16_384, 4_096].some((most) => limit(RLIMIT_NOFILE, most));
    perform("prctl", PR_SET_NO_NEW_PRIVS, 1);
    // Other processes may take its descriptors only if it has no more capabilities than they, and Yama agrees.
    perform("capset", ints(CAPABILITIES_V3, 0), longs(0, 0, 0));
    first.perform(SYS.prctl, [PR_SET_PTRACER, -1]);
  }
}

function performer(task: Task): Perform {
  return (name, ...args) => must(name, task.perform(SYS[name], args));
}

function cloneOf(parent: Tracee, flags: number): { readonly id: number; readonly task: Tracee } {
  try {
    const child = parent.clone(flags | SIG.SIGCHLD);
    return typeof child === "number" ? (must("clone", child) as never) : child;
  } catch (error) {
    throw error === GONE ? new MachineError("its sandbox was killed from outside") : error;
  }
}

/** Gives `task` a descriptor of another process, at its lowest free number and with close-on-exec. */
function take(task: Task, pid: number, fd: number): number {
  const lowest = task.perform(SYS.pidfd_open, [pid]);
  if (lowest < 0) return lowest;
  const copy = task.perform(SYS.pidfd_getfd, [lowest, fd]);
  const result = copy < 0 ? copy : task.perform(SYS.dup3, [copy, lowest, O_CLOEXEC]);
  task.perform(SYS.close, [copy < 0 ? lowest : copy]);
  return result;
}

/** A program for seccomp. */
function filterOf(unstopped: readonly number[]): Buffer {
  const [ARCHITECTURE, PLACE, X86_64, SKIP_2_IF_EQUAL] = [4, 8, 0xc000_003e, 0x2_0015];
  const [SKIP_5_UNLESS_EQUAL, AND, FLAGS, MAP_SHARED, MAP_ANONYMOUS] = [0x500_0015, 0x54, 40, 1, 0x20];
  return ints(
    ...[LOAD, ARCHITECTURE, SKIP_IF_EQUAL, X86_64, RETURN, KILL, LOAD, NUMBER],
    // A shared mapping of a file is a way to write to it.
    ...[SKIP_5_UNLESS_EQUAL, SYS.mmap, LOAD, FLAGS, AND, MAP_SHARED | MAP_ANONYMOUS],
    ...[SKIP_UNLESS_EQUAL, MAP_SHARED, RETURN, TRACE, LOAD, NUMBER],
    ...unstopped.flatMap((number) => [SKIP_UNLESS_EQUAL, number, RETURN, ALLOW]),
    // The writes of clock.c pass, since it notes them.
    ...[SKIP_2_IF_EQUAL, SYS.write, SKIP_IF_EQUAL, SYS.pwrite64, RETURN, TRACE],
    ...[LOAD, PLACE + 4, SKIP_IF_EQUAL, SHARED.address / 2 ** 32, RETURN, TRACE],
    ...[LOAD, PLACE, AND, -PAGE, SKIP_UNLESS_EQUAL, SHARED.vdso, RETURN, ALLOW],
    ...[RETURN, TRACE],
  );
}
