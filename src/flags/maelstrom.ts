/** The words of `maelstrom test` that are no flags. */
import { join as shellWords } from "shlex";
import { UsageError } from "../../core/usage-error.ts";
import { MAELSTROM_PREFIX } from "../project/load.ts";

/** Hyphens and dashes that editors and web pages put in the place of "-". */
const DASHES = /[\u2010-\u2015\u2212]/;

/** What `--system` says for a program. */
export function programOf(bin: string, args: readonly string[]): string {
  return MAELSTROM_PREFIX + shellWords([bin, ...args]);
}

/** Such a word would be passed to the program, and the test would run without the flag. Throws UsageError. */
export function refuseDashes(words: readonly string[]): void {
  const end = words.indexOf("--");
  const wrong = words
    .slice(0, end < 0 ? undefined : end)
    .find(
      (word) =>
        DASHES.test(word[0] ?? "") || (word.startsWith("-") && DASHES.test(word.split("=")[0] as string)),
    );
  if (wrong === undefined) return;
  const name = wrong.split(DASHES).join("-").replace(/^-+/, "");
  const dash = wrong.includes("\u2013") ? "an en dash" : "a typographic dash";
  throw new UsageError(
    `${wrong} has ${dash} in it, and is not a flag; type ${name.length === 1 ? "-" : "--"}${name}`,
  );
}
