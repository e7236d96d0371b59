/** Writes the outputs of a finished suite: its summary, its page, and files for CI servers. */

import { mergeScopes } from "../../../core/scope.ts";
import { readAccepted } from "../../findings/accepted.ts";
import type { FindingRecord } from "../../findings/records.ts";
import { isInterrupted } from "../../findings/session.ts";
import { isUnsaved, readBugs } from "../../findings/set/bug-set.ts";
import { unreadHistory } from "../../findings/set/removed.ts";
import { saveCommand, whySaveAgain } from "../../findings/set/save.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { areReportsHeld, hold, holdReports, renderHeldReports } from "../../run/held-reports.ts";
import { withDefaults } from "../../run/resolve.ts";
import { CampaignDirectory } from "../../store/campaign-directory.ts";
import { resumeLine } from "../lifecycle.ts";
import { linkRuns, writeSummary } from "../output/files.ts";
import { reviewKilledNights } from "./bugs/killed-nights.ts";
import { unmatchedNames } from "./bugs/known-names.ts";
import { withScriptsOfShards } from "./bugs/of-shards.ts";
import type { SuiteDirectory } from "./directory.ts";
import { requireTestable } from "./idle.ts";
import { checkLimits, type FurtherRuns } from "./limits/check.ts";
import { withFigures, withLimits } from "./measured-night.ts";
import { relinkNights, writeNight } from "./night.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "./output.ts";
import { pageOfNight } from "./page.ts";
import { READINGS, readingsOf } from "./readings.ts";
import { reviewSuite } from "./review.ts";
import type { SuiteSession } from "./session.ts";
import { flagsOfLimits } from "./session.ts";
import { type Cell, cellsOf, plansOf, type Suite } from "./suite.ts";
import { canonical, findingsIn, type SuiteSummary, summarize } from "./summary.ts";
import type { Trial } from "./trial.ts";
import { unreadableFindings } from "./unreadable.ts";

/** The result of {@link suite}. */
export interface SuiteOutcome extends SuiteSummary {
  readonly directory: string;
  /** The paths of index.html and summary.md, unless they could not be written. */
  readonly page: string | undefined;
  readonly markdown: string | undefined;
  /** The command that runs the trials that are left. */
  readonly resume: string;
}

