/** The figures by which all comparisons tell how clients have fared, whether of runs, of suites or of studies. */
import type { Watched } from "../campaign/suite/suite.ts";

export interface Figure {
  /** A key of released JSON. */
  readonly name: string;
  /** What a sentence calls it. */
  readonly noun: string;
  readonly unit: string;
  /** Less of it is better. */
  readonly metric: Watched | "unserved";
  /** A smaller difference of the means is no slowdown, whatever their ratio is. */
  readonly least: number;
  /** A smaller difference raises no doubt unless it is significant. */
  readonly notable: number;
  /** Whether it adds up the effects of faults. It then varies much from seed to seed, and grows with the failover time. */
  readonly isOfFaults: boolean;
}

export const FIGURES: readonly Figure[] = (
  [
    ["failover", "failover time", "failover time", "s", 1e-3, 0.1, false],
    ["outage", "mean outage during faults", "mean outage during faults", "s", 0.01, 0.2, true],
    ["unserved", "operations without success", "share of operations without success", "%", 1, 5, true],
    ["latency", "median latency", "median latency", "ms", 1e-3, 1, false],
    ["latency-p99", "latency of 99 in 100", "p99 latency", "ms", 1e-3, 20, true],
  ] as const
).map(([metric, key, noun, unit, least, notable, isOfFaults]) => {
  return { name: `${key}, ${unit}`, metric, noun, unit, least, notable, isOfFaults };
});

/** A comparison of runs has this key of released JSON in place of the operations without success. */
export const SUCCEEDED = "operations that succeeded, %";

const LARGE = { factor: 1.5, points: 15 };

/** Whether B cannot be called "not worse" with these values, however thin the evidence is. */
export function isMuchHigher({ notable, unit }: Figure, a: number, b: number): boolean {
  return b - a >= notable && (b > LARGE.factor * a || (unit === "%" && b - a > LARGE.points));
}

export function rounded(value: number): string {
  return value.toFixed(Math.abs(value) < 10 ? 2 : 1);
}

export function withUnit(value: number, unit: string): string {
  return `${rounded(value)}${/^\w/.test(unit) ? " " : ""}${unit}`;
}

/** Such as "rises from 1.30 s to 4.10 s". */
export function movement(a: number, b: number, unit = ""): string {
  const [from, to] = [a, b].map((value) => withUnit(value, unit));
  return `${b < a ? "falls" : "rises"} from ${from} to ${to}`;
}
