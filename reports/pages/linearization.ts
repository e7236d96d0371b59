/** The panel "Linearization". It has the table of the first order, and the script fills in that of another key. */
import type { History } from "../../core/history/history.ts";
import { html } from "../html/html.ts";
import { type Panel, panel, table } from "../html/section.ts";
import { prefixFigure } from "../picture/prefix.ts";
import type { Order } from "../viewer/orders.ts";

/** Further violations have only their table. */
const MAX_FIGURES = 8;

export function linearizationPanel(orders: readonly Order[], history: History): Panel | undefined {
  const [first] = orders;
  if (first === undefined) return undefined;
  const figures = orders
    .slice(0, MAX_FIGURES)
    .map(
      ({ prefix }, i) =>
        prefix &&
        html`<div data-order="${i}"${i === 0 ? undefined : html` hidden`}>${prefixFigure(prefix, history)}</div>`,
    );
  const rows = first.entries.map(
    ({ event, place, process, text, state }) =>
      html`<tr data-select="event=${event}"><td class="num">${place}</td><td>${process}</td><td class="value mono">${text}</td><td class="value mono">${state ?? html`<span class="toned invalid">impossible</span>`}</td></tr>`,
  );
  return panel("prefix", "Linearization", [
    html`<p><label>Key <select id="order">${orders.map(({ title }, i) => html`<option value="${i}">${title}</option>`)}</select></label> <span id="order-summary">${first.summary}</span></p>`,
    figures,
    table([{ numbers: "Place" }, "Process", "Operation", "State after it"], rows),
  ]);
}
