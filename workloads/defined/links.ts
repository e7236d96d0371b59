/** Turns the uses of `madeBy` in a definition into links between operations, and validates them. */
import { mistake } from "../../checkers/properties/property.ts";
import { recordable } from "../../checkers/properties/values.ts";
import { suggestion } from "../../core/plan/names.ts";
import { UsageError } from "../../core/usage-error.ts";
import { type ArgumentSource, argumentSource } from "./arguments.ts";
import { type Link, type Links, placeholder, SETUP } from "./made.ts";

/** Parses the `field` of a definition. `names` has the name of each result of `read` and `write`. Throws UsageError. */
export function linkedArguments(
  owner: string,
  field: string,
  described: unknown,
  names: ReadonlyMap<unknown, string> = new Map(),
): { readonly args: ArgumentSource; readonly links: Links } {
  const links = new Map<string, Link>();
  const args = argumentSource(`${owner}.${field}`, described, (where, { $madeBy, pick, shared }) => {
    const makers = $madeBy.flatMap((maker) => (typeof maker === "string" ? maker : (names.get(maker) ?? [])));
    if (makers.length < Math.max(1, $madeBy.length) || typeof pick !== "function")
      throw new UsageError(
        `${where}: write madeBy(operation, (result) => result.id), with one of the operations that are returned`,
      );
    const argument = where.slice(owner.length + 1);
    links.set(argument, {
      makers,
      isShared: shared,
      values(result, given) {
        try {
          const value = pick(result as never, given as never) ?? null;
          return value === null ? [] : [recordable("its value", value)];
        } catch (error) {
          throw mistake(where, error);
        }
      },
    });
    return placeholder(argument);
  });
  return { args, links: { required: [...links.keys()], of: (argument) => links.get(argument) } };
}

/** Throws UsageError if an operation waits for one that does not exist, or for itself. */
export function requireMakers(
  title: string,
  operations: readonly { readonly f: string; readonly links: Links }[],
  hasSetup: boolean,
): void {
  const makers = new Map(
    operations.map(({ f, links }) => [f, links.required.map((each) => links.of(each)?.makers ?? [])]),
  );
  const known = new Set([...makers.keys(), ...(hasSetup ? [SETUP] : [])]);
  const checked = new Set<string>();
  const waiting = new Set<string>();
  const check = (f: string): void => {
    if (waiting.has(f))
      throw new UsageError(
        `${title}: ${[...waiting, f].join(" waits for ")}; in madeBy, name first an operation that can run earlier`,
      );
    if (checked.has(f)) return;
    checked.add(f);
    waiting.add(f);
    for (const names of makers.get(f) ?? []) {
      const stray = names.find((name) => !known.has(name));
      if (stray !== undefined)
        throw new UsageError(
          `${title}: ${f} takes a value made by ${stray}, which is no operation; ${suggestion(stray, [...known])}`,
        );
      check(names[0] as string);
    }
    waiting.delete(f);
  };
  for (const f of makers.keys()) check(f);
}
