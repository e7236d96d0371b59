/** The strip above the lanes: the whole run, and where the window stands in it. */

import { drawTexts } from "./labels.ts";
import type { Model } from "./model.ts";
import { box, type Sheet, write } from "./sheet.ts";

/** For each slot of time, how many operations there were, and how many of them did not succeed. */
export interface Density {
  readonly all: Float64Array;
  readonly bad: Float64Array;
  readonly most: number;
}

export function densityOf({ data, from, count }: Model, end: number, slots: number): Density {
  const { type } = data.operations;
  const all = new Float64Array(slots);
  const bad = new Float64Array(slots);
  const slotOf = (time: number): number => Math.min(slots - 1, Math.floor((time / end) * slots));
  for (let id = 0; id < count; id++) {
    const slot = slotOf(from[id] as number);
    all[slot] = (all[slot] as number) + 1;
    if (type[id] !== 0) bad[slot] = (bad[slot] as number) + 1;
  }
  for (const gap of data.gaps) {
    const [first, last] = [slotOf(gap.from), slotOf(gap.until)];
    for (let slot = first; slot <= last; slot++)
      all[slot] = (all[slot] as number) + gap.count / (last - first + 1);
  }
  return { all, bad, most: Math.max(1, ...all) };
}

export function drawOverview(sheet: Sheet, { all, bad, most }: Density): void {
  const { p, view, model, height } = sheet;
  const { width, labels, end } = view;
  const place = (time: number): number => labels + (Math.max(0, time) / end) * (width - labels);
  box(sheet, "page", 1, labels, 0, width - labels, height);
  for (const { kind, colour, time, took = 0, isOpen } of model.data.rows)
    if (kind === "fault")
      box(
        sheet,
        `fault${colour}`,
        0.25,
        place(time),
        0,
        Math.max(1, place(isOpen ? end : time + took) - place(time)),
        height,
      );
  const series = [
    ["ok", all],
    ["info", bad],
  ] as const;
  for (const [colour, counts] of series)
    for (const [slot, count] of counts.entries()) {
      const tall = (count / most) * (height - 6);
      box(sheet, colour, 0.7, labels + slot * 2, height - tall, 1.5, tall);
    }
  for (const id of model.witness) box(sheet, "witness", 1, place(model.from[id] as number) - 1, 0, 2, height);
  p.strokeStyle = sheet.colour("focus");
  p.lineWidth = 2;
  const left = place(view.from);
  const wide = Math.max(8, place(view.from + view.span) - left - 2);
  p.strokeRect(Math.min(left + 1, width - wide - 1), 1, wide, height - 2);
  write(sheet, "muted", "whole run", labels - 8, height / 2, { anchor: 1 });
  drawTexts(sheet, 0, labels);
}
