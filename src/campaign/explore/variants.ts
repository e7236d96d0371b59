/** The arguments with which an operation is explored: each listed value, a few drawn ones, and their combinations. */

import { z } from "zod";
import { mapOrigins } from "../../../checkers/properties/values.ts";
import { below, leavesOf } from "../../../checkers/serial/values.ts";
import type { Json } from "../../../core/history/op.ts";
import { AnyJson } from "../../../core/result/schemas.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import type { Choose, ListedOperation } from "../../../core/workload.ts";

/** For each list, by its number, the position of a value. */
const Picks = z.record(z.number(), z.number()).readonly();
type Picks = z.infer<typeof Picks>;

export const Variant = z
  .object({
    /** For every serial number from 1, or only one if they are all equal. */
    values: z.array(AnyJson).readonly(),
    picks: Picks,
    /** Which sample of the functions and ranges it has. */
    sample: z.number(),
  })
  .readonly();
export type Variant = z.infer<typeof Variant>;

export const Arguments = z
  .object({
    /** The first is the plainest. */
    variants: z.array(Variant).readonly(),
    /** How many of them, from the first, are always run. The others are combinations. */
    listed: z.number(),
    /** Whether it lists more than `MOST_VALUES`, or than fit its room. */
    isCut: z.boolean(),
    /** The paths of the arguments that a function or a range gives. */
    drawn: z.array(z.string()).readonly(),
  })
  .readonly();
export type Arguments = z.infer<typeof Arguments>;

/** Every variant has values for a case of so many operations, besides its reads. */
export const SERIALS = 24;
/** The first variant of a write is repeated so often in search of a limit, and has values for as many more. */
export const MOST_REPEATS = 120;
export const MOST_VALUES = 500;
/** Of so many draws, some are kept, and a write is always run with a few of those. */
const SAMPLES = { drawn: 40, kept: 12, run: 4 };
/** Combinations are added until there are so many variants, or characters of their JSON. */
const COMBINED = { variants: 256, size: 100_000 };

interface List {
  readonly number: number;
  readonly name: string;
  /** As JSON, and sorted, so that the order of listing does not matter. */
  readonly texts: readonly string[];
  readonly hasUsual: boolean;
}

/** The characters of JSON for one of so many generated operations. Shared schemas give each of them large arguments. */
export function roomAmong(operations: number): number {
  return Math.max(20_000, 10_000_000 / operations);
}

/** The variants end at `most`, or once they fill their `room`. */
export function argumentsOf(
  { draw, isRead }: ListedOperation,
  seed: number,
  most = MOST_VALUES,
  room = Infinity,
): Arguments {
  const lists = new Lists(draw, seed);
  const plainest = lists.distinctPicks(1);
  const samples = samplesOf((i) => lists.draw(plainest, i, 1).value);
  const variants: Variant[] = [];
  const known = new Set<string>();
  let size = 0;
  let isCut = false;
  const isFull = (): boolean => variants.length >= most || size > room;
  const add = (given: Picks, sample: number): void => {
    const stream = samples[sample]?.stream ?? 0;
    const { value, picks } = lists.draw(given, stream, 1);
    const text = JSON.stringify(value);
    if (known.size === known.add(text).size) return;
    // Only a listed value can come beyond the bound.
    isCut ||= isFull() && sample === 0;
    if (isFull()) return;
    const length = SERIALS + (isRead || variants.length > 0 ? 0 : MOST_REPEATS);
    const all = Array.from({ length }, (_, i) => lists.draw(given, stream, i + 1).value);
    const values = all.every((each) => JSON.stringify(each) === text) ? [value] : all;
    variants.push({ values, picks, sample });
    size += Math.min(SERIALS, values.length) * text.length;
  };
  const changes = ({ picks }: Variant): (readonly [list: number, position: number])[] =>
    lists.among(picks).flatMap(({ number, texts }) => texts.map((_, i) => [number, i] as const));

  add(plainest, 0);
  // The last values are the largest amounts, and differ most from what the first variant writes.
  if (!isRead) add(lists.distinctPicks(-1), Math.min(1, samples.length - 1));
  // One value changes at a time, so that no other hides its effect. It may lead to further lists.
  const offered = new Set(Object.entries((variants[0] as Variant).picks).map(String));
  for (const variant of variants)
    for (const [list, position] of changes(variant)) {
      if (offered.size === offered.add(`${list},${position}`).size) continue;
      if (!isCut) add({ ...variant.picks, [list]: position }, 0);
    }
  for (const sample of samples.slice(0, isRead ? 0 : SAMPLES.run).keys()) add(plainest, sample);
  const listed = variants.length;

  const hasRoom = (): boolean => !isFull() && variants.length < COMBINED.variants && size < COMBINED.size;
  for (const variant of variants) {
    for (const [list, position] of hasRoom() ? changes(variant) : [])
      if (hasRoom()) add({ ...variant.picks, [list]: position }, variant.sample);
    for (const sample of samples.keys()) if (hasRoom()) add(variant.picks, sample);
  }
  const drawn = samples.flatMap(({ value }) => differingPaths(value, samples[0]?.value));
  return { variants, listed, isCut, drawn: [...new Set(drawn)] };
}

