/** Puts a frame on the page: the lanes, the overview, and the charts, which are stretched to the same axis. */
import { elementOf } from "../controls.ts";
import type { Canvas, Element, Page } from "../dom.ts";
import { drawLanes } from "./drawing.ts";
import { piecesOf } from "./folds.ts";
import type { Model } from "./model.ts";
import { type Density, densityOf, drawOverview } from "./overview.ts";
import type { Sheet, Spot } from "./sheet.ts";
import type { View } from "./view.ts";

/** Returns a function that draws a frame, and says where its events are. */
export function painter(page: Page, model: Model, view: View): () => readonly Spot[] {
  const lanes = elementOf(page, "lanes");
  const charts = elementOf(page, "charts");
  let density: Density | undefined;
  return () => {
    const style = page.getComputedStyle(lanes);
    const known = new Map<string, string>();
    const colour = (name: string): string => {
      if (!known.has(name)) known.set(name, style.getPropertyValue(`--${name}`).trim());
      return known.get(name) as string;
    };
    view.width = lanes.clientWidth;
    view.labels = Number.parseInt(colour("labels"), 10);
    const spots: Spot[] = [];
    const slots = Math.floor((view.width - view.labels) / 2);
    if (slots < 1) return spots;
    const on = (id: string, height: number, draw: (sheet: Sheet) => void): void => {
      const p = penOf(page, elementOf(page, id) as Canvas, view.width, height);
      if (p !== null) draw({ p, view, model, height, colour, spots, labels: [] });
    };
    on("lanes-canvas", Math.ceil(view.layout.bottom + charts.clientHeight), drawLanes);
    if (density?.all.length !== slots) density = densityOf(model, view.end, slots);
    on("overview", 30, (sheet) => drawOverview(sheet, density as Density));
    for (const chart of charts.querySelectorAll("figure>div")) stretch(chart, model, view);
    return spots;
  };
}

/** A folded axis is linear only piece by piece, so each piece gets a copy of the chart's marks. */
function stretch(chart: Element, model: Model, view: View): void {
  const pieces = piecesOf(view.folds, { from: view.from, until: view.from + view.span });
  const [original] = chart.querySelectorAll("svg:not(.piece)");
  if (original === undefined) return;
  const copies = [...chart.querySelectorAll("svg.piece")];
  const wanted = pieces.length > 1 ? pieces.length : 0;
  for (const spare of copies.splice(wanted)) spare.remove();
  while (copies.length < wanted) {
    const copy = original.cloneNode(true);
    copy.classList.toggle("piece", true);
    for (const guide of copy.querySelectorAll(".role-axis,.role-legend")) guide.remove();
    chart.prepend(copy);
    copies.push(copy);
  }
  for (const [i, { from, until }] of pieces.entries()) {
    const svg: Element = copies[i] ?? original;
    const [left, right] = [view.x(from) - view.labels, view.x(until) - view.labels];
    const perMicro = (right - left) / (until - from);
    const scale = (perMicro * model.data.until) / Number(svg.getAttribute("width"));
    if (svg !== original)
      svg.style.clipPath = `polygon(${left}px 0,${right}px 0,${right}px 100%,${left}px 100%)`;
    for (const marks of svg.querySelectorAll(".role-mark"))
      marks.setAttribute("transform", `matrix(${scale} 0 0 1 ${left - perMicro * from} 0)`);
  }
}

/** Sizes a canvas in the pixels of the screen; returns its pen, scaled to those of the style sheet. */
function penOf(page: Page, target: Canvas, width: number, height: number): Sheet["p"] | null {
  const scale = page.devicePixelRatio || 1;
  if (target.width !== Math.round(width * scale) || target.height !== Math.round(height * scale)) {
    target.width = Math.round(width * scale);
    target.height = Math.round(height * scale);
    target.style.height = `${height}px`;
  }
  const context = target.getContext("2d");
  context?.setTransform(scale, 0, 0, scale, 0, 0);
  context?.clearRect(0, 0, width, height);
  return context;
}
