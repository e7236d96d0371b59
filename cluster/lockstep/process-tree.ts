/** The processes of a sandbox, as the machine's /proc shows them. */
import fs from "node:fs";
import { readProc } from "../real/proc.ts";

/** The unit of CPU times in /proc. */
const TICKS_PER_SECOND = 100;

function childrenOf(pid: number): number[] {
  return readProc(pid, `task/${pid}/children`).split(" ").filter(Boolean).map(Number);
}

/** `pid` and all below it, parents first. */
function treeOf(pid: number): number[] {
  return [pid, ...childrenOf(pid).flatMap(treeOf)];
}

/** The processes of the server's pid namespace in this sandbox, its shell first. */
export function serverProcesses(sandbox: number): number[] {
  const [_heartbeat, ...launchers] = childrenOf(sandbox).flatMap(childrenOf);
  return launchers.flatMap(childrenOf).flatMap(treeOf);
}

/** The process that has `inner` for its pid in the server's namespace. */
export function outerPid(sandbox: number, inner: number): number | undefined {
  const innerPid = (pid: number): number => Number(/^NSpid:.*\t(\d+)$/m.exec(readProc(pid, "status"))?.[1]);
  return serverProcesses(sandbox).find((pid) => innerPid(pid) === inner);
}

export function threadsOf(pid: number): string[] {
  try {
    return fs.readdirSync(`/proc/${pid}/task`);
  } catch {
    return [];
  }
}

/** What these processes have used, with the children that they have reaped. */
export function cpuSeconds(pids: readonly number[]): number {
  let seconds = 0;
  for (const pid of pids) {
    const stat = readProc(pid, "stat");
    const [user = 0, system = 0, ...reaped] = stat
      .slice(stat.lastIndexOf(")") + 2)
      .split(" ")
      .slice(11, 15)
      .map(Number);
    // Many processes use less than a tick; the scheduler counts the main thread's nanoseconds.
    const exact = Number(readProc(pid, "schedstat").split(" ")[0]) / 1e9;
    seconds += Math.max(exact, (user + system) / TICKS_PER_SECOND);
    for (const ticks of reaped) seconds += ticks / TICKS_PER_SECOND;
  }
  return seconds;
}
