/** The warnings of a guest: a copy of Node's own module, on its `process` and with its options. */
import type { Method } from "./current.ts";
import type { Guest } from "./guest.ts";
import { copyOfModule } from "./internals.ts";

export interface Warnings {
  /** The codes and types of `--disable-warning`. */
  readonly disabled: string[];
  readonly emitWarning: Method;
  /** Prints one. */
  onWarning(warning: unknown): void;
}

/** A factory for `guest.local`. */
export function warningsOf(guest: Guest): Warnings {
  const disabled: string[] = [];
  const modules: { readonly [id: string]: object } = {
    "internal/options": { getOptionValue: (name: string) => (name === "--disable-warning" ? disabled : "") },
    "internal/console/global": guest.console,
  };
  const copy = copyOfModule<Warnings>("internal/process/warning", {
    process: guest.process,
    module: (id) => modules[id],
    primordials: { Error: guest.globals.Error },
  });
  return { ...copy, disabled };
}
