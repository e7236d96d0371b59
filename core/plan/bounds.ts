/** Schemas of numbers within bounds, for plans and options. Bounds are inclusive. */
import { z } from "zod";

export const between = (min: number, max: number): z.ZodNumber => z.number().min(min).max(max);
export const positive = (max: number): z.ZodNumber => z.number().positive().max(max);
export const share = between(0, 1);

export function int(min: number, max?: number): z.ZodNumber {
  const schema = z.number().int().min(min);
  return max === undefined ? schema : schema.max(max);
}
