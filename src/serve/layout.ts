/** What all pages share: the frame, the look of the reports, and the keys. */

import { version } from "../../core/version.ts";
import { type Content, type Html, html } from "../../reports/html/html.ts";
import { styleSheet } from "../../reports/html/style.ts";
import { NIGHT_STYLE } from "../../reports/night/style.ts";
import { SUMMARY_STYLE } from "../campaign/output/page.ts";

export interface PageParts {
  readonly title: string;
  readonly body: Html;
  /** The number of seconds after which the browser reloads the page. */
  readonly refresh?: number;
}

export function page({ title, body, refresh }: PageParts): string {
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
${refresh === undefined ? undefined : html`<meta http-equiv="refresh" content="${refresh}">`}
<title>${title} · Faultline</title>
<link rel="stylesheet" href="/style.css">
<script src="/keys.js" defer></script>
</head>
<body>
<nav aria-label="Pages"><div><b>Faultline</b><a href="/findings/">Findings</a><a href="/runs/">Runs</a><a href="/hunts/">Hunts</a><a href="/suites/">Suites</a><a href="/tunings/">Tunings</a></div></nav>
<main>${body}
<footer>Faultline ${version}. Keys: <kbd>/</kbd> search, <kbd>j</kbd> and <kbd>k</kbd> next and previous, <kbd>Enter</kbd> open.</footer>
</main>
</body>
</html>
`.text;
}

export const style = `${styleSheet([])}${SUMMARY_STYLE}${NIGHT_STYLE}
kbd{font:12px ui-monospace,Menlo,Consolas,monospace;border:1px solid var(--line);border-radius:3px;padding:0 .3em}
tr.valid>td:first-child{box-shadow:inset 4px 0 var(--valid)}tr.invalid>td:first-child{box-shadow:inset 4px 0 var(--invalid)}tr.unknown>td:first-child{box-shadow:inset 4px 0 var(--unknown)}
tr[class]>td:first-child{padding-left:.8rem}tr[class]:hover,tr[class]:focus-within{background:var(--page)}
td.when,td.narrow{white-space:nowrap}
.actions{display:flex;flex-wrap:wrap;gap:.6rem;align-items:center;margin-top:.8rem}
.actions form{display:inline}
.nights td{vertical-align:top}.nights td.value{max-width:none;width:44%}.nights th:last-child{width:24%}.nights .badge{white-space:nowrap}
.strip{display:flex;flex-wrap:wrap;gap:3px;min-width:8rem}a.cell{text-decoration:none}
@media (max-width:760px){.runs thead{display:none}.runs,.runs tbody{display:block}
.runs tr{display:flex;flex-wrap:wrap;gap:0 .7rem;align-items:baseline;padding:.5rem 0;border-bottom:1px solid var(--line)}
.runs tr[class]>td{padding:0;border:0;box-shadow:none;white-space:normal}.runs td.value{flex-basis:100%;max-width:none}.runs td.num::before{content:"seed "}}
pre.text{max-height:none}
mark{background:var(--info);color:var(--page)}
`;

/** Moves the focus along what a page lists; everything works without it. */
export const keys = `addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.matches("input,select,textarea")) return;
  if (event.key === "/") {
    const search = document.querySelector("input[type=search]");
    if (search === null) return;
    event.preventDefault();
    search.focus();
  } else if (event.key === "j" || event.key === "k") {
    const links = [...document.querySelectorAll("tbody a.item")];
    const next = links.indexOf(document.activeElement) + (event.key === "j" ? 1 : -1);
    links[Math.max(0, Math.min(links.length - 1, next))]?.focus();
  }
});
`;

export function select(
  name: string,
  label: string,
  chosen: string | undefined,
  values: readonly string[],
): Html {
  const option = (value: string, text: string): Html =>
    value === (chosen ?? "")
      ? html`<option value="${value}" selected>${text}</option>`
      : html`<option value="${value}">${text}</option>`;
  return html`<label>${label} <select name="${name}">${option("", "any")}${values.map((value) => option(value, value))}</select></label>`;
}

/** Builds a URL path. Each part is encoded, so an untrusted name cannot add segments. */
export function address(...parts: readonly string[]): string {
  return `/${parts.map(encodeURIComponent).join("/")}`;
}

/** A page that only shows a message. */
export function notice(title: string, ...paragraphs: readonly Content[]): Html {
  return html`<section><h1>${title}</h1>${paragraphs.map((paragraph) => html`<p>${paragraph}</p>`)}</section>`;
}
