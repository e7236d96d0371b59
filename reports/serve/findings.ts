/** The findings of a store: those of each suite over its nights, and the open findings of other campaigns. */
import type { Validity } from "../../core/checker.ts";
import { capital, counted } from "../html/format.ts";
import { card, heading, type Link, mark, notice } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { list } from "../html/list.ts";
import { toneOf } from "../summary/page.ts";
import { linked, type ServedPage, time } from "./layout.ts";

export interface FindingRow {
  readonly id: string;
  /** Its state in a word, such as "new" or "accepted". */
  readonly label: string;
  readonly tone: Validity;
  readonly headline: string;
  readonly report: string | undefined;
  /** Its signature, and whatever else is known of it. */
  readonly remarks: readonly string[];
  readonly since: string;
  /** Its state on each night, oldest first, or else when and by which campaign it was last seen. */
  readonly seen: readonly Square[] | { readonly last: string; readonly by: Link };
}

export interface Square {
  readonly title: string;
  readonly href: string | undefined;
  /** Undefined if the night did not see the finding. */
  readonly label: keyof typeof SIGNS | undefined;
  readonly tone: Validity | undefined;
}

/** The nights of a suite that ran with the same flags. The state and the headline are those of the latest night. */
export interface SeriesFindings {
  readonly suite: Link;
  readonly overrides: readonly string[];
  readonly state: string;
  readonly headline: string;
  readonly night: Link;
  readonly rows: readonly FindingRow[];
}

const SIGNS = {
  regressed: "R",
  new: "N",
  ongoing: "✕",
  accepted: "A",
  known: "k",
  passing: "✓",
  unconfirmed: "?",
};

export function seriesCard({ suite, overrides, state, headline, night, rows }: SeriesFindings): Html {
  const flags = overrides.length > 0 ? html` <code>${overrides.join(" ")}</code>` : undefined;
  const content =
    rows.length > 0 ? findingList(rows) : html`<p class="muted">Its recent nights found no bug.</p>`;
  return card(content, {
    title: html`${mark(toneOf(state), state)} ${linked(suite)}${flags}: ${headline}`,
    aside: linked(night),
  });
}

export function findingList(rows: readonly FindingRow[]): Html {
  const squares = rows.flatMap(({ seen }) => ("last" in seen ? [] : seen));
  const legend = Object.entries(SIGNS)
    .filter(([label]) => squares.some((each) => each.label === label))
    .map(([label, sign]) => html`<span>${sign} ${label}</span>`);
  const table = list({
    name: "findings",
    columns: [
      "State",
      "Finding",
      "Since (UTC)",
      squares.length > 0 ? { title: "Nights, oldest first", isPicture: true } : "Last seen",
    ],
    rows: rows.map(({ id, label, tone, headline, report, remarks, since, seen }) => ({
      cells: [
        html`<b class="toned ${tone}">${label}</b>`,
        html`<div>${linked({ text: capital(shortened(headline, 240)), href: report })}</div><div class="muted"><code>${id}</code> ${remarks.filter(Boolean).join("; ")}</div>`,
        time(since),
        "last" in seen
          ? html`${time(seen.last)}<div>${linked(seen.by)}</div>`
          : html`<div class="squares">${seen.map(square)}</div>`,
      ],
    })),
  });
  return html`${table}${legend.length > 0 ? html`<p class="legend">${legend}<span>· not seen</span></p>` : undefined}`;
}

function square({ title, href, label, tone }: Square): Html {
  return html`<a class="cell ${tone}" href="${href}" title="${title}" aria-label="${title}" data-sign="${label ? SIGNS[label] : "·"}"></a>`;
}

export interface StoreFindings {
  readonly series: readonly SeriesFindings[];
  /** The open findings that the latest nights do not show. */
  readonly others: readonly FindingRow[];
  readonly caveats: readonly Caveat[];
}

/** A sentence on a night or a file that the page does not count. */
export type Caveat = readonly (string | Link)[];

export function caveatBox(caveats: readonly Caveat[]): Html | undefined {
  return notice(
    ...caveats.map((parts) => parts.map((part) => (typeof part === "string" ? part : linked(part)))),
  );
}

export function findingsPage({ series, others, caveats }: StoreFindings): ServedPage {
  const open = [...series.flatMap(({ rows }) => rows), ...others].filter(({ tone }) => tone !== "valid");
  const { size } = new Set(open.map(({ id, headline }) => id || headline));
  const tone = (["invalid", "unknown"] as const).find((each) => open.some((row) => row.tone === each));
  const none = caveats.length > 0 ? "Findings" : "No open finding";
  const body = html`${heading({ tone, headline: size > 0 ? counted(size, "open finding") : none })}
${caveatBox(caveats)}${series.map(seriesCard)}
${others.length > 0 ? card(findingList(others), { title: series.length > 0 ? "Open, but not shown by the latest nights" : undefined }) : undefined}`;
  return { title: "Findings", list: "findings", body };
}
