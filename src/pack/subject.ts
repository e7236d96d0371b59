/** Finds the stored page that a user means by the path of a campaign, or by the id of a finding. */
import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isFile, statsOf } from "../../cluster/files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { UsageError } from "../../core/usage-error.ts";
import { PAGE } from "../campaign/output/files.ts";
import { storeOf } from "../campaign/output/redraw.ts";
import { mentionsIn, SHELVES } from "../campaign/stored-findings.ts";
import { FindingRecords } from "../findings/records.ts";
import { requireBug } from "../findings/set/bug-set.ts";
import { KINDS } from "../reopen/campaigns.ts";
import { locate } from "../reopen/pages.ts";
import { reportOmission } from "../run/best-effort.ts";
import { quote } from "../run/repeat-line.ts";
import { namesBelow, problemsOn } from "../store/campaign-files.ts";
import { NOUNS } from "../store/campaign-names.ts";
import { locateHistory } from "../store/history-location.ts";

export interface Subject {
  /** Such as "suite nightly" or "finding F-3fa9c1". */
  readonly name: string;
  /** Where its page belongs. The file may be missing, since the page can be drawn from its data. */
  readonly page: string;
  /** The folder outside of which nothing is packed. */
  readonly store: string;
  /** Where the packed file is written, unless the user names another place. */
  readonly output: string;
}

/** A campaign's directory has at least one of these files. */
const RECORDS = ["summary.json", "tuning.json", "suite.json", "campaign.json"];
/** The files that stand for the campaign whose directory they are in. */
const OF_CAMPAIGN = [...RECORDS, PAGE, "summary.md", "junit.xml", "trials.jsonl"];

/**
 * `path` is a campaign's directory, a file in it, or a folder of campaigns, which stands for its newest page. Undefined
 * if it is none of these. Throws UsageError if there is no page.
 */
export function campaignAt(path: string): Subject | undefined {
  const all = campaignsAt(isFile(path) && OF_CAMPAIGN.includes(basename(path)) ? dirname(path) : path);
  if (all.length === 0) return undefined;
  const directory = all.findLast((each) =>
    [PAGE, ...KINDS.map(({ file }) => file)].some((file) => isFile(join(each, file))),
  );
  if (directory === undefined)
    throw new UsageError(
      `${path}: has no ${PAGE}, which a campaign writes when it ends; finish the campaign with --resume, merge its shards, or run it again`,
    );
  const real = realpathSync(directory);
  const [time, parent, folder] = [real, dirname(real), dirname(dirname(real))].map((each) => basename(each));
  const kind = NOUNS.get(folder ?? "");
  return {
    name: kind === undefined ? `campaign ${time}` : `${kind} ${parent}`,
    page: join(directory, PAGE),
    store: storeOf(real),
    output: join(directory, `${kind === undefined ? "campaign" : parent}-${time}.html`),
  };
}

/** The oldest comes first. A whole store stands for its latest run instead, so it has none. */
function campaignsAt(path: string): string[] {
  if (statsOf(path)?.isDirectory() !== true) return [];
  if (isCampaign(path)) return [path];
  const below = (folder: string): string[] =>
    unlessThrown(() => namesBelow(folder), []).map((name) => join(folder, name));
  const directories = NOUNS.has(basename(realpathSync(path))) ? below(path).flatMap(below) : [];
  const timeOf = (directory: string): string => basename(directory).replace(/^\D+/, "");
  return [...below(path), ...directories]
    .filter((each) => /^\d{4}-/.test(timeOf(each)) && isCampaign(each))
    .sort((a, b) => Number(timeOf(a) > timeOf(b)) - Number(timeOf(a) < timeOf(b)));
}

/** The directory of another tool's test may have a summary.json too, beside its history. */
function isCampaign(directory: string): boolean {
  const has = (file: string): boolean => existsSync(join(directory, file));
  return RECORDS.some(has) && !unlessThrown(() => locateHistory(directory));
}

/** Its page is the report of its newest shrunk run, or else of its newest run. Throws UsageError. */
export function findingIn(store: string, name: string): Subject {
  const { id } = requireBug(name, store).record;
  for (const problem of SHELVES.flatMap((shelf) => problemsOn(store, shelf)))
    reportOmission(`${problem}; that campaign was not searched for runs of ${id}`);
  const mentions = mentionsIn(store).filter((each) => each.id === id);
  for (const kind of ["shrunk", "stored"] as const)
    for (const { directory, [kind]: report } of mentions) {
      if (report === undefined) continue;
      const page = locate(directory.path, report);
      if (page !== undefined)
        return {
          name: `finding ${id}`,
          page,
          store,
          output: join(new FindingRecords(store).path, `${id}.html`),
        };
    }
  const flag = store === "store" ? "" : ` --store ${quote(store)}`;
  throw new UsageError(
    `${store} has no run of ${id}; npx faultline repro ${id}${flag} runs the finding again, and names a report that you can send`,
  );
}
