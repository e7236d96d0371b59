/** The fields that the declarations of `intended` name, and their text. */
import type { Intended } from "../../core/plan/case.ts";

/** In a pattern, `*` stands for any key, and at its beginning for any result and whatever lies between. */
export function covers(pattern: string, field: string, root = ""): boolean {
  if (pattern === field) return true;
  if (!/\*|<id>/.test(pattern)) return false;
  const isAnywhere = pattern.startsWith("*.");
  const literals = pattern.slice(isAnywhere ? 2 : 0).split(/\*|<id>/);
  const source = literals.map(RegExp.escape).join("[^.]+");
  return isAnywhere
    ? new RegExp(`(?:^|\\.)${source}$`).test(field.slice(root.length))
    : new RegExp(`^${source}$`).test(field);
}

/** Whether an operation that is not acknowledged may leave traces in the field; without one, anywhere at all. */
export function mayLeaveTraces({ partial = [] }: Intended, f: string, field?: string): boolean {
  const outer = field?.split(".").map((_, i, names) => names.slice(0, i + 1).join("."));
  return partial.some(
    (each) =>
      each === f ||
      (each.startsWith(`${f}: `) && (outer?.some((name) => covers(each.slice(f.length + 2), name)) ?? true)),
  );
}

/** The declarations for a case of these operations. "pay: mail" names the service mail, but only in a case of pay. */
export function forOperations(intended: Intended, functions: readonly string[]): Intended {
  const services = (names: readonly string[] = []): string[] =>
    names.flatMap((name) => {
      const f = functions.find((each) => name.startsWith(`${each}: `));
      return f !== undefined ? name.slice(f.length + 2) : name.includes(": ") ? [] : name;
    });
  return { ...intended, repeated: services(intended.repeated), lost: services(intended.lost) };
}

export type Declaration = readonly [kind: Exclude<keyof Intended, "staleMs">, name: string];

export function withDeclared(intended: Intended, declarations: readonly Declaration[]): Intended {
  const all = { ...intended };
  for (const [kind, name] of declarations) all[kind] = [...new Set([...(all[kind] ?? []), name])];
  return all;
}

/** As a line of `defineWorkload`. */
export function lineOf(intended: Intended): string {
  const parts = Object.entries(intended).flatMap(([kind, value]: [string, Intended[keyof Intended]]) => {
    if (typeof value === "number") return `${kind}: ${value}`;
    return value?.length ? `${kind}: [${value.map((name) => JSON.stringify(name)).join(", ")}]` : [];
  });
  return `intended: { ${parts.join(", ")} },`;
}
