/**
 * What identifies a bug: its signature, and what a run needs in order to show it. A pattern explains a violation if the
 * run had all of that. Whatever no pattern explains counts as another bug.
 */
import { z } from "zod";
import { withoutData } from "../../checkers/details.ts";
import { FINAL } from "../../checkers/properties/settling.ts";
import { ASSERTIONS } from "../../core/result/assertions/verdict.ts";
import { CRASH } from "../../core/result.ts";
import { hashLabel } from "../../core/runtime/random.ts";
import { playOf } from "../../core/script/play.ts";
import { listed } from "../../reports/html/format.ts";
import { crashMessage, isInstance, logMessage, quoteIn } from "./last-words.ts";
import type { Sighting } from "./sightings.ts";
import { faultsIn, sorted } from "./traits.ts";
import { isInvariant, kindOf, namesSite, stalledIn, type Violation } from "./violation.ts";

export const FindingId = z.string().regex(/^F-[0-9a-f]{6}$/, "is not the id of a finding, such as F-3fa9c1");

const names = z.array(z.string()).readonly().default([]);

export const Pattern = z.strictObject({
  signature: z.string(),
  detail: z.string().optional(),
  /** Stands in for a message that the detail lacks: what the headline quotes of the check, the crash or the log. */
  quote: z.string().optional(),
  /** The error that an outage was seen with. It is no need, since one bug may cause several errors. */
  error: z.string().optional(),
  faults: names,
  services: names,
  functions: names,
  /** The settings, each as "path=value". */
  settings: names,
  /** The kinds of request that the bug was seen with. They are not needs, but a further kind makes a new pattern. */
  requests: names,
  /** Likewise, what did not recover: "nodes" or "operations". A pattern without it explains both. */
  unserved: z.array(z.string()).readonly().optional(),
  /** Likewise, the operations that kept failing, unless all of them did. */
  stalled: z.array(z.string()).readonly().optional(),
  /** Set if the bug was also seen after graceful stops alone. Only then does its acceptance cover such a run. */
  graceful: z.boolean().optional(),
});
export type Pattern = z.infer<typeof Pattern>;

/** A user's file must have no misspelled field, but a pattern in the store may have unknown fields. */
export const StoredPattern: z.ZodType<Pattern> = z.object(Pattern.shape);

/** The pattern without its empty lists, for a file that people read. */
export function briefly(pattern: Pattern): Partial<Pattern> {
  return Object.fromEntries(
    Object.entries(pattern).filter(([, value = ""]) => value === true || Object(value).length > 0),
  );
}

const NEEDS = ["faults", "services", "functions", "settings"] as const;
/** Faults that only change timing: slow messages alone can have the same effects inside a cluster. */
const TIMING: readonly string[] = ["network", "pause"];

export function explains(pattern: Pattern, { violation, traits, settings, plans }: Sighting): boolean {
  // The probes at the end of a random run call each operation that has a weight, and the history lacks those calls.
  const probed = pattern.functions.filter(
    (f) => Number(plans[0].workloadOptions?.[f]) > 0 && playOf(plans[0]).kind === "load",
  );
  const has = { ...traits, faults: faultsIn(traits), functions: [...traits.functions, ...probed], settings };
  return (
    isOfKind(pattern, violation) &&
    NEEDS.every((kind) => isSubset(pattern[kind], has[kind])) &&
    (pattern.requests.length === 0 || isSubset(violation.requests ?? [], pattern.requests)) &&
    (violation.unserved === undefined || (pattern.unserved?.includes(violation.unserved) ?? true)) &&
    (violation.unserved !== "operations" ||
      pattern.stalled === undefined ||
      (violation.stalled !== undefined && isSubset(violation.stalled, pattern.stalled)))
  );
}

/** What a pattern says of the violation itself. */
export type Kind = Pick<Pattern, "signature" | "detail" | "quote">;

export function isOfKind(pattern: Kind, violation: Violation): boolean {
  const { signature, detail, quote } = pattern;
  if (signature === violation.signature && isOfSite(pattern)) return saysAlike(pattern, violation);
  if (violation.formerKinds?.includes(kindOf({ signature, detail }))) return true;
  if (signature !== violation.signature) return false;
  // Without a detail, nothing tells the violation from the pattern.
  if (violation.detail === undefined) return true;
  if (detail !== undefined) return detail === violation.detail;
  if (quote === undefined) return true;
  const quoted = withoutData(/^does not hold(?: for [^\s,]+)?: (.*)/.exec(quote)?.[1] ?? "");
  const message = violation.detail.split(": ").slice(1).join(": ");
  return message.includes("#")
    ? message.split("#").every((part) => quoted.includes(part))
    : message === quoted;
}

