/** The processor time that runs cost: that of this process, and that of the servers which its simulations have run. */

/** Taken before it is patched. */
const cpuUsage = process.cpuUsage.bind(process);
let servers = 0;

export function countCpu(seconds: number): void {
  servers += seconds;
}

/** Since the process began. Of the servers, only those of the calling thread count. */
export function cpuSecondsUsed(): number {
  const { user, system } = cpuUsage();
  return (user + system) / 1e6 + servers;
}
