/** Generates the arguments of operations, and simplifies them for the shrinker. */

import { z } from "zod";
import { mistake } from "../../checkers/properties/property.ts";
import { recordable } from "../../checkers/properties/values.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Json } from "../../core/history/op.ts";
import { type Random, seededRandom } from "../../core/runtime/random.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Choose } from "../../core/workload.ts";
import type { DefinedOperation } from "./definition.ts";

/** The shape of an arbitrary of fast-check, so that this package need not be installed. */
export interface ArbitraryOf<Value> {
  generate(random: never, biasFactor: number | undefined): { readonly value: Value };
}

/**
 * Describes how an operation's arguments are drawn:
 *
 * - a list gives one of its values;
 * - a function is called with a seeded {@link Random} and a `serial` number that is unique in the run;
 * - an arbitrary of fast-check generates a value;
 * - {@link madeBy} takes a value from the result of another operation;
 * - an object has one of these in each field;
 * - any other value is a constant.
 *
 * @example
 * const args: Arguments = { id: uniqueId, account: ["a", "b"], amount: (random) => random.between(1, 5) };
 */
export type Arguments =
  | readonly unknown[]
  | ((random: Random, serial: number) => unknown)
  | ArbitraryOf<unknown>
  | Made<unknown>
  | { readonly [field: string]: Arguments }
  | string
  | number
  | boolean
  | null;

/** The type of the values that {@link Arguments} describe. */
export type Drawn<A> = A extends readonly (infer Value)[]
  ? Value
  : A extends (random: Random, serial: number) => infer Value
    ? Value
    : A extends ArbitraryOf<infer Value>
      ? Value
      : A extends Made<infer Value>
        ? Value
        : A extends object
          ? { -readonly [Field in keyof A]: Drawn<A[Field]> }
          : A;

/**
 * Draws an argument that no other operation of the run has: "id-1", "id-2", … For another form, write a function of the
 * serial number: `(_, serial) => serial`.
 *
 * @example
 * const args: Arguments = { id: uniqueId };
 */
export function uniqueId(_: Random, serial: number): string {
  return `id-${serial}`;
}

/** What {@link madeBy} returns. */
export interface Made<Value> {
  readonly $madeBy: readonly (DefinedOperation | string)[];
  readonly pick: (result: never, args: never) => Value | null | undefined;
  readonly shared: boolean;
}

/**
 * Draws an argument from the results that `maker` has had in this run, mostly from the latest. The operation waits until
 * there is one. A replayed or shrunk run takes the values of its own results.
 *
 * `maker` is an operation, its name, a list of these, or "setup" for the state. `pick` takes the value from a result,
 * or returns null or undefined if that has none. With several `users`, each takes only its own values, unless they are
 * `shared`.
 *
 * @example
 * defineWorkload({
 *   name: "orders",
 *   operations: ({ write }) => {
 *     const order = write({ run: ({ http }) => http.post<{ id: string }>("/orders") });
 *     const pay = write({
 *       args: { id: madeBy(order, ({ id }) => id) },
 *       run: ({ http }, { id }) => http.post(`/orders/${id}/pay`),
 *     });
 *     return { order, pay };
 *   },
 * });
 */
export function madeBy<Result = Json, Args = Json, Value = Result>(
  maker: DefinedOperation<Args, Result> | string | readonly (DefinedOperation<Args, Result> | string)[],
  pick?: (result: Result, args: Args) => Value,
  options?: { readonly shared?: boolean },
): Made<NonNullable<NoInfer<Value>>> {
  const made = {
    $madeBy: [maker].flat(),
    pick: (pick ?? ((result: unknown) => result)) as Made<NonNullable<Value>>["pick"],
    shared: options?.shared ?? false,
    toJSON(): never {
      throw new UsageError(
        "madeBy() cannot stand in a list or in the result of a function; give it a field of args",
      );
    },
  };
  return made;
}

/** Registers a made argument, and returns what is drawn for it. */
export type Linker = (where: string, made: Made<unknown>) => Json;

export interface ArgumentSource {
  /** Throws UsageError. */
  draw(random: Random, serial: number, choose?: Choose): Json;
  /** Returns other values that it can draw, each with one part simplified. */
  simpler(value: Json): Json[];
  /** What a script may give in its place: any value of the same type. */
  schema?(): z.ZodType;
}

/** One in this many values of an arbitrary is small or extreme, about as in fast-check's own runs. */
const BIAS = 4;
const SAMPLES = 200;
/** How many simpler values are tried for one argument. */
const TRIED = 2;

