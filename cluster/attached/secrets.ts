/** Finds the secrets of an attachment, and keeps them out of what is shown and stored. */
import type { Json, Op } from "../../core/history/op.ts";
import type { Target } from "./targets.ts";

/** A shorter secret is replaced only as a whole word, and not in values, which may contain it by coincidence. */
export const LONG = 8;
const SECRET_NAME = "(?:pass(?:word|wd|phrase)?|secret|token|credentials?|api[_-]?key|access[_-]?key)";
const VALUE = `(?:"([^"]+)"|'([^']+)'|([^\\s"']+))`;
/**
 * The patterns in which commands and errors carry a secret: in a URL, after a name that suggests one, and in the
 * options of common tools.
 */
const CARRIERS = [
  `://[^\\s/:@]*:([^\\s/@]+)@`,
  `\\b(?:Bearer|Basic) ([\\w.~+/=-]{${LONG},})`,
  `(?:${SECRET_NAME}|_pwd|_auth)"?(?:=|": ?)${VALUE}`,
].map((source) => new RegExp(source, "gi"));
const IN_COMMANDS = [
  ...CARRIERS,
  new RegExp(`(?:-${SECRET_NAME} +|${SECRET_NAME}: *)${VALUE}`, "gi"),
  /\s(?:-u|--user)[ =]*["']?[^\s:]+:([^\s"']+)/g,
  new RegExp(
    `(?:(?:redis|valkey)-cli\\b.*? -a +|sshpass -p *|(?:mysql|mariadb)\\S* (?:.*? )?-p)${VALUE}`,
    "g",
  ),
];

/**
 * Collects the targets' logins, what looks like a secret in the commands, and the variables of `env` whose names
 * suggest one.
 */
export function secretsOf(
  targets: readonly Target[],
  commands: readonly string[],
  env: NodeJS.ProcessEnv,
): string[] {
  const ofTargets = targets.flatMap(({ scheme, user, password, headers, query, tls }) => [
    ...(scheme.startsWith("http") && user !== undefined && password === undefined ? [user] : []),
    ...(password === undefined
      ? []
      : [password, Buffer.from(`${user ?? ""}:${password}`).toString("base64")]),
    ...Object.entries(headers).flatMap(([name, value]) =>
      /^(?:accept|content-|host$|user-agent)/i.test(name) ? [] : [value, value.replace(/^\w+ /, "")],
    ),
    ...[...new URLSearchParams(query)].flatMap(([name, value]) =>
      name !== "sslmode" && (value.length >= LONG || /pass|secret|token|key/i.test(name)) ? [value] : [],
    ),
    ...(tls?.key?.split(/\r?\n/).filter((line) => line.length >= LONG && !line.startsWith("-")) ?? []),
  ]);
  const ofCommands = commands
    .flatMap((line) => IN_COMMANDS.flatMap((pattern) => [...line.matchAll(pattern)].map(captured)))
    .filter((value) => !/^(?:\$|\{\{)/.test(value));
  const named = new RegExp(`${SECRET_NAME}$|_key$`, "i");
  const ofEnvironment = Object.entries(env).flatMap(([name, value = ""]) =>
    named.test(name) && value.length >= LONG ? [value] : [],
  );
  const all = [...ofTargets, ...ofCommands, ...ofEnvironment].filter((secret) => secret !== "");
  return [
    ...new Set(all.flatMap((each) => [each, encodeURIComponent(each), JSON.stringify(each).slice(1, -1)])),
  ];
}

export class Redactor {
  readonly #secrets: readonly string[];
  readonly #all: RegExp;
  readonly #long: RegExp;

  constructor(secrets: readonly string[]) {
    this.#secrets = secrets.toSorted((a, b) => b.length - a.length);
    const anyOf = (some: readonly string[]): RegExp =>
      new RegExp(some.map(patternOf).join("|") || "(?!)", "g");
    this.#all = anyOf(this.#secrets);
    this.#long = anyOf(this.#secrets.filter(({ length }) => length >= LONG));
  }

  /** Redacts a message. */
  text(text: string): string {
    return CARRIERS.reduce(
      (rest, pattern) =>
        rest.replace(pattern, (...match: string[]) => {
          const [whole = ""] = match;
          const secret = captured(match);
          const at = whole.lastIndexOf(secret);
          return `${whole.slice(0, at)}***${whole.slice(at + secret.length)}`;
        }),
      text.replace(this.#all, "***"),
    );
  }

  event(event: Op): Op {
    const value = this.#value(event.value);
    const error = "error" in event && event.error !== undefined && { error: this.text(event.error) };
    return { ...event, value, ...error };
  }

  /** Values that differ stay different, so checkers find what they would have found. */
  #value(value: Json): Json {
    if (typeof value === "string")
      return value.replace(this.#long, (secret) => `***${this.#secrets.indexOf(secret)}***`);
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map((item) => this.#value(item));
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, this.#value(item)]));
  }
}

function patternOf(secret: string): string {
  const escaped = secret.replace(
    /[^\w]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return secret.length >= LONG ? escaped : `(?<![A-Za-z0-9])${escaped}(?![A-Za-z0-9])`;
}

/** The first group that has matched. */
function captured(match: readonly (string | undefined)[]): string {
  return match.slice(1).find((group) => group !== undefined) ?? "";
}
