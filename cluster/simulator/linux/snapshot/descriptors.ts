/**
 * The descriptors of a sandbox's processes. A file is opened again by its name, since holding it would keep its locks.
 * All else is held by the sandbox's first process.
 */
import fs from "node:fs";
import { statsOf } from "../../../files.ts";
import { IN, ints, O_CLOEXEC } from "../kernel/abi.ts";
import { statOf } from "../kernel/disk/paths.ts";
import { SYS } from "../kernel/numbers.ts";
import { must, SHARED, theHost } from "../supervisor/host.ts";
import { type Sandbox, take } from "../supervisor/sandbox.ts";
import type { Tracee } from "../supervisor/tracee.ts";
import { inject, readText, refuse } from "./calls.ts";
import { SavedContents } from "./contents.ts";

const [F_SETFD, F_SETFL, F_SETLK, F_OFD_SETLK, F_DUPFD_CLOEXEC] = [2, 4, 6, 37, 1_030];
const [LOCK_SH, LOCK_EX, LOCK_NB] = [1, 2, 4];
const { O_CREAT, O_EXCL, O_TRUNC } = fs.constants;
/** The first process has what it holds from this number on. */
const HELD = 1_024;

/** What `fdinfo` says. */
interface State {
  readonly position: number;
  readonly flags: number;
  /** Kind, mode, start and end of each. */
  readonly locks: readonly (readonly string[])[];
  /** Those of inotify. */
  readonly watches: string;
}

/** A descriptor of some process. `pid` is the one that the sandbox knows. */
interface Place {
  readonly task: Tracee;
  readonly pid: number;
  readonly fd: number;
}

interface Descriptor extends Place, State {
  /** Undefined unless it is a file with a name. */
  readonly path: string | undefined;
  /** Where the same open file is by the time that this one is restored. */
  readonly source: Place | undefined;
}

export class SavedDescriptors {
  readonly #sandbox: Sandbox;
  readonly #tables = new Map<number, Descriptor[]>();
  /** Of the files that have lost their names. */
  readonly #contents = new Map<string, SavedContents>();

  constructor(sandbox: Sandbox) {
    this.#sandbox = sandbox;
    if (openIn(sandbox.first).some((fd) => fd >= HELD)) refuse("so many descriptors");
    this.add(sandbox.first, 1);
  }

