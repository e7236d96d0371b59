/** What a node has logged, from each start to the next, and what the system's patterns find in it. */

import fs from "node:fs";
import { stripVTControlCharacters } from "node:util";
import { reasonOfExit, stackOfExit } from "../../../core/cluster/logged-errors.ts";
import type { Stack } from "../../../core/cluster/logged-stacks.ts";
import { isPanic } from "../../../core/cluster/shutdown.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { timesFileOf } from "../../../core/result/finished-run.ts";
import type { DiskExcuse } from "../../disk/health.ts";
import { unlessDiskFull } from "../../full-disk.ts";
import { type CheckedLog, FOLLOWING, match } from "../../services/log-patterns.ts";
import type { LogPatterns } from "../../services/program.ts";

/** How many characters of a line are quoted. */
const QUOTED = 300;
const NEWLINE = 10;

interface Life {
  /** Where its part of the log begins. */
  readonly from: number;
  /** Whether the node may have exited for a good reason: it was removed, or it found none of its peers. */
  excused: boolean;
  readonly diskExcuse: DiskExcuse | undefined;
}

export class NodeLog {
  readonly file: string;
  readonly patterns: LogPatterns;
  readonly #lives: Life[] = [];
  /** Bytes that were searched for events. */
  #followed = 0;
  /** The lines in those bytes, without the empty ones. */
  #count = 0;
  /** How many bytes had been searched at which time of the run. */
  #readings: { readonly bytes: number; readonly time: Nanos }[] = [];

  constructor(file: string, patterns: LogPatterns = {}) {
    this.file = file;
    this.patterns = patterns;
  }

  /** Called when the node starts. */
  begin(excused: boolean, diskExcuse?: DiskExcuse): void {
    this.#lives.push({ from: this.size, excused, diskExcuse });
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

  /** The node has ended by itself. Returns whether it had an excuse, and calls `onlyByDisk` if that was its disk alone. */
  end(onlyByDisk?: () => void): boolean {
    const life = this.#lives.at(-1);
    const { expectedExit } = this.patterns;
    if (this.#lines(life?.from).some((line) => match(expectedExit, line) !== undefined)) this.excuse();
    if (life?.diskExcuse?.isValid && !life.excused) {
      this.excuse();
      onlyByDisk?.();
    }
    return life?.excused === true;
  }

  /** The lines that were completed since the last call. It records when they were read. */
  newLines(time?: Nanos): string[] {
    const { size } = this;
    if (size <= this.#followed) return [];
    const bytes = Buffer.allocUnsafe(size - this.#followed);
    const file = fs.openSync(this.file, "r");
    const read = fs.readSync(file, bytes, 0, bytes.length, this.#followed);
    fs.closeSync(file);
    const whole = bytes.subarray(0, read).lastIndexOf(NEWLINE) + 1;
    this.#followed += whole;
    if (time !== undefined) this.#readings.push({ bytes: this.#followed, time });
    const lines = bytes.toString("utf8", 0, whole).split("\n").slice(0, -1);
    this.#count += lines.filter((line) => line !== "").length;
    if (lines.length > 0)
      unlessDiskFull(() => fs.appendFileSync(timesFileOf(this.file), `${this.#count} ${Date.now()}\n`));
    return lines;
  }

  /** The run's clock starts, so all lines that were read so far belong to its time 0. */
  resetTimes(): void {
    this.#readings = [{ bytes: this.#followed, time: 0 }];
  }

  /** Checks the logs of the incarnations that have no excuse. */
  check(): Omit<CheckedLog, "node"> {
    const lines: string[] = [];
    const offsets: number[] = [];
    const log = fs.existsSync(this.file) ? fs.readFileSync(this.file) : Buffer.alloc(0);
    let excusedFatal = 0;
    for (const [i, { from, excused, diskExcuse }] of this.#lives.entries()) {
      const own = log.subarray(0, this.#lives[i + 1]?.from);
      if (excused || diskExcuse?.isValid) {
        excusedFatal += this.#fatal(
          own
            .toString("utf8", from)
            .split("\n")
            .filter((line) => line !== ""),
        ).length;
        continue;
      }
      for (let at = from, end = 0; at < own.length; at = end + 1) {
        end = own.indexOf(NEWLINE, at);
        if (end < 0) end = own.length;
        if (end === at) continue;
        lines.push(own.toString("utf8", at, end));
        offsets.push(at);
      }
    }
    const found = this.#matches(lines).flatMap((text, i) =>
      text === undefined ? [] : { text, offset: offsets[i] as number },
    );
    return {
      lines: lines.length,
      excusedFatal,
      fatal: found.map(({ text }) => text),
      times: found.map(({ offset }) => this.#readings.find(({ bytes }) => bytes > offset)?.time),
    };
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
    return this.#matches(lines).filter((text) => text !== undefined);
  }

  #matches(lines: readonly string[]): (string | undefined)[] {
    return lines.map((line, i) => match(this.patterns.fatal, line, lines.slice(i + 1, i + 1 + FOLLOWING)));
  }

  #lines(from = 0): string[] {
    if (!fs.existsSync(this.file)) return [];
    return fs
      .readFileSync(this.file)
      .toString("utf8", from)
      .split("\n")
      .filter((line) => line !== "");
  }
}
