/**
 * Distinguishes a client's own defects from failures of the system. A defect is recorded under the name of its error
 * class, by which the `stats` checker keeps the run from being valid.
 */

import { unlessThrown } from "../core/attempt.ts";
import { isDefinite } from "../core/client.ts";
import { describeAssertion } from "../core/result/assertions/thrown.ts";
import { namesDefect } from "../core/result/error-kinds.ts";

const LONGEST_VALUE = 120;

/** A client broke its contract: it lacks a method, or returned what it must not. */
export class ClientError extends Error {
  override readonly name = "ClientError";
}

/** Whether the client's own code raised an error. `fetch` reports network failures as a TypeError with a cause. */
export function isDefect(error: unknown): boolean {
  if (describeAssertion(error) !== undefined) return true;
  return (
    error instanceof Error && namesDefect(error.name) && !(error instanceof TypeError && "cause" in error)
  );
}

/** Describes an error without its stack, which would differ between machines. */
export function describeFailure(error: unknown): string {
  const assertion = describeAssertion(error);
  if (assertion !== undefined) return assertion;
  if (!(error instanceof Error)) return typeof error === "string" ? error : show(error);
  if (isDefect(error)) return `${error.name}: ${error.message}`;
  const inner = error instanceof AggregateError ? error.errors[0] : error.cause;
  const cause = inner instanceof Error && !error.message.includes(inner.message) ? inner.message : "";
  const plain =
    ["Error", "UsageError", "HttpError", "KvError"].includes(error.name) ||
    isDefinite(error) ||
    namesDefect(error.name);
  return [plain ? "" : error.name, error.message, cause].filter((part) => part !== "").join(": ") || "error";
}

/** A type that a method must return, in words and as a test. */
export interface Expected<T> {
  readonly description: string;
  matches(value: unknown): value is T;
}

export function isInteger(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

export const integer: Expected<number> = { description: "an integer", matches: isInteger };

export const integerOrNull: Expected<number | null> = {
  description: "an integer, or null if there is none",
  matches: (value) => value === null || isInteger(value),
};

export const boolean: Expected<boolean> = {
  description: "true or false",
  matches: (value) => typeof value === "boolean",
};

/** `value` if it is what `method` must return. Throws a ClientError that says what is wrong. */
export function returned<T>(method: string, value: unknown, expected: Expected<T>): T {
  if (expected.matches(value)) return value;
  throw wrongResult(method, show(value), expected.description);
}

/** Returns a copy, since the client may change its own array later. */
export function returnedIntegers(method: string, value: unknown): number[] {
  const expected = "an array of integers";
  if (!Array.isArray(value)) throw wrongResult(method, show(value), expected);
  const wrong = value.findIndex((element) => !isInteger(element));
  if (wrong >= 0) throw wrongResult(method, `an array with ${show(value[wrong])}`, expected);
  return [...value];
}

export function wrongResult(method: string, found: string, expected: string): ClientError {
  return new ClientError(`${method} returned ${found}, but must return ${expected}`);
}

/** Any value, so that its type shows. */
export function show(value: unknown): string {
  if (typeof value === "string") return `the string ${shortened(JSON.stringify(value))}`;
  if (typeof value === "bigint") return `the bigint ${value}n`;
  if (typeof value !== "object" || value === null) return shortened(String(value));
  const type = Object.getPrototypeOf(value)?.constructor?.name ?? "Object";
  if (type !== "Object" && type !== "Array") return `an instance of ${type}`;
  return unlessThrown(
    () => shortened(JSON.stringify(value, (_, part) => (isJsonLeaf(part) ? part : `<${show(part)}>`))),
    "an object that refers to itself",
  );
}

function isJsonLeaf(part: unknown): boolean {
  return (
    typeof part === "object" || typeof part === "string" || typeof part === "boolean" || Number.isFinite(part)
  );
}

export function shortened(text: string): string {
  return text.length > LONGEST_VALUE ? `${text.slice(0, LONGEST_VALUE)}…` : text;
}
