/** How often each function succeeded. A run in which something never worked has not tested it. */
import type { Checker, Verdict } from "../../core/checker.ts";
import type { Json } from "../../core/history/op.ts";
import { classify, namesDefect } from "../../core/result/error-kinds.ts";
import { OFTEN } from "../../core/result/unsuccessful.ts";

type Counts = { ok: number; fail: number; info: number };

/**
 * Counts outcomes by function and errors by their first line. `unknown` if a function invoked often was never ok,
 * if nothing was ok at all, or if a client failed by a defect of its own.
 */
export const stats: Checker = statsExcusing(() => false);

/** Some operations of a whole API are always refused. Generated ones may be, while at least half of them work. */
export function statsExcusing(isGenerated: (f: string) => boolean): Checker {
  return {
    name: "stats",
    check(history) {
      const byFunction = new Map<string, Counts>();
      const errors = new Map<string, number>();
      const unhandled = new Map<string, number>();
      let ok = 0;
      for (const { f, type, error, completeIndex } of history.client) {
        let counts = byFunction.get(f);
        if (counts === undefined) {
          counts = { ok: 0, fail: 0, info: 0 };
          byFunction.set(f, counts);
        }
        counts[type]++;
        if (type === "ok") ok++;
        if (error === undefined) continue;
        const line = error.split("\n", 1)[0] as string;
        errors.set(line, (errors.get(line) ?? 0) + 1);
        if (namesDefect(error) && !unhandled.has(line)) unhandled.set(line, completeIndex);
      }
      const evidence: Json = {
        functions: Object.fromEntries([...byFunction].map(([f, counts]) => [f, { ...counts }])),
        errors: Object.fromEntries(errors),
      };
      const never = [...byFunction].filter(
        ([f, { ok, fail, info }]) => ok === 0 && fail + info >= OFTEN && !isGenerated(f),
      );
      const generated = [...byFunction].flatMap(([f, counts]) => (isGenerated(f) ? counts : []));
      const failing = generated.filter((counts) => counts.ok === 0).length;
      const attempts = history.client.length;
      const verdict = { checker: "stats", checked: attempts, anomalies: [], evidence };
      const [error] = unhandled;
      if (attempts === 0) return { ...verdict, validity: "unknown", reason: "no client did anything" };
      if (error !== undefined)
        return {
          ...verdict,
          validity: "unknown",
          reason: `a client has a defect, first seen in event ${error[1]}: ${error[0]}`,
        };
      if (ok === 0)
        return { ...verdict, validity: "unknown", reason: `none of ${attempts} operations succeeded` };
      if (2 * failing > generated.length)
        return {
          ...verdict,
          validity: "unknown",
          reason: `${failing} of ${generated.length} generated operations never succeeded; add a login or openapi.values, or exclude them`,
        };
      if (never.length > 0)
        return {
          ...verdict,
          validity: "unknown",
          reason: never
            .map(([f, { fail, info }]) => `${f} was tried ${fail + info} times and never succeeded`)
            .join("; "),
        };
      return { ...verdict, validity: "valid", reason: `${ok} of ${attempts} operations succeeded` };
    },
  };
}

/**
 * The most frequent error in a verdict of `stats`, if most operations did not succeed, or some function never did. Faults
 * cause lost connections and timeouts, so the most frequent other error follows such a one.
 */
export function commonestErrors({
  checker,
  validity,
  checked,
  evidence,
}: Verdict): { readonly error: string; readonly count: number }[] {
  if (checker !== stats.name) return [];
  const { errors = {} } = Object(evidence) as { readonly errors?: { readonly [line: string]: number } };
  const all = Object.entries(errors).map(([error, count]) => ({ error, count }));
  const failed = all.reduce((sum, { count }) => sum + count, 0);
  if (2 * failed <= checked && validity !== "unknown") return [];
  all.sort((a, b) => b.count - a.count);
  const other = all.find(
    ({ error }) => !["connection", "timeout"].includes(classify({ type: "info", error }, true).kind),
  );
  return all.filter((each, i) => i === 0 || each === other);
}
