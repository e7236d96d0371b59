/** RESP 2 and 3, the protocol of Redis. */

import { cut, textOf, unlessSecret } from "../../core/cluster/traffic/text.ts";
import { MASK } from "../../core/secrets/secrets.ts";
import type { Output, Parser, Request, Side } from "./parser.ts";

type Value = string | readonly Value[];

const ROUTINE = /^(AUTH|HELLO|CLIENT|SELECT|INFO|PING|QUIT|COMMAND|READONLY)$/;
const LOGIN = /^(AUTH|HELLO|MIGRATE|ACL)$/;
/** What a subscriber is sent, by the first element. */
const PUBLISHED = /^[ps]?message$/;
const SUBSCRIPTION = /^[ps]?(un)?subscribe$/;
const MOST_ITEMS = 40;
/** How many characters of a script are shown, which leaves room for its keys and arguments. */
const SCRIPT = 60;

export class RespParser implements Parser {
  readonly #output: Output;
  readonly #unanswered: Request[] = [];
  #isSubscriber = false;

  constructor(output: Output) {
    this.#output = output;
  }

  read(side: Side, bytes: Buffer): number {
    const read = valueAt(bytes, 0);
    if (read === undefined) return 0;
    if (side === "client") this.#command(read.value);
    else this.#reply(read.value, bytes.toString("latin1", 0, 1));
    return read.end;
  }

  #command(value: Value): void {
    if (typeof value === "string" || typeof value[0] !== "string") throw new Error("no command");
    const operation = value[0].toUpperCase();
    const words = [operation, ...value.slice(1).map(String)];
    const login = LOGIN.test(operation) ? words.findIndex((word) => /^(AUTH2?|SETUSER)$/i.test(word)) : -1;
    if (login >= 0) words.splice(login + 1, Infinity, MASK);
    if (/^EVAL(_RO)?$/.test(operation)) words[1] = cut(words[1] ?? "", SCRIPT);
    this.#isSubscriber ||= SUBSCRIPTION.test(operation.toLowerCase());
    const text = itemsOf(words).join(" ");
    this.#unanswered.push(
      this.#output.request({ protocol: "resp", operation, text, isRoutine: ROUTINE.test(operation) }),
    );
  }

  #reply(value: Value, type: string): void {
    const kind = typeof value !== "string" && this.#isSubscriber ? String(value[0]) : "";
    // One command for several channels is confirmed for each.
    const isUnasked = SUBSCRIPTION.test(kind)
      ? this.#unanswered[0]?.operation !== kind.toUpperCase()
      : type === ">" || PUBLISHED.test(kind);
    const request = isUnasked ? undefined : this.#unanswered.shift();
    // A server that lacks a command repeats its arguments.
    const isEcho = LOGIN.test(request?.operation ?? "");
    const text = isEcho
      ? valueText(value).replace(/(?<=with args beginning with: ).*/s, MASK)
      : valueText(value);
    this.#output.response(request ?? "resp", text, type === "-" || type === "!");
  }
}

/** Returns undefined if the value is incomplete. */
function valueAt(bytes: Buffer, start: number): { readonly value: Value; readonly end: number } | undefined {
  if (start >= bytes.length) return undefined;
  const type = bytes.toString("latin1", start, start + 1);
  if (!"+-:,(#_$=!*~>%|".includes(type)) throw new Error("no type");
  const lineEnd = bytes.indexOf("\r\n", start);
  if (lineEnd < 0) return undefined;
  const line = bytes.toString("utf8", start + 1, lineEnd);
  let end = lineEnd + 2;
  if ("+-:,(#".includes(type)) return { value: line, end };
  if (type === "_" || line === "-1") return { value: "(nil)", end };
  if (!/^\d+$/.test(line)) throw new Error("no length");
  const length = Number(line);
  if ("$=!".includes(type))
    return bytes.length < end + length + 2
      ? undefined
      : { value: textOf(bytes.subarray(end, end + length)), end: end + length + 2 };
  const items: Value[] = [];
  while (items.length < ("%|".includes(type) ? 2 * length : length)) {
    const item = valueAt(bytes, end);
    if (item === undefined) return undefined;
    items.push(item.value);
    end = item.end;
  }
  // Attributes stand before the value that they are about.
  return type === "|" ? valueAt(bytes, end) : { value: items, end };
}

function valueText(value: Value): string {
  return typeof value === "string" ? value || '""' : `[${itemsOf(value).join(", ")}]`;
}

/** A name may be followed by its value, as in a hash. */
function itemsOf(values: readonly Value[]): string[] {
  const items = values.slice(0, MOST_ITEMS).map((value, i) => {
    const name = values[i - 1];
    return unlessSecret(typeof name === "string" && /^[\w:-]+$/.test(name) ? name : "", valueText(value));
  });
  return values.length > MOST_ITEMS ? [...items, "…"] : items;
}
