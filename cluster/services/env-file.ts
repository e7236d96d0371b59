/** The `.env` beside a Procfile. Compose and Node each read a dialect of their own. */

import fs from "node:fs";
import { fileURLToPath } from "node:url";
import { decodeText } from "../../core/runtime/text.ts";
import { declareSettings } from "../../core/secrets/declared.ts";
import { UsageError } from "../../core/usage-error.ts";

const GAP = /(?:\s+|#.*)*/y;
const ENTRY =
  /(?:export[ \t]+)?([\p{L}\p{N}_.]+)[ \t]*[=:](?:[ \t]*'([^']*)'|[ \t]*"((?:[^"\\]|\\[\s\S])*)"|(?![ \t]*['"])(.*))/uy;
const VARIABLE = /\\\$|\$\{([A-Z\d_]+)\}|\$([A-Z\d_]+)/g;
const ESCAPES: { readonly [letter: string]: string } = { n: "\n", r: "\r", $: "\\$" };

/**
 * Reads a file of environment variables as Goreman does. It may have comments, quotes and `export`, and `$NAME` or
 * `${NAME}` outside single quotes stands for an earlier variable of the file. Throws UsageError if the file is missing or
 * has a line that cannot be read.
 *
 * @example
 * const variables = readEnvFile(new URL(".env", import.meta.url));
 * const program = { command: ["node", "server.js"], env: { ...variables, PORT: 5000 } };
 */
export function readEnvFile(file: string | URL): { [name: string]: string } {
  const path = typeof file === "string" ? file : fileURLToPath(file);
  const text = textOf(path);
  const variables = new Map<string, string>();
  const expanded = (value: string): string =>
    value.replace(VARIABLE, (part, braced, bare) =>
      part === "\\$" ? "$" : (variables.get(braced ?? bare) ?? ""),
    );
  let at = 0;
  const take = (pattern: RegExp): string[] => {
    pattern.lastIndex = at;
    const found = pattern.exec(text) ?? [];
    at += found[0]?.length ?? 0;
    return found;
  };
  for (take(GAP); at < text.length; take(GAP)) {
    const [, name, single, double, bare = ""] = take(ENTRY);
    // The line may hold a secret, so the message does not show it.
    if (name === undefined)
      throw new UsageError(
        `${path}:${text.slice(0, at).split("\n").length}: this line cannot be read; write it as NAME=value, and close its quotes`,
      );
    const unquoted = double?.replace(/\\([\s\S])/g, (_, sign) => ESCAPES[sign] ?? sign);
    variables.set(name, single ?? expanded(unquoted ?? bare.replace(/\s#.*/, "").trim()));
  }
  const all = Object.fromEntries(variables);
  declareSettings(all);
  return all;
}

function textOf(path: string): string {
  try {
    return decodeText(fs.readFileSync(path), { fatal: true }).replace(/\r\n?/g, "\n");
  } catch (error) {
    const { code, syscall } = Object(error);
    throw new UsageError(
      syscall === undefined
        ? `${path} is not UTF-8; save it in that encoding`
        : `${path} cannot be read (${code}); create the file, or remove its readEnvFile from the definition`,
    );
  }
}
