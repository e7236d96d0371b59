/** The patterns by which a bug is recognized. The tables are those of format 1, and must not follow today's faults. */
import type { Fields } from "./fields.ts";

/** Releases before 0.9 had the one trait "disk" for all of these. */
const DISK_FAULTS: { readonly [trait: string]: readonly string[] } = {
  "disk-damage": ["bit-flip"],
  "disk-refusal": ["disk-error", "disk-full", "sync-error"],
  "disk-slow": ["disk-slow"],
  "synced-data-loss": ["lying-sync", "truncate", "disk-loss"],
};

/** Those releases gave the trait "network" to these faults, and also to `duplicate`. */
const NETWORK_FAULTS = [
  ...["partition", "one-way", "flapping", "outrun", "region-partition", "delay", "loss", "reorder", "rate"],
  ...["corrupt", "hold", "reset", "lost-request", "lost-reply", "late-reply", "slowdown", "outage"],
  ...["watch-outage", "transfer-cut", "bandwidth"],
];

/** These faults have no trait of their own, and may have isolated a node. */
const MIXED_FAULTS = [
  ...["compact-kill", "restart", "rolling-restart", "region-outage", "long-pause", "depose", "leader-hunt"],
  ...["commit-hunt", "voter-restart", "truncation-hunt", "snapshot-hunt", "lease-hunt", "member-hunt"],
  ...["event-hunt", "ack-hunt", "call-hunt", "io-hunt", "upgrade", "at-call"],
];

/** `plan` and `headline` are those of the bug. */
export function patternsFrom1(
  patterns: readonly Fields[],
  plan: Fields | undefined,
  headline: string,
): Fields[] {
  return withFaultsOf(plan, patterns).map((each) => withQuote(each, headline));
}

/** The traits that "disk" stood for under these faults. It is all of them if none of the faults is one of a disk. */
export function diskTraitsOf(faults: readonly string[]): string[] {
  const all = Object.keys(DISK_FAULTS);
  const had = all.filter((trait) => DISK_FAULTS[trait]?.some((fault) => faults.includes(fault)));
  return had.length > 0 ? had : all;
}

/** A pattern with a trait that has since been divided stands for one pattern for each part that the plan has. */
function withFaultsOf(plan: Fields | undefined, patterns: readonly Fields[]): Fields[] {
  const scripted = [plan?.script].flat().flatMap((step) => step?.fault ?? []);
  const had = (scripted.length > 0 ? scripted : [plan?.faults ?? []].flat()).map(String);
  const hasAny = (faults: readonly string[]): boolean => faults.some((fault) => had.includes(fault));
  const needs = ({ faults }: Fields, trait: string): boolean =>
    Array.isArray(faults) && faults.includes(trait);
  const split = (pattern: Fields, whole: string, parts: readonly string[]): Fields[] =>
    needs(pattern, whole)
      ? parts.map((part) => ({
          ...pattern,
          faults: [...new Set(pattern.faults.map((each: string) => (each === whole ? part : each)))].sort(),
        }))
      : [pattern];
  const meansDuplicate =
    had.includes("duplicate") &&
    !hasAny(NETWORK_FAULTS) &&
    !patterns.some((each) => needs(each, "duplicate"));
  const ofLinks = hasAny(MIXED_FAULTS) ? ["network", "duplicate"] : ["duplicate"];
  return patterns
    .flatMap((each) => split(each, "disk", diskTraitsOf(had)))
    .flatMap((each) => (meansDuplicate ? split(each, "network", ofLinks) : each));
}

/** The message of a user's check, a crash or a log entry was kept only in the headline of its finding. */
function withQuote(pattern: Fields, headline: string): Fields {
  const signature = String(pattern.signature);
  if (/^(crash|logs)(: |$)/.test(signature))
    return String(pattern.detail).includes(": ") ? pattern : { quote: lastWordsIn(headline), ...pattern };
  const [, check, quote] =
    /^(?:Invariant violated|Wrong final state): (?:the |")(.*?)"? (does not hold.*)/.exec(headline) ?? [];
  return pattern.detail === undefined && signature.startsWith(`${check}: `) ? { quote, ...pattern } : pattern;
}

function lastWordsIn(headline: string): string {
  const [, how, words] = /^[^"]*ended with ([^"]+): "(.*)"/s.exec(headline) ?? [];
  if (how !== undefined) return `ended by itself (${how}): ${words}`;
  const [, quoted, plain] = /(?:ended with|logged) "(.*)"|(?:crashed|logged): (.*)/s.exec(headline) ?? [];
  return quoted ?? plain ?? "…";
}
