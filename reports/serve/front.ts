/** The page with which `serve` opens: the latest night, and what else is new in the store. */
import { capital, counted } from "../html/format.ts";
import { attribute, card, heading, type Link, mark } from "../html/frame.ts";
import { type Html, html } from "../html/html.ts";
import { list } from "../html/list.ts";
import { toneOf } from "../summary/page.ts";
import { inline, type Text } from "../summary/text.ts";
import { type Caveat, caveatBox, type FindingRow, findingList } from "./findings.ts";
import { linked, type ServedPage, time } from "./layout.ts";
import { type RunSearch, runList, runSearch } from "./runs.ts";

export interface Front {
  /** The latest night of each suite. */
  readonly suites: readonly (Link & { readonly state: string })[];
  readonly caveats: readonly Caveat[];
  /** The open findings that those nights do not show. */
  readonly findings: readonly FindingRow[];
  /** The latest result of each study, comparison, hunt and exploration. */
  readonly campaigns: readonly CampaignRow[];
  readonly runs: RunSearch;
}

export interface CampaignRow extends Link {
  readonly state: string | undefined;
  readonly headline: Text;
  readonly began: string;
}

/** Whatever fails outside the `night` is named above it, so that a green night hides nothing. */
export function frontWithNight(front: Front, night: Html): Html {
  const { suites, caveats, findings, runs } = front;
  const tabs = suites.map(
    ({ text, href, state, isCurrent }) =>
      html`<a href="${href}"${attribute("aria-current", isCurrent ? "page" : undefined)}>${mark(toneOf(state), state)} ${text}</a>`,
  );
  const { length } = findings.filter(({ tone }) => tone === "invalid");
  const others: Caveat = [
    "The store also has ",
    { text: counted(length, "open finding"), href: "#open-findings" },
    " that this night does not show.",
  ];
  const aside = linked({ text: "All runs", href: "/runs/" });
  return html`${tabs.length > 1 ? html`<nav class="suites" aria-label="Suites"><span class="muted">Suites</span>${tabs}</nav>` : undefined}
${caveatBox(length > 0 ? [...caveats, others] : caveats)}${night}${overview(front)}
${runs.rows.length > 0 ? card(runList(runs), { title: "Latest runs", aside }) : undefined}`;
}

export function frontWithoutNight(front: Front): ServedPage {
  const { caveats, findings, runs } = front;
  const body = html`${heading({
    tone: findings[0]?.tone,
    headline: findings.length > 0 ? counted(findings.length, "open finding") : "Latest results",
  })}
${caveatBox(caveats)}${overview(front)}${runs.rows.length > 0 ? card(runSearch(runs), { title: "Runs" }) : undefined}`;
  return { title: "Latest results", body };
}

function overview({ findings, campaigns }: Front): Html {
  const rows = campaigns.map(({ state, headline, began, text, href }) => ({
    cells: [
      html`${mark(state === undefined ? undefined : toneOf(state), state)} ${linked({ text: capital(text), href })}`,
      inline(headline, () => undefined),
      time(began),
    ],
  }));
  const table = list({
    name: "results",
    columns: ["Name", "Latest result", "Began (UTC)"],
    rows,
    hasFilter: false,
  });
  return html`${findings.length > 0 ? card(findingList(findings), { id: "open-findings", title: "Open findings" }) : undefined}
${rows.length > 0 ? card(table, { title: "Studies, comparisons and hunts" }) : undefined}`;
}
