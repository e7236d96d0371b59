/** Two of a kind side by side: what was checked, measured, exercised and set, and whether the second is worse. */
import { z } from "zod";
import { ScopeSchema } from "../../core/result/schemas.ts";
import type { Scope } from "../../core/scope.ts";
import { Interval } from "../../core/statistics.ts";
import { capital } from "../../reports/html/format.ts";
import { rounded } from "../metrics/words.ts";

/** How the second compares with the first. "worse" and "better" are statistically significant; "other" is neither. */
const Standing = z.enum(["same", "better", "worse", "other"]);
export type Standing = z.infer<typeof Standing>;

/** A figure has the bounds between which it lies in 95 of 100 such measurements. */
const Value = z.union([z.string(), z.number(), Interval]);
export type Value = z.infer<typeof Value>;

const Bound = z.object({ most: z.number().exactOptional() }).readonly();

const Difference = z
  .object({
    name: z.string(),
    /** "" if that side has none. */
    a: Value,
    b: Value,
    standing: Standing,
    /** What a reader sees in place of `a` and `b`. */
    labels: z.object({ a: z.string(), b: z.string() }).readonly().exactOptional(),
    /** Set for a finding that only B has, and that makes B worse. */
    isNew: z.boolean().exactOptional(),
    /** For a signature: the findings that have it. */
    findings: z
      .array(z.object({ id: z.string(), headline: z.string() }).readonly())
      .readonly()
      .exactOptional(),
    /** For a latency: the share of each side's runs in which it has reached the clients' timeout. */
    timedOut: z.object({ a: z.number(), b: z.number() }).readonly().exactOptional(),
    /** The sides whose value is only a lower bound, each with the most that it can be, if there is an end. */
    bounds: z.object({ a: Bound.exactOptional(), b: Bound.exactOptional() }).readonly().exactOptional(),
    /** For a tuning's goal or a suite's figure: B divided by A, the confidence of that interval, and the margin in percent. */
    change: z
      .object({ ratio: Interval, confidence: z.number(), margin: z.number() })
      .readonly()
      .exactOptional(),
    /** For a suite's figure: with how many seeds both sides have measured it. */
    seeds: z.number().exactOptional(),
    /** For a figure of a whole suite without a limit: the least rise that the seeds rule out, such as "12%" or "0.01 s". */
    ruledOut: z.string().exactOptional(),
    /** Set if every seed has given both sides exactly the same figures, which needs no statistics. */
    isIdentical: z.boolean().exactOptional(),
    /** The limit of a tuning by which both sides were checked. */
    limit: z.number().exactOptional(),
    /** Why it could not be decided whether B is worse, although it may be. */
    doubt: z.string().exactOptional(),
  })
  .readonly();
export type Difference = z.infer<typeof Difference>;

/** A difference with the title of its section. */
export type Titled = Difference & Pick<Section, "title">;

/** What a sentence calls the two sides. */
export type Sides = Readonly<Record<"a" | "b", string>>;
export const LETTERS: Sides = { a: "A", b: "B" };

const Section = z.object({ title: z.string(), differences: z.array(Difference).readonly() }).readonly();
export type Section = z.infer<typeof Section>;

export const ComparisonFields = z.object({
  kind: z.enum(["runs", "suites", "tunings"]),
  a: z.string(),
  b: z.string(),
  /** Whether something is worse. */
  worse: z.boolean(),
  sections: z.array(Section).readonly(),
  scope: ScopeSchema,
  /** What the reader must know about how A and B were measured. */
  remarks: z.array(z.string()).readonly().exactOptional(),
  /** The tests that only B's suite has in this form, and that fail on both sides. */
  newFailingTests: z.array(z.string()).readonly().exactOptional(),
  /** Why the comparison is incomplete, so that B may be worse although no row says so. */
  doubt: z.string().exactOptional(),
});
export type Comparison = Readonly<z.infer<typeof ComparisonFields>>;

/** Sections with nothing to tell are left out. */
export function comparison(
  kind: Comparison["kind"],
  a: string,
  b: string,
  sections: readonly Section[],
  scope: Scope,
): Comparison {
  const differing = sections.filter(({ differences }) => differences.length > 0);
  const worse = differing.some(({ differences }) => differences.some(({ standing }) => standing === "worse"));
  return { kind, a, b, worse, sections: differing, scope };
}

/** Whether nothing is worse only because nothing could be compared, or something could not be decided. */
export function isUnknown(compared: Comparison): boolean {
  return !compared.worse && (compared.scope.checked.length === 0 || doubtsIn(compared).length > 0);
}

/** A sentence for each thing that could not be decided. */
export function doubtsIn({ kind, sections, doubt: general }: Comparison): readonly string[] {
  const ofRows = sections.flatMap(({ title, differences }) =>
    differences.flatMap(({ doubt }) =>
      doubt === undefined ? [] : kind === "tunings" ? `for ${shortTitle(title)}, ${doubt}` : doubt,
    ),
  );
  return [general ?? [], ofRows].flat().map((doubt) => `${capital(doubt).replace(/\.$/, "")}.`);
}

/** A ratio as a change, such as "+31%". */
export function percentOf(ratio: number): string {
  if (!Number.isFinite(ratio)) return "any";
  const percent = Math.round(100 * (ratio - 1));
  return `${percent > 0 ? "+" : ""}${percent}%`;
}

export function rowsIn({ sections }: Comparison): readonly Titled[] {
  return sections.flatMap(({ title, differences }) => differences.map((row) => ({ ...row, title })));
}

/** The ratio that a reader gets by dividing the printed figures. */
export function shownRatio({ a, b }: Difference): number {
  if (typeof a !== "object" || typeof b !== "object") return Number.NaN;
  return Number(rounded(b.value)) / Number(rounded(a.value));
}

/** The section of a study's configuration, without the groups of its settings and without the default network. */
export function shortTitle(title: string): string {
  return title.replace(/(?<=^| )[\w-]+\.(?=[a-z][\w.]*=)|, lan$/g, "");
}

/** Only what both sides have is compared. `noun` says what the names are. */
export function scopeOfBoth(
  noun: string,
  a: readonly string[],
  b: readonly string[],
  sides = LETTERS,
): Scope {
  const both = new Set(a.filter((name) => b.includes(name)));
  const alone = (names: readonly string[], side: string) =>
    names.filter((name) => !both.has(name)).map((what) => ({ what, why: `only in ${side}` }));
  const checked = both.size === 0 ? [] : [{ kind: "case" as const, what: noun, count: both.size }];
  return { checked, notCompared: [...alone(a, sides.a), ...alone(b, sides.b)], notTried: [] };
}

/** Names in either, those of `a` first. */
export function namesIn(a: Iterable<string>, b: Iterable<string>): readonly string[] {
  return [...new Set([...a, ...b])];
}
