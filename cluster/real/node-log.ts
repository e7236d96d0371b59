/** What a node has logged, from each start to the next, and what the system's patterns find in it. */
import fs from "node:fs";
import { stripVTControlCharacters } from "node:util";
import type { LogPattern, LogPatterns } from "./definition.ts";

/** Characters of a line that are worth repeating. */
const QUOTED = 300;

interface Life {
  /** Where its part of the log begins. */
  readonly from: number;
  /** It may have given up for good reason: its disk was faulty, it was removed, or it found none of the others. */
  excused: boolean;
}

export class NodeLog {
  readonly file: string;
  readonly #patterns: LogPatterns;
  readonly #lives: Life[] = [];

  constructor(file: string, patterns: LogPatterns = {}) {
    this.file = file;
    this.#patterns = patterns;
  }

  /** The node starts. */
  begin(excused: boolean): void {
    this.#lives.push({ from: fs.statSync(this.file, { throwIfNoEntry: false })?.size ?? 0, excused });
  }

  /** Nothing that the node logs or does until its next start is held against it. */
  excuse(): void {
    const life = this.#lives.at(-1);
    if (life !== undefined) life.excused = true;
  }

  /** The node has ended by itself. Returns whether it had an excuse. */
  end(): boolean {
    const life = this.#lives.at(-1);
    const { expectedExit } = this.#patterns;
    if (this.#lines(life?.from).some((line) => match(expectedExit, line) !== undefined)) this.excuse();
    return life?.excused === true;
  }

  /** Reads the lives that have no excuse. */
  check(): { readonly lines: number; readonly fatal: readonly string[] } {
    const lines = this.#lives.flatMap(({ from, excused }, i) =>
      excused ? [] : this.#lines(from, this.#lives[i + 1]?.from),
    );
    return { lines: lines.length, fatal: this.#fatal(lines) };
  }

  /** The last fatal line since the last start, or else the last line. */
  lastWords(): string {
    const lines = this.#lines(this.#lives.at(-1)?.from);
    return (this.#fatal(lines).at(-1) ?? lines.at(-1) ?? "it logged nothing").slice(0, QUOTED);
  }

  /** The last lines, fit for a terminal. */
  tail(count: number): string[] {
    return this.#lines()
      .slice(-count)
      .map((line) =>
        stripVTControlCharacters(line)
          .replace(/\p{Cc}/gu, " ")
          .slice(0, QUOTED)
          .trimEnd(),
      );
  }

  #fatal(lines: readonly string[]): string[] {
    return lines.flatMap((line) => match(this.#patterns.fatal, line) ?? []);
  }

  #lines(from = 0, to?: number): string[] {
    if (!fs.existsSync(this.file)) return [];
    return fs
      .readFileSync(this.file)
      .toString("utf8", from, to)
      .split("\n")
      .filter((line) => line !== "");
  }
}

/** The text to report; undefined if the line does not match. */
function match(pattern: LogPattern | undefined, line: string): string | undefined {
  // Unlike `test`, `search` keeps no state in an expression with the flag g.
  const found = pattern instanceof RegExp ? line.search(pattern) >= 0 : pattern?.(line);
  if (typeof found === "string") return found;
  return found === true ? line : undefined;
}
