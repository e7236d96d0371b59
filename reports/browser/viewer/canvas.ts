/** Puts a frame on the page: the lanes and the overview. */
import { elementOf } from "../controls.ts";
import type { Canvas, Page } from "../dom.ts";
import { drawLanes } from "./drawing.ts";
import type { Model } from "./model.ts";
import { drawOverview } from "./overview.ts";
import type { Sheet, Targets } from "./sheet.ts";
import type { View } from "./view.ts";

/** Returns a function that draws a frame, and says where its events are. */
export function painter(page: Page, model: Model, view: View): () => Targets {
  const lanes = elementOf(page, "lanes");
  return () => {
    const style = page.getComputedStyle(lanes);
    const known = new Map<string, string>();
    const colour = (name: string): string => {
      if (!known.has(name)) known.set(name, style.getPropertyValue(`--${name}`).trim());
      return known.get(name) as string;
    };
    view.width = lanes.clientWidth;
    view.labels = Number.parseInt(colour("labels"), 10);
    const targets: Targets = { spots: [], readouts: [] };
    if (view.width <= view.labels) return targets;
    const on = (id: string, height: number, draw: (sheet: Sheet) => void): void => {
      const p = penOf(page, elementOf(page, id) as Canvas, view.width, height);
      if (p !== null) draw({ p, view, model, height, colour, ...targets, labels: [], names: [] });
    };
    on("lanes-canvas", Math.ceil(view.layout.bottom), drawLanes);
    on("overview", 16, drawOverview);
    return targets;
  };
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
