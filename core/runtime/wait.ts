import type { Nanos } from "../history/op.ts";
import type { Runtime } from "./runtime.ts";

/** Resolves after `delay` of the runtime's clock; never, if the runtime is a node's that ends before. */
export function wait(runtime: Runtime, delay: Nanos): Promise<void> {
  return new Promise((resolve) => {
    runtime.timer(delay, resolve);
  });
}
