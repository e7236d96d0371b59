/** The campaigns of a store: their lists, and the page of each. */
import { basename, dirname } from "node:path";
import { capital } from "../../reports/html/format.ts";
import { command } from "../../reports/html/frame.ts";
import { type Html, html } from "../../reports/html/html.ts";
import { campaignsPage, emptyPage, type Subject, suitePage } from "../../reports/serve/campaigns.ts";
import { barOf, messagePage, SERVE_STYLE, type ServedPage } from "../../reports/serve/layout.ts";
import { inline } from "../../reports/summary/text.ts";
import { historySection } from "../campaign/output/files.ts";
import { pageBody, renderPage } from "../campaign/output/page.ts";
import { SUITES } from "../campaign/suite/output.ts";
import { NIGHTS } from "../campaign/suite/suite.ts";
import { problemOfNight } from "../campaign/suite/unreadable.ts";
import type { Project } from "../project/config.ts";
import { campaignsBelow, KINDS, problemOfCampaign } from "../reopen/campaigns.ts";
import { storedSummary } from "../reopen/pages.ts";
import { bestEffort } from "../run/best-effort.ts";
import { quote } from "../run/repeat-line.ts";
import { CampaignFiles, keptIn, namesBelow } from "../store/campaign-files.ts";
import { NOUNS } from "../store/campaign-names.ts";
import { address, addressOf, linksOf } from "./addresses.ts";
import { findingsOverNights } from "./findings.ts";
import { nightsOf } from "./nights.ts";

export const CAMPAIGN_LISTS = ["suites", "tunings", "comparisons", "hunts"] as const;

/** Explorations are listed with the hunts. */
function listOf(folder: string): string {
  return folder === "explorations" ? "hunts" : folder;
}

/** A table for each suite, study or system. */
export function listPage(store: string, list: (typeof CAMPAIGN_LISTS)[number]): ServedPage {
  const subjects = [...NOUNS].flatMap(([folder, noun]) => {
    const kind = KINDS.find((each) => each.folder === folder);
    if (kind === undefined || listOf(folder) !== list) return [];
    // Later nights and hunts replace earlier ones, but each study and comparison answers its own question.
    const most = list === "suites" || list === "hunts" ? NIGHTS : Infinity;
    return namesBelow(store, folder).map(
      (name): Subject => ({
        ...historySection(
          `${capital(noun)} ${name}`,
          kind,
          keptIn(kind, campaignsBelow(store, folder, name), most),
        ),
        findings: list === "suites" ? address(folder, name, "") : undefined,
      }),
    );
  });
  return subjects.length === 0
    ? emptyPage(list, quote(store))
    : campaignsPage(list, subjects, (file) => addressOf(store, file));
}

/** Undefined if there is no such suite. */
export function pageOfSuite(store: string, name: string): ServedPage | undefined {
  const { all, series, caveats } = nightsOf(store, name);
  if (all.length === 0) return undefined;
  const findings = series.flatMap((nights) => findingsOverNights(store, name, nights) ?? []);
  const nights = historySection("Nights", SUITES, all.slice(0, NIGHTS));
  return suitePage({ name, series: findings, caveats, nights }, (file) => addressOf(store, file));
}

/** The campaign's page with the links of the server. `around` adds to its body. Undefined if it cannot be drawn. */
export function campaignDocument(
  store: string,
  directory: string,
  project: Project,
  around = (body: Html): Html => body,
): Promise<string | undefined> {
  return bestEffort(`the page of ${directory}`, async () => {
    const summary = await storedSummary(directory, project);
    if (summary === undefined) return undefined;
    const { style = "", links = [] } = summary;
    const linkTo = linksOf(store, directory);
    const bar = barOf(listOf(basename(dirname(dirname(directory)))));
    const own = links.map((link) => html`<span>${inline(link, linkTo)}</span>`);
    const whole = { ...summary, style: style + SERVE_STYLE, body: () => around(pageBody(summary, linkTo)) };
    return renderPage(whole, linkTo, { ...bar, links: [...own, ...(bar.links ?? [])] });
  });
}

/** Says why a night has no page. */
export function missingNight(directory: string): ServedPage {
  const title = `Suite ${basename(dirname(directory))}`;
  const problem = problemOfNight(new CampaignFiles(directory)) ?? problemOfCampaign(directory);
  const resume = command(`npx faultline suite --resume ${quote(directory)}`);
  return problem === undefined
    ? messagePage(title, "This night is running, or was interrupted. To resume it:", resume)
    : messagePage(
        title,
        `This night cannot be read. Restore this file, or delete the night's directory: ${problem}`,
      );
}
