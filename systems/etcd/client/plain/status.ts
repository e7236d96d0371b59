/** How a call has ended, in the words of grpc-js. */
import { unlessThrown } from "../../../../core/attempt.ts";
import { ErrorCode } from "../../../../protocols/http2/frames.ts";
import type { Field } from "../../../../protocols/http2/hpack.ts";
import { STATUS_NUMBERS } from "../../protocol/status.ts";
import type { Status } from "../channel.ts";
import { LOST } from "../failure.ts";
import type { Closure } from "./connection.ts";

export const OK = 0;
const INADEQUATE_SECURITY = 12;

const BY_HTTP_STATUS = new Map([
  [400, STATUS_NUMBERS.INTERNAL],
  [401, STATUS_NUMBERS.UNAUTHENTICATED],
  [403, STATUS_NUMBERS.PERMISSION_DENIED],
  [404, STATUS_NUMBERS.UNIMPLEMENTED],
  ...[429, 502, 503, 504].map((http) => [http, STATUS_NUMBERS.UNAVAILABLE] as const),
]);

const BY_RESET = new Map<number, Status>([
  [ErrorCode.refusedStream, { code: STATUS_NUMBERS.UNAVAILABLE, details: "Stream refused by server" }],
  [ErrorCode.cancel, { code: STATUS_NUMBERS.CANCELLED, details: "Call cancelled" }],
  [
    ErrorCode.enhanceYourCalm,
    { code: STATUS_NUMBERS.RESOURCE_EXHAUSTED, details: "Bandwidth exhausted or memory limit exceeded" },
  ],
  [INADEQUATE_SECURITY, { code: STATUS_NUMBERS.PERMISSION_DENIED, details: "Protocol not secure enough" }],
]);

export function valueIn(fields: readonly Field[], name: string): string | undefined {
  return fields.find((field) => field[0] === name)?.[1];
}

function ofHttp(http: number): Status {
  return {
    code: BY_HTTP_STATUS.get(http) ?? STATUS_NUMBERS.UNKNOWN,
    details: `Received HTTP status code ${http}`,
  };
}

/** `http` is the status of the response, or 0 before there is one. */
export function statusOfTrailers(fields: readonly Field[], http: number): Status {
  const code = valueIn(fields, "grpc-status");
  if (code === undefined)
    return http ? ofHttp(http) : { code: STATUS_NUMBERS.UNKNOWN, details: "No status information received" };
  const message = valueIn(fields, "grpc-message") ?? "";
  return { code: Number(code), details: message && (unlessThrown(() => decodeURI(message)) ?? message) };
}

/** For a stream that was closed without trailers. */
export function statusOfClosure(closure: Closure, http: number): Status {
  if (closure === "dropped") return { code: STATUS_NUMBERS.UNAVAILABLE, details: LOST };
  const { code, error } = closure;
  const reset = (rest: string): Status => ({
    code: STATUS_NUMBERS.INTERNAL,
    details: `Received RST_STREAM with code ${code}${rest}`,
  });
  if (code === ErrorCode.none)
    return http && http !== 200 ? ofHttp(http) : reset(" (Call ended without gRPC status)");
  if (code !== ErrorCode.internal) return BY_RESET.get(code) ?? reset("");
  if (error === undefined) return reset(" (Internal server error)");
  return error.code === "ECONNRESET" || error.code === "ETIMEDOUT"
    ? { code: STATUS_NUMBERS.UNAVAILABLE, details: error.message }
    : reset(` triggered by internal client error: ${error.message}`);
}