/** Throws UsageError. */
export function argumentSource(where: string, described: unknown, link?: Linker): ArgumentSource {
  if (link !== undefined && "$madeBy" in Object(described)) {
    const drawn = link(where, described as Made<unknown>);
    return { draw: () => drawn, simpler: () => [] };
  }
  if (Array.isArray(described)) {
    if (described.length === 0)
      throw new UsageError(`${where} is an empty list; give it values to choose from`);
    const values = described.map((value) => recordable(where, value ?? null));
    return {
      draw: (random, _, choose) => (choose ? choose(where, values) : random.pick(values)),
      simpler: (value) => before(value, values),
      schema: () => typeOf(values),
    };
  }
  if (typeof described === "function") return sampled(where, described as Draw);
  if (typeof Object(described).generate === "function")
    return sampled(
      where,
      (random) => (described as ArbitraryOf<unknown>).generate(adapted(random) as never, BIAS).value,
    );
  if (described === undefined)
    throw new UsageError(`${where} is undefined; give it a list, a function or a value`);
  const constant = typeof described !== "object" || described === null || ArrayBuffer.isView(described);
  if (constant || Object.keys(described).length === 0) return argumentSource(where, [described]);
  const parts = Object.entries(described).map(
    ([name, part]) => [name, argumentSource(`${where}.${name}`, part, link)] as const,
  );
  return {
    draw: (random, serial, choose) =>
      Object.fromEntries(parts.map(([name, part]) => [name, part.draw(random.fork(name), serial, choose)])),
    schema: () =>
      z.strictObject(Object.fromEntries(parts.map(([name, part]) => [name, part.schema?.() ?? present()]))),
    simpler: (value) =>
      parts.flatMap(([name, part]) =>
        part.simpler(fields(value)[name] ?? null).map((one) => ({ ...fields(value), [name]: one })),
      ),
  };
}

function present(): z.ZodType {
  return z.unknown().refine((value) => value !== undefined, "it is required");
}

function typeOf(values: readonly Json[]): z.ZodType {
  const types = [z.null(), z.number(), z.string(), z.boolean(), z.array(z.unknown())];
  return types.find((type) => values.every((value) => type.safeParse(value).success)) ?? present();
}

/** Whether the values depend on the serial number. */
export function isUnique(source: ArgumentSource): boolean {
  const [one, other] = [1, 2].map((serial) => JSON.stringify(source.draw(seededRandom(0), serial)));
  return one !== other;
}

type Draw = (random: Random, serial: number) => unknown;

/**
 * The simpler values of a function are the shortest of a sample. If no value of the sample repeats, they may serve as
 * identifiers, and stay as they are: a correct system could fail with two equal ones.
 */
function sampled(where: string, drawn: Draw): ArgumentSource {
  const draw = (random: Random, serial: number): Json => {
    let value: unknown;
    try {
      value = drawn(random, serial);
    } catch (error) {
      throw mistake(where, error);
    }
    if (value === undefined) throw new UsageError(`${where} returned undefined; return a value`);
    return recordable(where, value);
  };
  const sample = (): Json[] => {
    const texts = Array.from({ length: SAMPLES }, (_, i) => JSON.stringify(draw(seededRandom(i), i + 1)));
    const distinct = [...new Set(texts)].sort((a, b) => (isShorter(a, b) ? -1 : 1));
    return distinct.length === SAMPLES
      ? []
      : distinct.slice(0, TRIED).map((text) => JSON.parse(text) as Json);
  };
  let shortest: Json[] | undefined;
  return {
    draw,
    // A sample may miss a rare type, so it only shows up a number in quotes.
    schema: () =>
      present().refine(
        (value) =>
          typeof value !== "string" ||
          !/^-?[\d.]+$/.test(value) ||
          Array.from({ length: SAMPLES }, (_, i) => i).some(
            (i) => typeof draw(seededRandom(i), i + 1) !== "number",
          ),
        "expected a number without quotes",
      ),
    simpler(value) {
      shortest ??= sample();
      return shortest.filter((other) => isShorter(JSON.stringify(other), JSON.stringify(value)));
    },
  };
}

function isShorter(a: string, b: string): boolean {
  return a.length === b.length ? a < b : a.length < b.length;
}

/** The first values of the list that come before `value`. */
function before(value: Json, values: readonly Json[]): Json[] {
  const position = values.findIndex((other) => JSON.stringify(other) === JSON.stringify(value));
  return values.slice(0, Math.min(Math.max(0, position), TRIED));
}

/** Gives a seeded `Random` the methods of fast-check's `Random`. */
function adapted(random: Random): object {
  const word = (): bigint => BigInt(random.below(0x1_0000_0000));
  const nextBigInt = (min: bigint, max: bigint): bigint => {
    // One word more than the range has makes the bias of the remainder negligible.
    let value = word();
    for (let range = max - min; range > 0n; range >>= 32n) value = (value << 32n) | word();
    return min + (value % (max - min + 1n));
  };
  return {
    nextBigInt,
    nextInt: (min = -0x8000_0000, max = 0x7fff_ffff) => Number(nextBigInt(BigInt(min), BigInt(max))),
    next: (bits: number) => Number(word() >> BigInt(32 - bits)),
    nextBoolean: () => random.chance(0.5),
    nextDouble: () => random.next(),
    clone: () => adapted(random.fork(random.below(0x1_0000_0000))),
  };
}
