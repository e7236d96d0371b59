/** The kinds of run that a hunt has not made although they suit its system, because a setting or its length rules them out. */

import { LONGER_CLOCKS } from "../../../core/cluster/waits.ts";
import { type Omission, routine } from "../../../core/scope.ts";
import { listed } from "../../../reports/html/format.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { otherPrograms } from "../../run/remarks.ts";
import { caseSourceOf } from "../explore/source.ts";
import { MORE_TIME, omitted } from "../scope.ts";
import type { Space } from "../space/space.ts";
import { isStore, settingsAgainstDenseRuns } from "./dense.ts";
import type { Hunter } from "./hunter.ts";
import { isRealStore, settingsAgainstScripts } from "./strategies/aiming.ts";
import { casesOfHunt, isNarrowed, settingsAgainstCases } from "./strategies/exploring.ts";
import { leadersIn } from "./strategies/failovers.ts";
import { TRIALS_BEFORE_LATER_CASES } from "./strategies/later-cases.ts";
import { settingsAgainstWaits } from "./strategies/outlasting.ts";

const CASES = "small, systematic test cases";
const DENSE_RUNS = "runs with frequent, overlapping outages";
/** Seconds. Ordinary runs outlast the clocks that need no longer wait than this. */
const ORDINARY_WAIT = 15;

export function beyondReachOf(hunter: Hunter): Omission[] {
  const { space } = hunter;
  const hasCases = isNarrowed(space) && caseSourceOf(space, 0, true) !== undefined;
  const ofService = space.deterministic && space.system.services !== undefined;
  return [
    ...(hasCases ? takenAway(CASES, settingsAgainstCases(space)) : []),
    ...(space.faults.length > 0 && isStore(space) ? ofStore(space) : []),
    ...(ofService ? [...laterCases(hunter), ...clocks(hunter), ...failovers(space)] : []),
  ];
}

function takenAway(what: string, settings: readonly string[]): Omission[] {
  if (settings.length === 0) return [];
  const names = listed(settings.map((name) => `\`${name}\``));
  return omitted([what], `ruled out by ${names}`, `Also run a hunt without ${names}.`);
}

function ofStore(space: Space): Omission[] {
  if (space.place === "attached")
    return routine(omitted([DENSE_RUNS], "an attached cluster gets time to recover between its faults"));
  const ofTiming = settingsAgainstDenseRuns(space);
  return [
    ...takenAway(DENSE_RUNS, ofTiming),
    ...(isRealStore(space) ? takenAway(CASES, [...ofTiming, ...settingsAgainstScripts(space)]) : []),
  ];
}

/** The opening trusts a workload's properties, and a hunt without faults has no opening. */
function laterCases({ space, ledger }: Hunter): Omission[] {
  if (ledger.total > TRIALS_BEFORE_LATER_CASES || isNarrowed(space)) return [];
  const done = casesOfHunt(space, 0)?.wholeWorkloads ?? [];
  const left = (caseSourceOf(space, 0)?.workloads ?? []).filter((name) => !done.includes(name));
  return routine(
    omitted(
      left.map((name) => `the comparison of workload ${name} with serial runs`),
      `a hunt makes that comparison only after ${TRIALS_BEFORE_LATER_CASES} random runs`,
      "Run `npx faultline explore` as well.",
    ),
  );
}

function clocks({ space, outlaster: { clocks, tried, hasLongerClocks } }: Hunter): Omission[] {
  const settings = settingsAgainstWaits(space, "clock");
  const longest = Math.max(...clocks.timers, ...clocks.leases, ...clocks.retries);
  const isOutlasted = longest <= ORDINARY_WAIT || tried.some(({ wait }) => wait >= longest);
  const what = `a wait of ${longest} s, which would outlast a timer, a lease or the retries of a service`;
  const unwaited =
    settings.length > 0
      ? takenAway(what, settings)
      : routine(omitted([what], "no run was that long", MORE_TIME));
  return [
    ...(isOutlasted ? [] : unwaited),
    ...(clocks.watches.size > 0 && space.faults.length > 0
      ? takenAway("faults that last until a watch is checked", settings)
      : []),
    ...(hasLongerClocks ? [LONGER_CLOCKS] : []),
    ...hiddenTimers(space),
  ];
}

/** The simulator sees the timers of a Linux program only as the timeouts of its system calls. */
function hiddenTimers({ system, fixed }: Space): Omission[] {
  const names = otherPrograms(system, parsePlan(fixed)).map(
    ({ name }) => `long timers of ${name} that run beside a shorter timer`,
  );
  return routine(omitted(names, "the event loops of Go and Python show the simulator only their next timer"));
}

function failovers(space: Space): Omission[] {
  const { system, fixed, faults } = space;
  if (faults.length === 0) return [];
  const settings = [
    ...settingsAgainstWaits(space, "failover"),
    ...(fixed.target === undefined ? [] : ["target"]),
  ];
  const hasZones =
    faults.some(({ name }) => name === "partition") &&
    Object.entries(system.services ?? {}).some(
      ([name, { quorum }]) =>
        quorum === "majority" &&
        Math.max(...(space.replicas?.[name] ?? [fixed.services?.[name]?.replicas ?? 1])) > 1,
    );
  return [
    ...(leadersIn(space).length > 0
      ? takenAway("faults that last until another replica leads", settings)
      : []),
    ...(hasZones ? takenAway("cutting off the zone of each caller in turn", settings) : []),
  ];
}
