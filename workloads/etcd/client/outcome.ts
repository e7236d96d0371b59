/** From an api's answers and errors to outcomes: the one place where "definite" becomes `fail` or `info`. */

import { DefiniteError } from "../../../core/client.ts";
import type { Json, Outcome } from "../../../core/history/op.ts";
import { ApiError } from "./api.ts";

/** The store has refused a guarded write, and its own response shows no reason for that. */
export class FalseRefusal extends DefiniteError {}

function describe(error: ApiError): string {
  return `${error.code}: ${error.message}`;
}

/**
 * Runs a request to a {@link KvApi} that may change the store. A definite error of the API becomes `fail`, and any
 * other of its errors `info`.
 *
 * @example
 * declare function put(key: string, value: string): Promise<null>;
 * const outcome = await attemptWrite(async () => ok(await put("x", "1")));
 */
export async function attemptWrite<Out extends Json>(
  body: () => Promise<Outcome<Out>>,
): Promise<Outcome<Out>> {
  try {
    return await body();
  } catch (error) {
    if (error instanceof FalseRefusal) return fail(error.message);
    if (!(error instanceof ApiError)) throw error;
    return (error.definite ? fail : info)(describe(error));
  }
}

/**
 * Runs a request to a {@link KvApi} that changes nothing, so an error of the API becomes `fail`.
 *
 * @example
 * declare function get(key: string): Promise<string>;
 * const outcome = await attemptRead(async () => ok(await get("x")));
 */
export async function attemptRead<Out extends Json>(
  body: () => Promise<Outcome<Out>>,
): Promise<Outcome<Out>> {
  try {
    return await body();
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return fail(describe(error));
  }
}

/**
 * Makes the {@link Outcome} of an operation that took effect.
 *
 * @example
 * ok(3); // { type: "ok", value: 3 }
 */
export function ok<Out extends Json>(value: Out): Outcome<Out> {
  return { type: "ok", value };
}

/**
 * Makes the {@link Outcome} of an operation that did not and will not take effect.
 *
 * @example
 * fail("not the leader"); // { type: "fail", error: "not the leader" }
 */
export function fail(error: string): Outcome<never> {
  return { type: "fail", error };
}

/**
 * Makes the {@link Outcome} of an operation that may have taken effect, or may do so later.
 *
 * @example
 * info("timed out"); // { type: "info", error: "timed out" }
 */
export function info(error: string): Outcome<never> {
  return { type: "info", error };
}