function isOfSite({ signature }: Kind): boolean {
  return namesSite({ checker: signature.split(": ")[0] as string });
}

/** Compares crashes or log entries of one signature. A pattern may have its message only as a `quote`. */
function saysAlike({ detail, quote }: Kind, violation: Violation): boolean {
  if (detail?.includes(": ")) return detail === violation.detail;
  const [, service, message] = /^(.*?)(?:: (.*))?$/s.exec(violation.detail ?? "") ?? [];
  if (detail !== undefined && service && detail !== service) return false;
  if (quote === undefined) return message === undefined;
  const messageIn = violation.failure.checker === CRASH ? crashMessage : logMessage;
  return isInstance(messageIn(quote), message ?? messageIn(quoteIn(violation.summary)), quote.endsWith("…"));
}

/**
 * A pattern of an earlier release may fit several of today's kinds. It stands for the one that its own plan still shows;
 * failing that, for the one that its headline quotes, or the first that exploring finds, as it did then.
 */
export function narrowed(
  pattern: Pattern,
  headline: string,
  failing: Sighting | undefined,
  cases: readonly Sighting[],
): Pattern {
  const fitting = [failing ?? [], cases]
    .flat()
    .filter(
      ({ violation }) => violation.formerKinds?.includes(kindOf(pattern)) && isOfKind(pattern, violation),
    );
  const isQuoted = ({ violation: { detail = "" } }: Sighting): boolean =>
    (detail.slice(pattern.detail?.length).match(/\p{L}+/gu) ?? []).every((word) => headline.includes(word));
  const meant =
    fitting.find((each) => each === failing) ??
    fitting.find(isQuoted) ??
    fitting.find(({ plans }) => plans[0].exploredCase !== undefined);
  if (meant === undefined) return pattern;
  const { signature, detail } = meant.violation;
  // The finding may turn out to need only one of the operations of its case.
  const functions = signature === pattern.signature ? pattern.functions : [];
  return { ...pattern, signature, detail, functions };
}

/**
 * The narrowest pattern that explains all of the evidence, which is of one kind. Only a project's own functions
 * count: each of them runs other code, while those of a built-in workload are interchangeable.
 */
export function patternOf(all: readonly [Sighting, ...Sighting[]], hasOwnFunctions: boolean): Pattern {
  const common = (of: (evidence: Sighting) => readonly string[]): string[] =>
    of(all[0]).filter((name) => all.every((each) => of(each).includes(name)));
  const { signature, detail, error, failure } = all[0].violation;
  const isGeneral = !namesSite(failure) && !isInvariant(failure);
  const faults = namesSite(failure) ? [] : common(({ traits }) => traits.faults);
  const services = common(({ traits }) => traits.services);
  const unserved = sorted(all.flatMap(({ violation }) => violation.unserved ?? []));
  const stalled = stalledIn(all.map(({ violation }) => violation));
  return {
    signature,
    ...(detail !== undefined && { detail }),
    ...(error !== undefined && { error }),
    faults: faults.filter((fault) => isGeneral || !TIMING.includes(fault)),
    // A fault that hit several services does not say which one matters.
    services: isGeneral && services.length === 1 ? services : [],
    functions: isGeneral && hasOwnFunctions ? common(({ traits }) => traits.functions) : [],
    settings: common(({ settings }) => settings),
    requests: sorted(all.flatMap(({ violation }) => violation.requests ?? [])),
    ...(unserved.length > 0 && { unserved }),
    ...(stalled && { stalled }),
  };
}

/** Such a name is no symptom of another: that of a crash, an assertion, a user's check, or one kind of request. */
export function isExact({ violation: { failure, requests, detail } }: Sighting): boolean {
  return namesSite(failure) || failure.checker === ASSERTIONS || (requests ?? detail) !== undefined;
}

/** Whether violations of two kinds are two bugs even in a minimal run. */
export function areApart(a: Sighting, b: Sighting): boolean {
  return [a, b].some(({ violation }) => namesSite(violation.failure)) || (isExact(a) && isExact(b));
}

/**
 * Whether a run that was not shrunk shows another bug than the pattern. With other faults, it is the same bug only if
 * the two share their message or, if they have none, a fault. So one bug has at most as many findings as it has errors,
 * or as there are kinds of fault. A rule of the protocol identifies its bug by itself.
 */
