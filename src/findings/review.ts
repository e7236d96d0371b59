/** Groups the failures of a campaign into findings, together with the bugs that were known before, and keeps their records. */

import { groupBy } from "../../core/history/group.ts";
import type { Html } from "../../reports/html/html.ts";
import { isDeterministic } from "../registry.ts";
import { bestEffort } from "../run/best-effort.ts";
import { usualShrinkBudget } from "../run/shrunk-run.ts";
import type { Acceptance } from "./accepted.ts";
import { RealFindings } from "./backends/real-findings.ts";
import { figureOf } from "./figure.ts";
import { type Bug, type Finding, findingOf, type TrackedFinding } from "./finding.ts";
import { group, type Lab } from "./grouping.ts";
import { explains, idOf, type Pattern } from "./pattern.ts";
import { FindingRecords } from "./records.ts";
import { keptOf } from "./review/kept.ts";
import { nextRecord } from "./review/next-record.ts";
import { recall } from "./review/recall.ts";
import { SameBug } from "./review/same-bug.ts";
import { runsAgain, type Scope } from "./review/scope.ts";
import { givenTo, trackedOf } from "./review/tracked.ts";
import { scriptFile } from "./script.ts";
import { isInterrupted, type ReviewSession } from "./session.ts";
import { keepRecord, readBugs } from "./set/bug-set.ts";
import { settingsOf } from "./settings.ts";
import { canGrow, excessOf, largest, type Severity } from "./severity.ts";
import { locationOf, type Sighting, trialsOf } from "./sightings.ts";
import { Simulator } from "./simulator.ts";
import { drawnSettings } from "./steps/drawn-settings.ts";
import { notesFor, withNotes } from "./steps/script-notes.ts";
import { sorted } from "./traits.ts";
import { isInvariant, kindOf, namesSite } from "./violation.ts";

export { hasAccepted, type Scope, scopeOf } from "./review/scope.ts";

export interface Review {
  /** The findings that trials showed: new ones first, accepted ones last. */
  readonly findings: readonly (Finding & TrackedFinding)[];
  /** The other findings that are worth a line: their scripts fail, decide nothing, or pass for the first time. */
  readonly earlier: readonly TrackedFinding[];
  /** The findings whose scripts have passed, without that being news. */
  readonly quiet: readonly TrackedFinding[];
  /** The pictures of the findings, by id. */
  readonly pictures: ReadonlyMap<string, Html>;
  /** By the number of a trial, the findings that it showed. */
  readonly shownBy: ReadonlyMap<number, readonly TrackedFinding[]>;
}

/** CPU-seconds that each run gets at least, if several share the usual budget for shrinking. */
const LEAST_SHRINKING = 10;

/** Whether a trial with these findings fails nothing. */
export function areAccepted(shown: readonly Pick<TrackedFinding, "accepted">[] = []): boolean {
  return shown.length > 0 && shown.every(({ accepted }) => accepted !== undefined);
}

