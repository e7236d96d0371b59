/**
 * The secrets that the user has declared, in the environment, in `.env` or in settings. They are masked where text leaves
 * Faultline, so the code that composes a page, a summary or a message need not know them. What is stored keeps them.
 */
import { secretsInSetting } from "./recognition.ts";
import { MASK, Secrets, withTexts } from "./secrets.ts";

/** A password such as "shop" or "unknown" may also be the name of a folder, or a value that programs read. */
const WORD = /^[a-z]{1,11}$/;

const noted = new Set<string>();
const words = new Set<string>();
let others = new Secrets();

export function declareSecret(secret: string): void {
  if (WORD.test(secret)) words.add(secret);
  else others.add(secret);
}

/** Declares the secrets among the values of a plan, or of any other settings. */
export function declareSettings(settings: unknown): void {
  withTexts(settings, (text, field) => {
    const setting = `${field}=${text}`;
    if (field !== undefined && !noted.has(setting) && noted.add(setting))
      for (const secret of secretsInSetting(field, text)) declareSecret(secret);
    return text;
  });
}

export function forgetSecrets(): void {
  noted.clear();
  words.clear();
  others = new Secrets();
}

/** All that are declared by now. This set also masks a plain word in a path. */
export function declaredSecrets(): Secrets {
  declareSettings({ ...process.env });
  return new Secrets([...words, ...others.values()]);
}

export interface Masker {
  /** Masks text for a reader. A plain word stays where it is a part of a path. */
  text(text: string): string;
  /** Masks the strings of data for a program. A name or a value that is one plain word stays, unless it is a secret's. */
  data<T>(data: T): T;
}

/** The masker of the secrets that are declared by now. There is none if no secret is. */
export function masker(): Masker | undefined {
  declareSettings({ ...process.env });
  if (others.size + words.size === 0) return undefined;
  const anyWord = new RegExp(`(?<![\\w/\\\\-]|\\w\\.)(?:${[...words].join("|")})(?![\\w/\\\\-]|\\.\\w)`, "g");
  const text = (given: string): string => {
    const masked = others.mask(given);
    return words.size === 0 ? masked : masked.replace(anyWord, MASK);
  };
  const isOrdinary = (value: string, field = ""): boolean =>
    words.has(value) && secretsInSetting(field, value).length === 0;
  return {
    text,
    data: (data) => withTexts(data, (value, field) => (isOrdinary(value, field) ? value : text(value))),
  };
}

export function withoutSecrets(text: string): string {
  return masker()?.text(text) ?? text;
}
