/** Which keys of the store a stale replica is wrong about, by the names and values in which its result differs. */

import { isSame, without } from "../../../checkers/serial/values.ts";
import { mentions } from "../../../core/cluster/traffic/decoded.ts";
import { isObject } from "../../../core/history/json.ts";
import type { Json } from "../../../core/history/op.ts";
import type { Access, Change } from "../../../protocols/wire/etcd/store.ts";

/** What the replica has of a key: nothing, an older value, or one although the key is deleted. */
export type Staleness = "lacking" | "outdated" | "leftover";

export class Difference {
  /** The names and values in the parts that only the stale result has, and in those that only the right one has. */
  readonly #own: readonly string[];
  readonly #lacked: readonly string[];
  readonly #all: readonly string[];
  /** The values that were put under each key, in order. */
  readonly #values = new Map<string, string[]>();

  constructor(actual: Json, expected: Json, accesses: readonly Access[]) {
    this.#own = [...new Set(wordsApart(actual, expected))];
    this.#lacked = [...new Set(wordsApart(expected, actual))];
    this.#all = [...new Set(wordsIn(actual))];
    for (const { step } of accesses)
      if (step.type === "put" && !this.#values.get(step.keys.key)?.push(step.value))
        this.#values.set(step.keys.key, [step.value]);
  }

  /** Undefined unless the results differ as they would without this change, which is the last of its key. */
  without({ keys: { key }, isDelete }: Change): Staleness | undefined {
    const values = this.#values.get(key) ?? [];
    if (isDelete) return isNamed(this.#own, key, values) ? "leftover" : undefined;
    if (!isNamed(this.#lacked, key, values.slice(-1))) return undefined;
    return isNamed(this.#own, key, values.slice(0, -1)) ? "outdated" : "lacking";
  }

  /** Whether the stale result shows what this change wrote, and nothing before it did. It is the last of its key. */
  has({ keys: { key }, isDelete }: Change): boolean {
    const [last, ...earlier] = this.#values.get(key)?.toReversed() ?? [];
    return !isDelete && last !== undefined && this.#all.includes(last) && !earlier.includes(last);
  }
}

/** A program may drop a key's prefix, and may keep a value whole or take it apart. */
function isNamed(words: readonly string[], key: string, values: readonly string[]): boolean {
  const holds = (value: string, word: string): boolean =>
    value === word || (mentions(value, word) && !value.includes(`"${word}":`));
  return words.some(
    (word) =>
      (key.endsWith(word) && !/[\p{L}\p{N}]/u.test(key.at(-word.length - 1) ?? "")) ||
      values.some((value) => holds(value, word)),
  );
}

function wordsApart(value: Json, other: Json | undefined): string[] {
  if (isSame(value, other)) return [];
  if (Array.isArray(value) && Array.isArray(other)) return without(value, other).flatMap(wordsIn);
  if (!isObject(value) || !isObject(other)) return wordsIn(value);
  return Object.entries(value).flatMap(([name, inner = null]) =>
    isSame(inner, other[name]) ? [] : [name, ...wordsApart(inner, other[name])],
  );
}

/** A number is left out: it is more often a count than a value. */
function wordsIn(value: Json): string[] {
  if (Array.isArray(value)) return value.flatMap(wordsIn);
  if (isObject(value))
    return Object.entries(value).flatMap(([name, inner = null]) => [name, ...wordsIn(inner)]);
  return typeof value === "string" && value !== "" ? [value] : [];
}
