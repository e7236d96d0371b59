/** What a member logged, whatever its program writes. */

import type { LogLine } from "../../core/finished-run.ts";
import { readLines } from "./history-file.ts";

/** A date and time, as most logs have it, or the milliseconds or seconds since 1970 of others. */
const STAMP =
  /(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:?\d\d)?)|"(?:time|ts)":(?:(\d{13})|(\d{10}\.\d+))/;

/** As Redis has it, in local time. */
const DAY_FIRST = /\b\d\d [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d(?:\.\d+)?/;

/** Its lines, oldest first. One without a time, as of a stack trace, has that of the line before it, if there is one. */
export function* readMemberLog(path: string): Generator<LogLine, void> {
  let wall: number | undefined;
  for (const text of readLines(path)) {
    wall = timeOf(text) ?? wall;
    if (wall !== undefined) yield { wall, text };
  }
}

function timeOf(text: string): number | undefined {
  const [, date = DAY_FIRST.exec(text)?.[0], milliseconds, seconds] = STAMP.exec(text) ?? [];
  const wall = date === undefined ? Number(milliseconds ?? 1_000 * Number(seconds)) : Date.parse(date);
  return Number.isNaN(wall) ? undefined : wall;
}
