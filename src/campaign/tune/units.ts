/** Reads the limits of a study, which may have units. */
import { UsageError } from "../../../core/usage-error.ts";
import { metricOf } from "../../metrics/table.ts";

/** Units that convert into each other, with their sizes. */
const CONVERTIBLE = [
  { us: 0.001, ms: 1, s: 1_000, m: 60_000, min: 60_000, h: 3_600_000 },
  { "/s": 86_400, "/min": 1_440, "/h": 24, "/d": 1, "/day": 1 },
].map((sizes) => new Map<string, number>(Object.entries(sizes)));

/** The limit in its metric's own unit. Throws UsageError that begins with `source`. */
export function limitOf(metric: string, limit: number | string, source: string): number {
  if (typeof limit === "number") return limit;
  const { unit } = metricOf(metric);
  const [, count, given] = /^(\d*\.?\d+) ?(.*)$/.exec(limit) ?? [];
  const sizes = CONVERTIBLE.find((each) => each.has(unit)) ?? new Map([[unit, 1]]);
  const value = (Number(count) * Number(sizes.get(given || unit))) / Number(sizes.get(unit));
  if (Number.isFinite(value)) return Number(value.toPrecision(12));
  throw new UsageError(
    `${source}: limits.${metric}: ${JSON.stringify(limit)} does not fit a metric in ${unit}; write a limit such as 20${unit}`,
  );
}
