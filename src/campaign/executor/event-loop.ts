/** Whether the thread of a real run's clients had time to spare. If it had none, a measurement shows its limit. */
import { performance } from "node:perf_hooks";

const LOOK_INTERVAL_MS = 100;
const BUSY_UTILIZATION = 0.9;

/** Adds up the time in which this thread was busy. */
export function watchEventLoop(): { stop(): void; seconds(): number } {
  let [last, busyLooks] = [performance.eventLoopUtilization(), 0];
  // Checking blocks the thread for long, but between two looks, and so counts as a single interval.
  const looking = setInterval(() => {
    if (performance.eventLoopUtilization(last).utilization > BUSY_UTILIZATION) busyLooks++;
    last = performance.eventLoopUtilization();
  }, LOOK_INTERVAL_MS);
  return { stop: () => clearInterval(looking), seconds: () => (busyLooks * LOOK_INTERVAL_MS) / 1_000 };
}
