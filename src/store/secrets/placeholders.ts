/**
 * Keeps the secrets of the environment and of `.env` out of stored data. A placeholder stands for each of them, and a
 * reader that has the same secret gets it back, so the code that writes and reads a file need not know of secrets.
 */
import { existsSync } from "node:fs";
import { env } from "node:process";
import { textOf } from "../../../cluster/files.ts";
import { hashLabel } from "../../../core/runtime/random.ts";
import { declareSettings, findPathsWith, isName, isPlainWord } from "../../../core/secrets/declared.ts";
import { secretsInSetting } from "../../../core/secrets/recognition.ts";
import { LONG, MASK, Secrets, settingsIn, withTexts } from "../../../core/secrets/secrets.ts";

/** Matches what stands for a secret in a stored file, or in the plan of a report. */
export const PLACEHOLDER = /\*{3}secret [0-9a-f]{4}\*{3}/g;

/** Its 16 bits are enough for a recipient to choose among the secrets that they have. */
export function placeholderOf(secret: string): string {
  return `${MASK}secret ${(hashLabel(0, secret) >>> 16).toString(16).padStart(4, "0")}${MASK}`;
}

/**
 * These fields stay as they are. They hold what is run again, or the identifiers of tests and failures, and both
 * must still work after a secret has changed.
 */
const INPUTS = new Set(
  "plan base draft further falseAlarms overrides study id cell signature patterns".split(" "),
);

interface ProjectSecrets {
  readonly secrets: Secrets;
  readonly withoutWords: Secrets;
  readonly byPlaceholder: ReadonlyMap<string, string>;
}

let known: ProjectSecrets | undefined;

/** Reads the environment and `.env` again. The secrets of `.env` are then also masked in all that this thread shows. */
export function readProjectSecrets(): ProjectSecrets {
  findPathsWith(existsSync);
  const ofFile = settingsIn(textOf(".env") ?? "");
  for (const [name, value] of ofFile) declareSettings({ [name]: value });
  const values = [...Object.entries(env), ...ofFile].flatMap(([name, value = ""]) =>
    secretsInSetting(name, value),
  );
  const byPlaceholder = new Map(values.map((secret) => [placeholderOf(secret), secret]));
  if (known === undefined || `${[...byPlaceholder]}` !== `${[...known.byPlaceholder]}`)
    known = {
      secrets: new Secrets(values),
      withoutWords: new Secrets(values.filter((secret) => !isPlainWord(secret))),
      byPlaceholder,
    };
  return known;
}

/** As they were last read. Reading them for each line of a file would take longer than writing the line. */
export function projectSecrets(): ProjectSecrets {
  return known ?? readProjectSecrets();
}

/** A quick test of JSON, which is false for nearly all of it. */
export function mayShowSecrets(json: string): boolean {
  const { secrets, byPlaceholder } = projectSecrets();
  if (secrets.size === 0) return false;
  for (const secret of byPlaceholder.values())
    if (secret.length < LONG && json.includes(JSON.stringify(secret).slice(1, -1))) return true;
  return secrets.mask(json) !== json;
}

/** A string of plain data, as it is stored. An encoded or truncated secret gets a plain mask. */
export function hidden(text: string, field: string | undefined, parents: readonly string[]): string {
  const { secrets, withoutWords, byPlaceholder } = projectSecrets();
  if (isInput(parents) || secrets.mask(text) === text) return text;
  // A plain word may also name a system, a test or a folder, which a reader without the secret has to find.
  return (isPlainWord(text) || isName(text, field) ? withoutWords : secrets).mask(text, (found) =>
    byPlaceholder.get(placeholderOf(found)) === found ? placeholderOf(found) : MASK,
  );
}

/** Stored data with the secrets that this process has. The placeholders of other secrets stay. */
export function restored<T>(data: T): T {
  const { byPlaceholder } = projectSecrets();
  if (byPlaceholder.size === 0) return data;
  return withTexts(data, (text, _, parents) => {
    if (!text.includes(MASK) || isInput(parents)) return text;
    return text.replace(PLACEHOLDER, (found, at: number) => {
      const secret = byPlaceholder.get(found) ?? found;
      // A file from somebody else must not put a short secret inside a word, where it would not be masked again.
      const isInWord = /[A-Za-z0-9*]/.test(text.charAt(at - 1) + text.charAt(at + found.length));
      return isInWord && secret.length < LONG ? found : secret;
    });
  });
}

function isInput(parents: readonly string[]): boolean {
  return parents.some((name) => INPUTS.has(name));
}
