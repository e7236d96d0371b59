/** Numbers as flags give them. */
import { sumOf } from "../../core/statistics.ts";
import { UsageError } from "../../core/usage-error.ts";

/** The number that a flag gives. Throws UsageError. */
export function number(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^-?\d+(\.\d+)?$/.test(text)) throw new UsageError(`${flag}: ${text} is not a number`);
  return Number(text);
}

/** The whole number that a flag gives. Throws UsageError if it is less than `least`. */
export function natural(flag: string, text: string, least: number): number;
export function natural(flag: string, text: string | undefined, least: number): number | undefined;
export function natural(flag: string, text: string | undefined, least: number): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < least)
    throw new UsageError(`${flag}: ${text} is not a whole number of at least ${least}`);
  return value;
}

const MILLISECONDS: { readonly [unit: string]: number } = {
  ms: 1,
  s: 1_000,
  sec: 1_000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};
export const TIME_PART = /(\d+(?:\.\d+)?) ?(ms|min|sec|[smhd]) ?/gy;

/** "90", "90s", "1.5m", "1m30s", "250ms" as seconds. Throws UsageError that begins with `name`. */
export function seconds(name: string, text: string): number;
export function seconds(name: string, text: string | undefined): number | undefined;
export function seconds(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text);
  const parts = [...text.matchAll(TIME_PART)];
  if (text === "" || parts.map(([part]) => part).join("") !== text)
    throw new UsageError(`${name}: ${text} is not a time; write 250ms, 60s, 5m or 1h`);
  const total = sumOf(parts.map(([, count, unit = ""]) => Number(count) * Number(MILLISECONDS[unit])));
  // Rounds to the nanosecond, so that 1.1h is exactly 3960.
  return Math.round(total * 1e6) / 1e9;
}
