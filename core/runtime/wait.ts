import type { Nanos } from "../history/op.ts";
import type { Runtime } from "./runtime.ts";

/**
 * Resolves after `delay` on the runtime's clock. It never resolves if the runtime's node stops first.
 *
 * @example
 * await wait(runtime, 100 * MILLISECOND);
 */
export function wait(runtime: Runtime, delay: Nanos): Promise<void> {
  return new Promise((resolve) => {
    runtime.timer(delay, resolve);
  });
}
