/** What the protocols of SQL databases share: how statements, rows and values are shown. */

import { cut, namesSecret, textOf } from "../../core/cluster/traffic/text.ts";
import { MASK } from "../../core/secrets/secrets.ts";
import type { RequestDetails } from "./parser.ts";

export const MOST_ROWS = 5;
/** How many characters of a statement are shown, which leaves room for its parameters. */
const STATEMENT = 280;
export const STRINGS = {
  postgres: /'(?:[^']|'')*'/g,
  mysql: /'(?:[^'\\]|\\.|'')*'|"(?:[^"\\]|\\.|"")*"/gs,
};

export function sqlRequest(
  protocol: keyof typeof STRINGS,
  sql: string,
  values: readonly string[],
): RequestDetails {
  // Which value goes to which column is not known.
  const isSecret = namesSecret(sql) || /\bidentified (?:by|via|with)\b/i.test(sql);
  const line = sql.replace(/\s+/g, " ").trim();
  const statement = isSecret ? line.replace(STRINGS[protocol], MASK) : line;
  const parameters = values.map((value, i) => `$${i + 1} = ${isSecret ? MASK : value}`).join(", ");
  // The columns that an ORM spells out would leave no room for the table.
  const shown =
    statement.length > STATEMENT
      ? statement.replace(/^(select) (?:(?! from )[^(']){100,20000} (from) /i, "$1 … $2 ")
      : statement;
  const text = parameters === "" ? shown : `${cut(shown, STATEMENT)} [${parameters}]`;
  const operation = cut(statement.replace(STRINGS[protocol], "?").replace(/(?<![\w$])\d+/g, "?"), STATEMENT);
  return { protocol, operation, text, source: sql };
}

/** `rows` has one more than is shown, if there are more. */
export function resultText(tag: string, rows: string[]): string {
  return [tag, ...rows.fill("…", MOST_ROWS)].join(" ");
}

export function literalOf(bytes: Buffer): string {
  const text = textOf(bytes);
  return /^-?\d+(\.\d+)?$/.test(text) ? text : `'${text}'`;
}

export function hexadecimal(bytes: Buffer): string {
  return `'\\x${cut(bytes.toString("hex", 0, 20), 33)}'`;
}

/** The bytes of one message, read from the front. Reading beyond its end throws. */
export class Cursor {
  rest: Buffer;

  constructor(bytes: Buffer) {
    this.rest = bytes;
  }

  skip(length: number): Buffer {
    if (length < 0 || length > this.rest.length) throw new Error("a field is cut off");
    const taken = this.rest.subarray(0, length);
    this.rest = this.rest.subarray(length);
    return taken;
  }

  /** Up to a zero byte. */
  text(): string {
    const text = this.skip(this.rest.indexOf(0)).toString();
    this.skip(1);
    return text;
  }
}
