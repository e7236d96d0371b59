/** What a member logged, whatever its program writes. */

import { appendFileSync, existsSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { type LogLine, timesFileOf } from "../../core/result/finished-run.ts";
import type { Secrets } from "../../core/secrets/secrets.ts";
import { readLines } from "./history-file.ts";

/** A date and time, as most logs have it, or the milliseconds or seconds since 1970 of others. */
const STAMP =
  /(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:?\d\d)?)|"(?:time|ts)":(?:(\d{13})|(\d{10}\.\d+))/;

/** As Redis has it, in local time. */
const DAY_FIRST = /\b\d\d [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d(?:\.\d+)?/;

/** A line's own time is more exact than that at which it was read, unless it is later, or earlier by more than this. */
const MOST_DELAY_MS = 500;

/**
 * Its lines, oldest first. If it is not known when a line without a time was read, the line has the time of the line
 * before it, if there is one.
 */
export function* readMemberLog(path: string): Generator<LogLine, void> {
  const readings = readingsOf(path);
  let wall: number | undefined;
  try {
    for (const text of readLines(path)) {
      const [own, { value: read }] = [timeOf(text), readings.next()];
      if (typeof read !== "number") wall = own ?? wall;
      else wall = own !== undefined && own < read + 1 && own >= read - MOST_DELAY_MS ? own : read;
      if (wall !== undefined) yield { wall, text };
    }
  } finally {
    readings.return();
  }
}

/** For each line of a real node's log, the time at which it was read. */
function* readingsOf(log: string): Generator<number, void> {
  const file = timesFileOf(log);
  let given = 0;
  for (const line of existsSync(file) ? readLines(file) : []) {
    const [, count, wall] = /^(\d+) (\d{13})$/.exec(line) ?? [];
    for (; given < Number(count); given++) yield Number(wall);
  }
}

function timeOf(text: string): number | undefined {
  const [, date = DAY_FIRST.exec(text)?.[0], milliseconds, seconds] = STAMP.exec(text) ?? [];
  const wall = date === undefined ? Number(milliseconds ?? 1_000 * Number(seconds)) : Date.parse(date);
  return Number.isNaN(wall) ? undefined : wall;
}

/** The logs in the directory of a run's nodes. */
export function logsIn(directory: string): string[] {
  const names = existsSync(directory) ? readdirSync(directory).sort() : [];
  return names.filter((name) => name.endsWith(".log")).map((name) => join(directory, name));
}

/** How many lines are written at a time. */
const BATCH = 5_000;

/**
 * Logs are masked as they are written. This masks what a run has learnt only afterwards, such as a token that a node logged
 * before any client sent it. A line of one log may show what is secret in the others.
 */
export function maskLogs(directory: string, secrets: Secrets): void {
  for (const file of logsIn(directory)) for (const line of readLines(file)) secrets.learn(line);
  const hasSecret = (file: string): boolean => {
    for (const line of readLines(file)) if (secrets.mask(line) !== line) return true;
    return false;
  };
  for (const file of secrets.size === 0 ? [] : logsIn(directory).filter(hasSecret)) {
    const aside = `${file}.part`;
    const lines: string[] = [];
    for (const line of readLines(file))
      if (lines.push(`${secrets.mask(line)}\n`) === BATCH) appendFileSync(aside, lines.splice(0).join(""));
    appendFileSync(aside, lines.join(""));
    renameSync(aside, file);
  }
}
