/** Two of a kind side by side: what was checked, measured, exercised and set, and whether the second is worse. */
import type { Scope } from "../../core/scope.ts";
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
  /** Set for a finding that only B has. It counts as worse without any statistics. */
  readonly isNew?: boolean;
  /** For the goal of a tuning: B's mean divided by A's, the confidence of that interval, and the margin in percent. */
  readonly change?: { readonly ratio: Interval; readonly confidence: number; readonly margin: number };
  /** The limit of a tuning by which both sides were checked. */
  readonly limit?: number;
  /** Why it could not be decided whether B is worse, although it may be. */
  readonly doubt?: string;
}

/** The change of a goal, with the title of its section. */
export type Change = Difference & Required<Pick<Difference, "change">> & Pick<Section, "title">;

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
  readonly scope: Scope;
  /** What the reader must know about how A and B were measured. */
  readonly remarks?: readonly string[];
}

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
  return !compared.worse && (compared.scope.checked.length === 0 || doubtIn(compared) !== undefined);
}

function doubtIn({ sections }: Comparison): string | undefined {
  return sections.flatMap(({ title, differences }) =>
    differences.flatMap(({ doubt }) => (doubt === undefined ? [] : `For ${title}, ${doubt}.`)),
  )[0];
}

/** Those that are worse come first, then those that are better. */
export function changesIn({ sections }: Comparison): readonly Change[] {
  const rank = ({ standing }: Change): number => ["better", "worse"].indexOf(standing);
  return sections
    .flatMap(({ title, differences }) =>
      differences.flatMap(({ change, ...rest }) => (change ? [{ ...rest, change, title }] : [])),
    )
    .sort((a, b) => rank(b) - rank(a));
}

/** Named in the sentence; the sections have all. */
const NAMED = 3;

function nameOf({ name, isNew }: Difference): string {
  return isNew ? `new finding ${name}` : name;
}

/** In a sentence. */
export function conclusion(compared: Comparison): string {
  const { sections, worse } = compared;
  if (isUnknown(compared))
    return doubtIn(compared) ?? "A and B have nothing in common that could be compared.";
  const all = sections.flatMap(({ differences }) => differences);
  const named = (wanted: Standing): string => {
    const names = [...new Set(all.filter(({ standing }) => standing === wanted).map(nameOf))];
    const left = names.length - NAMED;
    return names.slice(0, NAMED).join("; ") + (left > 0 ? `; and ${left} more` : "");
  };
  if (worse) return `B is worse: ${named("worse")}.`;
  if (named("better") !== "") return `B is better: ${named("better")}.`;
  const isPartial = compared.kind === "tunings" && compared.scope.notCompared.length > 0;
  return `B is not worse than A${isPartial ? " in the configurations that could be compared" : ""}.`;
}

/** Only what both sides have is compared. `noun` says what the names are. */
export function scopeOfBoth(noun: string, a: readonly string[], b: readonly string[]): Scope {
  const both = new Set(a.filter((name) => b.includes(name)));
  const alone = (names: readonly string[], side: string) =>
    names.filter((name) => !both.has(name)).map((what) => ({ what, why: `only in ${side}` }));
  const checked = both.size === 0 ? [] : [{ kind: "case" as const, what: noun, count: both.size }];
  return { checked, notCompared: [...alone(a, "A"), ...alone(b, "B")], notTried: [] };
}

/** Names in either, those of `a` first. */
export function namesIn(a: Iterable<string>, b: Iterable<string>): readonly string[] {
  return [...new Set([...a, ...b])];
}
