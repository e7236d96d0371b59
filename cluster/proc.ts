/** What /proc says of processes. A process may end at any moment, so nothing here throws. */
import fs from "node:fs";
import { unlessThrown } from "../core/attempt.ts";
import { namesIn } from "./files.ts";

/** The unit of CPU times in /proc. */
const TICKS_PER_SECOND = 100;

export interface Status {
  /** As the kernel abbreviates it: R, S, D, T, Z, … */
  readonly state: string;
  readonly parent: number;
  readonly group: number;
}

/** The numbers in a directory of /proc; none where there is no such thing. */
function numbersIn(directory: string): number[] {
  return namesIn(directory).map(Number).filter(Number.isInteger);
}

export function allPids(): number[] {
  return numbersIn("/proc");
}

/** Empty if the process has ended, or belongs to another user. */
export function readProc(pid: number, file: string): string {
  return unlessThrown(() => fs.readFileSync(`/proc/${pid}/${file}`, "utf8"), "");
}

/** The fields of a process's `stat` that follow its name, from its state on. Empty text if it has ended. */
export function fieldsOf(pid: number, file = "stat"): string[] {
  return readProc(pid, file).replace(/.*\) /s, "").split(" ");
}

export function statusOf(pid: number, file = "stat"): Status | undefined {
  const [state, parent, group] = fieldsOf(pid, file);
  if (!state) return undefined;
  return { state, parent: Number(parent), group: Number(group) };
}

export function threadsOf(pid: number): number[] {
  return numbersIn(`/proc/${pid}/task`);
}

/** The states of its threads that have not ended. Without any, it holds no file, port or memory. */
export function liveThreads(pid: number): string[] {
  return threadsOf(pid)
    .flatMap((thread) => statusOf(pid, `task/${thread}/stat`)?.state ?? [])
    .filter((state) => state !== "Z" && state !== "X");
}

export function withDescendants(pids: readonly number[]): number[] {
  if (pids.length === 0) return [];
  const parents = allPids().map((pid) => ({ pid, parent: statusOf(pid)?.parent }));
  const found = new Set(pids);
  for (const known of found) for (const { pid, parent } of parents) if (parent === known) found.add(pid);
  return [...found];
}

/** Those of all its threads. Unlike `withDescendants`, it needs CONFIG_PROC_CHILDREN, and reads no other process. */
function childrenOf(pid: number): number[] {
  const lists = threadsOf(pid).map((thread) => readProc(pid, `task/${thread}/children`));
  return lists.join(" ").split(" ").filter(Boolean).map(Number);
}

/** `pid` and all below it, parents first. */
export function treeOf(pid: number): number[] {
  return [pid, ...childrenOf(pid).flatMap(treeOf)];
}

/** A negative `pid` is a process group. */
export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // The process has ended, or belongs to another user. A caller that waits for the effect finds out.
  }
}

/** What these processes have used, with the children that they have reaped. */
export function cpuSeconds(pids: readonly number[]): number {
  let seconds = 0;
  for (const pid of pids) {
    const [user = 0, system = 0, ...reaped] = fieldsOf(pid).slice(11, 15).map(Number);
    // Many processes use less than a tick; the scheduler counts the main thread's nanoseconds.
    const exact = Number(readProc(pid, "schedstat").split(" ")[0]) / 1e9;
    seconds += Math.max(exact, (user + system) / TICKS_PER_SECOND);
    for (const ticks of reaped) seconds += ticks / TICKS_PER_SECOND;
  }
  return seconds;
}

/** How often a process's busiest thread has run: its context switches, plus its ticks of CPU time. */
export function activityOf(pid: number): number {
  const counts = threadsOf(pid).map((thread) => {
    const switches = readProc(pid, `task/${thread}/status`).match(/(?<=ctxt_switches:\s*)\d+/g) ?? [];
    const ticks = fieldsOf(pid, `task/${thread}/stat`).slice(11, 13);
    return [...switches, ...ticks].reduce((sum, count) => sum + Number(count), 0);
  });
  return Math.max(0, ...counts);
}

/** The resident and swapped memory of a program's processes. Their code and their shared memory count once. */
export function memoryBytes(pids: readonly number[]): number {
  let [own, shared] = [0, 0];
  for (const pid of pids) {
    const status = readProc(pid, "status");
    const kilobytes = (field: string): number =>
      Number(new RegExp(`^${field}:\\s*(\\d+)`, "m").exec(status)?.[1] ?? 0);
    const mapped = kilobytes("RssFile") + kilobytes("RssShmem");
    own += kilobytes("VmRSS") - mapped + kilobytes("VmSwap");
    shared = Math.max(shared, mapped);
  }
  return 1_024 * (own + shared);
}

/** What the calling thread has used. Undefined where the kernel does not say. */
export function threadCpuSeconds(): number | undefined {
  const text = unlessThrown(() => fs.readFileSync("/proc/thread-self/schedstat", "utf8"), "");
  return Number(text.split(" ")[0]) / 1e9 || undefined;
}
