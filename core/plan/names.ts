/** Finds things by their names, and suggests a name for one that is misspelled. */
import { InvalidSetting } from "../usage-error.ts";

/** Looks up a name. Throws a UsageError that lists the known names, the closest first. */
export function lookUp<T extends { readonly name: string }>(
  kind: string,
  name: string,
  items: readonly T[],
): T {
  const found = items.find((item) => item.name === name);
  if (found !== undefined) return found;
  const names = [...new Set(items.map((item) => item.name))];
  throw new InvalidSetting(
    `${kind} ${name === "" ? "without a name" : name} is unknown; ${suggestion(name, names)}`,
  );
}

/** Suggests what was meant by `name`: the names that are one or two typos away, or else all of them. */
export function suggestion(name: string, names: readonly string[]): string {
  const close = nearNames(name, names);
  if (close.length > 0) return `did you mean ${close.join(" or ")}?`;
  return names.length === 1 ? `there is only ${names[0]}` : `there are ${names.join(", ")}`;
}

/** The names that are one or two typos away from `name`. */
export function nearNames(name: string, names: readonly string[]): string[] {
  // A long name may have two typos, and a short one may have one. Another digit is not a typo: n9 is not n1.
  const slips = name.length > 3 ? 2 : 1;
  return names.filter((candidate) => !/\d$/.test(name) && distance(candidate, name) <= slips);
}

/** The Levenshtein distance, ignoring case. */
function distance(a: string, b: string): number {
  const [left, right] = [a.toLowerCase(), b.toLowerCase()];
  let row = Array.from({ length: right.length + 1 }, (_, j) => j);
  for (let i = 1; i <= left.length; i++) {
    const next = [i];
    for (let j = 1; j <= right.length; j++) {
      const change = (row[j - 1] as number) + (left[i - 1] === right[j - 1] ? 0 : 1);
      next.push(Math.min(change, (row[j] as number) + 1, (next[j - 1] as number) + 1));
    }
    row = next;
  }
  return row[right.length] as number;
}
