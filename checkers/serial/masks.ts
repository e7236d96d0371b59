/**
 * What varies between runs without faults. Only such evidence masks a value. The form of a value says no more than
 * where its parts end, and how far apart two times are.
 */

import { isObject } from "../../core/history/json.ts";
import type { Json } from "../../core/history/op.ts";
import { below, isSame, paired, without } from "./values.ts";

/** Two values that the same field had in two runs, or two keys of it. */
export interface Variation {
  readonly field: string;
  readonly one: Json;
  readonly other: Json;
  readonly isKey?: boolean;
}

/** A time moves with the clock, a token is long, and a sequence skips numbers. Nothing is known of the others. */
type Kind = "time" | "token" | "sequence" | "other";

/** A part of a text or a number that is masked. */
export interface Hole {
  readonly kind: Kind;
  readonly text: string;
}

/** How two runs were made to differ. */
export interface Cause {
  /** How much later the clock of the second started. */
  readonly laterMs?: number | undefined;
  /** How many numbers each of its sequences skipped at least. */
  readonly skipped?: number | undefined;
}

/** A text whose holes lie between its literals. */
interface Template {
  readonly literals: readonly string[];
  readonly pattern: RegExp;
  readonly kinds: readonly Kind[];
}

export const VARYING = "<varies>";
const PLACEHOLDERS: { readonly [kind in Kind]: string } = {
  time: "<time>",
  token: "<id>",
  sequence: "<id>",
  other: VARYING,
};

const DATE = String.raw`\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?`;
/** Or seconds to nanoseconds since 1970. */
const INSTANT = String.raw`${DATE}|\d{10}(?:\d{3}){0,3}(?:\.\d+)?`;
const IS_INSTANT = new RegExp(`^(?:${INSTANT})$`);
const GAP = String.raw`\s"',;:?&()<>[\]{}`;
const WORDS = new RegExp(`${DATE}|[${GAP}]|(?:(?!${DATE})[^${GAP}])+`, "g");
const PIECES = /[\p{L}\p{N}]+|./gsu;
/** A shorter random value may well come twice. */
const LONG = /[\p{L}\p{N}]{4}/u;

export class Masks {
  readonly #whole = new Set<string>();
  readonly #templates = new Map<string, Template[]>();
  /** As "FIELD TEXT": the values that stayed the same in two runs, and those that did not. */
  readonly #steady = new Set<string>();
  readonly #varied = new Set<string>();

  /** `variations` come from {@link variationsOf}, and include the values that are equal. */
  learn(variations: readonly Variation[], cause: Cause): void {
    for (const { field, one, other, isKey } of variations) {
      const name = isKey ? keysOf(field) : field;
      if (one === other) this.#steady.add(`${name} ${one}`);
      else if (!isText(one) || !isText(other)) {
        if (cause.skipped === undefined) this.#whole.add(name);
      } else {
        const template = templateOf(one, other, cause);
        if (cause.skipped !== undefined && template.kinds.some((kind) => kind !== "sequence")) continue;
        this.#varied.add(`${name} ${one}`).add(`${name} ${other}`);
        const known = this.#templates.get(name) ?? [];
        if (known.some(({ pattern }) => pattern.source === template.pattern.source)) continue;
        // The widest comes first, since two random values may begin alike by chance.
        const widths = (each: Template): number => each.literals.join("").length;
        this.#templates.set(
          name,
          [...known, template].sort((a, b) => widths(a) - widths(b)),
        );
      }
    }
  }

  /** Whether anything has varied that neither the clock nor a sequence explains. */
  get hasRandom(): boolean {
    const kinds = [...this.#templates.values()].flat().flatMap(({ kinds }) => kinds);
    return this.#whole.size > 0 || kinds.some((kind) => kind === "token" || kind === "other");
  }

  /** Whether even the shape of the field varies. */
  coversWhole(field: string): boolean {
    return this.#whole.has(field);
  }

  /** The value with placeholders, unless it is compared as it is. A key has `*` for each hole. */
  masked(field: string, value: Json, isKey = false): { text: string; holes: Hole[] } | undefined {
    const name = isKey ? keysOf(field) : field;
    if (!isText(value)) return undefined;
    for (const { literals, pattern, kinds } of this.#templates.get(name) ?? []) {
      const texts = pattern.exec(String(value))?.slice(1);
      // One field may hold both generated values and data, as that of a list of settings does.
      const isData = this.#steady.has(`${name} ${value}`) && !this.#varied.has(`${name} ${value}`);
      if (texts === undefined || (isData && !kinds.includes("other"))) continue;
      const holes = kinds.map((kind, i) => ({ kind, text: texts[i] as string }));
      const marks = kinds.map((kind) => (isKey ? "*" : PLACEHOLDERS[kind]));
      return { text: literals.map((literal, i) => literal + (marks[i] ?? "")).join(""), holes };
    }
    return undefined;
  }
}

