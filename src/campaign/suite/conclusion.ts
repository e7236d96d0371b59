/** Writes the outputs of a finished suite: its summary, its page, and files for CI servers. */

import { mergeScopes, type Omission } from "../../../core/scope.ts";
import { readAccepted } from "../../findings/accepted.ts";
import { FindingRecords } from "../../findings/records.ts";
import { systemOf } from "../../registry.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { renderHeldReports } from "../../run/held-reports.ts";
import { isInterrupted, type Session } from "../../run/session.ts";
import { CampaignDirectory } from "../../store/campaign-directory.ts";
import { ignoredSources } from "../../store/commit.ts";
import { resumeLine } from "../lifecycle.ts";
import { writeSummary } from "../output/files.ts";
import type { SuiteDirectory } from "./directory.ts";
import { trendOfNight, withFigures, withTrend } from "./measured-night.ts";
import { reviewKilledNights } from "./memory/killed-nights.ts";
import { restoreRecords } from "./memory/lost-records.ts";
import { pastOf } from "./memory/past.ts";
import { writeNight } from "./night.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "./output.ts";
import { pageOfNight } from "./page.ts";
import { reviewSuite } from "./review.ts";
import { type Cell, plansOf } from "./suite.ts";
import { canonical, type SuiteSummary, summarize } from "./summary.ts";
import { withEarlierDigests } from "./trend/same-settings.ts";
import type { Trial } from "./trial.ts";
import { unreadableFor, withUnreadable } from "./unreadable.ts";

/** The result of {@link suite}. */
export interface SuiteOutcome extends SuiteSummary {
  readonly directory: string;
  /** The paths of index.html and summary.md, unless they could not be written. */
  readonly page: string | undefined;
  readonly markdown: string | undefined;
  /** The command that runs the trials that are left. */
  readonly resume: string;
}

const UNVERIFIED: Omission = {
  what: "whether the system's code changed before the suite was resumed",
  why: "the Faultline release that started the suite did not record it",
  remedy: "Run the suite again without `--resume`.",
};

/** `realSeconds` is the time for testing earlier findings on real clusters. */
export async function concludeSuite(
  directory: SuiteDirectory,
  cells: readonly Cell[],
  trials: readonly Trial[],
  session: Session,
  realSeconds = 0,
): Promise<SuiteOutcome> {
  const { path, suite, started, commit, stale, overrides, methods } = directory;
  const isWhole = !CampaignDirectory.isAt(path);
  // The directories beside a shard are not its earlier nights.
  const earlier = isWhole ? directory.earlier() : [];
  const accepted = readAccepted();
  const unreadable = isWhole
    ? [
        ...unreadableFor(directory, session.store),
        ...(await reviewKilledNights(directory, accepted, session)),
      ]
    : [];
  const past = isWhole ? pastOf(directory) : undefined;
  if (past)
    unreadable.push(...restoreRecords(directory, past.nights, accepted, new FindingRecords(session.store)));
  const ordered = canonical(cells, trials);
  const reviewed = await reviewSuite(directory, cells, ordered, { accepted, past, realSeconds }, session);
  const bare = withUnreadable(
    summarize(suite, cells, trials, started, reviewed, isInterrupted(session)),
    unreadable,
  );
  const measured = withEarlierDigests(
    withFigures(bare, suite, cells, ordered, session.project),
    suite,
    past?.nights ?? [],
    session,
  );
  const trend =
    past && !bare.isInterrupted && stale === undefined
      ? trendOfNight(directory, measured, cells, ordered, past.nights)
      : undefined;
  const own = trend ? withTrend(measured, trend) : measured;
  const notCompared = isWhole && directory.fingerprint === undefined ? [UNVERIFIED] : [];
  const unbuilt = unbuiltSources(directory, cells, session);
  const summary: SuiteSummary = {
    ...own,
    ...(commit && { commit }),
    ...(unbuilt.length > 0 && { unbuilt }),
    ...(stale !== undefined && { stale, state: own.state === "valid" ? "unknown" : own.state }),
    ...(overrides && { overrides }),
    ...(methods && { methods }),
    scope: mergeScopes([{ notCompared }, own.scope]),
  };
  // Without a summary, the night is unfinished: later ones do not compare themselves with it.
  directory.writeJson(own.isInterrupted ? INTERRUPTED_NIGHTS : SUITES, summary);
  const plans = plansOf(suite);
  // A page is sent around, so it does not name the queue.
  const resume = resumeLine("suite", path, plans, { project: session.project });
  // A night keeps copies of its reports.
  await renderHeldReports();
  const { page, markdown } =
    (await bestEffort("the page", async () => {
      const shown = await pageOfNight(summary, resume, earlier, reviewed.pictures);
      const reports = summary.cells.flatMap(({ report }) => report ?? []);
      return isWhole
        ? writeNight(directory, shown, reports, session.page)
        : writeSummary(directory, shown, session.page);
    })) ?? {};
  return { ...summary, directory: path, page, markdown, resume: resumeLine("suite", path, plans, session) };
}

/** Whether an ignored file is stale cannot be told from its time, since nothing says what it was built from. */
function unbuiltSources(
  { commit, fingerprint }: SuiteDirectory,
  cells: readonly Cell[],
  { project }: Session,
): readonly string[] {
  const isBuilt = cells.every(
    ({ plan, impossible }) => impossible !== undefined || systemOf(plan, project).build !== undefined,
  );
  return commit && fingerprint && !isBuilt ? ignoredSources(project, fingerprint) : [];
}
