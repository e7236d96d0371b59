/** The settings in which two plans differ. */
import type { Json } from "../../core/history/op.ts";
import { type Difference, namesIn } from "./comparison.ts";

export const SETTINGS = "Settings that differ";

export function differingSettings(a: object, b: object): readonly Difference[] {
  const [before, after] = [new Map(leaves(a as Json)), new Map(leaves(b as Json))];
  return namesIn(before.keys(), after.keys())
    .filter((path) => before.get(path) !== after.get(path))
    .map((path) => ({
      name: path,
      a: before.get(path) ?? "",
      b: after.get(path) ?? "",
      standing: "other",
    }));
}

/** Settings by path, as JSON. */
function leaves(value: Json, path = ""): (readonly [path: string, value: string])[] {
  if (value === null || typeof value !== "object" || Array.isArray(value))
    return [[path, JSON.stringify(value)]];
  return Object.entries(value).flatMap(([name, inner]) =>
    leaves(inner, path === "" ? name : `${path}.${name}`),
  );
}
