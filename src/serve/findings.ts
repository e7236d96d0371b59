/** The findings of a suite over its nights. */

import { join } from "node:path";
import { groupBy } from "../../core/history/group.ts";
import { capital, counted } from "../../reports/html/format.ts";
import { type Html, html, shortened } from "../../reports/html/html.ts";
import { table } from "../../reports/html/section.ts";
import { PAGE } from "../campaign/output/files.ts";
import { toneOfFinding } from "../campaign/output/finding.ts";
import { inline, type LinkTo, minute } from "../campaign/output/page.ts";
import { toneOf } from "../campaign/output/summary.ts";
import { SUITES } from "../campaign/suite/output.ts";
import { findingsIn, type SuiteSummary } from "../campaign/suite/summary.ts";
import { trendFacts } from "../campaign/suite/trend-words.ts";
import type { TrackedFinding } from "../findings/finding.ts";
import { commitsOf, LABELS, labelOf } from "../findings/words.ts";
import type { Kept } from "../store/campaign-files.ts";
import { commitName } from "../store/commit.ts";
import { address } from "./layout.ts";

interface Night {
  readonly summary: SuiteSummary;
  readonly page: string | undefined;
  /** By their ids, or by their signatures in the releases that gave none. */
  readonly findings: ReadonlyMap<string, TrackedFinding & { readonly link: string | undefined }>;
}

const SIGNS: { readonly [label in (typeof LABELS)[number]]: string } = {
  regressed: "R",
  new: "N",
  ongoing: "✕",
  accepted: "A",
  known: "k",
  passing: "✓",
  unconfirmed: "?",
};

/** `kept` are the nights of one series of the suite, newest first, and `linksOf` gives the links of the night in a directory. */
export function findingsOverNights(
  suite: string,
  kept: readonly Kept<SuiteSummary>[],
  linksOf: (night: string) => LinkTo,
  footer?: Html,
): Html {
  const nights = kept.flatMap(({ directory: { path }, outcome }) =>
    outcome ? nightOf(outcome, linksOf(path), path) : [],
  );
  const title = html`<a href="${address(SUITES.folder, suite)}/">suite ${suite}</a>`;
  const [last] = nights;
  if (last === undefined)
    return html`<header class="unknown"><p class="origin">${title}</p><h1>No night has finished</h1>${footer}</header>`;
  const { state, started, commit, trend } = last.summary;
  const rows = rowsOf(nights);
  const shown = new Set(nights.flatMap(({ findings }) => [...findings.values()].map(labelOf)));
  const legend = LABELS.filter((label) => shown.has(label)).map(
    (label) => html`<span>${SIGNS[label]} ${label}</span>`,
  );
  return html`<header class="nights ${toneOf(state)}">
<p class="origin"><span class="badge">${state.toUpperCase()}</span> ${title} ${flagsOf(last.summary)} <a href="${last.page}">last night, ${minute(started)} UTC</a> ${commit && html`<span>commit <code>${commitName(commit)}</code></span>`}</p>
<h1>${capital(`${SUITES.describe(last.summary).headline}`)}</h1>
${trend?.slowdowns.length ? trendFacts(trend, started).map((fact) => html`<p>${inline(fact, () => undefined)}</p>`) : undefined}
${
  rows.length === 0
    ? html`<p>None of its finished nights found anything.</p>`
    : html`${table(["State", "Finding", "Since", "Nights, oldest first"], rows)}
<p class="legend">${legend}<span>· not seen</span><span>A square opens that night's report, or its page.</span></p>`
}${footer}</header>`;
}

/** A line for each of these series, with a link to the page that shows them. */
export function otherSeries(suite: string, all: readonly (readonly Kept<SuiteSummary>[])[]): Html {
  const lines = all.map(
    (series) =>
      series[0]?.outcome &&
      html`<p class="muted">Not counted here: <a href="${address(SUITES.folder, suite)}/">${counted(series.length, "run")}</a> with ${flagsOf(series[0].outcome)}, last ${series[0].outcome.state}</p>`,
  );
  return html`${lines}`;
}

function flagsOf({ overrides = [] }: SuiteSummary): Html | undefined {
  return overrides.length === 0 ? undefined : html`<code>${overrides.join(" ")}</code>`;
}

function nightOf(summary: SuiteSummary, linkTo: LinkTo, path: string): Night {
  const findings = findingsIn(summary).map((finding) => {
    const run = finding.shrunk ?? finding.stored;
    return [finding.id || finding.signature, { ...finding, link: run && linkTo(run.report) }] as const;
  });
  return { summary, page: linkTo(join(path, PAGE)), findings: new Map(findings) };
}

/** What fails comes first. */
function rowsOf(nights: readonly Night[]): Html[] {
  const all = groupBy(
    nights.flatMap(({ findings }) => [...findings]),
    ([key]) => key,
  );
  const rows = [...all].map(([key, same]) => {
    const [[, latest]] = same;
    const isCurrent = nights[0]?.findings.has(key) || latest.state === "gone";
    const now = isCurrent ? latest : { ...latest, state: "unconfirmed" as const };
    const link = same.find(([, each]) => each.link)?.[1].link;
    const [label, tone] = [labelOf(now), toneOfFinding(now)];
    const headline = shortened(now.headline, 240);
    const squares = nights.toReversed().map((night) => square(night, key));
    const row = html`<tr class="${tone}"><td><span class="badge ${tone}">${label}</span></td>
<td class="value">${link ? html`<a class="item" href="${link}">${headline}</a>` : headline}<br><span class="muted"><code>${now.id}</code> ${now.signature}${now.accepted && `; accepted: ${now.accepted}`}</span></td>
<td>${minute(now.seen.first)}<br><span class="muted">${commitsOf(now)}</span></td>
<td><div class="strip">${squares}</div></td></tr>\n`;
    return { rank: LABELS.indexOf(label), row };
  });
  return rows.sort((a, b) => a.rank - b.rank).map(({ row }) => row);
}

function square({ summary: { started, commit }, page, findings }: Night, key: string): Html {
  const finding = findings.get(key);
  const trials = finding?.trials ? ` in ${counted(finding.trials, "trial")}` : "";
  const title = `${minute(started)}${commit ? `, ${commitName(commit)}` : ""}: ${finding ? labelOf(finding) : "not seen"}${trials}`;
  return html`<a class="cell ${finding && toneOfFinding(finding)}" href="${finding?.link ?? page}" title="${title}" aria-label="${title}" data-sign="${finding ? SIGNS[labelOf(finding)] : "·"}"></a>`;
}
