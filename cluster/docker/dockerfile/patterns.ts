/** Docker's patterns for paths, as in `.dockerignore`, `COPY --exclude` and `COPY --parents`. */
import { posix } from "node:path";
import { unlessThrown } from "../../../core/attempt.ts";
import { UsageError } from "../../../core/usage-error.ts";

export interface PathPattern {
  /** Without its `!`, and relative. */
  readonly text: string;
  /** Whether it takes back what earlier patterns have matched. */
  readonly isException: boolean;
  /** It matches a relative path with slashes, and all below that path. */
  readonly rule: RegExp;
}

const PART = /\*\*\/?|\[(?:[^\]\\]|\\.)+\]|\\.|./gsu;
const WILDCARD = /[*?[\]\\]/;

/** Throws UsageError. */
export function patternOf(written: string): PathPattern {
  const isException = written.startsWith("!");
  const path = written.slice(Number(isException)).trim();
  const text = posix.normalize(path).replace(/^\/(?=.)|(?<=.)\/$/g, "");
  const parts: string[] = text.match(PART) ?? [];
  // Before a plain ending, as in `**.log`, the stars match any text. Elsewhere they match whole folders.
  const isEnding = parts[0] === "**" && !WILDCARD.test(text.slice(2));
  const sources = parts.map((part, i) => {
    if (part.startsWith("**")) return isEnding || i === parts.length - 1 ? ".*" : "(?:.*/)?";
    if (part === "*" || part === "?") return part === "*" ? "[^/]*" : "[^/]";
    return part.startsWith("[") ? part.replace(/\\./gsu, literal) : literal(part);
  });
  const isMalformed = path === "" || parts.includes("[") || parts.includes("\\");
  const rule = isMalformed ? undefined : unlessThrown(() => new RegExp(`^${sources.join("")}(?:/|$)`, "su"));
  if (rule === undefined)
    throw new UsageError(
      `Docker refuses the pattern ${JSON.stringify(written)}; complete it, or put a backslash before a sign that belongs to the name`,
    );
  return { text, isException, rule };
}

/** The last pattern that matches a path decides. */
export function isListed(patterns: readonly PathPattern[], path: string): boolean {
  return patterns.findLast(({ rule }) => rule.test(path))?.isException === false;
}

/** Whether an exception may match something within this folder. */
export function mayHoldException(patterns: readonly PathPattern[], folder: string): boolean {
  return patterns.some(({ text, isException }) => {
    const [top = "", ...below] = text.split("/");
    const mayBeAbove = WILDCARD.test(top) || top === folder.split("/")[0];
    return isException && (top.includes("**") || (below.length > 0 && mayBeAbove));
  });
}

/** The last character of `part`, for a regular expression. */
function literal(part: string): string {
  return `\\u{${[...part].at(-1)?.codePointAt(0)?.toString(16)}}`;
}
