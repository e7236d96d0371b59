/**
 * The secrets that the user has declared, in the environment, in `.env` or in settings. They are masked where text leaves
 * Faultline, so the code that composes a page, a summary or a message need not know them.
 */
import { isStructural } from "./masking.ts";
import { secretsInSetting } from "./recognition.ts";
import { MASK, Secrets, settingsIn, withTexts } from "./secrets.ts";

/** A password such as "shop" or "unknown" may also be the name of a folder, or a value that programs read. */
export function isPlainWord(secret: string): boolean {
  return /^[a-z]{1,11}$/.test(secret);
}

/** Programs compare values with these words, in fields of many names. */
const KEYWORD =
  /^(?:valid|invalid|unknown|broken|held|invoke|fail|info|read|write|gone|there|fixed|open|pass|passed|failed|worse|better|same)$/;
const NAME = /^[a-z]+(?:-[a-z]+)*(?:-\d+)?$/;
/** The address of a page, or a path through a folder that is named by a time, as those of runs and campaigns are. */
const STORED_PATH = /^[^\s:]*(?:\.html(?:#\S*)?$|\d{4}-\d\d-\d\d-\d{6}\S*$)/;

const noted = new Set<string>();
/** Each plain word, with the name of the shell variable that stands for it. */
const words = new Map<string, string>();
const alsoNames = new Set<string>();
let all = new Secrets();
let others = new Secrets();
let isOnDisk = (_path: string): boolean => false;

/** The application supplies the test for a path, since this folder reads no files. */
export function findPathsWith(exists: (path: string) => boolean): void {
  isOnDisk = exists;
}

export function declareSecret(secret: string, variable = "SECRET"): void {
  all.add(secret);
  if (!isPlainWord(secret)) return void others.add(secret);
  let name = variable.replace(/\W|^(?=\d|$)/g, "_");
  while ((process.env[name] ?? secret) !== secret) name += "_";
  if (!words.has(secret) || process.env[name] === secret) words.set(secret, name);
}

/** Declares the secrets among the values of a plan, or of any other settings. */
export function declareSettings(settings: unknown): void {
  withTexts(settings, (text, field) => {
    const setting = `${field}=${text}`;
    if (field === undefined || noted.has(setting)) return text;
    noted.add(setting);
    const name = process.env[field] === text ? field : field.toUpperCase();
    for (const secret of secretsInSetting(field, text))
      declareSecret(secret, secret === text ? name : `SECRET_IN_${name}`);
    return text;
  });
}

/** Declares the secrets of a file with a setting on each line, such as `.env`. */
export function declareFile(text: string): void {
  for (const [name, value] of settingsIn(text)) declareSettings({ [name]: value });
}

/** Whether a setting of this name has been declared with this value. */
export function isSetting(field: string, text: string): boolean {
  return noted.has(`${field}=${text}`);
}

export function forgetSecrets(): void {
  for (const each of [noted, words, alsoNames]) each.clear();
  [all, others] = [new Secrets(), new Secrets()];
}

/** The set itself, without a look at the environment. */
export function knownSecrets(): Secrets {
  return all;
}

/** A copy of all that are declared by now. */
export function declaredSecrets(): Secrets {
  declareSettings({ ...process.env });
  return new Secrets(all.values());
}

/** The variables of the plain words that have occurred as a name or in a path, where a mask would not do. */
export function secretsThatAreNames(): string[] {
  return [...alsoNames].map((word) => words.get(word) as string);
}

export interface Masker {
  /** Masks text for a reader. In a path or a command, a shell variable stands for a plain word. */
  text(text: string): string;
  /** Masks a name or a link that has to keep working, so a plain word stays. */
  name(name: string): string;
  /** Masks the strings of data for a program. A plain word stays in names, in plans, and in the paths of files. */
  data<T>(data: T): T;
}

/** The masker of the secrets that are declared by now. There is none if no secret is. */
export function masker(): Masker | undefined {
  declareSettings({ ...process.env });
  if (all.size === 0) return undefined;
  return { text: maskedText, name: maskedName, data: (data) => withTexts(data, maskedValue) };
}

export function withoutSecrets(text: string): string {
  return masker()?.text(text) ?? text;
}

function maskedText(text: string): string {
  return all.mask(text, (found, at, within) => {
    const variable = words.get(found);
    if (variable === undefined) return MASK;
    const line = within.slice(Math.max(0, at - 1_000), at).replace(/^.*\n/s, "");
    const after = within.slice(at + found.length, at + found.length + 100);
    const isInPath = /[/\\][\w.-]*$/.test(line) || /^[\w.-]*[/\\]|^[\w-]*\.[a-z]\w{1,4}\b/.test(after);
    if (!isInPath && !/\bfaultline [a-z]/.test(line)) return MASK;
    alsoNames.add(found);
    // A shell expands nothing between single quotes, and refuses the command if the variable is not set.
    const isQuoted = /(?:^|[\s="])'[^']*$/.test(line) && after.includes("'");
    return isQuoted ? `'"\${${variable}:?}"'` : `\${${variable}:?}`;
  });
}

function maskedName(name: string): string {
  const rest = others.mask(name);
  if (words.size > 0)
    all.mask(rest, (found) => {
      if (words.has(found) && !KEYWORD.test(found)) alsoNames.add(found);
      return found;
    });
  return rest;
}

function maskedValue(value: string, field: string | undefined, parents: readonly string[]): string {
  if (all.mask(value) === value) return value;
  if (secretsInSetting(field ?? "", value).length > 0) return all.mask(value);
  // The plan in a report is replayed. A placeholder stands for each secret of its settings.
  const isInPlan = parents.includes("plan") && !/\s/.test(value);
  return isInPlan || isName(value, field) ? maskedName(value) : maskedText(value);
}

/** Whether programs read this string of data as a keyword, a name or a path. The name of a field has no `field`. */
export function isName(value: string, field: string | undefined): boolean {
  return (
    (field === undefined ? /^[\w-]+$/.test(value) : isStructural(field) && NAME.test(value)) ||
    KEYWORD.test(value) ||
    STORED_PATH.test(value) ||
    (/[/\\.]/.test(value) && isOnDisk(value))
  );
}
