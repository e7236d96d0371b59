/** The pages of the campaigns in a store. */

import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { slashed } from "../../cluster/files.ts";
import { capital } from "../../reports/html/format.ts";
import { type Html, html } from "../../reports/html/html.ts";
import { HUNTS } from "../campaign/hunt/output.ts";
import { historySection, type Listing, PAGE } from "../campaign/output/files.ts";
import { type LinkTo, pageBody, sectionOf } from "../campaign/output/page.ts";
import type { Section } from "../campaign/output/summary.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "../campaign/suite/output.ts";
import { pageOfNight } from "../campaign/suite/page.ts";
import { seriesIn } from "../campaign/suite/series.ts";
import { NIGHTS } from "../campaign/suite/suite.ts";
import { findingsIn, type SuiteSummary } from "../campaign/suite/summary.ts";
import { problemOfNight } from "../campaign/suite/unreadable.ts";
import { TUNINGS } from "../campaign/tune/output.ts";
import { quote } from "../run/repeat-line.ts";
import { CampaignFiles, type Kept, keptIn, namesBelow } from "../store/campaign-files.ts";
import { keptReport, namesOfRun, REPORT } from "../store/night-reports.ts";
import { RunList } from "../store/run-list.ts";
import { findingsOverNights, otherSeries } from "./findings.ts";
import { address, notice } from "./layout.ts";
import { openFindings } from "./open-findings.ts";

/** How many runs of a suite are read. It is more than are shown, so that experiments do not push the nights out. */
const MOST_READ = 5 * NIGHTS;

/** A kind of campaign that is listed, with what it does and the command that makes a first one. */
type List = readonly [Listing<object>, purpose: string, command: string];

export const SUITE_LIST: List = [
  SUITES,
  "A suite runs a matrix of plans and seeds, and says what broke, and since when:",
  "suite smoke",
];

export const LISTS: readonly List[] = [
  [HUNTS, "A hunt searches for any violation, and says which findings are new:", "hunt"],
  SUITE_LIST,
  [TUNINGS, "A tuning compares configurations under the same seeds:", "tune elections"],
];

/** A table for each system, suite or study. */
export function listPage(store: string, [listing, purpose, command]: List): Html {
  const { folder } = listing;
  const sections = namesBelow(store, folder).map((subject) => {
    // A tuning is no night that later ones replace.
    const kept = keptIn(
      listing,
      CampaignFiles.below(store, folder, subject),
      listing === TUNINGS ? Infinity : NIGHTS,
    );
    const more = { text: "What fails on which night", path: join(store, folder, subject) };
    return { ...historySection(subject, listing, kept), notes: listing === SUITES ? [more] : [] };
  });
  return sections.length > 0
    ? rendered(capital(folder), sections)
    : notice(
        `No ${folder} yet`,
        purpose,
        html`<code>npx faultline ${command} --store ${quote(store)}</code>`,
      );
}

/** The findings of each suite over the nights of its main series, and all other open ones. Undefined if there is neither. */
export function findingsPage(store: string): Html | undefined {
  const links = linksOf(store);
  const shown = new Set<string>();
  const suites = namesBelow(store, SUITES.folder).flatMap((suite) => {
    const nights = nightsOf(store, suite);
    const [main = [], ...others] = recentSeries(nights);
    for (const { id, state } of main[0]?.outcome ? findingsIn(main[0].outcome) : [])
      if (state !== "gone") shown.add(id);
    const [last] = nights;
    return last === undefined
      ? []
      : findingsOverNights(
          suite,
          main,
          links,
          html`${unfinished(last)}${unreadable(nights)}${otherSeries(suite, others)}`,
        );
  });
  const open = openFindings(store, shown, links);
  return suites.length === 0 ? open : html`${shown.size > 0 ? [suites, open] : [open, suites]}`;
}

