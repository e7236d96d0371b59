/** This file imports nothing, since checkers use it and must load without zod. */

export function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
