/** Says what differs: as the facts of an anomaly, as its identity, and as the declaration that would allow it. */
import type { Facts } from "../../core/checker.ts";
import type { Json } from "../../core/history/op.ts";
import type { Mismatch } from "./comparison.ts";
import type { Declaration } from "./declarations.ts";
import { below, isSame, without } from "./values.ts";

/** Longer lists are given by their lengths. */
const LONGEST = 4_000;

/** `expected` is what each serial run has there. */
export function factsOf({ result, field, item, actual }: Mismatch, expected: readonly Json[]): Facts {
  const inner = field.slice(result.root.length).replace(/^\./, "");
  const path = item === undefined ? inner : `[${item}].${inner}`;
  const common = { culprit: result.completion.index, field, part: result.part };
  const isLong = JSON.stringify([actual, expected]).length > LONGEST;
  if (!isLong || !Array.isArray(actual) || !expected.every(Array.isArray))
    return { ...common, path, actual, expected };
  const lengths = [...new Set(expected.map(({ length }) => length))];
  return { ...common, path: below(path, "length"), actual: actual.length, expected: lengths };
}

/** Such as "balance too high". It has no data, and so is the same for other seeds, ids and arguments. */
export function symptomsOf(mismatches: readonly Mismatch[], chosen: ReadonlySet<Json>): string[] {
  const all = mismatches.flatMap((each) =>
    howOf(each, chosen).map((how) => `${fieldOf(each, chosen)} ${how}`),
  );
  // An extra call looks like a repeated one once a later operation has made the same.
  const isImplied = (each: string): boolean =>
    each.endsWith(REPEATED) && all.includes(each.replace(REPEATED, EXTRA));
  return [...new Set(all)].filter((each) => !isImplied(each)).sort();
}

/**
 * Those that allow the mismatch and no other kind. `varying` is none of them, since it waives every wrong value of its
 * field. `sole` is the case's only kind of operation, if it has one, and `failed` one that was not acknowledged.
 */
export function declarationFor(
  mismatch: Mismatch,
  chosen: ReadonlySet<Json>,
  sole: string | undefined,
  failed?: string,
): Declaration[] {
  const field = fieldOf(mismatch, chosen);
  const isService = sole !== undefined && mismatch.result.root === "" && !field.includes(".");
  return howOf(mismatch, chosen).flatMap((how): Declaration[] => {
    if (isService && how === REPEATED) return [["repeated", `${sole}: ${field}`]];
    if (failed !== undefined) return [["partial", `${failed}: ${field}`]];
    return isService && how === MISSING ? [["lost", `${sole}: ${field}`]] : [];
  });
}

export const REPEATED = "with repeated items";
const [MISSING, EXTRA] = ["with missing items", "with extra items"];

function howOf({ actual, expected, how, result }: Mismatch, chosen: ReadonlySet<Json>): string[] {
  if (how !== undefined) return [how];
  if (result.completion.type !== "ok") return [`${actual}`.replace(/^<error: (.*)>$/, "failing ($1)")];
  if (Array.isArray(actual) && Array.isArray(expected)) {
    const extra = without(actual, expected);
    const isRepeat = result.root === "" && extra.every((item) => expected.some((each) => isSame(item, each)));
    return [
      ...(extra.length > 0 ? [isRepeat ? REPEATED : EXTRA] : []),
      ...(without(expected, actual).length > 0 ? [MISSING] : []),
    ];
  }
  const excess = [actual, expected].every(isNumeric) ? Number(actual) - Number(expected) : 0;
  if (excess !== 0) return [excess > 0 ? "too high" : "too low"];
  if (typeof actual === "object" && actual !== null) return ["present"];
  const own = [...chosen].reduce((text: string, each) => text.replaceAll(`${each}`, ""), `${actual}`);
  const isWord = /^[a-z_]{2,20}$/i.test(`${actual}`) && own !== "";
  return [isWord ? `is ${actual}` : "with another value"];
}

/** With `*` for the keys that are data. */
function fieldOf({ field, result: { root } }: Mismatch, chosen: ReadonlySet<Json>): string {
  const [first, ...keys] = field.slice(root.length).split(".");
  return [root + first, ...keys.map((key) => (chosen.has(key) || isNumeric(key) ? "*" : key))].join(".");
}

function isNumeric(value: Json): boolean {
  return typeof value === "number" || (typeof value === "string" && /^-?\d+(?:\.\d+)?$/.test(value));
}
