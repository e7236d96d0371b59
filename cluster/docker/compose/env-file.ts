/** Compose's env files: `.env`, and those of `env_file`. Node's own parser reads another dialect. */

import fs from "node:fs";
import { decodeText } from "../../../core/runtime/text.ts";
import { declareSettings } from "../../../core/secrets/declared.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { interpolate, type Variables } from "./variables.ts";

const GAP = /(?:\s+|#[^\n]*)*/y;
const NAME = /(?:export[ \t]+)?([\p{L}\p{N}_.[\]-]+)[ \t]*(?:([=:])[^\S\n]*|\r?(?=\n|$))/uy;
const VALUE = /'((?:[^'\\]|\\[\s\S])*)'|"((?:[^"\\]|\\[\s\S])*)"|(?!['"])([^\n]*)/y;
const ESCAPES: { readonly [letter: string]: string } = {
  ...{ a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" },
  // Interpolation comes afterwards, and makes one dollar of two.
  ...{ $: "$$", '"': '"', "\\": "\\" },
};

/**
 * `earlier` and what the file sets. A variable in a value, or a name without a value, is looked up in `outer` first.
 * Throws UsageError that names the line.
 */
export function readEnvFile(file: string, outer: Variables, earlier: Variables = {}): Variables {
  const text = textOf(file);
  const own = new Map(Object.entries(earlier));
  let at = 0;
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at;
    const found = pattern.exec(text);
    at += found?.[0].length ?? 0;
    return found;
  };
  for (take(GAP); at < text.length; take(GAP)) {
    const start = at;
    try {
      const [, name, separator] = take(NAME) ?? [];
      if (name === undefined) throw new UsageError("expected NAME=value, with no space in the name");
      const value =
        separator === undefined
          ? lookUp(outer, name)
          : unquoted(take(VALUE), { ...Object.fromEntries(own), ...outer });
      if (value !== undefined) own.set(name, value);
    } catch (error) {
      throw new UsageError(`${file}:${text.slice(0, start).split("\n").length}: ${(error as Error).message}`);
    }
  }
  return declared(Object.fromEntries(own));
}

/** `format: raw`: a value is the rest of its line, with its quotes and dollars. */
export function readRawEnvFile(file: string, outer: Variables, earlier: Variables): Variables {
  const pairs = textOf(file)
    .split(/\r?\n/)
    .flatMap((line) => {
      const [, name, written] = /^\s*([^#=\s][^=]*)(?:=(.*))?$/s.exec(line) ?? [];
      const value = name === undefined ? undefined : (written ?? lookUp(outer, name));
      return value === undefined ? [] : [[name, value]];
    });
  return declared({ ...earlier, ...Object.fromEntries(pairs) });
}

function declared(variables: Variables): Variables {
  declareSettings(variables);
  return variables;
}

function unquoted(found: RegExpExecArray | null, variables: Variables): string {
  if (found === null) throw new UsageError("a quote is not closed");
  const [, single, double, bare = ""] = found;
  if (single !== undefined)
    return single.replace(/\\([\s\S])/g, (both, next) => (next === "'" ? next : both));
  if (double === undefined) return interpolate((bare.split(" #")[0] as string).trimEnd(), variables);
  const unescaped = double.replace(/\\(0[0-3][0-7]{2}|[\s\S])/g, (both, code: string) =>
    code.length > 1 ? String.fromCharCode(Number.parseInt(code, 8)) : (ESCAPES[code] ?? both),
  );
  return interpolate(unescaped, variables);
}

function lookUp(variables: Variables, name: string): string | undefined {
  return Object.hasOwn(variables, name) ? variables[name] : undefined;
}

function textOf(file: string): string {
  if (!fs.existsSync(file)) throw new UsageError(`the env file ${file} does not exist`);
  const text = decodeText(fs.readFileSync(file));
  if (text.includes("\0")) throw new UsageError(`${file} is not UTF-8; save it as that`);
  // Compose ends a line only at LF, so it would take the whole file for one comment or one value.
  if (!text.includes("\n") && text.trimEnd().includes("\r"))
    throw new UsageError(
      `${file} ends its lines with CR alone, which Compose does not read; save it with LF or CRLF`,
    );
  return text;
}