export function seemsApart(pattern: Pattern, { violation, traits }: Sighting): boolean {
  const faults = faultsIn(traits);
  if (isSubset(pattern.faults, faults) || isSubset(traits.faults, pattern.faults)) return false;
  if ((violation.detail ?? violation.error) === undefined && !isInvariant(violation.failure))
    if (pattern.faults.every((fault) => !faults.includes(fault))) return true;
  if (pattern.signature !== violation.signature || violation.formerKinds?.includes(kindOf(pattern)))
    return false;
  const errors = new Set([pattern.error ?? [], violation.error ?? []].flat());
  return pattern.detail !== violation.detail || errors.size > 1;
}

export function needsAlike(a: Pattern, b: Pattern): boolean {
  const isOpen = a.services.length === 0 || b.services.length === 0;
  return NEEDS.every((kind) => (kind === "services" && isOpen) || isEqual(a[kind], b[kind]));
}

/** Whether a run was seen to fail without a fault of this effect. The patterns of crashes and invariants omit faults. */
export function lacksFault(pattern: Pattern, effect: string): boolean {
  const checker = pattern.signature.split(": ")[0] as string;
  const isOmitted = isOfSite(pattern) || (isInvariant({ checker, anomaly: "" }) && TIMING.includes(effect));
  return !isOmitted && !pattern.faults.includes(effect);
}

/** Whether shrinking the run of `loose` could have left what `minimal` needs. */
export function couldShrinkTo(loose: Pattern, minimal: Pattern): boolean {
  const isOpen = loose.services.length === 0;
  return NEEDS.every((kind) => (kind === "services" && isOpen) || isSubset(minimal[kind], loose[kind]));
}

/** An id that is the same for the same parts in any store, unless it is already `taken`. */
export function idOf(parts: readonly unknown[], taken: ReadonlySet<string>): string {
  for (let attempt = 0; ; attempt++) {
    const id = `F-${(hashLabel(attempt, JSON.stringify(parts)) >>> 8).toString(16).padStart(6, "0")}`;
    if (!taken.has(id)) return id;
  }
}

/** "a restart of worker, and calls of balance and deposit". Of several patterns, what they all need. */
export function needsInWords(patterns: readonly Pattern[], needless: readonly string[] = []): string {
  const [faults, services, functions, settings] = NEEDS.map((kind) =>
    (patterns[0]?.[kind] ?? []).filter((name) => patterns.every((pattern) => pattern[kind].includes(name))),
  ) as [string[], string[], string[], string[]];
  const needed = faults.filter(
    (fault) => !needless.includes(fault) && (fault !== "kill" || !faults.includes("power")),
  );
  const plain = needed.filter((fault) => !FAULT_WORDS.has(fault));
  const named = needed
    .filter((fault) => plain.length < 2 || !plain.includes(fault))
    .map((fault) => faultInWords(fault, services))
    .concat(plain.length < 2 ? [] : `the faults ${listed(plain)}`);
  const calls = functions.filter((f) => f !== FINAL);
  return [
    listed(named),
    calls.length === 0 ? "" : `calls of ${listed(calls)}`,
    listed(settings.filter((each) => !needless.includes(each))),
  ]
    .filter((part) => part !== "")
    .join(", and ");
}

/** Of a fault or an effect. It hit the first of the `services`. */
export function faultInWords(fault: string, services: readonly string[] = []): string {
  const isAimed = services.length > 0 && ["kill", "power", "pause"].includes(fault);
  return `${FAULT_WORDS.get(fault) ?? `the fault ${fault}`}${isAimed ? ` of ${services[0]}` : ""}`;
}

const FAULT_WORDS: ReadonlyMap<string, string> = new Map([
  // Also the effect of a graceful stop.
  ["kill", "a restart"],
  ["power", "a power loss"],
  ["pause", "a pause"],
  ["partition", "a partition"],
  ["network", "a network fault"],
  ["disk", "a disk fault"],
  ["disk-refusal", "a failed write or sync"],
  ["disk-damage", "damaged data on a disk"],
  ["synced-data-loss", "a loss of synced data"],
  ["clock", "clock skew"],
]);

export function isSubset<T>(part: readonly T[], whole: readonly T[]): boolean {
  const all = new Set(whole);
  return part.every((item) => all.has(item));
}

export function isEqual<T>(a: readonly T[], b: readonly T[]): boolean {
  return isSubset(a, b) && isSubset(b, a);
}
