/** The linearization of the chosen key: its table, and its path through the lanes. */
import type { Order } from "../../viewer/orders.ts";
import { elementOf, made } from "../controls.ts";
import type { Page } from "../dom.ts";
import { type Model, operationAt, withoutJson } from "./model.ts";
import { dot, laneY, type Sheet, stroke, write } from "./sheet.ts";
import type { View } from "./view.ts";

/** When the panel has been opened, or another key chosen, this fills the table and moves the window to the order. */
export function followOrder(page: Page, model: Model, view: View): void {
  const panel = page.document.getElementById("prefix");
  const chosen = panel?.hidden === false ? elementOf(page, "order").value : undefined;
  const order = model.data.orders[Number(chosen)];
  if (order === view.order) return;
  view.order = order;
  if (order === undefined || panel === null) return;
  elementOf(page, "order-summary").textContent = order.summary;
  const rows = order.entries.map(({ event, place, process, text, state }) => {
    const values = [text, state ?? made(page, "span.toned invalid", "impossible")].map((each) =>
      made(page, "td.value mono", each),
    );
    const row = made(page, "tr", made(page, "td.num", place), made(page, "td", process), ...values);
    row.dataset.select = `event=${event}`;
    row.setAttribute("tabindex", "0");
    return row;
  });
  for (const body of panel.querySelectorAll("tbody")) body.replaceChildren(...rows);
  const times = pointsOf(model, order).flatMap(({ id, time }) =>
    // An operation of unknown outcome may have begun long before.
    model.data.operations.type[id] === 0 ? [model.from[id] as number, model.until[id] as number] : time,
  );
  if (times.length > 0) view.show(Math.min(...times), Math.max(...times), 0.05);
}

/** Each operation at an instant at which it can have taken effect. An impossible one is at its completion. */
function pointsOf(
  model: Model,
  { entries }: Order,
): { id: number; time: number; state: string | undefined }[] {
  const known = entries
    .map(({ event, state }) => ({ id: operationAt(model, event), state }))
    .filter(({ id }) => id >= 0);
  let time = 0;
  return known.map(({ id, state }, i) => {
    if (state === undefined) return { id, state, time: model.until[id] as number };
    const earliest = Math.max(time, model.from[id] as number);
    const latest = Math.min(...known.slice(i).map((later) => model.until[later.id] as number));
    time = earliest + Math.max(0, latest - earliest) / 2;
    return { id, state, time };
  });
}

/** Each new state is written beside its operation, as far as there is room. The later ones come first. */
export function drawOrder(sheet: Sheet, order: Order): void {
  const points = pointsOf(sheet.model, order).map(({ id, time, state }) => ({
    state,
    x: sheet.view.x(time),
    y: laneY(sheet, id),
  }));
  stroke(
    sheet,
    "valid",
    1.2,
    points.flatMap(({ state, x, y }) => (state === undefined ? [] : [x, y])),
  );
  for (const [i, { state, x, y }] of [...points.entries()].reverse()) {
    const ground = state === undefined ? "invalid" : "valid";
    dot(sheet, ground, x, y, 3.5);
    if (state !== undefined && state === points[i - 1]?.state) continue;
    const text = withoutJson(state ?? "impossible").replace(/^(.{23}).{2,}$/su, "$1…");
    const isAtEdge = x + 7 * text.length + 14 > sheet.view.width;
    write(sheet, "panel", text, x + (isAtEdge ? -5 : 5), y, {
      ground,
      priority: 2,
      anchor: Number(isAtEdge),
    });
  }
}
