/** The figures of a comparison that are only bounds, such as an unfinished outage, or a latency that has reached the timeout. */
import { hasWidth } from "../metrics/statistics/paired.ts";
import { fixed, rounded } from "../metrics/words.ts";
import type { Difference } from "./comparison.ts";

/** A real timer may fire slightly early. */
const TOLERANCE = 0.995;
const DEFAULT_TIMEOUT_MS = 5_000;

export function reachesTimeout(ms: number, timeoutSeconds: number): boolean {
  return ms >= TOLERANCE * 1_000 * timeoutSeconds;
}

/** The field of a row, from the share of each side's runs in which the figure has reached the timeout. */
export function timedOutIn(shareOf: (side: "a" | "b") => number): Pick<Difference, "timedOut"> {
  const [a, b] = [shareOf("a"), shareOf("b")];
  return a + b > 0 ? { timedOut: { a, b } } : {};
}

/** The field of a row, from the most that each side can be. That is undefined if the side's value is measured. */
export function boundsIn(mostOf: (side: "a" | "b") => number | undefined): Pick<Difference, "bounds"> {
  const bounds = (["a", "b"] as const).flatMap((side) => {
    const most = mostOf(side);
    return most === undefined ? [] : [[side, most < Infinity ? { most } : {}] as const];
  });
  return bounds.length > 0 ? { bounds: Object.fromEntries(bounds) } : {};
}

/** What a reader sees in place of a figure that is only a bound. */
export function boundOf(row: Difference, side: "a" | "b", unit = ""): string | undefined {
  const [figure, bound] = [row[side], row.bounds?.[side]];
  if (typeof figure !== "object") return undefined;
  const share = timedOutShare(row, side);
  if (share > 0) return share === 1 ? "over the timeout" : `over ${roundedDown(figure.value)}`;
  if (bound === undefined) return undefined;
  if (bound.most === undefined) return `at least ${fixed(figure.value, unit)}`;
  const isNarrow = rounded(figure.value) === rounded(bound.most);
  return `${isNarrow ? "" : `${rounded(figure.value)} to `}${fixed(bound.most, unit)}`;
}

export function timedOutShare(row: Difference, side: "a" | "b"): number {
  const figure = row[side];
  if (typeof figure !== "object" || !row.name.startsWith("latency")) return 0;
  // The timeout may be unknown, but no other cause gives exactly its default in every run.
  const isDefault = !hasWidth(figure) && Math.abs(figure.value - DEFAULT_TIMEOUT_MS) < 1e-6;
  return row.timedOut?.[side] ?? Number(isDefault);
}

/** A bound needs few digits, and stays true if it is rounded down. */
function roundedDown(ms: number): string {
  const step = ms < 100 ? 1 : ms < 1_000 ? 10 : 100;
  const bound = step * Math.floor(ms / step);
  return bound < 1_000 ? `${bound} ms` : `${bound / 1_000} s`;
}

/** The most that a side's figure can truly be. */
export function mostOf(row: Difference, side: "a" | "b"): number {
  const [figure, bound] = [row[side], row.bounds?.[side]];
  if (timedOutShare(row, side) > 0) return Infinity;
  return bound ? (bound.most ?? Infinity) : typeof figure === "object" ? figure.value : Number.NaN;
}

export function hasBound(row: Difference): boolean {
  return (boundOf(row, "a") ?? boundOf(row, "b")) !== undefined;
}

/** Whether a side has no upper bound. */
export function isCutOff(row: Difference): boolean {
  return hasBound(row) && [mostOf(row, "a"), mostOf(row, "b")].includes(Infinity);
}
