/** The scope of a hunt: that of its trials, and what it never drew or reached. */

import { withRoutineFailures } from "../../../core/runner/run-scope.ts";
import { mergeScopes, type Omission, routine, type Scope } from "../../../core/scope.ts";
import { unreachedWords } from "../observation/unreached.ts";
import { cutShort, MORE_TIME, omitted, undecided, unmet, within, withMoreTrials } from "../scope.ts";
import { hasOwnSystem, isAskedFor, reasonInWords, UNDECLARED } from "../space/space.ts";
import type { Hunter } from "./hunter.ts";
import { withoutScripts } from "./strategies/exploring.ts";
import type { Ending, HuntCoverage } from "./summary.ts";

const UNDRAWN = { why: "no checked run injected these faults", remedy: MORE_TIME };
/** A hunt in shards draws no scripts, however long it runs. */
const forScripts = (ending: Ending): string =>
  `Use a larger \`${ending === undefined ? "--trials" : "--budget"}\` without \`--shard\`, or run \`npx faultline explore\`.`;

export function scopeOfHunt({ ledger, space }: Hunter, coverage: HuntCoverage, ending: Ending): Scope {
  const { workloads, faults, points, leftOut, unreachedLines } = coverage;
  const ofTrials = [...ledger.workloads].map(([name, { scope }]) =>
    space.workloads.length > 1 ? within(`workload ${name}`, scope, ["checker", "operation"]) : scope,
  );
  const undeclared = leftOut.filter(({ reason }) => reason === UNDECLARED).map(({ name }) => name);
  const wider = [...faults.covered, ...faults.missed, undeclared[0]].join(",");
  const wasDrawn = (fault: string): boolean =>
    [...ledger.workloads.values()].some((tally) => tally.faults.has(fault));
  const unrun = workloads.missed.filter((name) =>
    coverage.undecided.every(({ workload }) => workload !== name),
  );
  const lastUndecided = [...ledger.workloads.values()].findLast(({ undecided }) => undecided)?.undecided;
  const unreached = omitted(points.missed, "no run reached these coverage points in the system's code");
  const scope = mergeScopes([
    {
      notCompared: coverage.undecided.map(({ workload, reason }) => ({
        what: `workload ${workload}`,
        why: "none of its runs reached a verdict",
        detail: reason,
      })),
      notTried: [
        ...cutShort(ending === "interrupted" ? ["further runs"] : [], "interruption"),
        ...omitted(
          unrun.filter((name) => ledger.cutWorkloads.has(name)).map((name) => `workload ${name}`),
          "the budget ended during the first run",
          MORE_TIME,
        ),
        ...omitted(
          unrun.filter((name) => !ledger.cutWorkloads.has(name)).map((name) => `workload ${name}`),
          "the hunt ended before their first run",
          MORE_TIME,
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
      notCompared: undecided("run", ledger.trials.unknown, ledger.trials.broken, lastUndecided),
      notTried: [
        ...unmet([ledger]),
        ...omitted(
          undeclared,
          "the system does not declare that it survives these faults",
          `List them in the system's \`swarm.faults\`, or add \`--faults ${wider}\`.`,
        ).flatMap((each) => (isAskedFor(space, "fault", each.what) ? each : routine([each]))),
        ...routine([
          // The cases of a service do not report their coverage.
          ...omitted(
            unreachedWords(unreachedLines),
            `no ${space.system.services && ledger.explored ? "random " : ""}run reached this code`,
          ),
          ...(ledger.explored?.events.drawn ? [] : withoutScripts(space, forScripts(ending))),
        ]),
        ...(hasOwnSystem(space) ? unreached : routine(unreached)),
        ...leftOut.flatMap(({ kind, name, reason }) => {
          if (reason === UNDECLARED) return [];
          const left = omitted([kind === "fault" ? name : `workload ${name}`], reasonInWords(reason));
          return isAskedFor(space, kind, name) ? left : routine(left);
        }),
      ],
    },
  ]);
  return withRoutineFailures(ending === undefined ? withMoreTrials(scope) : scope);
}

/** A single run recommends a hunt for what it cannot compare. */
function withoutAdviceToHunt(scope: Partial<Scope>): Partial<Scope> {
  const notCompared = (scope.notCompared ?? []).map((each) =>
    each.remedy
      ? { ...each, remedy: each.remedy.replace(/, or (use faultline hunt|run `npx faultline hunt`)/, "") }
      : each,
  );
  return { ...scope, notCompared };
}
