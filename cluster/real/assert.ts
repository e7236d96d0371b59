/**
 * `faultline/assert`: assertions for Node programs, as guests or as real processes. Outside a test they do nothing.
 * The file imports nothing of the package, since it is loaded into the program under test.
 */
import { appendFileSync } from "node:fs";

const reported = new Set<string>();

/**
 * Makes the run invalid if `condition` is false. The program keeps running.
 *
 * @example
 * import { always } from "faultline/assert";
 *
 * export const withdraw = (balance: number) => always(balance >= 0, "no balance is negative", { balance });
 */
export function always(condition: boolean, message: string, details?: unknown): void {
  report("always", Boolean(condition), message, details);
}

/**
 * Requires `condition` to be true at least once in a sweep. A hunt looks for runs in which it is.
 *
 * @example
 * import { sometimes } from "faultline/assert";
 *
 * export const onCommit = (attempt: number) => sometimes(attempt > 1, "a transaction is retried");
 */
export function sometimes(condition: boolean, message: string, details?: unknown): void {
  report("sometimes", Boolean(condition), message, details);
}

/**
 * Makes the run invalid whenever it is called. The program keeps running.
 *
 * @example
 * import { unreachable } from "faultline/assert";
 *
 * unreachable("an order has no customer");
 */
export function unreachable(message: string, details?: unknown): void {
  report("reachability", false, message, details);
}

/** Writes the first of each outcome, as the SDKs of Antithesis do. */
function report(type: string, condition: boolean, message: string, details: unknown): void {
  const file = process.env.ANTITHESIS_SDK_LOCAL_OUTPUT;
  if (file === undefined) return;
  const key = `${type} ${condition} ${message}`;
  if (reported.has(key)) return;
  reported.add(key);
  const line = (details: unknown): string => {
    const fields = { id: String(message), message: String(message), assert_type: type, hit: true };
    const assertion = { ...fields, must_hit: type !== "reachability", condition, details };
    return JSON.stringify({ antithesis_assert: assertion }, (_, value) =>
      typeof value === "bigint" ? String(value) : value,
    );
  };
  let text: string;
  try {
    text = line(details);
  } catch {
    text = line("(no JSON)");
  }
  appendFileSync(file, `${text}\n`);
}
