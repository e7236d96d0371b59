/** The simulator's handles fail with Linux's numbers, so Node has to name errors by those while they are in use. */
import util from "node:util";
import { errno } from "../../files/constants.ts";
import { current, intercept } from "../current.ts";
import { internalBinding } from "../internals.ts";

/** Errors of Linux that libuv knows, and `os.constants` does not. */
const UNLISTED = {
  EUNATCH: 49,
  ENONET: 64,
  ESOCKTNOSUPPORT: 94,
  ESHUTDOWN: 108,
  EHOSTDOWN: 112,
  EREMOTEIO: 121,
};
const NUMBERS: { readonly [code: string]: number } = { ...errno, ...UNLISTED };
const HOST_ERRORS = util.getSystemErrorMap();

/** The codes and texts of errors, by libuv's negative numbers on Linux. */
export const LINUX_ERRORS: ReadonlyMap<number, readonly [code: string, text: string]> = new Map(
  Array.from(HOST_ERRORS, ([own, entry]) => [-(NUMBERS[entry[0]] ?? -own), entry]),
);

export function patchErrors(): void {
  if (process.platform === "linux") return;
  const uv = internalBinding<object>("uv");
  Object.defineProperty(uv, "errmap", { get: () => (current.loop ? LINUX_ERRORS : HOST_ERRORS) });
  intercept(uv, "getErrorMap", () => new Map(LINUX_ERRORS));
  intercept(
    uv,
    "getErrorMessage",
    (_, [number], real) => LINUX_ERRORS.get(Number(number))?.[1] ?? real.call(uv, number),
  );
}
