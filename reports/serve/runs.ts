/** The list of a store's runs. A store may hold tens of thousands, so the server filters and sorts them, and sends a page at a time. */
import { capital } from "../html/format.ts";
import { card, heading, type Link, mark, notice } from "../html/frame.ts";
import { type Content, type Html, html, shortened } from "../html/html.ts";
import { type ListColumn, list } from "../html/list.ts";
import { abridged } from "../html/remedy.ts";
import { toneOf } from "../summary/page.ts";
import { linked, type ServedPage, time } from "./layout.ts";

export interface RunRow {
  /** Its test or configuration, or else its workload. */
  readonly title: string;
  /** Its path in the store. */
  readonly path: string;
  readonly href: string;
  /** The night, study or hunt that made the run. */
  readonly campaign: Link | undefined;
  /** The ids of the findings that it shows. */
  readonly findings: readonly string[];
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

const MENUS = { workload: "Workload", verdict: "Verdict", system: "System", place: "Backend" } as const;
/** These fields of a query have no control in the form. `compare` is the path of the run for which another is sought. */
const CARRIED = ["sort", "order", "compare"] as const;
export const QUERY = ["text", ...(Object.keys(MENUS) as (keyof typeof MENUS)[]), ...CARRIED] as const;
/** A field that is missing or "" matches all runs. */
export type RunQuery = { readonly [field in (typeof QUERY)[number]]?: string | undefined };

export interface RunSearch {
  readonly rows: readonly RunRow[];
  readonly query: RunQuery;
  /** What the fields with a menu offer. */
  readonly menus: { readonly [field in keyof typeof MENUS]: readonly string[] };
  /** It counts from 1. */
  readonly page: number;
  readonly hasMore: boolean;
  readonly compared: RunRow | undefined;
}

interface RunColumn extends ListColumn {
  readonly name: string;
  /** What is searched and sorted. It is also shown, unless the column has a `cellOf`. */
  textOf(run: RunRow): string;
  cellOf?(run: RunRow): Content;
}

export const COLUMNS: readonly RunColumn[] = [
  {
    name: "run",
    title: "Run",
    textOf: ({ title }) => title,
    cellOf: ({ state, href, title }) =>
      html`${mark(toneOf(state), state)} <a class="item" href="${href}">${shortened(title, 80)}</a>`,
  },
  {
    name: "campaign",
    title: "Part of",
    textOf: ({ campaign }) => campaign?.text ?? "",
    cellOf: ({ campaign }) => campaign && linked(campaign),
  },
  {
    name: "result",
    title: "Result",
    textOf: (run) => [resultOf(run), ...run.findings, run.bug].join(" "),
    cellOf: (run) => [
      resultOf(run),
      run.findings.map((id) => html` <code class="whole-words">${id}</code>`),
      run.bug && html` <span class="muted">(planted bug ${shortened(run.bug, 60)})</span>`,
    ],
  },
  {
    name: "system",
    title: "System",
    isMinor: true,
    textOf: ({ system, place }) => `${shortened(system, 40)}, ${shortened(place, 40)}`,
  },
  { name: "seed", title: "Seed", isNumeric: true, isMinor: true, textOf: ({ seed }) => String(seed ?? "") },
  { name: "began", title: "Began (UTC)", textOf: ({ began }) => began, cellOf: ({ began }) => time(began) },
];

export function nameOfRun({ title, seed }: RunRow): string {
  return `${title}, seed ${seed}`;
}

/** Leaves out the fields that are empty. */
export function queryAddress(path: string, query: { readonly [field: string]: string | undefined }): string {
  const given = Object.entries(query).filter((field): field is [string, string] => Boolean(field[1]));
  return given.length === 0 ? path : `${path}?${new URLSearchParams(given)}`;
}

export function runsPage(search: RunSearch): ServedPage {
  const { compared } = search;
  const choice =
    compared &&
    notice(
      html`Choose the run to compare with ${linked({ text: nameOfRun(compared), href: compared.href })}.`,
    );
  return {
    title: "Runs",
    list: "runs",
    body: html`${heading({ headline: "Runs" })}${choice}${card(runSearch(search))}`,
  };
}

export function runSearch(search: RunSearch): Html {
  const { rows, query, menus, page, hasMore } = search;
  const selects = (Object.keys(MENUS) as (keyof typeof MENUS)[]).map((field) => {
    const chosen = query[field] ?? "";
    const options = [...new Set(["", ...menus[field], chosen])].map(
      (value) =>
        html`<option value="${value}"${value === chosen ? " selected" : ""}>${value || "any"}</option>`,
    );
    return html`<label>${MENUS[field]} <select name="${field}">${options}</select></label>`;
  });
  const carried = CARRIED.map(
    (field) => query[field] && html`<input type="hidden" name="${field}" value="${query[field]}">`,
  );
  const turn = (by: number): string => queryAddress("/runs/", { ...query, page: String(page + by) });
  const all = queryAddress("/runs/", { compare: query.compare });
  return html`<form class="controls" role="search" action="/runs/">
<input name="text" type="search" size="30" placeholder="Test, finding, fault or nodes=3" aria-label="Search the runs" value="${query.text}">
${selects}${carried}<button>Filter</button></form>
${rows.length === 0 ? html`<p>No run matches. <a href="${all}">Show all</a></p>` : runList(search)}
<p class="actions">${page > 1 ? html`<a rel="prev" href="${turn(-1)}">Previous</a>` : undefined}${hasMore ? html`<a rel="next" href="${turn(1)}">Next</a>` : undefined}</p>`;
}

export function runList({ rows, query, compared }: RunSearch): Html {
  const columns = COLUMNS.filter(({ textOf }) => rows.some(textOf)).map((column) => {
    const order = query.order === "descending" ? "descending" : "ascending";
    const isSorted = query.sort === column.name;
    const next = isSorted && order === "ascending" ? "descending" : undefined;
    const href = queryAddress("/runs/", { ...query, sort: column.name, order: next });
    return { ...column, sorting: { href, order: isSorted ? order : undefined } } as const;
  });
  const choose = ({ path, state }: RunRow, b: string): Content =>
    path === b || state === "unfinished"
      ? undefined
      : linked({ text: "Compare", href: queryAddress("/compare", { a: path, b }) });
  return list({
    name: "runs",
    hasFilter: false,
    columns: [...columns, ...(compared ? [""] : [])],
    rows: rows.map((run) => ({
      cells: [
        ...columns.map(({ textOf, cellOf = textOf }) => cellOf(run)),
        ...(compared ? [choose(run, compared.path)] : []),
      ],
    })),
  });
}

/** All passes say much the same, so they take one word. */
function resultOf({ state, headline }: RunRow): string {
  if (state === "valid" || headline === "") return capital(state);
  return capital(abridged(state === "invalid" ? headline : `${state}: ${headline}`, 160));
}
