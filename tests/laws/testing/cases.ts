/** Each law has a quick form, which the gate runs, and a long form, which `long.simulated.test.ts` runs. */
import { expect } from "vitest";
import "../../../core/testing/seed.ts";

const isLong = expect.getState().testPath?.endsWith("/laws/long.simulated.test.ts") === true;

/** How many cases a law draws in the form that is running. */
export function cases({ quick, long }: { readonly quick: number; readonly long: number }): number {
  return isLong ? long : quick;
}
