/** Variables in a compose file: `$NAME`, `${NAME}`, with `:-`, `-`, `:+`, `+`, `:?` and `?`, and `$$` for a dollar. */
import { UsageError } from "../../../core/usage-error.ts";

export type Variables = { readonly [name: string]: string | undefined };

/** Interpolates all strings of a document except its keys. Throws UsageError. */
export function interpolateAll(value: unknown, variables: Variables): unknown {
  if (typeof value === "string") return interpolate(value, variables);
  if (Array.isArray(value)) return value.map((item) => interpolateAll(item, variables));
  if (value === null || typeof value !== "object") return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, interpolateAll(item, variables)]),
  );
}

export function interpolate(text: string, variables: Variables): string {
  const found = /\$(?:(\$)|([A-Za-z_]\w*)|\{)/.exec(text);
  if (found === null) return text;
  const [whole, dollar, name] = found;
  const start = found.index + whole.length;
  const end = whole.endsWith("{") ? closing(text, start) + 1 : start;
  const value = dollar ?? expand(name ?? text.slice(start, end - 1), variables);
  return text.slice(0, found.index) + value + interpolate(text.slice(end), variables);
}

function closing(text: string, start: number): number {
  for (let i = start, depth = 1; i < text.length; i++) {
    if (text[i] === "{") depth++;
    if (text[i] === "}" && --depth === 0) return i;
  }
  throw new UsageError(`a brace is not closed in "${text}"`);
}

function expand(expression: string, variables: Variables): string {
  const [, name, colon, operator, word = ""] = /^([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?$/s.exec(expression) ?? [];
  if (name === undefined)
    throw new UsageError(`\${${expression}} is not a variable; write $$ for a dollar sign`);
  const value = Object.hasOwn(variables, name) ? variables[name] : undefined;
  const set = value !== undefined && !(colon === ":" && value === "");
  if (operator === "+") return set ? interpolate(word, variables) : "";
  if (set) return value;
  if (operator === "?") throw new UsageError(`variable ${name} is not set: ${word || "set it"}`);
  return interpolate(word, variables);
}
