/** The processor time that runs cost: that of this process, and that of the servers and nodes that it has run on this machine. */
import { openSync, readSync } from "node:fs";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { unlessThrown } from "../core/attempt.ts";

const KEY = "faultline.serverCpu";
/** Taken before it is patched. */
const cpuUsage = process.cpuUsage.bind(process);
/** Microseconds. Worker threads inherit the memory, so that all count together, as in `cpuUsage`. */
const servers =
  (getEnvironmentData(KEY) as BigInt64Array | undefined) ?? new BigInt64Array(new SharedArrayBuffer(8));
setEnvironmentData(KEY, servers);
export const realNow = performance.now.bind(performance);
const schedule = { file: openSchedule(), text: Buffer.alloc(64) };
/** Without this clock, `threadCpu` also counts the time that a thread waits. */
export const HAS_THREAD_CLOCK = schedule.file !== undefined;
let ownServers = 0;
/**
 * What the programs of this thread have done: the characters of code that guests have loaded, and the system calls and
 * new processes of Linux programs. It stands for their CPU time where a measurement would not repeat.
 */
export const programWork = { characters: 0, systemCalls: 0, processes: 0 };

function openSchedule(): number | undefined {
  return unlessThrown(() => openSync("/proc/thread-self/schedstat", "r"));
}

/** The CPU-seconds of this thread, and of the servers that it has ended. Outside Linux, real time stands in for its own. */
export function threadCpu(): { readonly own: number; readonly servers: number } {
  const { file, text } = schedule;
  const length = file === undefined ? 0 : readSync(file, text, 0, text.length, 0);
  const nanos = Number.parseInt(text.toString("latin1", 0, length), 10);
  return { own: nanos > 0 ? nanos / 1e9 : realNow() / 1e3, servers: ownServers };
}

export function countServerCpu(seconds: number): void {
  ownServers += seconds;
  Atomics.add(servers, 0, BigInt(Math.round(seconds * 1e6)));
}

/** Returns the CPU-seconds that were used since this call. */
export function cpuClock(): () => number {
  const used = (): number => {
    const { user, system } = cpuUsage();
    return (user + system + Number(Atomics.load(servers, 0))) / 1e6;
  };
  const before = used();
  return () => used() - before;
}
