/** Writes what a campaign leaves for its readers, and lists what earlier ones have left. */
import { basename, dirname, join, relative, resolve } from "node:path";
import { slashed } from "../../../cluster/files.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { minute } from "../../../reports/html/format.ts";
import { labelOf } from "../../findings/words.ts";
import type { Project } from "../../project/config.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { isHeld } from "../../run/held-reports.ts";
import { storeReport } from "../../run/run-report.ts";
import { CampaignFiles, type Kept, type Shelf } from "../../store/campaign-files.ts";
import { type Commit, commitName } from "../../store/commit.ts";
import { REPORT } from "../../store/night-reports.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import { writeWhole } from "../../store/run-files.ts";
import { begun } from "../../store/run-list.ts";
import type { Session } from "../session.ts";
import { renderJUnit } from "./junit.ts";
import { renderMarkdown } from "./markdown.ts";
import { renderPage } from "./page.ts";
import {
  type Section,
  type Shown,
  type Summary,
  span,
  spansOf,
  type Text,
  toneOf,
  type Verdict,
} from "./summary.ts";

export const PAGE = "index.html";

/** The paths of index.html and summary.md, unless they could not be written. */
export interface Paths {
  readonly page?: string;
  readonly markdown?: string;
}

/** Stores the outcome and the files of its summary in a new directory, and returns it with their paths. */
export async function publish<Outcome extends object>(
  shelf: Shelf<Outcome>,
  outcome: Outcome,
  session: Pick<Session, "store" | "page" | "project">,
  summarize: (outcome: Outcome) => Summary | Promise<Summary>,
): Promise<Outcome & Paths> {
  const published = await bestEffort("the page", async () => {
    const summary = await summarize(outcome);
    const directory = CampaignFiles.make(join(session.store, shelf.folder, summary.subject), summary.started);
    const whole = { ...outcome, ...(await writeLinked(directory, summary, session)) };
    directory.writeJson(shelf, whole);
    return whole;
  });
  return published ?? outcome;
}

/** The file that a link to this file of the store leads to, such as a copy of it. Undefined if the file is gone. */
type Locate = (path: string) => string | undefined;

/** The page is also written to `copy`, which is then the one that is named. */
export function writeSummary(
  directory: CampaignFiles,
  summary: Summary,
  copy?: string,
  locate: Locate = (path) => path,
): Paths {
  bestEffort("junit.xml", () => directory.write("junit.xml", renderJUnit(summary)));
  const markdown = bestEffort("summary.md", () => directory.write("summary.md", renderMarkdown(summary)));
  const page = bestEffort("the page", () => {
    const files = [join(directory.path, PAGE), copy ?? []].flat();
    for (const file of files) writeWhole(file, pageAt(file, summary, locate));
    return files.at(-1);
  });
  return { ...(page && { page }), ...(markdown && { markdown }) };
}

/** Like `writeSummary`, and each report to which the page links then links back to it. */
export async function writeLinked(
  directory: CampaignFiles,
  summary: Summary,
  { page, project }: Pick<Session, "page" | "project">,
): Promise<Paths> {
  const linked = new Set<string>();
  const paths = writeSummary(directory, summary, page, (path) => {
    linked.add(path);
    return path;
  });
  await linkRuns(directory, [...linked], project);
  return paths;
}

/** Makes the runs of these reports part of this campaign, unless they are part of an earlier one. */
export async function linkRuns(
  campaign: CampaignFiles,
  reports: readonly string[],
  project: Project,
): Promise<void> {
  for (const report of reports.filter((path) => basename(path) === REPORT)) {
    const run = RunDirectory.find(dirname(report));
    if (run === undefined || run.context().campaign !== undefined) continue;
    const hasJoined = unlessThrown(() => run.joinCampaign(campaign.path));
    // A report that was rendered while the campaign ran lacks the link.
    if (hasJoined && !isHeld(run.file("report"))) await storeReport(run, project, {});
  }
}

/** The page with the links that lead from `file` into the store. */
export function pageAt(file: string, summary: Summary, locate: Locate = (path) => path): string {
  return renderPage(summary, (path) => {
    const target = locate(path);
    return (
      target &&
      slashed(relative(dirname(file), resolve(target)))
        .split("/")
        .map(encodeURIComponent)
        .join("/")
    );
  });
}

/** A kind of campaign whose stored outcomes are listed. */
export interface Listing<Stored> extends Shelf<Stored> {
  describe(outcome: Stored): {
    readonly started?: string;
    readonly commit?: Commit | undefined;
    readonly overrides?: readonly string[] | undefined;
    /** None if it is no test. */
    readonly verdict?: Verdict;
    readonly headline: Text;
    readonly findings?: readonly (Pick<Shown, "id" | "state" | "accepted" | "known" | "regressed"> & {
      signature?: string;
    })[];
    readonly extent?: string;
  };
}

/** A row for each campaign, with a link to its page. */
export function historySection<Stored>(
  title: string,
  listing: Listing<Stored>,
  all: readonly Kept<Stored>[],
): Section {
  const rows = all.map(({ directory: { path, name }, outcome, problem }): Text[] => {
    const described = outcome && listing.describe(outcome);
    const { started, commit, overrides = [], verdict, headline, findings = [], extent } = described ?? {};
    return [
      { text: started === undefined ? begun(name) || name : minute(started), path: join(path, PAGE) },
      commit && span("code", commitName(commit)),
      overrides.length > 0 ? span("code", overrides.join(" ")) : undefined,
      described === undefined
        ? span("unknown", problem ? "unreadable" : "unfinished")
        : verdict && span(toneOf(verdict), verdict),
      headline ?? problem ?? "under way or interrupted",
      findings.map((each) => [span("code", each.id || (each.signature ?? "")), ` ${labelOf(each)} `]),
      extent,
    ];
  });
  const titles = ["Time (UTC)", "Commit", "Overrides", "Verdict", "Result", "Findings", "Extent"];
  const isUsed = (_: unknown, i: number): boolean => rows.some((row) => spansOf(row[i]).length > 0);
  return { title, from: "page", columns: titles.filter(isUsed), rows: rows.map((row) => row.filter(isUsed)) };
}
