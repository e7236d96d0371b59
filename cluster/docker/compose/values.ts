/** How Compose spells values: sizes, durations, commands, and lists that stand for tables. */
import { z } from "zod";
import { isObject } from "../../../core/history/json.ts";
import { parseDuration } from "../../services/go-duration.ts";

export const Text = z
  .union([z.string(), z.number(), z.boolean()], "expected a string or a number")
  .transform(String);
export const Flag = z.union([z.boolean(), z.stringbool()], "expected true or false");
export const Count = z.coerce.number().int();

/** Stands for the value of a key that a run does not apply. The scope of the verdict names each such key of a service. */
export class Unapplied {
  readonly why: string;
  /** True if the key can hardly change what a service does. */
  readonly isRoutine: boolean;

  constructor(why: string, isRoutine = false) {
    this.why = why;
    this.isRoutine = isRoutine;
  }
}

export function unapplied(why: string, isRoutine = false) {
  return z
    .unknown()
    .transform(() => new Unapplied(why, isRoutine))
    .optional();
}

export const Ignored = unapplied("Faultline does not apply these keys of the Compose file", true);

/** In a file, `0440` is a number already; from a variable, it is text. */
export const Mode = z.union(
  [
    z.number().int(),
    z
      .string()
      .regex(/^(0o)?[0-7]+$/)
      .transform((text) => Number.parseInt(text.replace("o", ""), 8)),
  ],
  "expected a mode, such as 0440",
);

export const Bytes = Text.pipe(
  z.string().regex(/^(-1|\d+(\.\d+)?(e\+\d+)? ?([kmgt]i?)?b?)$/i, "expected a size, such as 512m"),
).transform((text) =>
  Math.floor(
    Number.parseFloat(text) * 1024 ** " kmgt".indexOf(/[kmgt]/.exec(text.toLowerCase())?.[0] ?? " "),
  ),
);

/** Whole seconds, as the daemon takes them. */
export const Seconds = z
  .string()
  .transform(parseDuration)
  .pipe(z.number("expected a duration, such as 1m30s"))
  .transform((milliseconds) => Math.floor(milliseconds / 1_000));

const ESCAPES: { readonly [pair: string]: string } = { "\\n": "\n", "\\t": "\t" };
const PIECE = /\\[\s\S]|'([^']*)'|"((?:[^"\\]|\\[\s\S])*)"|(`[^`]*`|\$\([^)]*\)|[^\s\\'";&|<>])/g;
const WORD = new RegExp(`\\s*(?!\\d+>)((?:${PIECE.source})+)`, "gy");

/** A command. Compose splits a line without a shell, and drops everything from the first operator on, such as `&&`. */
export const Words = z.preprocess((given, context) => {
  if (typeof given !== "string") return given;
  const words = [...given.matchAll(WORD)];
  if (/^\s*['"\\]/.test(given.slice(words.reduce((length, [whole]) => length + whole.length, 0))))
    context.addIssue({ code: "custom", message: "a quote is not closed" });
  return words.map(([, word = ""]) =>
    word.replace(
      PIECE,
      (piece, single, double, plain) =>
        single ??
        plain ??
        (double ?? piece).replace(/\\[\s\S]/g, (pair: string) => ESCAPES[pair] ?? pair.slice(1)),
    ),
  );
}, z.array(Text).nullish());

/** A table, or a list of NAME=value. A name without a value is null. */
export const Pairs = z.preprocess(
  pairsOf,
  z.record(z.string(), Text.nullable(), "expected a table or a list of NAME=value"),
);

export function pairsOf(given: unknown): unknown {
  if (!Array.isArray(given) || given.some((line) => typeof line !== "string")) return given;
  return Object.fromEntries(
    given.map((line: string) => {
      const at = line.indexOf("=");
      return at < 0 ? [line, null] : [line.slice(0, at), line.slice(at + 1)];
    }),
  );
}

/** The addresses of each name, from a table or from a list of NAME=ADDRESS or NAME:ADDRESS. */
export function hostsOf(given: unknown): unknown {
  if (isObject(given))
    return Object.fromEntries(
      Object.entries(given).map(([name, all]) => [name, typeof all === "string" ? [all] : all]),
    );
  if (!Array.isArray(given) || !given.every((line) => typeof line === "string" && /[:=]/.test(line)))
    return given;
  const byName = Map.groupBy(
    given.map((line: string) => line.split(/[:=](.*)/)),
    ([name]) => name,
  );
  return Object.fromEntries([...byName].map(([name, all]) => [name, all.map(([, address]) => address)]));
}

/** A table of settings, in which every key is known or an extension (`x-…`). */
export function fields<Shape extends z.ZodRawShape>(shape: Shape) {
  return z.preprocess(
    (given) => (isObject(given) ? withoutExtensions(given) : (given ?? {})),
    z.strictObject(shape),
  );
}

/** A list of names, or a table of their settings. */
export function named<T extends z.ZodType>(settings: T) {
  return z.preprocess((given) => pairsOf(given) ?? {}, z.record(z.string(), settings)).default({});
}

/** A list, or its only item. */
export function some<T extends z.ZodType>(item: T) {
  return z.preprocess((given) => [given ?? []].flat(), z.array(item)).default([]);
}

/** A setting that has a short form. */
export function expanded<T extends z.ZodType>(expand: (short: string) => unknown, long: T) {
  return z.preprocess((given) => (typeof given === "object" ? given : expand(String(given))), long);
}

/** A key of Compose that cannot take effect, and why. Values that are `harmless` pass. */
export function refused(reason: string, ...harmless: readonly unknown[]) {
  return z
    .unknown()
    .refine((given) => harmless.includes(given), { message: reason, params: { isRefusal: true } })
    .optional();
}

export type Table = { readonly [key: string]: unknown };

export function withoutExtensions(table: Table): Table {
  return Object.fromEntries(Object.entries(table).filter(([key]) => !key.startsWith("x-")));
}
