/** The list of a store's runs. A store may hold tens of thousands, so the server filters them, and sends a page at a time. */
import { capital } from "../html/format.ts";
import { card, heading, type Link, mark } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { list } from "../html/list.ts";
import { abridged } from "../html/remedy.ts";
import { toneOf } from "../summary/page.ts";
import { linked, type ServedPage, time } from "./layout.ts";

export interface RunRow {
  /** Its test or configuration, or else its workload. */
  readonly title: string;
  readonly href: string;
  /** The night, study or hunt that made the run. */
  readonly campaign: Link | undefined;
  readonly state: string;
  readonly headline: string;
  readonly began: string;
  readonly seed: number | undefined;
  readonly workload: string;
  readonly system: string;
  readonly place: string;
  /** The planted bug, or "". */
  readonly bug: string;
}

export interface RunSearch {
  readonly rows: readonly RunRow[];
  /** The value of each field of the form, and what the fields with a menu offer. */
  readonly filter: { readonly [field: string]: string | undefined };
  readonly menus: { readonly [field in keyof typeof MENUS]: readonly string[] };
  /** The addresses of the neighbouring pages. */
  readonly newer: string | undefined;
  readonly older: string | undefined;
}

const MENUS = { workload: "Workload", verdict: "Verdict", system: "System", place: "Backend" } as const;

export function runsPage(search: RunSearch): ServedPage {
  return {
    title: "Runs",
    list: "runs",
    body: html`${heading({ headline: "Runs" })}${card(runSearch(search))}`,
  };
}

export function runSearch({ rows, filter, menus, newer, older }: RunSearch): Html {
  const selects = (Object.keys(MENUS) as (keyof typeof MENUS)[]).map((field) => {
    const chosen = filter[field] ?? "";
    const options = [...new Set(["", ...menus[field], chosen])].map(
      (value) =>
        html`<option value="${value}"${value === chosen ? " selected" : ""}>${value || "any"}</option>`,
    );
    return html`<label>${MENUS[field]} <select name="${field}">${options}</select></label>`;
  });
  return html`<form class="controls" role="search" action="/runs/">
<input name="text" type="search" size="18" placeholder="Test, study or result" aria-label="Test, study or result" value="${filter.text}">
${selects}<label>Bug <input name="bug" size="8" value="${filter.bug}"></label><button>Filter</button></form>
${rows.length === 0 ? html`<p>No run matches. <a href="/runs/">Show all</a></p>` : runList(rows)}
<p class="actions">${newer && html`<a rel="prev" href="${newer}">Newer</a>`}${older && html`<a rel="next" href="${older}">Older</a>`}</p>`;
}

export function runList(rows: readonly RunRow[]): Html {
  const hasCampaigns = rows.some(({ campaign }) => campaign);
  return list({
    name: "runs",
    hasFilter: false,
    columns: [
      "Run",
      ...(hasCampaigns ? ["Part of"] : []),
      "Result",
      { title: "System", isMinor: true },
      { title: "Seed", isNumeric: true, isMinor: true },
      "Began (UTC)",
    ],
    rows: rows.map((run) => ({
      cells: [
        html`${mark(toneOf(run.state), run.state)} <a class="item" href="${run.href}">${shortened(run.title, 80)}</a>`,
        ...(hasCampaigns ? [run.campaign && linked(run.campaign)] : []),
        [resultOf(run), run.bug && html` <span class="muted">(planted bug ${shortened(run.bug, 60)})</span>`],
        `${shortened(run.system, 40)}, ${shortened(run.place, 40)}`,
        run.seed,
        time(run.began),
      ],
    })),
  });
}

/** All passes say much the same, so they take one word. */
function resultOf({ state, headline }: RunRow): string {
  if (state === "valid" || headline === "") return capital(state);
  return capital(abridged(state === "invalid" ? headline : `${state}: ${headline}`, 160));
}
