/** Recognises secrets by their names, and by the forms in which text carries them. */

import { unlessThrown } from "../attempt.ts";
import { connectionPasswords, type Printed, readPairs } from "./printed.ts";

const CERTAIN =
  /pass(?:word|wd|phrase)|requirepass|masterauth|secret|credential|authorization|cookie|_pass_|._pwd?_|(?:api|access|account|private|signing|encryption|master|license)_?keys?_/;
/** These also name ordinary things, such as CACHE_KEY=balance. */
const LIKELY = /tokens?_|_(?:auth|jwt|bearer|salt|pat|signature|session(?:id)?)_/;
/** Settings about a secret, and keys and tokens of other kinds. */
const HARMLESS =
  /_(?:file|path|dir|sock|ur[il]|endpoint|host|domain|address|name|user|username|header|prefix|method|mode|type|hash(?:ing)?|policy|check|store|strategy|provider|scheme|format|same_?site|algorithm|encryption|issuer|audience|ttl|timeout|expiry|in|length|seconds|ms)_$|idempoten|fenc|public|websocket|_(?:cache|lock|lease|page|partition|routing|dedup\w*)_(?:key|token)/;
/** The stock passwords of test setups. They hide nothing, and are ordinary words of a log. */
const STOCK =
  /^(?:postgres(?:ql)?|redis|mysql|mariadb|etcd|faultline|root|admin|user|guest|test(?:ing)?|example|default|pass(?:word)?|secret|token|true|false|null|none|undefined|required|include|enabled|disabled|\d{1,5})$/i;

const LOGIN = /:\/\/([^\s/:@"']*)(?::([^\s/"]+))?@/g;
const SCHEME = /\b(?:Bearer|Basic) ([\w.~+/=-]{8,})/g;
/** The name of a field or a header: "first_name", "firstName", "content-type", "X-Request-Id". */
const NAME = /^(?:[a-z]+(?:(?:_[a-z]+)+|(?:[A-Z][a-z]+)+|(?:-[a-z]+){1,2})|[A-Z][a-z]*(?:-?[A-Z][a-z]+)+)$/;
const HINT =
  /pass|secret|credential|auth|cookie|pw|key|token|jwt|bearer|basic|salt|_pat|signature|session|@/i;

/** The secrets in the value of a variable, a header, a flag or an option. */
export function secretsInSetting(name: string, value: string): string[] {
  const carried = secretsInText(value);
  if (/webhook/i.test(name) && value.startsWith("https://")) return [value, ...carried];
  // Some drivers take a URL without its scheme.
  const [, login = ""] = (/dsn$/i.test(name) && /^[\w.-]+[:/](?!\/)(.+)@/.exec(value)) || [];
  if (isPassword(login)) return [login, ...carried];
  const kind = kindOf(name);
  if (kind === undefined) return carried;
  // An option such as session: "per-client" is a choice.
  const isChoice =
    kind === "likely" && /^[a-z]\w*$/.test(name) && /^[a-z]+(?:-[a-z]+|-\d{1,3})+$/.test(value);
  if (isPath(value) || isChoice) return carried;
  const fits = (part: string): boolean =>
    isPassword(part) && (kind === "certain" || !/^(?:.{0,7}|[a-z]{1,11}|\d{1,15})$/.test(part));
  return [...partsOf(name, value).filter(fits), ...carried];
}

/** The secrets that text gives away by its form. A word of a sentence is none, as in "password: incorrect". */
export function secretsInText(text: string): string[] {
  if (!HINT.test(text)) return [];
  const found: string[] = [];
  for (const [, user = "", password] of text.matchAll(LOGIN))
    if (password === undefined ? user.length >= 16 : isPassword(password))
      found.push(password ?? user, decoded(password ?? user));
  for (const [whole, credentials = ""] of text.matchAll(SCHEME)) {
    if (!isOpaque(credentials, 8)) continue;
    const login = whole.startsWith("Basic") ? Buffer.from(credentials, "base64").toString() : "";
    found.push(credentials, ...(/^[ -9;-~]*:([ -~]+)$/.exec(login)?.slice(1).filter(isPassword) ?? []));
  }
  for (const password of connectionPasswords(text))
    if (isPassword(password) && !isPath(password)) found.push(password);
  readPairs(
    text,
    (name) => kindOf(name) !== undefined || /^(?:Pwd|pwd)$/.test(name),
    (name, values) => {
      // Python's clients take a login as auth=(user, password).
      const isLogin = /^(?:\w*_)?auth$/.test(name) && values.length === 2;
      const secrets = (isLogin ? values.slice(1) : values).flatMap((each) =>
        secretsInPrinted(isLogin ? "password" : name, each),
      );
      for (const secret of secrets) found.push(secret);
      return secrets.length > 0;
    },
  );
  return found;
}

function secretsInPrinted(name: string, { value, form }: Printed): string[] {
  const isCertain = kindOf(name) !== "likely";
  if (form === "bytes") {
    const text = Buffer.from(value.split(/,? /).map(Number)).toString("latin1");
    if (/^[ -~]+$/.test(text)) return secretsInPrinted(name, { value: text, form: "value" });
    return isCertain ? [value] : [];
  }
  // A shorter token is a fencing token, which the reader needs.
  const fits = (part: string): boolean =>
    isOpaque(part, isCertain ? 6 : 16) && !(part === value && form === "item" && NAME.test(part));
  const words = form === "item" ? value.split(" ") : [];
  if (words.length > 1 && !/authorization|cookie/i.test(name) && words.every(fits)) return words;
  return /^pwd$/i.test(name) && value.includes("/") ? [] : partsOf(name, value).filter(fits);
}

function isPath(value: string): boolean {
  return /^[.~]*\/[a-z.]+\//.test(value);
}

function kindOf(name: string): "certain" | "likely" | undefined {
  if (!HINT.test(name)) return undefined;
  const words = `_${name.replace(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z]{2})(?=[A-Z][a-z]{2})|\W/g, "_").toLowerCase()}_`;
  if (HARMLESS.test(words)) return undefined;
  if (CERTAIN.test(words)) return "certain";
  return LIKELY.test(words) || /_KEYS?(?:_|$)|-[Kk]ey$/.test(name) ? "likely" : undefined;
}

/** What a program may print by itself: a token without its scheme, one cookie, one key of a list, a line of a PEM file. */
function partsOf(name: string, value: string): string[] {
  if (/^(?:set-|http_)?cookie$/i.test(name))
    return value
      .split(";", /^set/i.test(name) ? 1 : undefined)
      .map((cookie) => cookie.slice(cookie.indexOf("=") + 1))
      .flatMap((each) => (isOpaque(each, 8) ? [each, decoded(each)] : []));
  const whole = value.trim().replace(/authorization/i.test(name) ? /^[\w-]+ +/ : /^Bearer +/, "");
  const items = whole.split(/\s*[\n,]\s*/).filter((item) => item !== whole && isOpaque(item, 8));
  return [whole, ...items];
}

function isPassword(value: string): boolean {
  return value.length >= 4 && !STOCK.test(value) && !/\*{3}|^\$\{/.test(value);
}

/** Whether a value is neither prose, nor a number, nor a placeholder. */
function isOpaque(value: string, shortest: number): boolean {
  return (
    value.length >= shortest &&
    isPassword(value) &&
    !/\s|^[A-Z]?[a-z]{1,15}[.:]?$|^[A-Z_]+$|^[\d.:-]+$|^[[<]/.test(value)
  );
}

function decoded(text: string): string {
  return unlessThrown(() => decodeURIComponent(text), text);
}
