/** Sizes, bandwidths and shares of a CPU. A plan keeps them as the user wrote them, such as "10Mbit/s". */
import { z } from "zod";
import { inert } from "./inert.ts";

export interface Quantity {
  /** What to give in place of a wrong value. */
  readonly wanted: string;
  readonly schema: z.ZodType<number | string, number | string>;
  /** The amount in the base unit, which is also that of a bare number; undefined for a wrong or missing value. */
  amountOf(value: unknown): number | undefined;
}

/** `factorOf` returns NaN for an unknown unit. */
function quantity(wanted: string, least: number, most: number, factorOf: (unit: string) => number): Quantity {
  const amountOf = (value: unknown): number | undefined => {
    if (typeof value !== "string" && typeof value !== "number") return undefined;
    const [, count, unit] = /^(\d*\.?\d+) ?(\D*)$/.exec(String(value).trim()) ?? [];
    const amount = Number((Number(count) * (unit ? factorOf(unit) : 1)).toPrecision(12));
    return amount >= least && amount <= most ? amount : undefined;
  };
  const error = ({ input }: { readonly input?: unknown }): string =>
    `${JSON.stringify(input)} is not ${wanted}`;
  const schema = z
    .union([z.number(), z.string()], { error })
    .refine((value) => amountOf(value) !== undefined, { error });
  return { wanted, amountOf, schema: inert(schema) };
}

const PREFIXES: ReadonlyMap<string, number> = new Map(
  Object.entries({ "": 1, k: 1e3, m: 1e6, g: 1e9, ki: 1 << 10, mi: 1 << 20, gi: 1 << 30 }),
);

function bytesIn(unit: string): number {
  return PREFIXES.get(unit.toLowerCase().replace(/(?:b|bytes?)$/, "")) ?? Number.NaN;
}

/** "M" and "mb/s" are refused, since people write them for bits and for bytes. */
function bytesPerSecondIn(unit: string): number {
  const bits =
    /^([kmg]i?)?bits?(?:\/s)?$/i.exec(unit) ?? /^([kKmMgG])?bps$/.exec(unit) ?? /^([KMG])b\/s$/.exec(unit);
  if (bits) return bytesIn(bits[1] ?? "") / 8;
  return bytesIn(/^(\w*B|bytes)(?:\/s|ps)?$/.exec(unit)?.[1] ?? "?");
}

export const VALUE_SIZE = quantity("a size from 1B to 16MiB, such as 100kB", 1, 1 << 24, bytesIn);
export const DATA_SIZE = quantity("a size of up to 100GB, such as 20MB", 0, 1e11, bytesIn);
/** In bytes per second. */
export const BANDWIDTH = quantity(
  "a bandwidth of at least 1kB/s, such as 10Mbit/s or 500kB/s",
  1_000,
  Number.MAX_SAFE_INTEGER,
  bytesPerSecondIn,
);
/** In cores. Kubernetes writes thousandths of a core as "50m", and Linux has no quota below one thousandth. */
export const CPU_SHARE = quantity(
  "a share of one core from 0.1% to 100%, such as 5%, 0.05 or 50m",
  0.001,
  1,
  (unit) => (unit === "%" ? 0.01 : unit === "m" ? 0.001 : Number.NaN),
);

/** A share of a core as a plan would give it, such as "0.3%". */
export function percentOf(share: number): string {
  return share === Infinity ? "unlimited" : `${Number((100 * share).toPrecision(3))}%`;
}
