/** The operations that never succeeded, in a run or in all runs of a campaign. A verdict says nothing about them. */

import type { History } from "../history/history.ts";
import { classify } from "./error-kinds.ts";

/** An error of each function; "" if it never ran. */
export type Unsuccessful = { readonly [f: string]: string };

export function unsuccessfulIn(
  history: History,
  operations: readonly { readonly f: string }[],
): Unsuccessful {
  return Object.fromEntries(
    operations.flatMap(({ f }) => {
      const calls = history.byFunction(f);
      return calls.some(({ type }) => type === "ok")
        ? []
        : [[f, mostTelling(calls.map(({ error = "" }) => error))]];
    }),
  );
}

/** Runs that list nothing, such as scripts, are left out. */
export function unsuccessfulInAll(runs: readonly (Unsuccessful | undefined)[]): Unsuccessful | undefined {
  const all = runs.filter((each) => each !== undefined);
  const common = Object.keys(all[0] ?? {}).filter((f) => all.every((each) => Object.hasOwn(each, f)));
  return all[0] && Object.fromEntries(common.map((f) => [f, mostTelling(all.map((each) => each[f] ?? ""))]));
}

/** Any error but a refusal may be the work of a fault. */
export function mostTelling(errors: readonly string[]): string {
  return (
    errors.find((error) => classify({ type: "info", error }, false).kind === "refusal") ??
    errors.find(Boolean) ??
    ""
  );
}

/** A function tried at least this often without a single success makes the verdict `unknown`. */
export const OFTEN = 10;