  /** Processes are restored in the order in which they are added. */
  add(task: Tracee, pid: number): void {
    const table: Descriptor[] = [];
    this.#tables.set(pid, table);
    for (const fd of this.#ownOf(task)) {
      const place = { task, pid, fd };
      const [state, path] = [stateOf(place), this.#pathOf(place)];
      const source = path === undefined ? this.#hold(place, state) : this.#earlier(place, path);
      table.push({ ...place, ...state, path, source });
    }
  }

  /** Before any process is restored. */
  restoreHeld(): void {
    for (const [file, contents] of this.#contents) contents.restore(file);
    this.restore(this.#sandbox.first, 1);
  }

  restore(task: Tracee, pid: number): void {
    const open = new Set(this.#ownOf(task));
    const table = this.#tables.get(pid) ?? [];
    // Closing any descriptor of a file drops the process's locks on it, so they are taken last.
    for (const saved of table) if (!(open.delete(saved.fd) && this.#isSame(saved))) this.#reopen(saved);
    for (const fd of open) inject(task, "close", fd);
    for (const saved of table) resetState(saved);
  }

  #ownOf(task: Tracee): number[] {
    return openIn(task).filter((fd) => task !== this.#sandbox.first || (fd > SHARED.fd && fd < HELD));
  }

  #pathOf({ task, fd }: Place): string | undefined {
    const link = `${task.proc}/fd/${fd}`;
    const path = fs.readlinkSync(link);
    const named = path.startsWith("/") ? statOf(this.#sandbox.root + path) : undefined;
    const isNamed = (named?.isFile() || named?.isDirectory()) && named.ino === statsOf(link)?.ino;
    return isNamed ? path : undefined;
  }

  #earlier(place: Place, path: string): Place | undefined {
    for (const table of this.#tables.values())
      for (const other of table) if (other.path === path && sharesFile(place, other)) return other;
    return undefined;
  }

  #hold(place: Place, { locks }: State): Place {
    const { first } = this.#sandbox;
    if (locks.length > 0) refuse("a lock on a file without a name");
    const taken = must("holding a descriptor", take(first, place.pid, place.fd));
    const fd = inject(first, "fcntl", taken, F_DUPFD_CLOEXEC, HELD);
    inject(first, "close", taken);
    const file = `${first.proc}/fd/${fd}`;
    if (statsOf(file)?.isFile()) this.#contents.set(file, new SavedContents(this.#sandbox, file));
    return { task: first, pid: 1, fd };
  }

  #isSame(saved: Descriptor): boolean {
    if (saved.source !== undefined) return sharesFile(saved, saved.source);
    const { flags, locks } = stateOf(saved);
    const keepsLocks = locks.length === 0 || String(locks) === String(saved.locks);
    return this.#pathOf(saved) === saved.path && flags === saved.flags && keepsLocks;
  }

  #reopen({ task, fd, path = "", source, flags }: Descriptor): void {
    const { first } = this.#sandbox;
    let copy: number;
    if (source === undefined) copy = inject(task, "open", path, flags & ~(O_CREAT | O_EXCL | O_TRUNC));
    else if (source.task === first) copy = must("taking a descriptor", take(task, 1, source.fd));
    else {
      const passed = must("taking a descriptor", take(first, source.pid, source.fd));
      copy = must("taking a descriptor", take(task, 1, passed));
      inject(first, "close", passed);
    }
    if (copy === fd) return;
    inject(task, "dup3", copy, fd, flags & O_CLOEXEC);
    inject(task, "close", copy);
  }
}

function resetState(saved: Descriptor): void {
  const { task, fd, flags, position, locks, watches } = saved;
  const now = stateOf(saved);
  if ((now.flags ^ flags) & O_CLOEXEC) inject(task, "fcntl", fd, F_SETFD, Number((flags & O_CLOEXEC) > 0));
  if ((now.flags ^ flags) & ~O_CLOEXEC) inject(task, "fcntl", fd, F_SETFL, flags);
  if (now.position !== position) inject(task, "lseek", fd, position, 0);
  if (now.watches !== watches || (watches !== "" && inject(task, "poll", ints(fd, IN), 1, 0) > 0))
    refuse("a watch of files that have changed");
  if (String(now.locks) === String(locks)) return;
  for (const [kind, mode, from, to] of locks) {
    const range = [Number(from), to === "EOF" ? 0 : Number(to) - Number(from) + 1];
    if (kind === "FLOCK") inject(task, "flock", fd, LOCK_NB | (mode === "READ" ? LOCK_SH : LOCK_EX));
    else
      inject(task, "fcntl", fd, kind === "POSIX" ? F_SETLK : F_OFD_SETLK, [
        Number(mode === "WRITE"),
        ...range,
        0,
      ]);
  }
  if (String(stateOf(saved).locks) !== String(locks)) refuse("a lock on a file");
}

function openIn({ proc }: Tracee): number[] {
  return fs
    .readdirSync(`${proc}/fd`)
    .map(Number)
    .sort((a, b) => a - b);
}

function stateOf({ task, fd }: Place): State {
  const text = readText(`${task.proc}/fdinfo/${fd}`);
  const [, position, flags] = /^pos:\t(\d+)\nflags:\t(\d+)/.exec(text) ?? [];
  const locks = text.matchAll(/^lock:\t\S+ (\w+) +\w+ +(\w+) \S+ \S+ (\d+) (\w+)/gm);
  return {
    position: Number(position),
    flags: Number(`0o${flags}`),
    locks: Array.from(locks, (lock) => lock.slice(1)),
    watches: text.match(/^inotify .*/gm)?.join() ?? "",
  };
}

/** Whether both are one open file, with one position. */
function sharesFile(a: Place, b: Place): boolean {
  const KCMP_FILE = 0;
  return theHost().call(SYS.kcmp, a.task.pid, b.task.pid, KCMP_FILE, a.fd, b.fd) === 0;
}
