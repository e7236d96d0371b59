/** What all plots under the lanes share, and the plots of the nodes' gauges. */
import { lowerBound } from "../../../checkers/bisect.ts";
import { lasting } from "../../html/format.ts";
import { roundStep } from "../../viewer/bins.ts";
import type { Gauge } from "../../viewer/gauges.ts";
import type { Strip } from "./layout.ts";
import { seconds } from "./model.ts";
import { box, dot, FONT, type Sheet, stroke, write } from "./sheet.ts";

/** The room for a plot's title above its marks, and the room under them. */
export const [HEAD, FOOT] = [25, 8];

interface Scale {
  /** Where a value lies, from 0 at the bottom to 1 at the top. */
  share(value: number): number;
  readonly ticks: readonly number[];
  label(value: number): string;
}

/** A word in the heading of a plot. */
export type Key = readonly [text: string, colour: string];

/** Draws the heading and the grid of a plot. Returns the function that gives the place of a value. */
export function drawFrame(
  sheet: Sheet,
  { top, height }: Strip,
  title: string,
  keys: readonly Key[],
  scale: Scale,
): (value: number) => number {
  const { p, view, names } = sheet;
  const yOf = (value: number): number => top + HEAD + (1 - scale.share(value)) * (height - HEAD - FOOT);
  names.push({ text: title, y: top + 12, colour: "ink", font: `bold ${FONT}` });
  p.font = FONT;
  let x = view.labels + 4;
  for (const [text, colour] of keys) {
    write(sheet, colour, text, x, top + 12, { room: view.width - x });
    x += p.measureText(text).width + 12;
  }
  for (const tick of scale.ticks) {
    box(sheet, "line", 0.55, view.labels, Math.round(yOf(tick)), view.width, 1);
    names.push({ text: scale.label(tick), y: yOf(tick), colour: "muted" });
  }
  return yOf;
}

/** From zero to a round number that is at least `most`. */
export function linearScale(most: number, unit: string): Scale {
  const step = roundStep(most / 5);
  const top = Math.max(1, Math.ceil(most / step)) * step;
  return { share: (value) => value / top, ticks: [0, top], label: (value) => `${value}${unit}` };
}

function scaleOf({ lines, linear, unit }: Gauge): Scale {
  let [least, most] = [0, 0];
  for (const { points } of lines)
    for (const [, value] of points) [least, most] = [Math.min(least, value ?? 0), Math.max(most, value ?? 0)];
  if (linear === undefined) return linearScale(most, unit);
  const scaled = (offset: number): number => Math.sign(offset) * Math.log1p(Math.abs(offset) / linear);
  return {
    share: (offset) => (scaled(offset) - scaled(least)) / (scaled(most) - scaled(least)),
    ticks: [...new Set([0, least, most])],
    label: (offset) => (offset === 0 ? "0" : `${offset < 0 ? "−" : "+"}${lasting(Math.abs(offset))}`),
  };
}

export function drawGauge(sheet: Sheet, gauge: Gauge, strip: Strip): void {
  const { view, model } = sheet;
  const { title, caption, lines } = gauge;
  const colourOf = (node: string): string => `node${model.data.hosts.indexOf(node) % 9}`;
  const scale = scaleOf(gauge);
  const keys = lines.map(({ node }): Key => [`━ ${node}`, colourOf(node)]);
  const yOf = drawFrame(sheet, strip, title, [...keys, [caption, "muted"]], scale);
  for (const { node, points } of lines) {
    const [first = 0, last = 0] = [view.from, view.from + view.span].map((edge) =>
      lowerBound(points, ([time]) => time < edge),
    );
    const pieces: number[][] = [[]];
    for (const [time, value] of points.slice(Math.max(0, first - 1), last + 1))
      if (value === null) pieces.push([]);
      else pieces.at(-1)?.push(view.x(time), yOf(value));
    for (const piece of pieces)
      if (piece.length === 2) dot(sheet, colourOf(node), ...(piece as [number, number]), 2);
      else stroke(sheet, colourOf(node), 1.4, piece);
  }
  const textAt = (moment: number): string => {
    const values = lines.flatMap(({ node, points }) => {
      const next = lowerBound(points, ([time]) => time <= moment);
      const [[from, a] = [0, null], [until, b] = [0, null]] = [points[next - 1], points[next]];
      if (a === null || b === null) return [];
      return `${node} ${scale.label(Math.round(a + ((b - a) * (moment - from)) / (until - from)))}`;
    });
    return `${title} at ${seconds(moment)}: ${values.join(", ") || "not measured"}`;
  };
  sheet.readouts.push({ ...strip, textAt });
}
