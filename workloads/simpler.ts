/** Steps by which a value gets simpler, for `ShrinkHints.simpler`. */
import type { Simpler } from "../core/workload.ts";

/** With other fields, unless it has these already. */
export function replaced<T extends object>(whole: T, fields: Partial<T>, change?: string): Simpler<T>[] {
  const value = { ...whole, ...fields };
  return JSON.stringify(value) === JSON.stringify(whole) ? [] : [{ change, value }];
}

/** Without one item, unless that is the last. */
export function fewer<T>(items: readonly T[]): Simpler<readonly T[]>[] {
  if (items.length < 2) return [];
  return items.map((_, i) => ({ value: items.toSpliced(i, 1) }));
}

/** With one item simpler. */
export function each<T>(items: readonly T[], simpler: (item: T) => Simpler<T>[]): Simpler<readonly T[]>[] {
  return items.flatMap((item, i) =>
    simpler(item).map(({ change, value }) => ({ change, value: items.with(i, value) })),
  );
}

/** With one field simpler. */
export function within<T, Field extends keyof T>(
  whole: T,
  field: Field,
  parts: Simpler<T[Field]>[],
): Simpler<T>[] {
  return parts.map(({ change, value }) => ({ change, value: { ...whole, [field]: value } }));
}
