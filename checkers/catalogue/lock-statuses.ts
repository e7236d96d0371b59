/**
 * The integers that `acquire` returns may be no tokens, but say whether the lock was granted: Redis and SQL refuse with
 * 0, and a function in C succeeds with 0. This file lists such readings, and compares each with what the clients did next.
 */
import type { Operation } from "../../core/history/history.ts";
import type { LockCall, LockValues } from "./lock-values.ts";

/** One way to understand the integers. */
export interface Reading {
  readonly values: LockValues;
  /** Which integers are refusals, such as "a negative integer". It is undefined if every integer is a grant. */
  readonly refusal: string | undefined;
  /** How often a process asked for a lock that it held, or released a lock that it had been refused. */
  readonly oddities: number;
}

/** The integers that usually mean success, other than 1. The second is that of HTTP. */
const SUCCESSES = [0, 200];

/**
 * Every reading has some grants, and the readings with the fewest oddities come first. The reading without refusals is
 * always in the list, and wins a tie.
 */
export function readingsOf(operations: readonly Operation[], values: LockValues): Reading[] {
  const granted = values.calls.filter(
    ({ isRefused }, i) => !isRefused && operations[i]?.f === "acquire" && operations[i]?.type === "ok",
  );
  const integers = values.areTokensLabelled ? [] : granted.flatMap(({ token }) => token ?? []);
  const [first] = integers;
  // The first request usually succeeds, and a token would not come back.
  const repeated = first !== undefined && integers.includes(first, 1) ? [first] : [];
  const rules: [string, (integer: number) => boolean][] = [
    ["a negative integer", (integer) => integer < 0],
    [integers.some((integer) => integer < 0) ? "an integer below 1" : "0", (integer) => integer < 1],
    ...[...SUCCESSES, ...repeated].map((success): (typeof rules)[number] => [
      `any integer but ${success}`,
      (integer) => integer !== success,
    ]),
  ];
  const readings = [readingOf(operations, values, undefined)];
  const seen = new Set<string>();
  for (const [refusal, refuses] of rules) {
    const refusals = integers.filter(refuses);
    if (refusals.length === 0 || refusals.length === granted.length || seen.has(String(refusals))) continue;
    seen.add(String(refusals));
    const grants = integers.filter((integer) => !refuses(integer));
    const areTokens = new Set(grants).size > 1;
    const calls = values.calls.map((call) =>
      call.token === undefined || (areTokens && !refuses(call.token))
        ? call
        : { ...call, token: undefined, isRefused: call.isRefused || refuses(call.token) },
    );
    readings.push(readingOf(operations, { ...values, calls }, refusal));
  }
  return readings.sort((a, b) => a.oddities - b.oddities);
}

function readingOf(
  operations: readonly Operation[],
  values: LockValues,
  refusal: string | undefined,
): Reading {
  /** For each lock and process, whether the last acquire was granted, unless a release has followed. */
  const locks = new Map<string, Map<number, boolean>>();
  let oddities = 0;
  const calls = values.calls.map((call, i): LockCall => {
    const { f, type, process, key } = operations[i] as Operation;
    const lock = JSON.stringify([key, call.name]);
    const answers = locks.get(lock) ?? new Map<number, boolean>();
    locks.set(lock, answers);
    const wasGranted = answers.get(process);
    if (f === "acquire") {
      if (wasGranted) oddities++;
      if (type === "ok") answers.set(process, wasGranted || !call.isRefused);
      return call;
    }
    // A process that has not asked for the lock releases it for the holder.
    if (wasGranted === undefined && type !== "fail") answers.clear();
    answers.delete(process);
    if (wasGranted !== false || type === "fail" || call.isRefused) return call;
    oddities++;
    return refusal === undefined ? call : { ...call, isIdle: true };
  });
  return { values: { ...values, calls }, refusal, oddities };
}
