/** What a node has logged, from each start to the next, and what the system's patterns find in it. */

import fs from "node:fs";
import { stripVTControlCharacters } from "node:util";
import { reasonOfExit, stackOfExit } from "../../../core/cluster/logged-errors.ts";
import type { Stack } from "../../../core/cluster/logged-stacks.ts";
import { isPanic } from "../../../core/cluster/shutdown.ts";
import { timesFileOf } from "../../../core/result/finished-run.ts";
import { unlessDiskFull } from "../../full-disk.ts";
import { FOLLOWING, match } from "../../services/log-patterns.ts";
import type { LogPatterns } from "../../services/program.ts";

/** How many characters of a line are quoted. */
const QUOTED = 300;
const NEWLINE = 10;

interface Life {
  /** Where its part of the log begins. */
  readonly from: number;
  /**
   * Whether the node may have exited for a good reason: its disk was faulty, it was removed, or it found none of its
   * peers.
   */
  excused: boolean;
}

export class NodeLog {
  readonly file: string;
  readonly patterns: LogPatterns;
  readonly #lives: Life[] = [];
  /** Bytes that were searched for events. */
  #followed = 0;
  /** The lines in those bytes, without the empty ones. */
  #count = 0;

  constructor(file: string, patterns: LogPatterns = {}) {
    this.file = file;
    this.patterns = patterns;
  }

  /** Called when the node starts. */
  begin(excused: boolean): void {
    this.#lives.push({ from: this.size, excused });
  }

  /** In bytes. */
  get size(): number {
    return fs.statSync(this.file, { throwIfNoEntry: false })?.size ?? 0;
  }

  /** Whether the node has logged a panic since the log had this size. */
  hasPanicked(size: number): boolean {
    return this.#lines(size).some(isPanic);
  }

  /** Nothing that the node logs or does until its next start counts as a failure. */
  excuse(): void {
    const life = this.#lives.at(-1);
    if (life !== undefined) life.excused = true;
  }

  /** The node has ended by itself. Returns whether it had an excuse. */
  end(): boolean {
    const life = this.#lives.at(-1);
    const { expectedExit } = this.patterns;
    if (this.#lines(life?.from).some((line) => match(expectedExit, line) !== undefined)) this.excuse();
    return life?.excused === true;
  }

  /** The lines that were completed since the last call. It records when they were read. */
  newLines(): string[] {
    const { size } = this;
    if (size <= this.#followed) return [];
    const bytes = Buffer.allocUnsafe(size - this.#followed);
    const file = fs.openSync(this.file, "r");
    const read = fs.readSync(file, bytes, 0, bytes.length, this.#followed);
    fs.closeSync(file);
    const whole = bytes.subarray(0, read).lastIndexOf(NEWLINE) + 1;
    this.#followed += whole;
    const lines = bytes.toString("utf8", 0, whole).split("\n").slice(0, -1);
    this.#count += lines.filter((line) => line !== "").length;
    if (lines.length > 0)
      unlessDiskFull(() => fs.appendFileSync(timesFileOf(this.file), `${this.#count} ${Date.now()}\n`));
    return lines;
  }

  /** Checks the logs of the incarnations that have no excuse. */
  check(): { readonly lines: number; readonly fatal: readonly string[] } {
    const lines = this.#lives.flatMap(({ from, excused }, i) =>
      excused ? [] : this.#lines(from, this.#lives[i + 1]?.from),
    );
    return { lines: lines.length, fatal: this.#fatal(lines) };
  }

  /** The last fatal line since the last start, or else the likeliest error. */
  lastWords(): string {
    const lines = this.#lines(this.#lives.at(-1)?.from);
    return (this.#fatal(lines).at(-1) ?? reasonOfExit(lines)).slice(0, QUOTED);
  }

  /** The stack trace that was logged with the last words. */
  lastStack(): Stack {
    const lines = this.#lines(this.#lives.at(-1)?.from);
    return stackOfExit(
      lines,
      lines.findLast((line) => match(this.patterns.fatal, line) !== undefined),
    );
  }

  /** What two crashes of one cause have in common: the last fatal line, without numbers, ids and directories. */
  signature(): string | undefined {
    return this.#fatal(this.#lines(this.#lives.at(-1)?.from))
      .at(-1)
      ?.replace(/(?:\/[\w.@-]+){2,}/g, "PATH")
      .replace(/\b(?:0x[\da-f]+|[\da-f]*\d[\da-f]*)\b|\d+/g, "#")
      .slice(0, QUOTED);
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
    return lines.flatMap(
      (line, i) => match(this.patterns.fatal, line, lines.slice(i + 1, i + 1 + FOLLOWING)) ?? [],
    );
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
