/** The syntax of a Dockerfile: its instructions, their words and their variables. */
import { unlessThrown } from "../../../core/attempt.ts";
import { UsageError } from "../../../core/usage-error.ts";

export type Variables = { readonly [name: string]: string };

export interface Instruction {
  /** In capitals. */
  readonly name: string;
  readonly line: number;
  /** The values of flags such as `--from=build`, by their names. Those of a repeated flag are joined by commas. */
  readonly flags: ReadonlyMap<string, string>;
  /** What follows the flags. */
  readonly text: string;
  /** The same, if it is a JSON array. */
  readonly list: readonly string[] | undefined;
  /** Its here-documents, by their delimiters. */
  readonly documents: ReadonlyMap<string, { readonly text: string; readonly isQuoted: boolean }>;
}

const FLAG = /^--([a-z-]+)(?:=((?:"[^"]*"|\S)*))?\s+/;
const DOCUMENT = /"(?:[^"\\]|\\.)*"|'[^']*'|(?<![^\s\d])<<(-?)(["']?)([A-Za-z_][\w.-]*)\2/g;
const VARIABLE = String.raw`\$(?:[A-Za-z_]\w*|\{(?:[^{}]|\{[^{}]*\})*\})`;
const QUOTED = String.raw`'[^']*'|"(?:[^"\\]|\\.)*"`;
const WORD = new RegExp(String.raw`(?:${QUOTED}|\\.|${VARIABLE}|\S)+`, "g");
const PART = new RegExp(String.raw`${QUOTED}|\\.|${VARIABLE}`, "g");
const WITHIN_QUOTES = new RegExp(String.raw`\\[$"\\]|${VARIABLE}`, "g");

export function instructionsOf(source: string): Instruction[] {
  const lines = source.split(/\r\n?|\n/);
  const continued = /^(?:#.*=.*\r?\n)*#\s*escape\s*=\s*`/i.test(source) ? /`[ \t]*$/ : /\\[ \t]*$/;
  const instructions: Instruction[] = [];
  let whole = "";
  let line = 0;
  for (let i = 0; i <= lines.length; i++) {
    const part = lines[i] ?? "";
    if (/^\s*(#|$)/.test(part) && (i < lines.length || whole === "")) continue;
    if (whole === "") line = i + 1;
    whole += part.replace(continued, "");
    if (continued.test(part)) continue;
    let [name = "", text = ""] = whole.trim().split(/\s+(.*)/s);
    name = name.toUpperCase();
    whole = "";
    const flags = new Map<string, string>();
    for (let flag = FLAG.exec(text); flag !== null; flag = FLAG.exec(text)) {
      const [, key = "", value = "true"] = flag;
      flags.set(key, flags.has(key) ? `${flags.get(key)},${value}` : value);
      text = text.slice(flag[0].length);
    }
    const documents = new Map<string, { text: string; isQuoted: boolean }>();
    for (const [, dash, quote, delimiter] of /^(RUN|COPY|ADD)$/.test(name) ? text.matchAll(DOCUMENT) : []) {
      if (delimiter === undefined) continue;
      const rest = lines.slice(i + 1).map((each) => (dash ? each.replace(/^\t+/, "") : each));
      const body = rest.slice(0, rest.indexOf(delimiter));
      documents.set(delimiter, { text: body.map((each) => `${each}\n`).join(""), isQuoted: quote !== "" });
      i += body.length + 1;
    }
    const parsed: unknown = unlessThrown(() => JSON.parse(text));
    const list = Array.isArray(parsed) ? parsed.map(String) : undefined;
    instructions.push({ name, line, flags, text, list, documents });
  }
  return instructions;
}

/** The words of a text, with their quotes. */
export function wordsOf(text: string): string[] {
  return text.match(WORD) ?? [];
}

/** A word without its quotes, and with the values of its variables. Throws UsageError. */
export function expanded(word: string, variables: Variables): string {
  return word.replace(PART, (part) => {
    if (part[0] === "'") return part.slice(1, -1);
    if (part[0] === "\\") return part.slice(1);
    return substituted(part[0] === '"' ? part.slice(1, -1) : part, variables);
  });
}

/** A text with the values of its variables, as between double quotes. Throws UsageError. */
export function substituted(text: string, variables: Variables): string {
  return text.replace(WITHIN_QUOTES, (part) => {
    if (part[0] === "\\") return part.slice(1);
    const expression = part[1] === "{" ? part.slice(2, -1) : part.slice(1);
    const [, name, colon, operator, word = ""] = /^(\w+)(?:(:?)([-+?])(.*))?$/s.exec(expression) ?? [];
    if (name === undefined) throw new UsageError(`${part} is not imitated; write its value`);
    const value = Object.hasOwn(variables, name) ? variables[name] : undefined;
    const isSet = value !== undefined && !(colon && value === "");
    if (operator === "+") return isSet ? expanded(word, variables) : "";
    if (operator === "?" && !isSet) throw new UsageError(`${name} is not set; add it to the build's args`);
    return isSet ? value : expanded(word, variables);
  });
}