/** `realSeconds` is the time for the scripts of known bugs on real clusters. A merge gives the summaries of its `shards`. */
export async function concludeSuite(
  directory: SuiteDirectory,
  cells: readonly Cell[],
  made: readonly Trial[],
  session: SuiteSession,
  {
    realSeconds = 0,
    shards = [],
    ...further
  }: { realSeconds?: number; shards?: readonly SuiteSummary[] } & FurtherRuns,
): Promise<SuiteOutcome> {
  const { path, suite, started, commit, stale, overrides, methods } = directory;
  const isWhole = !CampaignDirectory.isAt(path);
  // The directories beside a shard are not its earlier nights.
  const earlier = isWhole ? directory.earlier() : [];
  const accepted = readAccepted();
  const unreadable = [
    ...unreadableFindings(session.store),
    ...(isWhole ? await reviewKilledNights(directory, accepted, session) : []),
    ...shards.flatMap((shard) => shard.unreadable ?? []),
  ];
  const hasLimits = isWhole && stale === undefined && !isInterrupted(session);
  const limits = hasLimits ? await checkLimits(directory, cells, made, session, further) : undefined;
  if (limits)
    directory.writeJson(READINGS, readingsOf(cells, [...canonical(cells, made), ...limits.measuring]));
  const trials = [...made, ...(limits?.failures ?? [])];
  const ordered = canonical(cells, trials);
  const terms = {
    accepted,
    isWhole,
    realSeconds,
    passes: shards[0] && shards.flatMap(({ scripts = [] }) => scripts),
  };
  const all = isWhole ? cells : withOtherShards(cells, suite, session);
  const reviewed = withScriptsOfShards(await reviewSuite(directory, all, ordered, terms, session), shards);
  const bare = summarize(suite, cells, trials, started, reviewed, isInterrupted(session), {
    ...(stale !== undefined && { stale }),
    ...(unreadable.length > 0 && { unreadable }),
  });
  const measured = withFigures(bare, suite, cells, ordered, session.project, limits?.measuring);
  const own = limits && !bare.isInterrupted ? withLimits(measured, limits) : measured;
  const summary: SuiteSummary = {
    ...own,
    ...(commit && { commit }),
    ...(isWhole && unsavedIn(own, session)),
    ...(overrides && { overrides }),
    methods,
    scope: mergeScopes([{ notTried: isWhole ? unreadHistory() : [] }, own.scope]),
  };
  for (const message of unmatchedNames(suite, summary, session.project))
    session.notify({ kind: "warning", message });
  // Without a summary, the night is unfinished: later ones do not compare themselves with it.
  directory.writeJson(own.isInterrupted ? INTERRUPTED_NIGHTS : SUITES, summary);
  const plans = plansOf(suite);
  // A page is sent around, so it does not name the queue.
  const resume = resumeLine("suite", path, plans, { project: session.project });
  const ofFindings = findingsIn(summary).flatMap((finding) => [
    finding.simulated,
    ...[finding, ...(finding.onRealBackends ?? [])].flatMap(({ stored, shrunk }) => [stored, shrunk]),
  ]);
  const linked = [...ofFindings, ...summary.cells].flatMap((each) => each?.report ?? []);
  await linkRuns(directory, linked, session.project);
  // A night keeps copies of its reports.
  const wereHeld = areReportsHeld();
  await renderHeldReports();
  const { page, markdown } =
    (await bestEffort("the page", async () => {
      const shown = await pageOfNight(summary, resume, earlier, reviewed.pictures);
      const reports = summary.cells.flatMap(({ report }) => report ?? []);
      return isWhole
        ? writeNight(directory, shown, reports, session.page)
        : writeSummary(directory, shown, session.page);
    })) ?? {};
  // The pages of earlier nights wait until the command has given its verdict.
  const relink = (): Promise<void> => relinkNights(directory, suite.name, session);
  if (wereHeld) holdReports();
  if (isWhole && !hold(path, relink)) await relink();
  return {
    ...summary,
    directory: path,
    page,
    markdown,
    resume: resumeLine("suite", path, plans, session, flagsOfLimits(session)),
  };
}

/** The script of a bug may need the settings of a test that only other shards run. */
function withOtherShards(own: readonly Cell[], suite: Suite, { project }: SuiteSession): readonly Cell[] {
  const all = cellsOf(
    suite,
    (plan, varied) => requireTestable(plan, varied, project),
    (plan) => withDefaults(plan, project),
  );
  return all.map((cell) => own.find(({ id }) => id === cell.id) ?? cell);
}

function unsavedIn(
  { declarations = [], tracked = [] }: SuiteSummary,
  { store }: SuiteSession,
): Pick<SuiteSummary, "unsaved"> {
  const isOfNight = (id: string): boolean =>
    declarations.some(({ kind, name }) => kind === "bug" && name === id);
  // A bug that has only ever failed under settings that the suite lacks is not worth a line.
  const isExperiment = ({ id, gone }: FindingRecord): boolean =>
    gone === undefined &&
    tracked.flatMap((each) => [each, ...(each.onRealBackends ?? [])]).every((each) => each.id !== id);
  const bugs = readBugs(store).bugs.filter(
    (bug) => isUnsaved(bug) && !isExperiment(bug.record) && isOfNight(bug.record.id),
  );
  if (bugs.length === 0) return {};
  const [ids, purpose] = [bugs.map(({ record }) => record.id), whySaveAgain(bugs)];
  return { unsaved: { ids, command: saveCommand(ids, store), ...(purpose && { purpose }) } };
}
