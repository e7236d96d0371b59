/** What a verdict covers, as data. Sentences are made from it last. */
import { mostTelling } from "./result/unsuccessful.ts";

/** Something that a verdict does not cover. Output lists those with the same reason together. */
export interface Omission {
  /** The field, service, operation, call, fault or bound, such as "order.createdAt". */
  readonly what: string;
  /** The reason, as a clause that also suits a list of such things: "the time ran out". */
  readonly why: string;
  /** A detail that omissions with the same reason do not share, such as the error of one operation. */
  readonly detail?: string;
  /** A sentence that says how to cover it. It may also be just the flag, command or declaration that would. */
  readonly remedy?: string;
  /**
   * True if the omission is a limit of the testing method itself, so that a larger budget would not remove it. The
   * report lists such an omission, but the short summary in the terminal does not.
   */
  readonly isFixed?: boolean;
  /**
   * True if nearly every such test has this omission, and it concerns nothing that the user has asked for. A summary
   * counts such omissions, and only `--verbose` and the details of a page list them.
   */
  readonly isRoutine?: boolean;
  /**
   * Says what kind of thing `what` names, and is set only if the run did not check that thing at all. A campaign drops
   * the omission if any of its other runs has checked the same thing.
   */
  readonly kind?: Checked["kind"];
  /**
   * The fault that usually tests `what`. A campaign drops the omission if another run has had that fault without it.
   *
   * @hidden
   */
  readonly ofFault?: string;
  /** True if a pass depends on this. Neither the run nor a campaign that includes the run passes, whatever other runs did. */
  readonly isRequired?: boolean;
  /**
   * Set if the run has skipped or altered something of its plan or its system. This is the omission as a sentence, which
   * the result also lists in its `remarks`.
   */
  readonly remark?: string;
}

/** Something that a verdict rests on. */
export interface Checked {
  /** The name of a checker, an operation, a fault, or a kind of case. */
  readonly what: string;
  /** How many items the checker checked, calls succeeded, injections of the fault took effect, or cases were checked. */
  readonly count: number;
  /**
   * For a fault, this field says that `count` counts injections. Without the field, `count` is
   * the number of the fault's visible effects.
   */
  readonly unit?: "injections";
  /** For a checker that can check several guarantees, such as levels of isolation: those that it has checked. */
  readonly guarantees?: readonly string[];
  /** For a checker whose guarantees or rules may go unchecked one by one: the ones that it has checked. */
  readonly parts?: readonly string[];
  readonly kind: "checker" | "operation" | "fault" | "case";
}

/** What a verdict covers. A pass says nothing about what is not under `checked`. The most important omissions come first. */
export interface Scope {
  readonly checked: readonly Checked[];
  /** What ran, but was masked, waived by a declaration, or not read. */
  readonly notCompared: readonly Omission[];
  /** What did not run: cases beyond a bound, faults that could not be injected, and calls that got none. */
  readonly notTried: readonly Omission[];
}

/** What a workload or a backend adds to the scope of a run. */
export type Omissions = Partial<Pick<Scope, "notCompared" | "notTried">>;

/** The omission of `what`, which a run has skipped or altered for the reason that the sentence gives. */
export function altered(what: string, sentence: string): Omission {
  const why = sentence.replace(/\.$/, "").replace(/^(?:A|The|Nodes) /, (word) => word.toLowerCase());
  return { what, why, remark: sentence };
}

/** Marks the omissions as ones that a summary only counts. */
export function routine(omissions: readonly Omission[]): Omission[] {
  return omissions.map((each) => ({ ...each, isRoutine: true }));
}

/** The sentences that the omissions add to a result's `remarks`. */
export function remarksIn({ notCompared = [], notTried = [] }: Omissions = {}): string[] {
  return [...new Set([...notCompared, ...notTried].flatMap(({ remark }) => remark ?? []))];
}

/** The omissions that keep a run, and any campaign around that run, from passing. */
export function requiredIn({ notCompared = [], notTried = [] }: Omissions = {}): Omission[] {
  return [...notCompared, ...notTried].filter(({ isRequired }) => isRequired);
}

