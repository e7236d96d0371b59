/**
 * The most memory a process ever had, in MB, from the text of its /proc/PID/status. (What getrusage calls the peak of
 * a process begins with the memory of the one that started it.)
 */
export function peakMemory(status: string): number {
  return Number(/VmHWM:\s*(\d+) kB/.exec(status)?.[1]) / 1024;
}
