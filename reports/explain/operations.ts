/** Labels for operations of any workload: the values that an anomaly is about come first, and the rest is cut. */
import { withoutOrigins } from "../../checkers/properties/values.ts";
import { REPEAT } from "../../checkers/repeats/requests.ts";
import type { Facts } from "../../core/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import type { Subject } from "./subject.ts";
import { clipped, literal } from "./values.ts";

export const CALL_LENGTH = 28;
export const RESULT_LENGTH = 24;
/** Fields that are shown without their names, in the order in which they are shown. */
const BARE: readonly string[] = ["kind", "user", "key", "value"];
/** Fields of requests in which 0 means that they are not set. */
const UNSET: readonly string[] = ["revision", "limit", "ttl"];
/** Functions for which null is no result. */
const VOID: readonly string[] = ["acquire", "release", "lock", "unlock", "delete"];
/** Functions that give their key a value. */
const ASSIGNMENTS: readonly string[] = ["write", "put"];
/** Characters beyond which a value is shown only after the others. */
const LONG = 14;

/** The call and its result, with the values first that an anomaly's `facts` name. */
export function labelOf(
  operation: Operation,
  facts: Facts,
  subject: Subject | undefined,
  length?: number,
): { readonly call: string; readonly result: string } {
  const keys = [facts.key, facts.keys].flat().filter((key) => key !== undefined) as Json[];
  return (
    logLabel(operation, facts) ?? {
      call: upToRead(operation, keys, facts, length) ?? callOf(operation, keys, length),
      result:
        (subject && presenceOf(operation, subject, facts)) ??
        keysOfLease(operation, facts) ??
        resultOf(operation, keys, length),
    }
  );
}

/** Of a transaction that is too long for its label: the steps that lead to the read of the anomaly's `value`. */
function upToRead(
  operation: Operation,
  keys: readonly Json[],
  { key, value }: Facts,
  length = CALL_LENGTH,
): string | undefined {
  if (key === undefined || value === undefined) return undefined;
  const lines = linesOf(operation, keys);
  const wrong = lines.lastIndexOf(`r ${literal(key)} → ${literal(value)}`);
  if (wrong < 0 || lines.slice(0, wrong + 1).join(", ").length < length) return undefined;
  const from = (first: number): string => `… ${lines.slice(first, wrong + 1).join(", ")}`;
  const first = lines.findIndex((_, i) => i === wrong || from(i).length <= length);
  return clipped(from(first), length);
}

/** A single send to a log, or a poll of it, as the checker `kafka` reads them. */
function logLabel(
  { f, input, output, type }: Operation,
  { key, element }: Facts,
): { call: string; result: string } | undefined {
  if (type !== "ok" || !isTransaction(input) || !isTransaction(output) || output.length > 1) return undefined;
  const [step, name = null, sent] = output[0] as readonly Json[];
  if (f === "send" && Array.isArray(sent))
    return { call: `send ${literal(name)} ${literal(sent[1] ?? null)}`, result: `offset ${sent[0]}` };
  if (f !== "poll" || step !== f) return undefined;
  const polled = Object.entries(fields(name)).filter(([each]) => key === undefined || each === key);
  const entries = polled.flatMap(([, list]) => (Array.isArray(list) ? (list as Json[][]) : []));
  const call = key === undefined ? f : `${f} ${literal(key)}`;
  if (entries.length === 0) return { call, result: "nothing" };
  const lacks = element !== undefined && !entries.some(([, message]) => String(message) === String(element));
  const [first, last] = [entries[0]?.[0], entries.at(-1)?.[0]];
  const offsets = entries.length === 1 ? `offset ${first}` : `offsets ${first} to ${last}`;
  return { call, result: lacks ? `${offsets}, without ${element}` : offsets };
}

export function endOf({ invokeTime, completeTime }: Operation): Nanos {
  return Number.isFinite(completeTime) ? completeTime : invokeTime;
}

/** "write x=3", "r x [1], append y 2". `keys` are those that matter. */
export function callOf(operation: Operation, keys: readonly Json[], length = CALL_LENGTH): string {
  const { f, key, input } = operation;
  const first = firstAttemptOf(operation);
  if (first !== operation) return `${f} ${callOf(first, keys, length - f.length - 1)}`;
  if (isTransaction(input)) return clipped(linesOf(operation, keys).join(", "), length);
  const head = key === undefined ? f : `${f} ${key}`;
  const values = input === null ? "" : summary(withoutOrigins(input), keys, length - head.length - 1, false);
  const assigns = key !== undefined && ASSIGNMENTS.includes(f) && typeof input !== "object";
  return clipped(`${head}${assigns ? "=" : " "}${values}`.trimEnd(), length);
}

/** A repetition with the function and the value of its request. Any other operation stays as it is. */
export function firstAttemptOf(operation: Operation): Operation {
  const { f, value = null } = fields(operation.input);
  return operation.f === REPEAT && typeof f === "string" ? { ...operation, f, input: value } : operation;
}

/** The steps of a transaction that are on `keys` or on ranges, else all: "append x 3", "r y → [1 2]". */
export function linesOf({ input, output }: Operation, keys: readonly Json[]): string[] {
  if (!isTransaction(input)) return [];
  const steps = isTransaction(output) ? output : input;
  const relevant = steps.filter(([f, key = null]) => f === "range" || keys.includes(key));
  return (relevant.length > 0 ? relevant : steps).map(([f, key = null, value = null]) => {
    if (f !== "r" && f !== "range") return `${f} ${literal(key)} ${literal(value)}`;
    const found = f === "range" && Array.isArray(value) ? value.map((entry) => entry[0]) : value;
    return `${f} ${literal(key)}${steps === output ? ` → ${literal(found)}` : ""}`;
  });
}

