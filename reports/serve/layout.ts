/** What the pages of `faultline serve` add to the shared design: the links to the lists of a store, and forms. */
import { htmlDocument } from "../html/document.ts";
import { type Bar, card, heading, type Link } from "../html/frame.ts";
import { type Content, type Html, html } from "../html/html.ts";
import { styleSheet } from "../html/style.ts";

/** The lists of a store, by the first part of their addresses. */
export const LISTS = {
  suites: "Nights",
  findings: "Findings",
  tunings: "Studies",
  comparisons: "Comparisons",
  hunts: "Hunts",
  runs: "Runs",
} as const;
type ListName = keyof typeof LISTS;

export interface ServedPage {
  readonly title: string;
  readonly body: Html;
  /** The list to which the page belongs. */
  readonly list?: ListName;
  readonly crumbs?: readonly Link[];
  /** The number of seconds after which the browser reloads the page. */
  readonly refresh?: number | undefined;
}

export const SERVE_STYLE = `
.actions,.suites{display:flex;flex-wrap:wrap;gap:.5rem 1.2rem;align-items:center}.actions select{max-width:100%}
.suites{margin-top:.8rem;overflow-wrap:anywhere}.suites [aria-current]{color:var(--ink);font-weight:600}
.squares{display:flex;flex-wrap:wrap;gap:3px;min-width:8rem}.squares .cell{text-decoration:none}
.whole-words{white-space:nowrap}.suites a:not(:hover){text-decoration:none}
@media (width>1000px){table:is([aria-label=runs],[aria-label=results]) td:not(.long){white-space:nowrap}}
pre.text{max-height:none}pre.text mark{background:var(--unknown-soft);color:inherit;font-weight:700}`;

export function servedDocument({ title, body, list, crumbs, refresh }: ServedPage): string {
  const bar = { ...barOf(list), crumbs };
  return htmlDocument({
    title: `${title} · Faultline`,
    style: styleSheet([]) + SERVE_STYLE,
    bar,
    body,
    refresh,
  });
}

export function barOf(current?: string): Bar {
  const links = Object.entries(LISTS).map(([name, text]) => ({
    text,
    href: `/${name}/`,
    isCurrent: name === current,
  }));
  return { home: "/", links };
}

/** A page that only shows a message. */
export function messagePage(title: string, sentence: Content, more?: Content): ServedPage {
  return { title, body: html`${heading({ headline: title })}${card(html`<p>${sentence}</p>${more}`)}` };
}

/** A link without an address is text. */
export function linked({ text, href }: Link): Content {
  return href === undefined ? text : html`<a href="${href}">${text}</a>`;
}

/** A date and time, which stays on one line. */
export function time(text: string): Html {
  return html`<span class="whole-words">${text}</span>`;
}
