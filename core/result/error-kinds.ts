/** Classifies the errors of operations by their text, which is all that a history has of them. */

import { faultCall } from "../history/fault-call.ts";
import type { History } from "../history/history.ts";
import type { Op } from "../history/op.ts";
import { namesAssertion } from "./assertions/thrown.ts";

/** The errors that no system returns on purpose. */
export const MALFUNCTIONS = ["5xx", "connection", "timeout"] as const;
export type Malfunction = (typeof MALFUNCTIONS)[number];

/** Ends the text of an error that the workload expects, unless the rest of the outcome shows that. */
export const DECLARED = " (declared)";
/** Ends the text of a server error if a database had refused a lock to that server. */
export const CONTENDED = " (a lock was taken)";
/** The error of an operation that ran out of time as a whole, rather than in one request of `http`. */
export const TIMED_OUT = "timed out";

export interface ErrorClass {
  /** "unavailable" is a 503 or a declared malfunction. A "refusal" is a response about the request itself. */
  readonly kind: Malfunction | "unavailable" | "refusal" | "other";
  readonly status: number | undefined;
  readonly isDeclared: boolean;
}

/** The forms of `http`, and the usual ones of other clients: "GET /a: 500", "HTTP 500", "status code 500". */
const STATUS =
  /(?:\b[A-Z]{3,7} (?:\/|http).*?:|\b(?:HTTP|[Ss]tatus(?: code)?|Response code):?) ([2-5]\d\d)\b/;
const TIMEOUT =
  /(?:^|: )timed out(?: while (?:connecting|opening the client))?$|^no answer in time$|^TimeoutError|\bETIMEDOUT\b/;
const CONNECTION =
  /\b(?:ECONN[A-Z]+|EPIPE|HPE_\w+|no connection|socket hang up|fetch failed|other side closed|Connection (?:terminated|is closed))\b/;

/** The form of `kv`: "kv.put: UNAVAILABLE: etcdserver: no leader". */
const KV_ERROR = /\bkv\.\w+: ([A-Z_]+): (connection\b)?/;
/** By gRPC's codes. The other codes are refusals. */
const KV_KINDS: { readonly [code: string]: ErrorClass["kind"] } = {
  DEADLINE_EXCEEDED: "timeout",
  CANCELLED: "connection",
  UNAVAILABLE: "unavailable",
  UNKNOWN: "5xx",
  INTERNAL: "5xx",
  UNIMPLEMENTED: "5xx",
  DATA_LOSS: "5xx",
};

/** A write is `fail` only after a definite error, while a read is after any. */
export function classify(
  { type, error = "" }: { readonly type: string; readonly error?: string | undefined },
  isRead: boolean,
): ErrorClass {
  if (namesAssertion(error)) return { kind: "other", status: undefined, isDeclared: false };
  const isDeclared = error.endsWith(DECLARED);
  const text = isDeclared ? error.slice(0, -DECLARED.length) : error;
  const status = Number(STATUS.exec(text)?.[1]) || undefined;
  const kind = error.endsWith(CONTENDED) ? "refusal" : kindOf(text, status);
  if (kind === "other" && (isDeclared || (type === "fail" && !isRead)))
    return { kind: "refusal", status, isDeclared: true };
  return { kind: isDeclared && isMalfunction(kind) ? "unavailable" : kind, status, isDeclared };
}

function kindOf(error: string, status: number | undefined): ErrorClass["kind"] {
  if (status !== undefined) return status < 500 ? "refusal" : status === 503 ? "unavailable" : "5xx";
  const [, code, ofConnection] = KV_ERROR.exec(error) ?? [];
  if (code !== undefined) return ofConnection ? "connection" : (KV_KINDS[code] ?? "refusal");
  return TIMEOUT.test(error) ? "timeout" : CONNECTION.test(error) ? "connection" : "other";
}

export function isMalfunction(kind: ErrorClass["kind"]): kind is Malfunction {
  return (MALFUNCTIONS as readonly string[]).includes(kind);
}

/** How `fetch` reports a connection that was refused, or that broke during the response. */
const FETCH_FAILURE = /^TypeError: (fetch failed|terminated)\b/;

/** Whether an error is one of the language itself, or says that a client broke its contract. */
export function namesDefect(error: string): boolean {
  return /^(Type|Range|Reference|Syntax|Client)Error\b/.test(error) && !FETCH_FAILURE.test(error);
}

/** How gRPC and `fetch` report that no response arrived. */
const SILENCE =
  /\bDEADLINE_EXCEEDED\b|No connection established|Connection dropped|RST_STREAM|\bE(?:HOST|NET)UNREACH\b|^TypeError: terminated/;

/** Whether an error is the node's own answer, as a follower's refusal is, whatever its status. */
export function isResponse(outcome: Parameters<typeof classify>[0]): boolean {
  const { error = "" } = outcome;
  if (namesDefect(error) || namesAssertion(error)) return false;
  const { kind, status } = classify({ type: "info", error: error.replace(DECLARED, "") }, true);
  return status !== undefined || (kind === "other" && !SILENCE.test(error));
}

/** Whether the request succeeded, or was refused for what it asks. */
export function isServed(outcome: Parameters<typeof classify>[0]): boolean {
  return outcome.type === "ok" || classify(outcome, true).kind === "refusal";
}

/** Redirects, Method Not Allowed, Conflict and Misdirected Request. */
const OF_ROLES: readonly number[] = [301, 302, 303, 307, 308, 405, 409, 421];

/** Whether a replica may respond so for good because of its role, as a standby does. */
export function mayBeRole({ kind, status = 0, isDeclared }: ErrorClass): boolean {
  return isDeclared || kind === "other" || OF_ROLES.includes(status);
}

/** The invocations and completions of the nemesis's calls that start a fault. */
export function faultStarts({ nemesis }: Pick<History, "nemesis">): readonly Op[] {
  return nemesis.filter(({ f }) => faultCall(f).verb === "start");
}