function unfinished({ directory, outcome, problem }: Kept<SuiteSummary>): Html | undefined {
  if (outcome !== undefined || problem !== undefined) return undefined;
  const state = directory.has(INTERRUPTED_NIGHTS.file) ? "was interrupted" : "is running, or was interrupted";
  return html`<p>Its <a href="${linkTo(join(directory.path, PAGE))}">latest night</a> ${state}.</p>`;
}

function unreadable(nights: readonly Kept<SuiteSummary>[]): Html[] {
  return nights
    .flatMap(({ directory }) => problemOfNight(directory) ?? [])
    .map((problem) => html`<p><span class="badge unknown">unreadable</span> ${problem}</p>`);
}

function nightsOf(store: string, suite: string): readonly Kept<SuiteSummary>[] {
  return keptIn(SUITES, CampaignFiles.below(store, SUITES.folder, suite), MOST_READ);
}

/** The last finished nights of each series, the main series first. */
function recentSeries(nights: readonly Kept<SuiteSummary>[]): readonly (readonly Kept<SuiteSummary>[])[] {
  return seriesIn(nights.filter(({ outcome }) => outcome)).map((series) => series.slice(0, NIGHTS));
}

/** Undefined if there is no such suite. */
export function suitePage(store: string, suite: string): Html | undefined {
  const nights = nightsOf(store, suite);
  if (nights.length === 0) return undefined;
  const [main = [], ...others] = recentSeries(nights);
  const findings = [main, ...others].map((series) => findingsOverNights(suite, series, linksOf(store)));
  return html`${unreadable(nights)}${findings}${sectionOf(historySection("Nights", SUITES, nights.slice(0, NIGHTS)), linkTo)}`;
}

/** It is rendered from its summary, which is all that a CI cache has to keep. Undefined if there is no such night. */
export async function nightPage(store: string, suite: string, night: string): Promise<Html | undefined> {
  const all = CampaignFiles.below(store, SUITES.folder, suite);
  const position = all.findIndex(({ name }) => name === night);
  const directory = all[position];
  if (directory === undefined) return undefined;
  const summary = directory.outcome(directory.has(SUITES.file) ? SUITES : INTERRUPTED_NIGHTS);
  const problem = summary === undefined ? problemOfNight(directory) : undefined;
  if (problem !== undefined)
    return notice(
      `Suite ${suite}`,
      "This night cannot be read. Restore this file, or delete the night's directory:",
      html`<code>${problem}</code>`,
    );
  const resume = `npx faultline suite --resume ${quote(directory.path)}`;
  return summary === undefined
    ? notice(`Suite ${suite}`, "It is running, or was interrupted. To resume:", html`<code>${resume}</code>`)
    : pageBody(
        await pageOfNight(summary, resume, keptIn(SUITES, all.slice(position + 1), MOST_READ)),
        linksOf(store)(directory.path),
      );
}

function rendered(title: string, sections: readonly Section[]): Html {
  return html`<header><h1>${title}</h1></header>${sections.map((each) => sectionOf(each, linkTo))}`;
}

/** A night's links lead to a run's own report, or else to the night's copy of it. */
function linksOf(store: string): (night: string) => LinkTo {
  const runs = new RunList(store);
  return (night) => (path) => {
    if (basename(path) === PAGE) return linkTo(path);
    const names = namesOfRun(path);
    if (runs.find(...names) && existsSync(join(store, ...names, REPORT)))
      return address("runs", ...names, REPORT);
    return (
      keptReport(night, ...names) && address(...slashed(night).split("/").slice(-3), "runs", ...names, REPORT)
    );
  };
}

/** The address of a campaign's page, or of a suite's folder. */
function linkTo(path: string): string {
  const parts = slashed(path).split("/");
  if (basename(path) !== PAGE) return `${address(...parts.slice(-2))}/`;
  // The page of any other campaign is served where it lies in the store, so that its links lead to the reports.
  return parts.at(-4) !== SUITES.folder
    ? address("runs", ...parts.slice(-4))
    : `${address(...parts.slice(-4, -1))}/`;
}
