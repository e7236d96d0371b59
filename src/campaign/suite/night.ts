/** Writes the files of a night so that its links, and those of earlier nights, work without the runs of the store. */

import { basename, dirname, join, resolve } from "node:path";
import querystring from "node:querystring";
import { setImmediate } from "node:timers/promises";
import { linksIn } from "../../../reports/pages/pack.ts";
import { isInterrupted } from "../../findings/session.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { quote } from "../../run/repeat-line.ts";
import { CampaignFiles, keptIn } from "../../store/campaign-files.ts";
import { dropOldReports, keepExamples, keepReports, REPORT } from "../../store/night-reports.ts";
import { writeWhole } from "../../store/run-files.ts";
import { isRegular, keepOriginal, textOfPage } from "../../store/stored-page.ts";
import { PAGE, type Paths, pageAt, writeSummary } from "../output/files.ts";
import { reportsOf, withStoredParts } from "../output/redraw.ts";
import type { Summary } from "../output/summary.ts";
import type { Session } from "../session.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "./output.ts";
import { pageOfNight } from "./page.ts";
import { NIGHTS } from "./suite.ts";
import type { SuiteSummary } from "./summary.ts";

/** How many nights of a suite a page reads. It is more than are shown, so that experiments do not push the nights out. */
export const MOST_READ = 5 * NIGHTS;
/** Each night makes one page lose its reports, so the next nights catch up with any further pages. */
const MOST_RELINKED = 3;

/** `reports` are those of its cells. The page is also written to `copy`. */
export function writeNight(
  directory: CampaignFiles,
  summary: Summary,
  reports: readonly string[],
  copy?: string,
): Paths {
  const { findings = [] } = summary;
  bestEffort("the copies of the reports", () => {
    const runs = findings
      .flatMap((each) => [each, ...(each.onRealBackends ?? [])])
      .flatMap(({ shrunk, stored }) => [shrunk ?? [], stored ?? []].flat());
    keepReports(
      directory.path,
      runs.map((run) => run.directory),
    );
    keepExamples(directory.path, reports.map(dirname));
    dropOldReports(nightsOf(directory, summary.subject));
  });
  return writeSummary(directory, summary, copy, (path) => fileOf(directory, path));
}

/** Draws the pages of earlier nights again if their reports are gone, the newest first. It does not reject. */
export async function relinkNights(directory: CampaignFiles, name: string, session: Session): Promise<void> {
  for (const night of nightsOf(directory, name).values().filter(hasLostReports).take(MOST_RELINKED)) {
    // Drawing never waits, so a signal arrives only here.
    await setImmediate();
    if (isInterrupted(session)) return;
    await bestEffort(`the links of ${night.path}`, () => rewriteNight(night));
  }
}

/** The nights of the suite, newest first. A directory that was moved lies among the user's folders, which are left alone. */
function nightsOf(directory: CampaignFiles, name: string): readonly CampaignFiles[] {
  const parent = dirname(resolve(directory.path));
  return parent.endsWith(join(SUITES.folder, name)) ? CampaignFiles.below(parent) : [directory];
}

/** Draws the night's page again from its summary. Resolves to the page's path, unless the night has no summary. */
export async function rewriteNight(directory: CampaignFiles): Promise<string | undefined> {
  const night = directory.outcome(directory.has(SUITES.file) ? SUITES : INTERRUPTED_NIGHTS);
  if (night === undefined) return undefined;
  const page = join(directory.path, PAGE);
  const summary = withStoredParts(await pageOfStoredNight(night, directory.path), directory.path);
  keepOriginal(page);
  writeWhole(
    page,
    pageAt(page, summary, (path) => fileOf(directory, path)),
  );
  return page;
}

/** `siblings` are the directories beside the night's own, newest first. */
export function pageOfStoredNight(
  night: SuiteSummary,
  directory: string,
  siblings = CampaignFiles.below(dirname(resolve(directory))),
): Promise<Summary> {
  const isInStore = basename(resolve(directory, "../..")) === SUITES.folder;
  const isEarlier = (other?: SuiteSummary): boolean => other !== undefined && other.started < night.started;
  const earlier = isInStore ? keptIn(SUITES, siblings, MOST_READ, isEarlier) : [];
  return pageOfNight(night, `npx faultline suite --resume ${quote(directory)}`, earlier);
}

/** A link leads to the night's own copy of a report, if the night has one. */
function fileOf(directory: CampaignFiles, path: string): string | undefined {
  return (basename(path) === REPORT ? [path, ...reportsOf(directory.path, path)] : [path]).findLast(
    isRegular,
  );
}

function hasLostReports({ path }: CampaignFiles): boolean {
  return linksIn(textOfPage(join(path, PAGE)) ?? "").some(
    (link) => link.endsWith(REPORT) && !isRegular(join(path, querystring.unescape(link))),
  );
}
