/** What a member logged, whatever its program writes. */

import type { LogLine } from "../../core/finished-run.ts";
import { readLines } from "./history-file.ts";

/** A date and time, as most logs have it, or the milliseconds or seconds since 1970 of others. */
const STAMP =
  /(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:?\d\d)?)|"(?:time|ts)":(?:(\d{13})|(\d{10}\.\d+))/;

/** Its lines, oldest first. Those without a time, as of a stack trace, are left out. */
export function* readMemberLog(path: string): Generator<LogLine, void> {
  for (const text of readLines(path)) {
    const [, date, milliseconds, seconds] = STAMP.exec(text) ?? [];
    if (date !== undefined) yield { wall: Date.parse(date), text };
    else if (milliseconds !== undefined) yield { wall: Number(milliseconds), text };
    else if (seconds !== undefined) yield { wall: 1_000 * Number(seconds), text };
  }
}