export async function reviewFindings(
  sightings: readonly Sighting[],
  scope: Scope,
  session: ReviewSession,
): Promise<Review> {
  const budget = shrinkBudgetOf(sightings, session);
  const simulator = new Simulator(session, runsAgain(scope) ? budget : 0);
  const records = new FindingRecords(session.store);
  const real = new RealFindings(scope, session, records, budget);
  const sameBug = new SameBug(scope, session);
  const set = scope.set ?? readBugs(session.store, scope.accepted);
  const cases = sightings.map((each): Sighting => {
    const given = { ...scope.given, ...each.given };
    return { ...each, given, settings: settingsOf(given, each.plans[0]) };
  });
  const remembered: Bug[] = [];
  for (const known of set.bugs)
    if (known.record.system === scope.system && known.record.backend === scope.place)
      remembered.push(await recall(known, cases, scope, simulator, session));
  const lab: Lab = {
    hasOwnFunctions: (plan) => simulator.hasOwnFunctions(plan),
    shrink: (failing, isForeign) => simulator.shrink(failing, isForeign),
    without: (plan, f, given) => simulator.without(plan, f, given),
    withOnly: (failing, effects) => simulator.withOnly(failing, effects),
    remaining: async (bug, need) => (sameBug.isDue ? sameBug.remaining(bug, need) : []),
  };
  const taken = new Set(set.taken);
  const findings: Review["findings"][number][] = [];
  const [earlier, quiet]: [TrackedFinding[], TrackedFinding[]] = [[], []];
  const pictures = new Map<string, Html>();
  const shownBy = new Map<number, TrackedFinding[]>();
  const bugs = await group([...cases, ...straysOf(remembered, cases)], remembered, lab);
  for (const bug of bugs) {
    const { record: before, retest, known } = bug;
    const [example] = bug.cases;
    if (example === undefined && retest === undefined) continue;
    // An interrupted campaign says nothing about a finding that it has not seen.
    if (example === undefined && bug.failing === undefined && isInterrupted(session)) continue;
    const id = before?.id ?? idOf(identityOf(bug, scope), taken);
    taken.add(id);
    const observed = await severityOf(bug, scope, simulator);
    const beyond = (its: Acceptance | undefined) => its?.severity && excessOf(its.severity, observed);
    bug.excess = bug.acceptance && (beyond(bug.acceptance) ?? (await sameBug.doubtOf(bug)));
    bug.crossChecked = await real.crossCheck(bug);
    const sameAs = real.sameAs(bug, bug.crossChecked);
    const entry = bug.acceptance ?? real.acceptanceOf(sameAs);
    const excess = bug.excess ?? beyond(entry);
    const acceptance = excess ? undefined : entry;
    // The runs of other campaigns on real nodes take a user's time, and seldom lead to an acceptance.
    const measures = scope.command === "suite" || (scope.shrinks && isDeterministic(scope) && budget > 0);
    const isMeasured =
      measures && !isInterrupted(session) && example && !acceptance && (excess || !before?.severity?.needs);
    const isOthers = (evidence: Sighting): boolean =>
      bugs.some((other) => other !== bug && other.patterns.some((each) => explains(each, evidence)));
    const severity = { ...observed, ...(isMeasured && { needs: await sameBug.needsOf(bug, isOthers) }) };
    const { stored, shrunk, script, ...kept } = await keptOf(
      bug,
      scope,
      runsAgain(scope),
      simulator,
      session,
    );
    const shown = shrunk ?? stored;
    const figure =
      shown &&
      bestEffort(`the picture of ${id}`, () => figureOf(shown.directory, bug.patterns, session.project));
    if (figure !== undefined) pictures.set(id, figure.evidence);
    const headline = figure?.headline ?? example?.violation.summary ?? before?.headline ?? "";
    const record = {
      ...nextRecord(bug, { id, headline, ...kept }, severity, scope, session.project),
      sameAs,
    };
    const lines =
      script &&
      bestEffort(`the script of ${id}`, () => scriptFile(script, givenTo(bug, scope), session.project));
    const plain = trackedOf({ ...bug, acceptance }, record, scope, session);
    const said = (figure?.account?.explanation ?? Object.values(plain.conditions ?? {})).join(" ");
    const otherSettings =
      shown && bestEffort(`the settings of ${id}`, () => drawnSettings(shown, stored, said, session.project));
    const tracked = {
      ...plain,
      ...(figure?.isFaultless && { isFaultless: true }),
      ...(otherSettings && { otherSettings }),
      ...(excess && { excess }),
      ...(bug.crossChecked && { crossCheck: bug.crossChecked.crossCheck }),
      ...(bug.crossChecked?.simulated && { simulated: locationOf(bug.crossChecked.simulated) }),
      ...(sameAs && { sameAs }),
      ...(figure?.account ?? (lines ? {} : figure?.steps)),
      ...(figure?.notes.livelock && { livelock: figure.notes.livelock }),
      ...(figure?.caveat && { caveat: figure.caveat }),
      ...(lines && { script: withNotes(lines, notesFor(script, figure?.notes)) }),
      ...(shrunk && { shrunk }),
      ...(stored && { stored }),
    };
    const trials = trialsOf(bug.cases);
    // That a script passes is said once. The entry of an accepted bug is mentioned until it is removed.
    const isNews = record.gone === scope.started && record.campaigns > 0;
    const isStale = acceptance !== undefined && typeof retest === "object" && retest.closes;
    if (example !== undefined && trials.length > 0)
      findings.push({ ...findingOf(bug.cases), ...tracked, signature: example.violation.signature });
    else (tracked.state !== "gone" || isNews || isStale ? earlier : quiet).push(tracked);
    for (const trial of trials) shownBy.set(trial, [...(shownBy.get(trial) ?? []), tracked]);
    // A script that has failed may give way to its own smaller form.
    const replaced = bug.failing && !known?.saved ? undefined : known?.stored;
    // A shard may never be merged, so it keeps each failure that the known scripts would not show again.
    const isFind =
      scope.command === "suite" && example && !acceptance && (excess || !bug.failing || !known?.stored);
    if ((scope.isWhole || isFind) && (record.campaigns > 0 || record.isSaved))
      bestEffort(`the record of ${id}`, () => keepRecord(records, record, replaced));
  }
  const rank = ({ state, accepted }: TrackedFinding): number =>
    accepted !== undefined ? 2 : state === "new" ? 0 : 1;
  findings.sort((a, b) => rank(a) - rank(b) || a.firstTrial - b.firstTrial);
  return { findings, earlier, quiet, pictures, shownBy };
}

