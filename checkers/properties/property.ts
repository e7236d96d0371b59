/** Calls a user's checks, and distinguishes a bug in a check from a violation. */
import { fields } from "../../core/history/fault-spans.ts";
import type { Json } from "../../core/history/op.ts";
import { UsageError } from "../../core/usage-error.ts";

/**
 * What a check returns: `true` if the property holds, and otherwise `false` or a message. A failed assertion
 * (`node:assert`, `expect`) counts as a message.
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
const LONGEST_MESSAGE = 200;

/** Undefined if the property holds; else the user's message, which may be empty. Throws UsageError. */
export function violation<Subject extends readonly unknown[]>(
  property: Property<Subject>,
  ...subject: Subject
): string | undefined {
  let result: unknown;
  try {
    // A check that sorts its argument in place must not change the history.
    result = property.check(...(JSON.parse(JSON.stringify(subject)) as Subject));
  } catch (error) {
    if (Object(error).name !== "AssertionError")
      throw mistake(`${property.where}, given ${shown(subject[0] as Json)},`, error);
    result = String(Object(error).message);
  }
  if (result === true) return undefined;
  if (result === false) return "";
  if (typeof result === "string") return clipped(result.replace(/\s+/g, " ").trim(), LONGEST_MESSAGE);
  if (result instanceof Promise) result.catch(() => {});
  const found = result instanceof Promise ? "a promise; a check is synchronous" : shown(result as Json);
  throw new UsageError(
    `${property.where} returned ${found}; return true if the property holds, else false or a message`,
  );
}

/** An exception in the user's code, with the line that threw it. */
export function mistake(where: string, error: unknown): UsageError {
  if (error instanceof UsageError) return new UsageError(`${where}: ${error.message}`);
  const frames = [...String(Object(error).stack).matchAll(/^ +at .*?([^\s()]+):(\d+):\d+\)?$/gm)];
  const [, path, line] = frames.find(([, path = ""]) => !/^node:|node_modules|\/dist\//.test(path)) ?? [];
  const place = path === undefined ? "" : ` (${path.split(/[/\\]/).at(-1)}:${line})`;
  return new UsageError(`${where} threw ${clipped(String(error), LONGEST_MESSAGE)}${place}`);
}

/** `value` as the history will hold it. Throws UsageError if that would lose something. */
export function recordable(where: string, value: unknown): Json {
  const refuse = (what: string): UsageError =>
    new UsageError(
      `${where} has ${what}, which JSON cannot hold; use strings, numbers, arrays and plain objects`,
    );
  function strict(this: { readonly [key: string]: unknown }, key: string, part: unknown): unknown {
    // `part` is the result of `toJSON`, which vega-lite gives every Set.
    const type = Object.prototype.toString.call(this[key]).slice("[object ".length, -1);
    if (["Map", "Set", "BigInt", "Promise", "Response", "Symbol"].includes(type)) throw refuse(`a ${type}`);
    if (typeof part === "number" && !Number.isFinite(part)) throw refuse(String(part));
    return part;
  }
  try {
    return JSON.parse(JSON.stringify(value, strict) ?? "null") as Json;
  } catch (error) {
    throw error instanceof UsageError ? error : refuse("an object that refers to itself");
  }
}

export function shown(value: Json | undefined): string {
  return clipped(JSON.stringify(value) ?? String(value), LONGEST_VALUE);
}

/** `transfer(to: "b", amount: 5)`, `balances()` */
export function called(f: string, args: Json): string {
  const isRecord = typeof args === "object" && !Array.isArray(args);
  const named = Object.entries(fields(args)).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
  return `${f}(${isRecord ? clipped(named.join(", "), LONGEST_VALUE) : shown(args)})`;
}

function clipped(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length - 1)}…` : text;
}
