/**
 * Today's page of a stored run or campaign of any release. `serve` and `report` get all such pages here. Nothing is
 * written, and no plan is run. If the data of a page is gone or unreadable, the stored page is used as it is.
 */
import { basename, dirname, join } from "node:path";
import { maskedMarkup } from "../../reports/html/masked.ts";
import { PAGE, pageAt } from "../campaign/output/files.ts";
import { reportsOf, withStoredParts } from "../campaign/output/redraw.ts";
import type { Summary } from "../campaign/output/summary.ts";
import { figureOf } from "../findings/figure.ts";
import type { Project } from "../project/config.ts";
import { bestEffort } from "../run/best-effort.ts";
import { runReport } from "../run/run-report.ts";
import { REPORT } from "../store/night-reports.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { irregularFile } from "../store/run-files.ts";
import { isCurrent, isRegular, ORIGINAL, originalOf, textOfPage } from "../store/stored-page.ts";
import { openCampaign } from "./campaigns.ts";

/** `file` is where the page belongs, and need not exist. Undefined if there is neither a page nor data for one. */
export async function currentPage(file: string, project: Project): Promise<string | undefined> {
  const page = await drawnOrStored(file, project);
  // A secret may have been declared after the page was stored.
  return page && maskedMarkup(page);
}

async function drawnOrStored(file: string, project: Project): Promise<string | undefined> {
  if (basename(file) === ORIGINAL) {
    const original = originalOf(join(file, "..", PAGE)) ?? originalOf(join(file, "..", REPORT));
    return original && textOfPage(original);
  }
  const drawn = isCurrent(file) ? undefined : await bestEffort(`a new ${file}`, () => draw(file, project));
  return drawn ?? textOfPage(file);
}

async function draw(file: string, project: Project): Promise<string | undefined> {
  const directory = dirname(file);
  if (basename(file) === REPORT) {
    const run = runIn(directory);
    // A run that is too large for this process would get a page without its history.
    return run && (run.hasRoomToRender() || !run.hasReport()) ? runReport(run, project) : undefined;
  }
  const summary = basename(file) === PAGE ? await storedSummary(directory, project) : undefined;
  return summary && pageAt(file, summary, (path) => locate(directory, path));
}

/** What the page of the campaign in `directory` shows. Undefined if the campaign has no readable outcome. */
export async function storedSummary(directory: string, project: Project): Promise<Summary | undefined> {
  const { kind, outcome } = openCampaign(directory) ?? {};
  if (kind === undefined || outcome === undefined) return undefined;
  const summary = await kind.summarize(outcome, directory, project);
  return withStoredParts(summary, directory, ({ id, patterns, stored, shrunk = stored }) => {
    const report = shrunk && locate(directory, shrunk.report);
    const run = report && runIn(dirname(report));
    if (!run) return undefined;
    return bestEffort(`the picture of ${id}`, () => figureOf(run.path, patterns, project)?.evidence);
  });
}

/** The page that a link of the campaign in `directory` leads to. Undefined if it is the report of a run that is gone. */
export function locate(directory: string, path: string): string | undefined {
  if (basename(path) !== REPORT) return path;
  return reportsOf(directory, path).find((report) => isRegular(report) || runIn(dirname(report)));
}

/** Reading a run would follow its links, so a run that has a link does not count. */
function runIn(directory: string): RunDirectory | undefined {
  const run = RunDirectory.find(directory);
  return run && isRegular(run.file("history")) && irregularFile(directory) === undefined ? run : undefined;
}
