/**
 * Keeps the declared secrets out of stored data. A reference stands for each of them, and a reader that has the same
 * secret gets the data back exactly, so the code that writes and reads a file need not know of secrets.
 */
import { existsSync } from "node:fs";
import { env } from "node:process";
import { textOf } from "../../../cluster/files.ts";
import { hashLabel } from "../../../core/runtime/random.ts";
import {
  declareFile,
  declareSettings,
  findPathsWith,
  isName,
  isPlainWord,
  isSetting,
  knownSecrets,
} from "../../../core/secrets/declared.ts";
import { secretsInSetting } from "../../../core/secrets/recognition.ts";
import { formsOf, LONG, MASK, type Secrets, withTexts } from "../../../core/secrets/secrets.ts";
import { UsageError } from "../../../core/usage-error.ts";

/** Every reference begins with this. */
export const OPENING = `${MASK}secret `;
/** A digest of the secret. For a secret that is encoded or cut short, the number of its form and a length follow. */
export const REFERENCE = /\*{3}secret ([0-9a-f]{4})(?: (\d+) (\d+))?\*{3}/g;

/** These fields identify tests and failures, which a reader without the secret has to match. */
const IDENTIFIERS = new Set(["id", "cell", "signature"]);
/** Below these fields are the values of operations and of secrets, which name nothing. */
const VALUES = new Set(["key", "value", "texts", "variables"]);

let isRead = false;

/** Declares the secrets of the environment and of `.env`, as they are now. */
export function readProjectSecrets(): void {
  isRead = true;
  findPathsWith(existsSync);
  declareFile(textOf(".env") ?? "");
  declareSettings({ ...env });
}

/** All that are declared. Reading the environment for each line of a file would take longer than writing the line. */
export function projectSecrets(): Secrets {
  if (!isRead) readProjectSecrets();
  return knownSecrets();
}

/** Its 16 bits are enough for a reader to choose among the secrets that they have, and too few to find the secret. */
function digestOf(secret: string): string {
  return (hashLabel(0, secret) >>> 16).toString(16).padStart(4, "0");
}

export function referenceTo(secret: string): string {
  return `${OPENING}${digestOf(secret)}${MASK}`;
}

/** `found` is one of the `secrets`, or the beginning of one of their forms. */
function referenceFor(found: string, secrets: readonly string[]): string {
  if (secrets.includes(found)) return referenceTo(found);
  for (const secret of secrets) {
    const form = formsOf(secret).findIndex((each) => each.startsWith(found));
    if (form >= 0) return `${OPENING}${digestOf(secret)} ${form} ${found.length}${MASK}`;
  }
  return referenceTo(found);
}

/** A quick test of JSON, which is false for nearly all of it. */
export function mayShowSecrets(json: string): boolean {
  const secrets = projectSecrets();
  if (secrets.size === 0) return false;
  for (const secret of secrets.values())
    if (secret.length < LONG && json.includes(JSON.stringify(secret).slice(1, -1))) return true;
  return secrets.mask(json) !== json;
}

/** A string of plain data, as it is stored. */
export function hidden(text: string, field: string | undefined, parents: readonly string[]): string {
  const secrets = projectSecrets();
  if (secrets.mask(text) === text) return text;
  const keepsWords = isNaming(text, field, parents);
  return secrets.mask(text, (found) =>
    keepsWords && isPlainWord(found) && secrets.values().includes(found)
      ? found
      : referenceFor(found, secrets.values()),
  );
}

/** A secret that is a plain word may also name a system, a test or a folder, which a reader without the secret has to find. */
function isNaming(text: string, field: string | undefined, parents: readonly string[]): boolean {
  if (field === undefined) return isName(text, field);
  if (secretsInSetting(field, text).length > 0) return false;
  if (isName(text, field) || IDENTIFIERS.has(field)) return true;
  return isPlainWord(text) && !isSetting(field, text) && !parents.some((name) => VALUES.has(name));
}

/** Stored data with the secrets that this thread knows. The references to other secrets stay. */
export function restored<T>(data: T): T {
  const secrets = projectSecrets();
  if (secrets.size === 0) return data;
  const restoredText = (text: string): string =>
    text.replace(REFERENCE, (whole, digest: string, form: string = "0", length: string, at: number) => {
      const [secret, rival] = secrets.values().filter((each) => digestOf(each) === digest);
      if (secret === undefined || rival !== undefined) return whole;
      const value = formsOf(secret)[Number(form)]?.slice(0, Number(length ?? secret.length)) ?? whole;
      // A file from somebody else must not put a secret, or a part of one, where it would not be masked again.
      const [before, after] = [text.charAt(at - 1), text.slice(at + whole.length).slice(0, LONG)];
      const isInWord = value.length < LONG && /[A-Za-z0-9*]/.test(before + after.charAt(0));
      return isInWord || !secrets.mask(value + after).startsWith(MASK) ? whole : value;
    });
  return withTexts(data, (text) => (text.includes(OPENING) ? restoredText(text) : text));
}

/** The field of the first reference in `data`, if it has one. */
export function referringField(data: unknown): string | undefined {
  let first: string | undefined;
  withTexts(data, (text, _, parents) => {
    if (text.search(REFERENCE) >= 0) first ??= parents.join(".");
    return text;
  });
  return first;
}

/** `data` with all its secrets, for running or checking it. Throws a UsageError that begins with `what`. */
export function withSecrets<T>(data: T, what: string): T {
  const whole = restored(data);
  const field = referringField(whole);
  if (field !== undefined) throw missingSecret(what, field);
  return whole;
}

export function missingSecret(what: string, field: string): UsageError {
  return new UsageError(
    `${what} needs a secret${field && ` for ${field}`}, which Faultline does not store; set the variables that the run had, or put the secret into one whose name contains SECRET`,
  );
}
