/** Writes the program of a node as JavaScript. */
import type { Program } from "../../../cluster/services/program.ts";
import { type Field, fieldOf, joined, literal, objectOf } from "../application/source.ts";
import { patternOf } from "./script-substitution.ts";

/** The expressions that stand for texts of this machine, such as the project's path, by those texts. */
export type Expressions = ReadonlyMap<string, string>;

const MOST_COLUMNS = 160;

/** `inherited` is an expression for the variables that come before the program's own. */
export function sourceOf(program: Program, expressions: Expressions, inherited?: string): string {
  const {
    hides = [],
    files = {},
    init = [],
    command = [],
    daemonizes,
    env = {},
    ports = [],
    setup = [],
    startsAfter,
  } = program;
  const known = [...expressions.keys()].sort((a, b) => b.length - a.length);
  // A path is not a part of a longer name, and any other text is not a part of a longer word.
  const patterns = known.map((each) =>
    each.startsWith("/") ? `${RegExp.escape(each)}(?![\\w-])` : patternOf(each).source,
  );
  const pattern = new RegExp(`(${patterns.join("|")})`);
  const text = (given: string | number): string => {
    const parts = known.length === 0 ? [String(given)] : String(given).split(pattern);
    const words = parts.map((part, i) => (i % 2 === 0 ? part : { code: expressions.get(part) as string }));
    return parts.length === 1 && !String(given).includes("\n")
      ? literal(String(given))
      : joined(...words).code;
  };
  const line = (words: readonly (string | number)[]): string => `[${words.map(text).join(", ")}]`;
  const list = (open: string, items: readonly string[], close: string): string =>
    items.length === 1 && open === "["
      ? `[${items[0]}]`
      : `${open}\n${items.map((item) => `      ${item},\n`).join("")}    ${close}`;
  const textsIn = (object: NonNullable<Program["env"]>): Field[] =>
    Object.entries(object).map(([name, value]) => [name, text(value)]);
  const variables = [...(inherited ? [`...${inherited}`] : []), ...textsIn(env).map(fieldOf)];
  const fields = Object.entries({
    hides: hides.length > 0 && line(hides),
    files: Object.keys(files).length > 0 && list("{", textsIn(files).map(fieldOf), "}"),
    init: init.length > 0 && list("[", init.map(line), "]"),
    command: line(command),
    daemonizes: daemonizes && "true",
    env: variables.length > 0 && `{ ${variables.join(", ")} }`,
    ports: `[${ports.join(", ")}]`,
    startsAfter: startsAfter && literal(startsAfter),
    setup: setup.length > 0 && list("[", setup.map(line), "]"),
  }).filter((field): field is [string, string] => Boolean(field[1]));
  const short = objectOf(fields);
  return short.length <= MOST_COLUMNS && !short.includes("\n")
    ? short
    : `{\n${fields.map((field) => `    ${fieldOf(field)},\n`).join("")}  }`;
}
