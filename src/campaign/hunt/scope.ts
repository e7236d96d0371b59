/** The scope of a hunt: that of its trials, and what it never drew or reached. */

import { withRoutineFailures } from "../../../core/runner/run-scope.ts";
import { mergeScopes, type Omission, routine, type Scope } from "../../../core/scope.ts";
import { sumOf } from "../../../core/statistics.ts";
import { type UnreachedLines, unreachedWords } from "../observation/unreached.ts";
import {
  cutShort,
  HUNT_ENDED,
  MORE_TIME,
  omitted,
  undecided,
  unmet,
  within,
  withMoreTrials,
} from "../scope.ts";
import { hasOwnSystem, isAskedFor, reasonInWords, UNDECLARED } from "../space/space.ts";
import { replacedByScripts } from "./evidence.ts";
import type { Hunter } from "./hunter.ts";
import type { Explored } from "./ledger.ts";
import { beyondReachOf } from "./reach.ts";
import { withoutOvertaking } from "./strategies/commits.ts";
import { withoutScripts } from "./strategies/exploring.ts";
import type { Ending, HuntCoverage } from "./summary.ts";

const UNDRAWN = { why: "no checked run injected these faults", remedy: MORE_TIME };

export function scopeOfHunt(hunter: Hunter, coverage: HuntCoverage, ending: Ending): Scope {
  const { ledger, space } = hunter;
  const ofTrials = [...ledger.workloads].map(([name, { scope }]) =>
    space.workloads.length > 1 ? within(`workload ${name}`, scope, ["checker", "operation"]) : scope,
  );
  const lastUndecided = [...ledger.workloads.values()].findLast(({ undecided }) => undecided)?.undecided;
  const scope = mergeScopes([
    {
      notCompared: coverage.undecided.map(({ workload, reason }) => ({
        what: `workload ${workload}`,
        why: "none of its runs reached a verdict",
        detail: reason,
      })),
      notTried: [
        ...cutShort(ending === "interrupted" ? ["further runs"] : [], "interruption"),
        ...(typeof ending === "number" ? replacedByScripts(ledger) : []),
        ...undrawnBy(hunter, coverage),
      ],
    },
    ...ofTrials,
    ledger.explored?.scope,
    {
      notCompared: undecided("run", ledger.trials.unknown, ledger.trials.broken, lastUndecided),
      notTried: [
        ...unmet([ledger]),
        ...unreachedBy(hunter, coverage),
        ...unreachedCode(coverage.unreachedLines, !!(space.system.services && ledger.explored)),
      ],
    },
  ]);
  return withRoutineFailures(ending === undefined ? withMoreTrials(scope) : scope);
}

/** The workloads and faults that the hunt may draw, but has not tested. */
export function undrawnBy(hunter: Hunter, coverage: HuntCoverage): Omission[] {
  const { ledger } = hunter;
  const wasDrawn = (fault: string): boolean =>
    [...ledger.workloads.values()].some((tally) => tally.faults.has(fault));
  const unrun = (isCut: boolean): string[] =>
    coverage.workloads.missed
      .filter((name) => coverage.undecided.every(({ workload }) => workload !== name))
      .flatMap((name) => (ledger.cutWorkloads.has(name) === isCut ? `workload ${name}` : []));
  return [
    ...omitted(unrun(true), "the budget ended during the first run", MORE_TIME),
    ...omitted(unrun(false), "the hunt ended before their first run", MORE_TIME),
    ...coverage.faults.missed.map(
      (what): Omission => ({
        kind: "fault",
        what,
        ...(wasDrawn(what) ? { why: "never took effect" } : UNDRAWN),
      }),
    ),
    ...withoutOvertaking(hunter, coverage.faults.covered),
  ];
}

/** The cases of a service do not report their coverage. */
export function unreachedCode(lines: readonly UnreachedLines[], hasCasesOfService: boolean): Omission[] {
  const why = `no ${hasCasesOfService ? "random " : ""}run reached this code`;
  return routine(omitted(unreachedWords(lines), why));
}

/**
 * Joins the scopes of a hunt's shards or sittings, without what one part has left out and another has reached. The parts
 * order their cases differently, so only a single part knows how many cases it has left.
 */
export function scopeOfParts(parts: readonly Pick<Explored, "scope" | "reached">[]): Scope {
  const casesIn = ({ checked }: Scope): number =>
    sumOf(checked.map(({ kind, count }) => (kind === "case" ? count : 0)));
  const scopes = parts.map(({ scope }) => scope);
  const [furthest, next] = scopes.toSorted((a, b) => casesIn(b) - casesIn(a));
  const reached = new Set(parts.flatMap(({ reached = [] }) => reached));
  const where = next && casesIn(next) > 0 ? " in the part of the hunt that got furthest" : "";
  const left = (each: Omission, scope: Scope): Omission[] => {
    if (each.why !== HUNT_ENDED) return reached.has(each.what) ? [] : [each];
    return scope === furthest ? [{ ...each, what: each.what + where }] : [];
  };
  return mergeScopes(
    scopes.map((scope) => ({ ...scope, notTried: scope.notTried.flatMap((each) => left(each, scope)) })),
  );
}

export function hasDrawnScripts({ checked }: Scope): boolean {
  return checked.some(({ kind, what }) => kind === "case" && what === "drawn");
}

/** What the hunt may not draw, and the coverage points and the scripts that it has not reached. */
export function unreachedBy(hunter: Hunter, coverage: HuntCoverage): Omission[] {
  const { ledger, space } = hunter;
  const { faults, points, leftOut } = coverage;
  const undeclared = leftOut.filter(({ reason }) => reason === UNDECLARED).map(({ name }) => name);
  const wider = [...faults.covered, ...faults.missed, undeclared[0]].join(",");
  const unreached = omitted(points.missed, "no run reached these coverage points in the system's code");
  return [
    ...omitted(
      undeclared,
      "the system does not declare that it survives these faults",
      `List them in the system's \`swarm.faults\`, or add \`--faults ${wider}\`.`,
    ).flatMap((each) => (isAskedFor(space, "fault", each.what) ? each : routine([each]))),
    ...routine(ledger.explored?.coverage.events.drawn ? [] : withoutScripts(space)),
    ...beyondReachOf(hunter),
    ...(hasOwnSystem(space) ? unreached : routine(unreached)),
    ...leftOut.flatMap(({ kind, name, reason }) => {
      if (reason === UNDECLARED) return [];
      const left = omitted([kind === "fault" ? name : `workload ${name}`], reasonInWords(reason));
      return isAskedFor(space, kind, name) ? left : routine(left);
    }),
  ];
}