/** "2, rev 101", "ok", "failed" */
export function resultOf(operation: Operation, keys: readonly Json[], length = RESULT_LENGTH): string {
  const { f, type, input, output = null } = operation;
  if (type !== "ok") return type === "fail" ? "failed" : "unknown";
  // Jepsen's completions repeat the input. Only without one can null be a result.
  const isEcho =
    output === null
      ? input !== null || VOID.includes(f)
      : f !== "read" && JSON.stringify(output) === JSON.stringify(input);
  return isEcho || isTransaction(input) ? "ok" : clipped(summary(output, keys, length, true), length) || "ok";
}

/** Of a result that lists elements or ids, whether it has the one in question: "without 28", "effects: id-7 ×2". */
export function presenceOf(
  { output = null }: Operation,
  { words: [word] }: Subject,
  facts: Facts,
): string | undefined {
  if (word === undefined || (facts.element === undefined && facts.id === undefined)) return undefined;
  const isList = (value: Json): value is readonly Json[] =>
    Array.isArray(value) && !value.some((item) => typeof item === "object");
  const among = (list: readonly Json[]): string => {
    const count = list.filter((item) => String(item) === word).length;
    return count === 0 ? `without ${word}` : `with ${word}${count > 1 ? ` ×${count}` : ""}`;
  };
  if (isList(output)) return output.length <= 4 ? undefined : `${output.length} items, ${among(output)}`;
  const lists = Object.entries(fields(output)).flatMap(([name, list]) =>
    isList(list) ? `${name} ${among(list)}` : [],
  );
  return lists.length === 0 ? undefined : lists.join(", ");
}

/** Of a result that lists keys with their leases, those of the lease in question: "lease/a with lease 7". */
function keysOfLease({ output = null }: Operation, { lease }: Facts): string | undefined {
  const { leases } = fields(output);
  if (lease === undefined || !isObject(leases)) return undefined;
  const keys = Object.keys(leases).filter((key) => leases[key] === lease);
  const [first] = keys;
  const more = keys.length > 1 ? ` and ${keys.length - 1} more` : "";
  return `${first === undefined ? "no key" : literal(first)}${more} with lease ${lease}`;
}

function isTransaction(value: Json | undefined): value is readonly (readonly Json[])[] {
  return (
    Array.isArray(value) &&
    value.length > 0 &&
    value.every((step) => Array.isArray(step) && typeof step[0] === "string")
  );
}

/** As many whole fields as fit. Of a request, those that are not set say nothing. */
function summary(value: Json, keys: readonly Json[], length: number, isResult: boolean): string {
  if (value === null || typeof value !== "object" || Array.isArray(value)) return literal(value);
  const own = fields(value);
  const scalars = Object.entries(own).filter(
    ([name, item]) =>
      (item === null ? name === "value" : typeof item !== "object") &&
      (isResult || name === "value" || Boolean(item) || (item === 0 && !UNSET.includes(name))),
  );
  const rank = ([name, item]: [string, Json]): number =>
    keys.some((key) => String(key) === name)
      ? -1
      : [...BARE, "error", "revision", ...(String(item).length > LONG ? [""] : []), name].indexOf(name);
  const parts = scalars
    .sort((a, b) => rank(a) - rank(b))
    .map(([name, item]) => labelled(name, item, length > CALL_LENGTH));
  const nested = keys.includes(own.key ?? null) ? undefined : entryIn(own, keys, isResult);
  const [inner] = Object.values(own);
  if (nested !== undefined) parts.splice(isResult ? 1 : 0, 0, nested);
  else if (!isResult && Object.keys(fields(inner ?? null)).length > 0)
    parts.unshift(summary(inner ?? null, keys, length, false));
  const separator = isResult ? ", " : " ";
  let text = parts.shift() ?? "";
  for (const part of parts)
    if (text.length + separator.length + part.length <= length) text += separator + part;
    // Entries of a table, such as accounts, would look complete.
    else if (scalars.every(([name]) => !Number.isNaN(Number(name.slice(-1))))) return `${text}…`;
  return text;
}

/** "amount 3", "rev 101". A value that starts with its field's name, such as "id-4", needs no label. */
function labelled(name: string, item: Json, hasRoom: boolean): string {
  const value = literal(item);
  if (BARE.includes(name)) return value;
  if (!Number.isNaN(Number(name))) return `${name}: ${value}`;
  if (value.startsWith(`${name}-`) || value.startsWith(`${name}_`)) return value;
  return `${name === "revision" && !hasRoom ? "rev" : name} ${value}`;
}

/** "k=3": the only place deep in a value that is about one of the keys. Of a request, the key alone. */
function entryIn(value: Json, keys: readonly Json[], isResult: boolean): string | undefined {
  const found: string[] = [];
  const visit = (item: Json): void => {
    if (item === null || typeof item !== "object") return;
    const { key = null, value: held } = fields(item);
    if (key !== null && keys.includes(key))
      found.push(isResult && held !== undefined ? `${literal(key)}=${literal(held)}` : literal(key));
    else for (const inner of Object.values(item)) visit(inner);
  };
  for (const [name, inner] of Object.entries(fields(value))) if (name !== "previous") visit(inner);
  if (!isResult) return found[0] && `on ${found[0]}`;
  return found.length === 1 ? found[0] : undefined;
}
