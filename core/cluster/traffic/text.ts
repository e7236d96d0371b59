/** Messages as text for a report, which is sent around: short, and without secrets. */

import type { MessageRecord } from "../../result.ts";
import { MASK } from "../../secrets/secrets.ts";

/** How many characters of a message are shown. */
const LONGEST = 400;
/** How many are kept, for a report's search and details. */
const LONGEST_KEPT = 2_500;
/** How many bytes of a body or a value are read. */
export const LOOKED_AT = 2_000;

const SECRET =
  /pass(?:word|wd|phrase)|requirepass|masterauth|secret|api[-_]?key|authorization|cookie|credential/i;
/** A shorter token is a fencing token, which the reader needs. */
const SHORTEST_TOKEN = 16;
/** A name and its value in JSON, a query, a form or a header. The value may be cut off. */
const PAIR = new RegExp(
  `((?:${SECRET.source}|token)[\\w-]{0,20})(\\\\?["']?\\s?[:=]\\s?|["'],\\s?(?=["']))(\\\\?"(?:[^"\\\\]|\\\\.)*"?|'[^']*'?|\\*{3}|(?:Bearer |Basic )?[^\\s&,;}\\]]+)`,
  "gi",
);

export function namesSecret(text: string): boolean {
  return SECRET.test(text);
}

/** `value`, unless its name says that it is secret. */
export function unlessSecret(name: string, value: string): string {
  return namesSecret(name) || (/token/i.test(name) && value.length >= SHORTEST_TOKEN) ? MASK : value;
}

/** Puts text on one line, masks its secrets, and truncates it. */
export function finished(text: string): string {
  return messageText(text).what;
}

/** The text of a message, and more of it if that had to be truncated. */
export function messageText(text: string): Pick<MessageRecord, "what" | "whole"> {
  const line = text
    .replace(/\s+/g, " ")
    .trim()
    .replace(PAIR, (_, name, sign, value) => `${name}${sign}${unlessSecret(name, value)}`)
    .replace(/(:\/\/[^\s/:@]*:)[^\s/@]+@/g, `$1${MASK}@`);
  return line.length > LONGEST
    ? { what: cut(line, LONGEST), whole: cut(line, LONGEST_KEPT) }
    : { what: line };
}

export function cut(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length - 1)}…` : text;
}

/** Returns text as it is, with "…" if it goes on, and for binary data its length. `bytes` may be only the first of `length`. */
export function textOf(bytes: Buffer, length = bytes.length): string {
  const text = bytes.toString("utf8", 0, LOOKED_AT);
  const unreadable = /(?!\s)[\p{Cc}\uFFFD]/gu;
  if ((text.match(unreadable)?.length ?? 0) > text.length / 4) return `${length} bytes`;
  return text.replace(unreadable, "·") + (length > LOOKED_AT ? "…" : "");
}

/** Bytes that are not understood, in a few words. AUTH begins a login in Redis's inline commands, SMTP and POP3. */
export function summaryOf(bytes: Buffer): string {
  const text = textOf(bytes).replace(/^((?:HELLO \d )?AUTH)\s.*/ims, `$1 ${MASK}`);
  return cut(finished(text), 100) || `${bytes.length} bytes`;
}