/** Whether they differ in one listed value. A list that only one of them has does not count. */
export function areNeighbours(one: Variant, other: Variant): boolean {
  const changed = Object.entries(one.picks).filter(
    ([list, own]) => (other.picks[Number(list)] ?? own) !== own,
  );
  return one.sample === other.sample && changed.length === 1;
}

/** The lists of an operation, as its draws reveal them. */
class Lists {
  readonly #all = new Map<string, List>();
  readonly #draw: ListedOperation["draw"];
  readonly #seed: number;
  /** A long list is sorted once. */
  readonly #byValues = new WeakMap<readonly Json[], List>();

  constructor(draw: ListedOperation["draw"], seed: number) {
    this.#draw = draw;
    this.#seed = seed;
  }

  /** A list without a given pick has its usual value, or else its first. */
  draw(given: Picks, stream: number, serial: number): { readonly value: Json; readonly picks: Picks } {
    const picks: { [list: number]: number } = {};
    const choose: Choose = (name, values, usual) => {
      if (values.length === 1) return values[0] as never;
      const { number, texts } = this.#listOf(name, values, usual !== undefined);
      const position = given[number] ?? Math.max(0, texts.indexOf(JSON.stringify(usual)));
      picks[number] = position;
      return JSON.parse(texts[position] as string);
    };
    return { value: this.#draw(serial, seededRandom(this.#seed).fork(stream), choose), picks };
  }

  among(picks: Picks): List[] {
    return [...this.#all.values()]
      .filter(({ number }) => number in picks)
      .sort((a, b) => byText(a.name, b.name));
  }

  /** The first values, or the last, but no name twice: a transfer from an account to itself shows little. */
  distinctPicks(direction: 1 | -1): Picks {
    const picks = { ...this.draw({}, 0, 1).picks };
    const taken = new Set<string>();
    for (const { number, texts, hasUsual } of this.among(picks)) {
      if (hasUsual) continue;
      const keyOf = (text: string): string => (text.startsWith('"') ? text : `${text} of ${texts}`);
      const ordered = direction === 1 ? texts : texts.toReversed();
      const text = ordered.find((each) => !taken.has(keyOf(each))) ?? (ordered[0] as string);
      taken.add(keyOf(text));
      picks[number] = texts.indexOf(text);
    }
    return picks;
  }

  #listOf(name: string, values: readonly Json[], hasUsual: boolean): List {
    const known = this.#byValues.get(values);
    if (known?.name === name) return known;
    const texts = [...new Set(values.map((value) => JSON.stringify(value)))].sort(byText);
    const key = `${name} ${texts}`;
    const list = this.#all.get(key) ?? { number: this.#all.size, name, texts, hasUsual };
    this.#all.set(key, list);
    this.#byValues.set(values, list);
    return list;
  }
}

/** Distinct draws: the smallest, the largest, and then the others. */
function samplesOf(draw: (stream: number) => Json): { readonly stream: number; readonly value: Json }[] {
  const all = Array.from({ length: SAMPLES.drawn }, (_, stream) => ({ stream, value: draw(stream) }));
  const repeats = (value: Json): number => {
    const names = leavesOf(mapOrigins(value, () => null)).filter(([, leaf]) => typeof leaf === "string");
    return names.length - new Set(names.map(([, name]) => name)).size;
  };
  // Sorted, so that the first variants of all operations name the same objects.
  const sorted = [...new Map(all.map((each) => [JSON.stringify(each.value), each]))]
    .slice(0, SAMPLES.kept)
    .sort(([a, one], [b, other]) => repeats(one.value) - repeats(other.value) || byText(a, b))
    .map(([, each]) => each);
  return [...sorted.slice(0, 1), ...sorted.slice(1).slice(-1), ...sorted.slice(1, -1)];
}

function differingPaths(one: Json | undefined, other: Json | undefined, path = ""): string[] {
  if (JSON.stringify(one) === JSON.stringify(other)) return [];
  if ([one, other].some((each) => Object(each) !== each || Array.isArray(each))) return [path];
  return Object.keys({ ...Object(one), ...Object(other) }).flatMap((name) =>
    name.startsWith("$") ? path : differingPaths(Object(one)[name], Object(other)[name], below(path, name)),
  );
}

/** Numbers within the texts are compared by their size. */
function byText(a: string, b: string): number {
  const [one = "", other = ""] = [a, b].map((text) =>
    text.replace(/\d+/g, (digits) => digits.padStart(16, "0")),
  );
  return one === other ? Number(a > b) - Number(a < b) : one < other ? -1 : 1;
}
