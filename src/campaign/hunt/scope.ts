/** The scope of a hunt: that of its trials, and what it never drew or reached. */
import { mergeScopes, type Omission, type Scope } from "../../../core/scope.ts";
import { cutShort, omitted, undecided, unmet, within } from "../scope.ts";
import type { Hunter } from "./hunter.ts";
import { UNDECLARED } from "./space.ts";
import { withoutScripts } from "./strategies/exploring.ts";
import type { HuntCoverage } from "./summary.ts";
import { unreachedWords } from "./unreached.ts";

const UNDRAWN = { why: "drawn for no checked trial", remedy: "raise --budget" };

export function scopeOfHunt(
  { ledger, space }: Hunter,
  coverage: HuntCoverage,
  isInterrupted: boolean,
): Scope {
  const { workloads, faults, points, leftOut, unreachedLines } = coverage;
  const ofTrials = [...ledger.workloads].map(([name, { scope }]) =>
    space.workloads.length > 1 ? within(name, scope, ["checker", "operation"]) : scope,
  );
  const undeclared = leftOut.filter(({ reason }) => reason === UNDECLARED).map(({ name }) => name);
  const wider = [...faults.covered, ...faults.missed, undeclared[0]].join(",");
  const wasDrawn = (fault: string): boolean =>
    [...ledger.workloads.values()].some((tally) => tally.faults.has(fault));
  const unrun = workloads.missed.filter((name) =>
    coverage.undecided.every(({ workload }) => workload !== name),
  );
  const lastUndecided = [...ledger.workloads.values()].findLast(({ undecided }) => undecided)?.undecided;
  return mergeScopes([
    {
      notCompared: coverage.undecided.map(({ workload, reason }) => ({
        what: `workload ${workload}`,
        why: "always unknown",
        detail: reason,
      })),
      notTried: [
        ...cutShort(isInterrupted ? ["further trials"] : [], "interruption"),
        ...omitted(
          unrun.map((name) => `workload ${name}`),
          "never run",
          "raise --budget",
        ),
        ...faults.missed.map(
          (what): Omission => ({
            kind: "fault",
            what,
            ...(wasDrawn(what) ? { why: "never took effect" } : UNDRAWN),
          }),
        ),
      ],
    },
    ...ofTrials.map(withoutAdviceToHunt),
    ledger.exploredScope,
    {
      notCompared: undecided("trial", ledger.trials.unknown, ledger.trials.broken, lastUndecided),
      notTried: [
        ...unmet([ledger]),
        ...omitted(
          undeclared,
          "faults that the system does not declare",
          `swarm.faults, or --faults ${wider}`,
        ),
        // The cases of a service do not report their coverage.
        ...omitted(
          unreachedWords(unreachedLines),
          `code that no ${space.system.services && ledger.explored ? "random " : ""}trial reached`,
        ),
        ...(ledger.explored?.events.drawn ? [] : withoutScripts(space)),
        ...omitted(points.missed, "coverage points never reached"),
        ...leftOut.flatMap(({ kind, name, reason }) =>
          reason === UNDECLARED ? [] : { what: kind === "fault" ? name : `workload ${name}`, why: reason },
        ),
      ],
    },
  ]);
}

/** A single run recommends a hunt for what it cannot compare. */
function withoutAdviceToHunt(scope: Partial<Scope>): Partial<Scope> {
  const notCompared = (scope.notCompared ?? []).map((each) =>
    each.remedy ? { ...each, remedy: each.remedy.replace(", or use faultline hunt", "") } : each,
  );
  return { ...scope, notCompared };
}
