/** The processor time that runs cost: that of this process, and that of the servers and nodes that it has run on this machine. */
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

const KEY = "faultline.serverCpu";
/** Taken before it is patched. */
const cpuUsage = process.cpuUsage.bind(process);
/** Microseconds. Worker threads inherit the memory, so that all count together, as in `cpuUsage`. */
const servers =
  (getEnvironmentData(KEY) as BigInt64Array | undefined) ?? new BigInt64Array(new SharedArrayBuffer(8));
setEnvironmentData(KEY, servers);

export function countServerCpu(seconds: number): void {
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