function shrinkBudgetOf(sightings: readonly Sighting[], session: ReviewSession): number {
  const plans = sightings.map(({ plans: [plan] }) => plan);
  const kinds = sorted(sightings.map(({ violation }) => kindOf(violation))).length;
  const share = (): number => Math.floor(usualShrinkBudget(plans, session.project) / (kinds || 1));
  return session.shrinkBudget ?? Math.max(LEAST_SHRINKING, share());
}

/** One of each kind of violation that only the runs of the known bugs' scripts have shown. */
function straysOf(bugs: readonly Bug[], cases: readonly Sighting[]): Sighting[] {
  const byKind = groupBy(
    bugs.flatMap(({ strays = [] }) => strays),
    ({ violation }) => kindOf(violation),
  );
  for (const { violation } of cases) byKind.delete(kindOf(violation));
  return [...byKind.values()].map(([first]) => first);
}

/** The rate of the bug's script is measured only if an acceptance depends on it. */
async function severityOf(bug: Bug, scope: Scope, simulator: Simulator): Promise<Severity> {
  const { cases, failing, acceptance, patterns } = bug;
  const accepted = acceptance?.severity?.script;
  const isMeasured = acceptance && failing && accepted && canGrow(accepted) && runsAgain(scope);
  const violations = [...cases, failing].flatMap((each) => each?.violation ?? []);
  return {
    ...largest(violations.map(({ size }) => size)),
    followed: sorted(violations.flatMap(({ consequences = [] }) => consequences)),
    test: scope.shareOf?.(trialsOf(cases)),
    script: isMeasured ? await simulator.rateOfAccepted(acceptance, patterns, failing.given) : undefined,
  };
}

/** The parts of a finding that another store would compute too: those that do not depend on which trials showed it. */
function identityOf({ patterns, cases, reduction }: Bug, { system, place }: Scope): unknown[] {
  const { signature, detail, faults, functions, settings } = patterns[0] as Pattern;
  const { failure } = (cases[0] as Sighting).violation;
  const isShown = reduction?.isMinimal === true && !isInvariant(failure) && !namesSite(failure);
  const message = detail?.includes(": ") ? [detail] : [];
  return [system, place, settings, isShown ? [failure.anomaly, faults, functions] : signature, ...message];
}
