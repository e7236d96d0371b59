/** Numbers as flags give them. */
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
