/** A latency that has reached the clients' timeout is only a lower bound, so two such latencies say nothing about a change. */
import { hasWidth } from "../metrics/statistics/paired.ts";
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

/** What a reader sees of a figure that the timeout has cut off in at least half of the runs. */
export function lowerBoundOf(row: Difference, side: "a" | "b"): string | undefined {
  const figure = row[side];
  if (typeof figure !== "object" || !row.name.startsWith("latency")) return undefined;
  // Releases before 0.8 did not store the timeout, but no other cause gives exactly its default in every run.
  const isDefault = !hasWidth(figure) && Math.abs(figure.value - DEFAULT_TIMEOUT_MS) < 1e-6;
  const share = row.timedOut?.[side] ?? Number(isDefault);
  if (share < 0.5) return undefined;
  return share === 1 ? "over the timeout" : `over ${roundedDown(figure.value)}`;
}

/** A bound needs few digits, and stays true if it is rounded down. */
function roundedDown(ms: number): string {
  const step = ms < 100 ? 1 : ms < 1_000 ? 10 : 100;
  const bound = step * Math.floor(ms / step);
  return bound < 1_000 ? `${bound} ms` : `${bound / 1_000} s`;
}

export function isCutOff(row: Difference): boolean {
  return (lowerBoundOf(row, "a") ?? lowerBoundOf(row, "b")) !== undefined;
}
