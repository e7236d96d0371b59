/** Two of a kind side by side: what was checked, measured, exercised and set, and whether the second is worse. */
import { z } from "zod";
import { ScopeSchema } from "../../core/result/schemas.ts";
import type { Scope } from "../../core/scope.ts";
import { Interval } from "../../core/statistics.ts";
import { capital } from "../../reports/html/format.ts";
import { fixed } from "../metrics/words.ts";

/** How the second compares with the first. "worse" and "better" are statistically significant; "other" is neither. */
const Standing = z.enum(["same", "better", "worse", "other"]);
export type Standing = z.infer<typeof Standing>;

/** A figure has its confidence interval. */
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
    /** The sides whose true value is at least the shown one. */
    bounds: z.object({ a: Bound.exactOptional(), b: Bound.exactOptional() }).readonly().exactOptional(),
    /** For a figure of a suite or a study: on how many seeds its standing rests. */
    seeds: z.number().exactOptional(),
    /** Set if those seeds neither prove nor rule out that B is worse. */
    isOpen: z.boolean().exactOptional(),
    /** Set for a goal, and for a figure that `maxSlowdown` limits. */
    isAsked: z.boolean().exactOptional(),
    /** The limit of a tuning by which both sides were checked. */
    limit: z.number().exactOptional(),
    /** Why it could not be decided whether B is worse, although it may be. */
    doubt: z.string().exactOptional(),
    /** Only stored comparisons have these fields, which nothing shows. */
    change: z.unknown().exactOptional(),
    ruledOut: z.unknown().exactOptional(),
    isIdentical: z.unknown().exactOptional(),
    timedOut: z.unknown().exactOptional(),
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

type Values = Pick<Difference, "a" | "b" | "bounds">;

function numberOf(value: Value): number {
  return typeof value === "object" ? value.value : Number(value);
}

/** Such as "1.30 s", or "at least 1.30 s". */
export function amountOf(row: Values, side: "a" | "b", unit = ""): string {
  return `${row.bounds?.[side] ? "at least " : ""}${fixed(numberOf(row[side]), unit)}`;
}

/** Such as "rises from 1.30 s to 4.10 s". */
export function movementOf(row: Values, unit = ""): string {
  const verb = numberOf(row.b) < numberOf(row.a) ? "falls" : "rises";
  return `${verb} from ${amountOf(row, "a", unit)} to ${amountOf(row, "b", unit)}`;
}

export function rowsIn({ sections }: Comparison): readonly Titled[] {
  return sections.flatMap(({ title, differences }) => differences.map((row) => ({ ...row, title })));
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
