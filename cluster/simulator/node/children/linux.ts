/** What the copies of `child_process` and `cluster` get in place of the internals that follow this machine's platform. */
import { signals } from "../../files/constants.ts";
import type { Method } from "../current.ts";
import { internalBinding, internalModule } from "../internals.ts";
import { LINUX_ERRORS } from "../patches/errors.ts";
import { fileURLToPath } from "../paths.ts";
import { signalName } from "./table.ts";

type Exports = { readonly [name: string]: Method };

const CHANGES: { readonly [id: string]: (real: Exports) => object } = {
  "internal/util": (real) => ({
    isWindows: false,
    convertToValidSignal(signal: string | number) {
      const name = signalName(typeof signal === "string" ? signal.toUpperCase() : signal);
      return name === undefined ? real.convertToValidSignal?.(signal) : signals[name as NodeJS.Signals];
    },
  }),
  "internal/fs/utils": (real) => ({
    getValidatedPath: (path: unknown, name: unknown) =>
      real.getValidatedPath?.(path instanceof URL ? fileURLToPath(path) : path, name),
  }),
};

/** Undefined for a module that is the same everywhere. */
export function moduleOnLinux(id: string): object | undefined {
  const changes = CHANGES[id]?.(internalModule(id));
  return changes && Object.setPrototypeOf(changes, internalModule(id));
}

export function uvOnLinux(): object {
  const numbers = Array.from(LINUX_ERRORS, ([number, [code]]) => [`UV_${code}`, number]);
  return Object.setPrototypeOf(Object.fromEntries(numbers), internalBinding("uv"));
}
