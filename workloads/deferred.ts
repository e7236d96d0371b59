import type { OpGenerator } from "../core/generator/generator.ts";
import type { Signature } from "../core/history/op.ts";

/** A generator that depends on an earlier phase of the run. `make` must give the same whenever its own phase asks. */
export function deferred<S extends Signature>(make: () => OpGenerator<S>): OpGenerator<S> {
  const generator: OpGenerator<S> = { next: (context) => make().next(context), update: () => generator };
  return generator;
}
