/** What the page of a stored campaign needs besides its outcome: the pictures of its findings, and where its runs are. */

import { basename, dirname, join, resolve } from "node:path";
import type { Html } from "../../../reports/html/html.ts";
import { pictureIn } from "../../../reports/summary/stored-picture.ts";
import { NOUNS } from "../../store/campaign-names.ts";
import { withMarkedPictures } from "../../store/migrations/pages.ts";
import { namesOfRun, REPORT } from "../../store/night-reports.ts";
import { folderBelow, ORIGINAL, ORIGINAL_TITLE, originalOf, textOfPage } from "../../store/stored-page.ts";
import { PAGE } from "./files.ts";
import type { Shown, Summary } from "./summary.ts";

/** The folder of a store that has a directory COMMAND-TIME for each shard. */
const SHARDS = "campaigns";

/** The store of the campaign in `directory`. A directory that was copied out of its store is on its own. */
export function storeOf(directory: string): string {
  const [parent, folder = ""] = ["..", "../.."].map((up) => basename(resolve(directory, up)));
  return join(directory, NOUNS.has(folder) ? "../../.." : parent === SHARDS ? "../.." : ".");
}

/**
 * Where a run's report may be: in a round of a comparison, in the store, or among a night's copies. `file` is a file of
 * the run by the path that the campaign printed. Only its last names count, since the store may have moved.
 */
export function reportsOf(directory: string, file: string): string[] {
  const names = namesOfRun(file);
  const round = basename(dirname(dirname(dirname(file))));
  return [
    round === "runs" ? undefined : folderBelow(directory, round, ...names),
    folderBelow(storeOf(directory), ...names),
    folderBelow(directory, "runs", ...names),
  ].flatMap((folder) => (folder === undefined ? [] : join(folder, REPORT)));
}

/**
 * Adds the pictures of the stored page, and a link to that page if another release wrote it. A stored picture matches
 * the stored headline, and outlasts its run. `draw` is for a finding that has no stored picture.
 */
export function withStoredParts(
  summary: Summary,
  directory: string,
  draw?: (finding: Shown) => Html | undefined,
): Summary {
  const { findings = [], links = [] } = summary;
  const file = join(directory, PAGE);
  const page = withMarkedPictures((findings.length > 0 && textOfPage(file)) || "");
  return {
    ...summary,
    findings: findings.map((each) => ({ ...each, picture: pictureIn(page, each.id) ?? draw?.(each) })),
    links: originalOf(file) ? [...links, { text: ORIGINAL_TITLE, path: join(directory, ORIGINAL) }] : links,
  };
}
