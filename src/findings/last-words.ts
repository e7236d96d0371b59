/**
 * What a crash or a fatal log entry says beyond its signature. The signature is short, so that the shrinker can follow
 * it and suites can list it as known. Findings go by the whole message.
 */
import { withoutData } from "../../checkers/details.ts";
import { errorIn, messageOf } from "../../core/cluster/logged-errors.ts";
import { LENGTH, template } from "../../core/cluster/template.ts";
import { programEndIn } from "../../core/result/program-end.ts";

/** A shell or a container reports a signal as a status above 128. */
const SIGNAL = /SIG|\b1(?:29|[3-5]\d)$/;
/** A quoted word or a path. Quoted text with spaces is often the message itself. */
const VALUE = /(?<!\w)(["'`])[^\s"'`]*\1|(?:\/[\w.@-]+){2,}/g;
/** Backends clip long lines, each at another word if the data differ in length. */
const LONGEST = 200;

/** Whether the reason of a crash is the end of a program, and no exception of simulated code. */
export function isOfProgram(reason: string): boolean {
  return programEndIn(reason) !== undefined;
}

/** Its exit code and its message without data; undefined if the signature has all of that. */
export function crashMessage(reason: string, data?: ReadonlySet<string>): string | undefined {
  const { exit: how, words = reason } = programEndIn(reason) ?? {};
  if (how === undefined) return reason.split(": ").length > 2 ? bare(reason, data) : undefined;
  // A signal may come after any line.
  return SIGNAL.test(how) && errorIn(words) === undefined ? how : `${how}: ${bare(words, data)}`;
}

/** The message without data of a line that is longer than its signature, or has an error in a field of its own. */
export function logMessage(line: string, data?: ReadonlySet<string>): string | undefined {
  const [first = ""] = line.split("\n", 1);
  return template(line).length >= LENGTH || /"err(?:or)?":/.test(first) ? bare(first, data) : undefined;
}

/** The reason or the line in a headline or a summary. It ends with "…" if it is not all there. */
export function quoteIn(headline: string): string {
  const [, how, words] = /^[^"]*ended with ([^"]+): "(.*)"/s.exec(headline) ?? [];
  if (how !== undefined) return `ended by itself (${how}): ${words}`;
  const [, quoted, plain] = /(?:ended with|logged) "(.*)"|(?:crashed|logged): (.*)/s.exec(headline) ?? [];
  return quoted ?? plain ?? "…";
}

/** Whether `said`, whose data are not known and which may be clipped, is an instance of `message`. */
export function isInstance(
  said: string | undefined,
  message: string | undefined,
  isClipped: boolean,
): boolean {
  if (said === undefined || message === undefined) return said === undefined && (isClipped || !message);
  const wordsOf = (text: string): string[] => text.match(/[\p{L}\p{N}]+|#/gu) ?? [];
  const words = wordsOf(isClipped ? said.replace(/#$/, "") : said);
  // How many of those words the message may have covered so far. A value has up to three.
  let ends = [0];
  for (const word of wordsOf(message)) {
    if (isClipped && ends.includes(words.length)) return true;
    const after = (at: number): number[] =>
      word === "#" ? [at, at + 1, at + 2, at + 3] : words[at] === word ? [at + 1] : [];
    ends = [...new Set(ends.flatMap(after))];
  }
  return ends.includes(words.length);
}

function bare(text: string, data?: ReadonlySet<string>): string {
  return withoutData(messageOf(text).replace(VALUE, "#"), data).slice(0, LONGEST);
}