/** The corresponding parts of the results of two runs. */
export function variationsOf(one: Json, other: Json, field: string): Variation[] {
  if (Array.isArray(one) && Array.isArray(other) && one.length === other.length) {
    const [own, its] = [without(one, other), without(other, one)];
    const same = without(one, own).map((item) => [item, item] as const);
    return [...same, ...paired(own, its)].flatMap(([a, b]) => variationsOf(a, b, field));
  }
  if (!isObject(one) || !isObject(other)) return [{ field, one, other }];
  const [own = [], its = []] = [
    Object.entries(one).filter(([name]) => !Object.hasOwn(other, name)),
    Object.entries(other).filter(([name]) => !Object.hasOwn(one, name)),
  ];
  const renamed = own.length === its.length ? paired(own, its) : [];
  const moved = renamed.flatMap(([[a], [b]]) => [a, b]);
  return [
    ...renamed.flatMap(([[a, inner], [b, itsInner]]) => [
      { field, one: a, other: b, isKey: true },
      ...variationsOf(inner, itsInner, below(field, templateOf(a, b, {}).literals.join("*"))),
    ]),
    ...Object.keys({ ...one, ...other })
      .filter((name) => !moved.includes(name))
      .flatMap((name) => [
        { field, one: name, other: name, isKey: true },
        ...variationsOf(one[name] ?? null, other[name] ?? null, below(field, name)),
      ]),
  ];
}

export function isChange({ one, other }: Variation): boolean {
  return !isSame(one, other);
}

/** In milliseconds since 1970; NaN if it is no time. */
export function instantOf(text: string): number {
  if (!IS_INSTANT.test(text)) return Number.NaN;
  if (text.includes("-")) return Date.parse(`${text.replace(" ", "T")}Z`);
  return Number(`${text}e${13 - text.replace(/\..*/, "").length}`);
}

/** Keeps the words that both texts have, and of the others what they begin and end with. */
function templateOf(one: string | number, other: string | number, cause: Cause): Template {
  const wordsOf = (value: string | number): string[] =>
    typeof value === "number" ? [String(value)] : (value.match(WORDS) ?? []);
  const [own, its] = [wordsOf(one), wordsOf(other)];
  const literals = [""];
  const holes: [string, string][] = [];
  const add = (a: readonly string[], b: readonly string[]): void => {
    const most = Math.min(a.length, b.length) - 1;
    let [start, end] = [0, 0];
    while (start < most && a[start] === b[start]) start++;
    while (start + end < most && a.at(-1 - end) === b.at(-1 - end)) end++;
    literals.push(literals.pop() + a.slice(0, start).join(""), a.slice(a.length - end).join(""));
    holes.push([a.slice(start, a.length - end).join(""), b.slice(start, b.length - end).join("")]);
  };
  if (own.length !== its.length) add(own, its);
  else
    for (const [i, word] of own.entries()) {
      const partner = its[i] as string;
      if (word === partner) literals.push(literals.pop() + word);
      else if (typeof one === "number" || IS_INSTANT.test(word)) add([word], [partner]);
      else add(word.match(PIECES) ?? [], partner.match(PIECES) ?? []);
    }
  const groups = holes.map((pair) =>
    pair.every((text) => IS_INSTANT.test(text)) ? `(${INSTANT})` : holes.length > 1 ? `([^${GAP}]+)` : "(.*)",
  );
  const source = literals.map((text, i) => RegExp.escape(text) + (groups[i] ?? "")).join("");
  return {
    literals,
    pattern: new RegExp(`^${source}$`, "s"),
    kinds: holes.map((pair) => kindOf(pair, cause)),
  };
}

function kindOf([one, other]: readonly [string, string], { laterMs, skipped }: Cause): Kind {
  const digits = (text: string): number => Number(text.replace(/\D/g, ""));
  if (skipped !== undefined)
    return one.replace(/\d/g, "") === other.replace(/\d/g, "") && digits(other) - digits(one) >= skipped
      ? "sequence"
      : "other";
  if (laterMs === undefined) return "other";
  if (Math.abs(instantOf(other) - instantOf(one) - laterMs) <= laterMs / 4) return "time";
  return LONG.test(one) && LONG.test(other) ? "token" : "other";
}

function keysOf(field: string): string {
  return `keys of ${field}`;
}

function isText(value: Json): value is string | number {
  return typeof value === "string" || typeof value === "number";
}
