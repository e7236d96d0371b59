/** Each law has a quick form, which the gate runs, and a long form, which its file in `tests/laws/long` runs. */
import { expect } from "vitest";
import "../../../core/testing/seed.ts";

const isLong = /\/laws\/long\/[^/]+$/.test(expect.getState().testPath ?? "");

/** How many cases a law draws in the form that is running. */
export function cases({ quick, long }: { readonly quick: number; readonly long: number }): number {
  return isLong ? long : quick;
}
