/** An account on a page: its table, and the source of its lines. */

import type { Story } from "../explain/story.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { selecting } from "../viewer/address.ts";
import { IF_INTENDED, MARKS, pathOf, placeOf, whoOf } from "./text.ts";

/** The first screen has room for this many lines of source. */
const MOST_QUOTED = 5;

export function accountTable({ steps: rows, note, anomaly }: Story): Html {
  const declaration = anomaly.facts?.declaration;
  const body = rows.map((row, i) => {
    const { text, outcome, role } = row;
    const cells =
      outcome === undefined
        ? html`<td colspan="3">${shortened(text, 240)} <code>${placeOf(row)}</code></td>`
        : html`<td class="call" title="${text}"><div>${text}</div></td><td class="place">${placeOf(row)}</td><td class="outcome">${outcome}</td>`;
    return html`<tr class="${role}" data-step="${i + 1}" ${selecting(row)}><td class="num">${role && MARKS[role]} ${i + 1}</td><th>${shortened(whoOf(rows, i), 40)}</th>${cells}</tr>`;
  });
  const marked = rows
    .filter(({ role, quotesCallers }) => role !== undefined || quotesCallers)
    .flatMap(({ sites = [] }) => sites);
  const sites = [...marked, ...rows.flatMap(({ sites = [] }) => sites.slice(0, 1))].filter(
    ({ text }) => text,
  );
  const quoted = [...new Map(sites.map((site) => [pathOf(site), site]))]
    .slice(0, MOST_QUOTED)
    .map(([path, { file, text }]) => html`<dt title="${file}">${path}</dt><dd>${text}</dd>`);
  return html`<div class="scroll"><table class="account">${body}</table></div>
${note === "" ? undefined : html`<p class="muted">${note}</p>`}${typeof declaration === "string" ? html`<p class="muted">${IF_INTENDED} <code>${declaration}</code></p>` : undefined}${quoted.length === 0 ? undefined : html`<dl class="source">${quoted}</dl>`}`;
}
