/** The panel "Linearization". It has the table of the first order, and the script fills in that of another key. */
import { html } from "../html/html.ts";
import { type Panel, panel, table } from "../html/section.ts";
import type { Order } from "../viewer/orders.ts";

export function linearizationPanel(orders: readonly Order[]): Panel | undefined {
  const [first] = orders;
  if (first === undefined) return undefined;
  const rows = first.entries.map(
    ({ event, place, process, text, state }) =>
      html`<tr data-select="event=${event}"><td class="num">${place}</td><td>${process}</td><td class="value mono">${text}</td><td class="value mono">${state ?? html`<span class="toned invalid">impossible</span>`}</td></tr>`,
  );
  return panel("prefix", "Linearization", [
    html`<p><label>Key <select id="order">${orders.map(({ title }, i) => html`<option value="${i}">${title}</option>`)}</select></label> <span id="order-summary">${first.summary}</span></p>`,
    table([{ numbers: "Place" }, "Process", "Operation", "State after it"], rows),
  ]);
}
