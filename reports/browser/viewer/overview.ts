/** The strip above the lanes: the whole run with its faults, and where the window stands in it. */

import { drawTexts } from "./labels.ts";
import { box, type Sheet, write } from "./sheet.ts";

export function drawOverview(sheet: Sheet): void {
  const { p, view, model, height } = sheet;
  const { width, labels, end } = view;
  const place = (time: number): number => labels + (Math.max(0, time) / end) * (width - labels);
  box(sheet, "page", 1, labels, 0, width - labels, height);
  for (const { hits, colour, time, took = 0, isOpen } of model.data.rows) {
    if (hits === undefined) continue;
    const wide = Math.max(1, place(isOpen ? end : time + took) - place(time));
    box(sheet, `fault${colour}`, 0.3, place(time), 4, wide, height - 8);
  }
  for (const id of model.witness) box(sheet, "witness", 1, place(model.from[id] as number) - 1, 0, 2, height);
  p.strokeStyle = sheet.colour("focus");
  p.lineWidth = 1;
  const left = Math.round(place(view.from));
  const wide = Math.max(6, Math.round(place(view.from + view.span)) - left - 1);
  p.strokeRect(Math.min(left, width - wide - 1) + 0.5, 0.5, wide, height - 1);
  write(sheet, "muted", "whole run", labels - 6, height / 2, { anchor: 1 });
  drawTexts(sheet, 0, labels);
}
