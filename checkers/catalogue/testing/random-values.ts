/** Random values of a shape (shape.ts), from domains so small that operations often concern each other. */
import type { Json } from "../../../core/history/op.ts";
import type { Random } from "../../../core/runtime/random.ts";

type Draw = (random: Random) => Json;

const NAMES = ["a", "b", "c"];
const ODD: readonly Json[] = [
  null,
  true,
  false,
  -1,
  0.5,
  "",
  "a",
  "__proto__",
  [],
  {},
  [1],
  [1, 2],
  [[]],
  [null, null],
  { a: 1 },
];

function oddValue(random: Random): Json {
  return random.pick(ODD);
}

const SCALARS: { readonly [name: string]: Draw } = {
  null: () => null,
  number: (random) => random.below(5),
  string: (random) => random.pick(NAMES),
  boolean: (random) => random.chance(0.5),
  any: (random) => (random.chance(0.8) ? random.below(4) : oddValue(random)),
};

export function drawerOf(notation: string): Draw {
  const tokens = notation.match(/\w+|"[^"]*"|\[\]|\S/g) ?? [];
  const take = (token: string): boolean => tokens[0] === token && tokens.shift() !== undefined;
  const separated = <T>(separator: string, item: () => T): T[] => {
    const items = [item()];
    while (take(separator)) items.push(item());
    return items;
  };
  const closed = <T>(parsed: T): T => {
    tokens.shift();
    return parsed;
  };
  const union = (): Draw => {
    const choices = separated("|", list);
    return (random) => random.pick(choices)(random);
  };
  const list = (): Draw => {
    let draw = single();
    while (take("[]")) {
      const item = draw;
      draw = (random) => Array.from({ length: random.below(4) }, () => item(random));
    }
    return draw;
  };
  const field = (): ((random: Random) => [string, Json][]) => {
    const isDictionary = take("[");
    const name = tokens.shift() as string;
    const isOptional = take("]") || take("?");
    take(":");
    const value = union();
    return (random) =>
      (isDictionary ? NAMES : [name])
        .filter(() => !isOptional || random.chance(0.7))
        .map((key) => [key, value(random)]);
  };
  const single = (): Draw => {
    const token = tokens.shift() as string;
    if (token === "(") return closed(union());
    if (token === "[") {
      const items = closed(separated(",", union));
      return (random) => items.map((item) => item(random));
    }
    if (token !== "{") return SCALARS[token] ?? (() => JSON.parse(token));
    const fields = closed(separated(",", field));
    return (random) => Object.fromEntries(fields.flatMap((each) => each(random)));
  };
  return union();
}

/** The value with one part of it changed, removed or repeated. */
export function damagedValue(value: Json, random: Random): Json {
  if (typeof value === "number" && random.chance(0.8)) return value + random.pick([-2, -1, 1, 2]);
  if (typeof value !== "object" || value === null || random.chance(0.05)) return oddValue(random);
  const entries = Object.entries(value);
  const i = random.below(Math.max(1, entries.length));
  const entry = entries[i];
  if (entry === undefined) return oddValue(random);
  const changed: [string, Json] = [entry[0], damagedValue(entry[1], random)];
  entries.splice(
    i,
    1,
    ...(Array.isArray(value) ? random.pick([[], [entry, entry], [changed], [changed]]) : [changed]),
  );
  return Array.isArray(value) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
}
