/** Describes the cause of a failure as experiments have shown it, in sentences that say how many runs they rest on. */

import type { Cause, FaultEvidence, Moment, Suspects } from "../../core/result/cause.ts";
import type { CrossCheck } from "../../core/result/cross-check.ts";
import { areApart, noReturn, rate, rise } from "../../core/result/futures.ts";
import { at, counted, listed } from "../html/format.ts";

/** The sentences for a terminal. Unless it `isVerbose`, they only say what the failure needs. */
export function describeCause(cause: Cause, isVerbose = false): string[] {
  if (!isVerbose) return describeFaults(cause);
  const { futures, suspects } = cause;
  return [
    ...describeFaults(cause),
    // One future of each moment shows nothing.
    ...(futures?.moments.some((moment) => moment.futures > 1) ? [describeRise(futures.moments)] : []),
    ...(suspects?.blocks.map(
      (block) => `Suspect: ${block.file}:${block.line}:${block.column + 1} ${describeRuns(suspects, block)}.`,
    ) ?? []),
  ];
}

export function describeFaults({ faults, settings = [], removed, repeated, ending }: Cause): string[] {
  const run = repeated === undefined ? "the shrunk run fails" : "a run failed";
  const without = removed.length === 0 ? "any" : listed(removed);
  const suspects = [...faults, ...settings.map(({ setting, ...runs }) => ({ fault: setting, ...runs }))];
  const untried = suspects.filter((each) => each.without.runs === 0).map(({ fault }) => fault);
  return [
    ...(repeated?.runs
      ? [`The shrunk plan fails in ${repeated.failed} of ${counted(repeated.runs, "new run")}.`]
      : []),
    ...suspects.filter((each) => each.without.runs > 0).map(describeFault),
    ...(untried.length > 0
      ? [`May need ${listed(untried)}: shrinking ended before it could check that.`]
      : []),
    ...(ending
      ? [`May need the ${ending} that Faultline adds at the end of a run: the failure came after it.`]
      : []),
    ...(faults.length === 0 && !ending ? [`Needs no fault: ${run} without ${without}.`] : []),
    ...(faults.length > 0 && removed.length > 0
      ? [`Does not need ${without}: ${run} without ${removed.length > 1 ? "them" : "it"}.`]
      : []),
  ];
}

/** Where a real failure was found, shrunk and confirmed, or how far that has come. */
export function describeCrossCheck({
  backend,
  simulated,
  confirmation,
  isConfirmed,
  isUnderLoad,
  obstacle,
}: CrossCheck): string {
  const found = `Found on ${backend}`;
  const ending = `${obstacle === undefined ? "" : ` (${obstacle})`}. The violation on ${backend} stands.`;
  if (simulated.runs === 0) return `${found}, and could not be tried in the simulator${ending}`;
  if (simulated.failed === 0)
    return `${found}, and not reproduced in ${counted(simulated.runs, "simulated run")}${ending}`;
  if (confirmation === undefined) return `${found} and in the simulator, but not shrunk${ending}`;
  const runs = `${confirmation.failed} of ${counted(confirmation.runs, "run")} failed in the same way`;
  return isConfirmed
    ? `${found}, shrunk in the simulator, and confirmed on ${backend}${isUnderLoad ? " with the same faults under load" : ""}: ${runs}.`
    : `${found} and shrunk in the simulator, but not confirmed on ${backend}${confirmation.runs > 0 ? `: ${runs}` : ""}${ending}`;
}

function describeFault({ fault, with: having, without, isNeeded }: FaultEvidence): string {
  const runs = `fails in ${having.failed} of ${counted(having.runs, "run")} with it, and in ${without.failed} of ${without.runs} without`;
  if (having.failed + without.failed === 0)
    return `May need ${fault}: ${counted(having.runs + without.runs, "run")} with other seeds passed, with it or without.`;
  if (without.failed > 0) return `Does not need ${fault}: ${runs}.`;
  return isNeeded ? `Needs ${fault}: ${runs}.` : `May need ${fault}: ${runs}, which may be coincidence.`;
}

/**
 * Says in a sentence or two whether some moment decided the failure, and from when on it was inevitable. Needs two
 * moments.
 */
export function describeRise(moments: readonly Moment[]): string {
  const { from, to } = rise(moments);
  const [first, last] = [moments[0], moments.at(-1)] as [Moment, Moment];
  const lost = noReturn(moments);
  if (!areApart(from, to))
    return lost === first
      ? `No moment stands out: ${share(first)} futures fail even if the run is reseeded at ${when(first)}.`
      : `No moment stands out: ${share(first)} futures fail from ${when(first)}, and ${share(last)} from ${when(last)}.`;
  if (rate(to) === 1 && moments.every((moment) => moment.at < to.at || rate(moment) === 1))
    return `Inevitable from ${when(to)}: ${share(to)} futures fail from there, and ${share(from)} from ${when(from)}.`;
  const sentence = `The likelihood rises most between ${when(from)} and ${when(to)}: from ${share(from)} futures to ${share(to)}.`;
  if (lost === undefined)
    return `${sentence} There is no point of no return: even at the end, most futures go well.`;
  return lost === first ? sentence : `${sentence} From ${when(lost)} on, most futures fail.`;
}

/** How often a suspect block ran. */
export function describeRuns({ failing, passing }: Suspects, block: Suspects["blocks"][number]): string {
  return `ran in ${failing} of ${counted(failing, "failing run")}, and in ${block.passing} of ${passing} passing`;
}

function when(moment: Pick<Moment, "at">): string {
  return at(moment.at * 1e9);
}

function share({ failed, futures }: Moment): string {
  return `${failed} of ${futures}`;
}
