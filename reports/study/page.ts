/** The page of a study or a comparison: a short answer, a table and two plots, with everything else behind a click. */
import type { Scope } from "../../core/scope.ts";
import { csvLink, type Field } from "../html/csv.ts";
import { card, folds, type Heading, heading, notice, sideBySide } from "../html/frame.ts";
import { type Content, html } from "../html/html.ts";
import { scopeBox, scopeFold, scopeLink } from "../scope/section.ts";
import { findingCards } from "../summary/finding.ts";
import type { SummaryPage } from "../summary/page.ts";
import { foldOf, hasContent, type Section } from "../summary/section.ts";
import { inline, type Text } from "../summary/text.ts";
import { type Plot, plotFigure, showsSomething } from "./plots.ts";
import { TAKERS, type Table, tableCard } from "./table.ts";

interface StudyPage extends Omit<Heading, "origin"> {
  readonly origin?: readonly Text[] | undefined;
  readonly headline: string;
  /** Lines that complete the answer. */
  readonly notes: readonly Text[];
  /** What could change the reader's decision. */
  readonly caveats: readonly Text[];
  readonly tables: readonly Table[];
  /** The plots that explain the answer, of which the most telling comes first. */
  readonly plots: readonly Plot[];
  readonly otherPlots?: readonly Plot[];
  readonly details: readonly Section[];
  readonly scope: Scope;
  /** Set if nothing that the runs have left out could change the answer. */
  readonly isSettled?: boolean;
  /** What helps to read the figures, below the plots. */
  readonly footnotes?: readonly string[];
  readonly csv: { readonly name: string; readonly rows: readonly (readonly Field[])[] };
}

const MOST_OPEN_PLOTS = 2;
/** In pixels. */
const WIDTHS = { alone: 1_000, abreast: 560 };

const STYLE = `
.drawing{margin:0}.drawing .legend{margin:0 0 .2rem;overflow-wrap:anywhere}.drawing figcaption{font-size:.82rem;margin-top:.3rem}
.drawings{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,28rem),1fr));gap:0 2rem}
td:has(>.vega){vertical-align:middle!important}.remark{overflow-wrap:anywhere}h1>span{white-space:nowrap}
@media (width<=640px){.narrow .listing:not(.stacked){font-size:12.5px}}
@media (width>640px){.narrow table{width:auto}.narrow :is(td,th)+:is(td,th){padding-left:3rem!important}}`;

/** Keeps each number on one line with its unit. */
function withWholeAmounts(text: string): Content {
  return text
    .split(/(\d[\d.]* (?:%|(?:ms|s|[kMG]i?B)\b))/)
    .map((part, i) => (i % 2 === 1 ? html`<span>${part}</span>` : part));
}

/** Draws the charts. The links are filled in later, since they depend on where the page is written. */
export async function studyPage(page: StudyPage): Promise<Pick<SummaryPage, "body" | "style">> {
  const { origin = [], notes, caveats, otherPlots = [], details, scope, csv } = page;
  const open = page.plots.filter(showsSomething).slice(0, MOST_OPEN_PLOTS);
  const folded = [...page.plots, ...otherPlots].filter(
    (each) => showsSomething(each) && !open.includes(each),
  );
  const width = open.length > 1 ? WIDTHS.abreast : WIDTHS.alone;
  const tables = await Promise.all(page.tables.map(tableCard));
  const plots = await Promise.all(
    open.map(async (each) => card(await plotFigure(each, width), { title: each.title })),
  );
  const more = await Promise.all(
    folded.map(
      async (each) => html`<div><h3>${each.title}</h3>${await plotFigure(each, WIDTHS.abreast)}</div>`,
    ),
  );
  const morePlots = { id: "plots", title: "More plots", content: html`<div class="drawings">${more}</div>` };
  return {
    style: STYLE,
    body: ({ linkTo, findings }) => {
      const sections = details.filter(hasContent).map((each) => foldOf(each, linkTo));
      return html`${heading({ ...page, commandName: TAKERS, headline: withWholeAmounts(page.headline), origin: [...origin.map((each) => inline(each, linkTo)), scopeLink(scope)] })}
${notes.map((note) => html`<p class="remark">${inline(note, linkTo)}</p>`)}
${notice(...caveats.map((caveat) => inline(caveat, linkTo)))}
${page.isSettled ? undefined : scopeBox(scope)}
${findingCards(findings, linkTo)}
${tables.map((table) => table(linkTo))}
${plots.length > 0 ? sideBySide(...plots) : undefined}
${page.footnotes?.map((note) => html`<p class="remark muted">${note}</p>`)}
${folds([...sections, more.length > 0 ? morePlots : undefined, scopeFold(scope)], csvLink(csv.name, csv.rows))}`;
    },
  };
}
