/** Two of a kind side by side: what was checked, measured, exercised and set, and whether the second is worse. */
import type { Interval } from "../../core/statistics.ts";

/** How the second compares with the first. "worse" and "better" are statistically significant; "other" is neither. */
export type Standing = "same" | "better" | "worse" | "other";

/** A figure has the bounds between which it lies in 95 of 100 such measurements. */
export type Value = string | number | Interval;

export interface Difference {
  readonly name: string;
  /** "" if that side has none. */
  readonly a: Value;
  readonly b: Value;
  readonly standing: Standing;
}

export interface Section {
  readonly title: string;
  readonly differences: readonly Difference[];
}

export interface Comparison {
  readonly kind: "runs" | "suites" | "tunings";
  readonly a: string;
  readonly b: string;
  /** Whether something is worse. */
  readonly worse: boolean;
  readonly sections: readonly Section[];
}

/** Sections with nothing to tell are left out. */
export function comparison(
  kind: Comparison["kind"],
  a: string,
  b: string,
  sections: readonly Section[],
): Comparison {
  const differing = sections.filter(({ differences }) => differences.length > 0);
  const worse = differing.some(({ differences }) => differences.some(({ standing }) => standing === "worse"));
  return { kind, a, b, worse, sections: differing };
}

/** Named in the sentence; the sections have all. */
const NAMED = 3;

/** In a sentence. */
export function conclusion({ sections, worse }: Comparison): string {
  const all = sections.flatMap(({ differences }) => differences);
  const named = (wanted: Standing): string => {
    const names = all.filter(({ standing }) => standing === wanted).map(({ name }) => name);
    const left = names.length - NAMED;
    return names.slice(0, NAMED).join("; ") + (left > 0 ? `; and ${left} more` : "");
  };
  if (worse) return `B is worse: ${named("worse")}.`;
  return named("better") === "" ? "B is not worse than A." : `B is better: ${named("better")}.`;
}

/** Names in either, those of `a` first. */
export function namesIn(a: Iterable<string>, b: Iterable<string>): readonly string[] {
  return [...new Set([...a, ...b])];
}
