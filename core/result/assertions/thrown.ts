/** Recognizes the errors of assertion libraries: `node:assert`, chai, and the `expect` of Jest and vitest. */
import { cut } from "../../cluster/traffic/text.ts";

export const FAILED_ASSERTION = "failed assertion";

const PREFIX = "AssertionError: ";
const LONGEST_MESSAGE = 200;
const DEEPEST_CAUSE = 3;
const COLOUR = /\p{Cc}\[[\d;]*m/gu;

/** The message of the failed assertion that `error` is or wraps, on one line; undefined for any other error. */
export function assertionMessage(error: unknown, depth = 0): string | undefined {
  if (typeof error !== "object" || error === null || depth > DEEPEST_CAUSE) return undefined;
  const { name, message, cause, errors } = error as Partial<AggregateError>;
  const text = String(message).replace(COLOUR, "");
  // Jest names its errors "Error", and throws a plain one if the received value has the wrong type.
  const isAssertion =
    name === "AssertionError" ||
    "matcherResult" in error ||
    /^Jest(Assertion|Extend)Error$/.test(error.constructor?.name) ||
    text.startsWith("expect(received)");
  if (isAssertion) return oneLine(text);
  // `fetch` wraps its own internal assertions in a TypeError.
  if (name === "TypeError") return undefined;
  return (Array.isArray(errors) ? errors : [cause])
    .map((inner) => assertionMessage(inner, depth + 1))
    .find((found) => found !== undefined);
}

/** How the history records `error`, if it is a failed assertion. */
export function describeAssertion(error: unknown): string | undefined {
  const message = assertionMessage(error);
  return message === undefined ? undefined : PREFIX + message;
}

/** Whether the error of an operation is a failed assertion. */
export function namesAssertion(error: string | undefined): boolean {
  return error?.startsWith(PREFIX) === true;
}

export function withoutName(error: string): string {
  return error.slice(PREFIX.length);
}

export function oneLine(message: string): string {
  return cut(message.replace(/\s+/g, " ").trim(), LONGEST_MESSAGE);
}
