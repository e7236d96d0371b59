/** Calls a user's checks, and distinguishes a bug in a check from a violation. */

import { cut } from "../../core/cluster/traffic/text.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Json } from "../../core/history/op.ts";
import { assertionMessage, describeAssertion, oneLine } from "../../core/result/assertions/thrown.ts";
import type { Omission } from "../../core/scope.ts";
import { UsageError } from "../../core/usage-error.ts";
import { ignoresSubject, isUnguarded, onlyAsserts, presumedAssertions } from "./source.ts";
import {
  AS_JSON,
  hasNaN,
  isUndefined,
  OTHER_TEXTS,
  printed,
  type Reading,
  restored,
  typeOf,
  withoutOrigins,
} from "./values.ts";

/**
 * What a check returns: `true` if the property holds, and otherwise `false` or a message. A failed assertion
 * (`node:assert`, chai, Jest, vitest) counts as a message, and a check that only asserts need return nothing.
 */
export type Holds = boolean | string;

export interface Property<Subject extends readonly unknown[]> {
  /** The name that the user gave it, if any. */
  readonly name: string | undefined;
  /** Its place in the definition, for errors: "workload shop: final.check". */
  readonly where: string;
  check(...subject: Subject): unknown;
}

const LONGEST_VALUE = 80;

/** Undefined if a check holds, else its message, or the mistake in it. */
type Decision = string | undefined | UsageError;

/** Stands for a state whose read failed an assertion. Like any wrong state, it may still settle. */
export function rejectedState(message: string): Json {
  return { $AssertionError: message };
}

/** Undefined if the property holds; else the user's message, which may be empty. Throws UsageError. */
export function violation<Subject extends readonly unknown[]>(
  property: Property<Subject>,
  ...subject: Subject
): string | undefined {
  const recorded = subject as readonly unknown[] as readonly Json[];
  const { $AssertionError: rejection } = fields(recorded[0] ?? null);
  if (typeof rejection === "string") return `an assertion of the read failed: ${rejection}`;
  const found = decidedAsMeant(property, recorded) ?? luckyPass(property, recorded);
  if (found instanceof UsageError) throw found;
  return found;
}

/** Whether a check needs a result. One that never uses it does not, nor one that demands that there is none. */
export function needsResult(property: Property<readonly unknown[]>): boolean {
  const demandsNone = () =>
    decided(property, [null]) === undefined && typeof decided(property, [1]) === "string";
  return !ignoresSubject(property.check) && !demandsNone();
}

/** What these checks leave out if a function that is named like an assertion returns its answer instead of throwing. */
export function presumptionsOf(properties: readonly Property<never>[]): Omission[] {
  return properties
    .flatMap(({ check }) => presumedAssertions(check))
    .map((name) => ({
      what: `the result of ${name}`,
      why: "its name suggests an assertion that throws, so its result is ignored",
      remedy: "Return its result, or return true after the call.",
    }));
}

function decided(
  property: Property<readonly unknown[]>,
  subject: readonly Json[],
  reading: Partial<Reading> = {},
): Decision {
  const [value = null, ...others] = restored(subject, reading) as unknown[];
  let result: unknown;
  try {
    result = property.check(value, ...others);
  } catch (error) {
    return assertionMessage(error) ?? mistake(`${property.where}, given ${shown(subject[0])},`, error);
  }
  if (result === true) return undefined;
  if (result === false) return "";
  if (typeof result === "string") return oneLine(result);
  // The matchers of chai and vitest return their assertion.
  if (
    (result === undefined || "__flags" in Object(result)) &&
    !("then" in Object(result)) &&
    onlyAsserts(property.check)
  )
    return undefined;
  return new UsageError(
    `${property.where} returned ${unexpected(result)}; return true if the property holds, also after assertions, else false or a message`,
  );
}

/** Finds a pass that is owed to JavaScript's comparisons: `null >= 0` is true, and `NaN < 0` is false. */
function luckyPass(property: Property<readonly unknown[]>, subject: readonly Json[]): Decision {
  const { where, check } = property;
  if (!isUnguarded(check)) return undefined;
  const [value = null] = subject;
  const failsFor = (number: number): boolean =>
    typeof decided(property, subject, { $Number: (text) => (text === "NaN" ? number : Number(text)) }) ===
    "string";
  if (hasNaN(JSON.stringify(value)) && [-Number.MAX_VALUE, 0, Number.MAX_VALUE].some(failsFor))
    return new UsageError(
      `${where} holds for ${shown(value)}, but every comparison with NaN is false; test for it with Number.isNaN`,
    );
  if (isUndefined(value) && takesNullForZero(property, subject))
    return new UsageError(
      `${where} was given no result, and holds only because null counts as 0; return a result in every case, or test for null`,
    );
  return undefined;
}

/** No value can show whether `n >= 0` follows a test for null, so the check's source is consulted too. */
function takesNullForZero(property: Property<readonly unknown[]>, subject: readonly Json[]): boolean {
  const given = (number: number) => decided(property, subject, { $Undefined: () => number });
  return isUnguarded(property.check) && given(0) === undefined && given(Number.NaN) !== undefined;
}

/** A check may be written for the JSON form of its values, and take a date for its text or `[undefined]` for `[null]`. */
function decidedAsMeant(property: Property<readonly unknown[]>, subject: readonly Json[]): Decision {
  const exact = decided(property, subject);
  if (!JSON.stringify(subject).includes('{"$')) return exact;
  const asJson = decided(property, subject, AS_JSON);
  if (asJson instanceof UsageError || typeof asJson === typeof exact) return exact;
  if (exact instanceof UsageError) return asJson;
  if (OTHER_TEXTS.some((other) => typeof decided(property, subject, other) !== typeof asJson)) return asJson;
  return exact === undefined || takesNullForZero(property, subject)
    ? exact
    : decided(property, subject, { $Undefined: () => null });
}

/** Describes what a check or a step must not return. */
export function unexpected(result: unknown): string {
  if (typeof Object(result).then === "function") {
    Promise.resolve(result).catch(() => {});
    return "a promise; a check is synchronous";
  }
  try {
    return cut(JSON.stringify(result) ?? String(result), LONGEST_VALUE);
  } catch {
    return `a value of type ${typeOf(result)}`;
  }
}

/** An exception in the user's code, with the line that threw it. */
export function mistake(where: string, error: unknown): UsageError {
  if (error instanceof UsageError) return new UsageError(`${where.replace(/,$/, "")}: ${error.message}`);
  const frames = [...String(Object(error).stack).matchAll(/^ +at .*?([^\s()]+):(\d+):\d+\)?$/gm)];
  const [, path, line] = frames.find(([, path = ""]) => !/^node:|node_modules|\/dist\//.test(path)) ?? [];
  const place = path === undefined ? "" : ` (${path.split(/[/\\]/).at(-1)}:${line})`;
  return new UsageError(`${where} threw ${describeAssertion(error) ?? oneLine(String(error))}${place}`);
}

export function shown(value: Json | undefined): string {
  return cut(value === undefined ? "undefined" : printed(value), LONGEST_VALUE);
}

/** `transfer(to: "b", amount: 5)`, `balances()` */
export function called(f: string, args: Json): string {
  const isRecord = args === null || printed(args).startsWith("{");
  const named = Object.entries(fields(withoutOrigins(args))).map(
    ([name, value]) => `${name}: ${printed(value ?? null)}`,
  );
  return `${f}(${isRecord ? cut(named.join(", "), LONGEST_VALUE) : shown(args)})`;
}