/** A required omission as the reason for a verdict, with its remedy and without a full stop. */
export function reasonAgainstPass({ what, why, remark, detail, remedy }: Omission): string {
  const reason = remark ?? detail ?? `${what} was left out, since ${why}`;
  return remedy === undefined ? reason : `${reason.replace(/\.$/, "")}. ${remedy.replace(/\.$/, "")}`;
}

/**
 * Joins the parts of one scope, or the scopes of several runs. Counts add up, each omission is listed once, and nothing
 * that one scope has checked is listed as wholly left out.
 */
export function mergeScopes(scopes: readonly (Partial<Scope> | undefined)[]): Scope {
  const checked = new Map<string, Checked>();
  for (const each of scopes.flatMap((scope) => scope?.checked ?? [])) {
    const key = `${each.kind} ${each.what}`;
    if (each.count > 0) checked.set(key, sumOf(checked.get(key), each));
  }
  const parts = [...checked.values()].flatMap(({ kind, parts = [] }) =>
    parts.map((part) => `${kind} ${part}`),
  );
  const listed = new Set([...checked.keys(), ...parts]);
  const omissionsOf = (scope: Partial<Scope> | undefined, part: keyof Omissions): Omission[] =>
    (scope?.[part] ?? []).map((each) =>
      each.kind === undefined && isPartOf(checked.values(), each) && !isPartOf(scope?.checked ?? [], each)
        ? { ...each, what: `${each.what} in some runs` }
        : each,
    );
  // An omission in a part of one run, which has checked nothing by itself, is not settled by the faults of that same run.
  const isTestedElsewhere = (omission: Omission, own: Partial<Scope> | undefined): boolean =>
    omission.ofFault !== undefined &&
    (own?.checked ?? []).length > 0 &&
    scopes.some((scope) => hasTested(scope, omission));
  const remaining = (part: keyof Omissions): Omission[] => {
    const kept = new Map<string, Omission>();
    const untested = scopes.flatMap((scope) =>
      omissionsOf(scope, part).filter((each) => !isTestedElsewhere(each, scope)),
    );
    for (const each of untested) {
      const key = each.kind === undefined ? `${part} ${each.why}\n${each.what}` : `${each.kind} ${each.what}`;
      const known = kept.get(key);
      if (!listed.has(key) && (known === undefined || tellsMore(each, known))) kept.set(key, each);
    }
    for (const key of kept.keys()) listed.add(key);
    return [...kept.values()];
  };
  // What ran in one run was tried, whatever the others say.
  const notCompared = remaining("notCompared");
  return { checked: [...checked.values()], notCompared, notTried: remaining("notTried") };
}

function hasTested(
  { checked = [], notTried = [] }: Partial<Scope> = {},
  { what, ofFault }: Omission,
): boolean {
  return (
    checked.some((each) => each.kind === "fault" && each.what === ofFault) &&
    notTried.every((each) => each.what !== what)
  );
}

function isPartOf(checked: Iterable<Checked>, { what }: Omission): boolean {
  for (const { parts } of checked) if (parts?.includes(what)) return true;
  return false;
}

function sumOf(known: Checked | undefined, more: Checked): Checked {
  const union = (a: readonly string[], b: readonly string[] = []): string[] => [...new Set([...a, ...b])];
  return {
    ...more,
    count: more.count + (known?.count ?? 0),
    ...(known?.guarantees && { guarantees: union(known.guarantees, more.guarantees) }),
    ...(known?.parts && { parts: union(known.parts, more.parts) }),
  };
}

function tellsMore(
  { detail = "", isRequired = false, isRoutine = false }: Omission,
  other: Omission,
): boolean {
  const { detail: known = "", isRequired: wasRequired = false, isRoutine: wasRoutine = false } = other;
  if (isRequired !== wasRequired) return isRequired;
  if (isRoutine !== wasRoutine) return wasRoutine;
  return detail !== known && mostTelling([known, detail]) !== known;
}
