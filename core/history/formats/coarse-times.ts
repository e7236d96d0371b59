/**
 * Whether times are too coarse to order a history. Equal times count as concurrent, so rounded times explain any result.
 *
 * An operation is *tied* if it takes no time, and an operation of another process begins or ends at that very time. Fast
 * operations are also tied in milliseconds, which hide no more than a millisecond. So a tied operation counts only if
 * all times are rounded to 10 ms or more. Without a unit, the sign of such rounding is that most operations are tied.
 */
import { type Columns, TYPES } from "../columns.ts";
import type { Nanos, Process } from "../op.ts";

const OK = TYPES.indexOf("ok");
const ROUNDED: Nanos = 10_000_000;
/** Seconds since 1970 with a fraction are exact only to about this time. */
const IMPRECISION: Nanos = 1_000;
const SEVERAL = Number.NaN;

/** `tick` is the unit of the times, if that is known. Without `sessions`, each operation may be of another process. */
export function hasCoarseTimes(c: Columns, tick: Nanos | undefined, sessions: boolean): boolean {
  const rows = Array.from({ length: c.length }, (_, row) => row).filter((row) => c.type[row] === OK);
  const instant = rows.filter((row) => c.invokeTime[row] === c.completeTime[row]);
  if (instant.length === 0) return false;
  const timesOf = (row: number) => [c.invokeTime[row] as number, c.completeTime[row] as number];
  const [first = 0] = c.invokeTime;
  const isRounded = (time: number): boolean =>
    (Math.abs(time - first) * (tick ?? 0) + IMPRECISION) % ROUNDED <= 2 * IMPRECISION;
  if (!rows.every((row) => timesOf(row).every(isRounded))) return false;
  const owners = new Map<number, Process>();
  for (const row of rows) {
    const owner = sessions ? (c.process[row] as Process) : row;
    for (const time of timesOf(row)) if (owners.getOrInsert(time, owner) !== owner) owners.set(time, SEVERAL);
  }
  const tied = instant.filter((row) => Number.isNaN(owners.get(c.invokeTime[row] as number)));
  return tied.length > (tick === undefined ? rows.length / 2 : 0);
}
