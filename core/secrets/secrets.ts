/** A set of secret values, which it finds in any text: also encoded, and cut short. */
import { secretsInSetting, secretsInText } from "./recognition.ts";

export const MASK = "*".repeat(3);
/** A shorter secret is masked only as a whole word, since other words may contain it by coincidence. */
export const LONG = 8;
/** So many first characters of a secret are masked wherever the text departs from it. */
const TELLING = 20;

export class Secrets {
  readonly #values = new Set<string>();
  /** Sorted, since a run may issue thousands of tokens that begin alike. */
  readonly #long: string[] = [];
  /** The `headOf` of each long form. */
  readonly #heads = new Set<number>();
  readonly #short = new Set<string>();
  /** The last value of each setting, since most headers repeat in every message. */
  readonly #noted = new Map<string, string>();
  #words: RegExp | undefined;

  constructor(values: Iterable<string> = []) {
    for (const value of values) this.add(value);
  }

  get size(): number {
    return this.#values.size;
  }

  values(): string[] {
    return [...this.#values];
  }

  add(value: string): void {
    if (value === "" || this.#values.has(value)) return;
    this.#values.add(value);
    for (const form of formsOf(value)) {
      if (form.length < LONG) {
        this.#short.add(RegExp.escape(form));
        this.#words = undefined;
      } else {
        this.#long.splice(this.#rank(form), 0, form);
        this.#heads.add(headOf(form, 0));
      }
    }
  }

  addAll(other: Secrets): void {
    for (const value of other.#values) this.add(value);
  }

  /** Adds the secrets of a variable, a header, a flag or an option. */
  note(name: string, value: string): void {
    if (this.#noted.get(name) === value) return;
    this.#noted.set(name, value);
    for (const secret of secretsInSetting(name, value)) this.add(secret);
  }

  /** Adds the secrets that `text` gives away. */
  learn(text: string): void {
    for (const secret of secretsInText(text)) this.add(secret);
  }

  /** `replace` also gets the position of what was found, in the text `within`. */
  mask(text: string, replace: (found: string, at: number, within: string) => string = () => MASK): string {
    let [masked, from] = ["", 0];
    for (let at = 0; this.#long.length > 0 && at + LONG <= text.length; at++) {
      const length = this.#heads.has(headOf(text, at)) ? this.#lengthAt(text.slice(at)) : 0;
      if (length === 0) continue;
      masked += text.slice(from, at) + replace(text.slice(at, at + length), at, text);
      from = at + length;
      at = from - 1;
    }
    masked += text.slice(from);
    if (this.#short.size === 0) return masked;
    this.#words ??= new RegExp(`(?<![A-Za-z0-9])(?:${[...this.#short].join("|")})(?![A-Za-z0-9])`, "g");
    return masked.replace(this.#words, (found, at: number) => replace(found, at, masked));
  }

  /** The length of the secret that `text` begins with, or 0. */
  #lengthAt(text: string): number {
    const rank = this.#rank(text);
    const shared = Math.max(...[rank - 1, rank].map((i) => commonLength(text, this.#long[i] ?? "")));
    if (shared >= TELLING || (shared >= LONG && /^['"]? ?(?:…|\.{3})/.test(text.slice(shared))))
      return shared;
    for (let length = shared; length >= LONG; length--) {
      const start = text.slice(0, length);
      if (this.#long[this.#rank(start)] === start) return length;
    }
    return 0;
  }

  /** How many long forms sort before `text`. */
  #rank(text: string): number {
    let [low, high] = [0, this.#long.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#long[middle] as string) < text) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function headOf(text: string, at: number): number {
  let head = 0;
  for (let i = at; i < at + 4; i++) head = (head << 7) | (text.charCodeAt(i) & 127);
  return head;
}

function commonLength(a: string, b: string): number {
  let length = 0;
  while (length < b.length && a[length] === b[length]) length++;
  return length;
}

/** A value as programs print and send it. Stored references count these forms, so a new form goes to the end. */
export function formsOf(value: string): string[] {
  const bytes = Buffer.from(value);
  const escaped = (text: string): string => JSON.stringify(text).slice(1, -1);
  const inUrl = encodeURIComponent(bytes.toString());
  const hexOf = (sign: string, digits: number): string =>
    sign.charCodeAt(0).toString(16).padStart(digits, "0");
  const strictly = inUrl.replace(/[!'()*]/g, (sign) => `%${hexOf(sign, 2).toUpperCase()}`);
  // Inside longer data, base64 depends on the offset, and the characters at both ends depend on the neighbours.
  const inBase64 = [0, 1, 2].map((offset) =>
    Buffer.concat([Buffer.alloc(offset), bytes])
      .toString("base64")
      .slice(Math.ceil((offset * 4) / 3), Math.floor(((offset + bytes.length) * 4) / 3)),
  );
  const base64 = [bytes.toString("base64"), ...inBase64];
  const hex = bytes.toString("hex");
  const encoded = [
    ...[
      escaped(value),
      escaped(escaped(value)),
      value.replace(/[\\']/g, "\\$&"),
      value.replaceAll("'", "''"),
    ],
    ...[inUrl, encodeURI(bytes.toString()), String(new URLSearchParams({ v: value })).slice(2)],
    // Go and Python escape more in URLs and in JSON, and print bytes in their own ways.
    ...[strictly, strictly.replaceAll("%20", "+"), strictly.replaceAll("%2F", "/")],
    ...[/[<>&]/g, /[^ -~]/g].map((signs) => escaped(value).replace(signs, (sign) => `\\u${hexOf(sign, 4)}`)),
    bytes
      .toString("latin1")
      .replace(/\\/g, "\\\\")
      .replace(/[^ -~]/g, (byte) => `\\x${hexOf(byte, 2)}`),
    ...[bytes.join(" "), Array.from(bytes, (byte) => `0x${byte.toString(16)}`).join(", ")],
    ...base64.flatMap((each) => [each, each.replaceAll("+", "-").replaceAll("/", "_")]),
    ...[hex, hex.toUpperCase(), hex.replace(/..\B/g, "$& ")],
    // The signature of a crash has no numbers.
    value.replace(/\d+/g, "#"),
  ];
  return [...new Set([value, ...encoded.filter(({ length }) => length >= LONG)])];
}

/** Gets a string, the name of its field or none if the string is such a name, and the names of all fields around it. */
export type TextChange = (text: string, field: string | undefined, parents: readonly string[]) => string;

/** Plain data with `change` applied to each string. What stays the same is not copied. */
export function withTexts<T>(value: T, change: TextChange, parents: string[] = []): T {
  if (typeof value === "string") return change(value, parents.at(-1) ?? "", parents) as T;
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) {
    const items = value.map((item) => withTexts(item, change, parents));
    return items.every((item, i) => item === value[i]) ? value : (items as T);
  }
  let isSame = true;
  const entries = Object.entries(value).map(([name, item]) => {
    const key = change(name, undefined, parents);
    parents.push(name);
    const changed = withTexts(item, change, parents);
    parents.pop();
    isSame &&= key === name && changed === item;
    return [key, changed];
  });
  return isSame ? value : Object.fromEntries(entries);
}

/** The sets of the runs that are in progress on this thread. */
export const collecting = new Set<Secrets>();

/** Backends report here each variable, flag or header that they hand to a program. */
export function noteSetting(name: string, value: string): void {
  for (const secrets of collecting) secrets.note(name, value);
}

/** The same for a file with a setting on each line, such as .env or redis.conf. */
export function noteSettings(text: string): void {
  for (const [name, value] of settingsIn(text)) noteSetting(name, value);
}

/** The settings of such a file. Its whole text comes last, without a name. */
export function settingsIn(text: string): (readonly [name: string, value: string])[] {
  const setting =
    /^[^\S\r\n]*(?:export )?"?([\w.-]+)"?[ \t=:]+(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|(.*?)(?: #.*)?$)/gm;
  const named = Array.from(
    text.matchAll(setting),
    ([, name = "", quoted = "", ...plain]) =>
      [name, quoted.replaceAll("\\n", "\n") + plain.join("")] as const,
  );
  return [...named, ["", text]];
}
