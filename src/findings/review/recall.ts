/** Runs the scripts of the bugs that are known before a campaign's own failures are grouped. */
import type { PlanInput } from "../../../core/plan.ts";
import { isDeterministic } from "../../registry.ts";
import { whyUnchecked } from "../changed-checks.ts";
import type { Bug, Retest } from "../finding.ts";
import { isEqual, isOfKind, isSubset, narrowed } from "../pattern.ts";
import { presenceAfter } from "../presence.ts";
import type { Rechecked } from "../recheck.ts";
import { type FindingRecord, reproducersIn } from "../records.ts";
import type { ReviewSession } from "../session.ts";
import type { KnownBug } from "../set/bug-set.ts";
import { hashOf, settingsOf } from "../settings.ts";
import type { Sighting } from "../sightings.ts";
import type { Simulator } from "../simulator.ts";
import { runsAgain, type Scope } from "./scope.ts";

/** Only a night has to prove each pass again. Other campaigns give a script that has passed before so many runs. */
const GLANCE = { trials: 3 };

/** `cases` are what the campaign's own trials have shown. */
export async function recall(
  known: KnownBug,
  cases: readonly Sighting[],
  scope: Scope,
  simulator: Simulator,
  { project }: ReviewSession,
): Promise<Bug> {
  const { record, acceptance, source } = known;
  const retest = scope.retest?.(record);
  const seen = cases.find(({ violation, settings }) =>
    record.patterns.some((each) => isOfKind(each, violation) && isSubset(each.settings, settings)),
  );
  const how = retest ?? (seen && runsAgain(scope) ? seen : "its plan was not run");
  const unchecked = typeof retest === "object" ? whyUnchecked(record, retest.given, project) : undefined;
  const isCovered = seen === undefined && !unchecked && scope.covers?.(record) === true;
  const isSettled = isCovered || (record.gone !== undefined && scope.command !== "suite");
  const run = async (given: PlanInput): Promise<Rechecked> => {
    const terms = { given, source, ...(isSettled && GLANCE) };
    // A real run takes long, and a trial has shown what it would show.
    if (!isDeterministic(scope) && (seen || !scope.recheck)) return presenceAfter(reproducersIn(record), 0);
    return scope.recheck?.(known, terms, simulator) ?? simulator.recheck(known, terms);
  };
  const presence = typeof how === "string" ? undefined : await run(how.given);
  const failing = presence?.sighting;
  const [other] = failing ? [] : (presence?.otherSightings ?? []);
  // Where a failing script counts like a trial, another violation of its runs becomes a finding of its own.
  const isReported = typeof retest === "object" && retest.counts;
  const doubt =
    other && !isReported ? `its run now fails in another way: ${other.violation.summary}` : unchecked;
  const passes = !failing && (isSettled || (presence?.state === "gone" && doubt === undefined));
  const { headline = "" } = acceptance ?? record;
  const patterns = record.patterns.map((each) => narrowed(each, headline, failing, cases));
  return {
    known,
    patterns,
    cases: [],
    record: { ...record, patterns },
    acceptance,
    isRough: isDeterministic(scope) && (acceptance?.plan ?? record.plans[0])?.script === undefined,
    retest: typeof retest === "object" ? { closes: mayClose(record, retest, scope), ...retest } : retest,
    presence: (isSettled || doubt !== undefined) && !failing ? undefined : presence,
    strays: isReported && !failing ? presence?.otherSightings : undefined,
    ...(passes
      ? { passes }
      : failing
        ? { failing }
        : { why: typeof how === "string" ? how : (doubt ?? presence?.why) }),
  };
}

/** Whether these are the settings that the finding was seen with. */
export function hasSettingsOf(record: FindingRecord, given: PlanInput): boolean {
  return hasSettingsOfPattern(record, given) || record.given === hashOf(given);
}

function hasSettingsOfPattern({ backend, patterns }: FindingRecord, given: PlanInput): boolean {
  const own = settingsOf({ ...given, place: backend });
  return patterns.some(({ settings }) => isEqual(settings, own));
}

/** Whether the campaign has the settings that the finding was seen with, or is the one that saw it and was given others. */
function mayClose(record: FindingRecord, { given }: Retest, { command }: Scope): boolean {
  if (record.by === "suite") return hasSettingsOfPattern(record, given);
  return hasSettingsOf(record, given) || command === record.by;
}
