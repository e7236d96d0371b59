/**
 * A power loss does all that a kill does, and a kill loses more than a graceful stop. Users expect and accept different
 * things of each, so a failure under one of them is not taken for a known bug of another without evidence.
 */
import type { Bug } from "./finding.ts";
import { explains, lacksFault, type Pattern } from "./pattern.ts";
import type { Sighting } from "./sightings.ts";
import { STOPS, traitOf } from "./traits.ts";

/** A pattern, or the traits of a run. */
type Faulted = Pick<Pattern, "faults">;

/** Faults, by their effect, without which a bug's runs pass. Where a bug needs `power`, a kill is not enough. */
export type Need = readonly string[];

export function cutsPower({ faults }: Faulted): boolean {
  return faults.includes("power");
}

function onlyKills(faulted: Faulted): boolean {
  return faulted.faults.includes("kill") && !cutsPower(faulted);
}

/** Whether a sighting that this pattern of the bug explains may yet be another bug. `all` are those of the campaign. */
export function isBeyond(
  bug: Bug,
  pattern: Pattern,
  { traits }: Sighting,
  all: readonly Sighting[],
): boolean {
  if (!onlyKills(pattern)) return false;
  const { acceptance, failing, cases } = bug;
  if (traits.isGraceful && acceptance && !pattern.graceful)
    // The accepted plan may itself have graceful stops.
    return ![acceptance.plan?.faults ?? STOPS].flat().some((fault) => STOPS.includes(fault));
  if (!cutsPower(traits) || failing !== undefined || cases.length > 0) return false;
  // The kill may have been fixed.
  return !all.some((each) => !cutsPower(each.traits) && explains(pattern, each));
}

/** Whether the bug may gain this pattern, without a claim or a script that belongs to other faults. */
export function mayJoin({ patterns, cases, record, reduction }: Bug, pattern: Pattern): boolean {
  if (onlyKills(pattern) && patterns.every(cutsPower)) return false;
  // The first case of a campaign brings its script.
  if (cutsPower(pattern) && cases.length === 0 && patterns.some(onlyKills)) return false;
  const { faults = [] } = reduction?.shrunk.result.cause ?? record?.experiments?.cause ?? {};
  const isOwn = patterns[0]?.signature === pattern.signature;
  return faults.every(({ fault, isNeeded }) => {
    const effect = traitOf(fault) ?? "";
    return !(isOwn && isNeeded && patterns[0]?.faults.includes(effect) && lacksFault(pattern, effect));
  });
}

/** The bug's patterns, of which those are marked that explain a run with graceful stops alone. */
export function withGraceful({ patterns, cases, acceptance }: Bug): Pattern[] {
  const graceful = acceptance ? [] : cases.filter(({ traits }) => traits.isGraceful);
  return patterns.map((its) =>
    onlyKills(its) && graceful.some((each) => explains(its, each)) ? { ...its, graceful: true } : its,
  );
}
