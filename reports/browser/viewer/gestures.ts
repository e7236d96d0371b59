/** Pointer and wheel on the lanes and on the overview. */

import type { Element, PointerInput } from "../dom.ts";
import type { Spot } from "./sheet.ts";
import type { View } from "./view.ts";

/** Pixels that tell a drag from a click, and by which the pointer may miss an event. */
const SLACK = 4;
/** Two fingers count as at least so many pixels apart. */
const FINGER = 30;

export interface Hooks {
  spots(): readonly Spot[];
  /** `id` is -1 over no event. */
  hovered(id: number, event: PointerInput, x: number, y: number): void;
  /** The brush has changed, or a drag `isOver`. */
  dragged(isOver: boolean): void;
  clicked(id: number, x: number, y: number): void;
}

/** The nearest event, and of two that are hit the one drawn later; or -1. */
function eventAt(spots: readonly Spot[], x: number, y: number): number {
  let [best, least] = [-1, SLACK];
  for (const { id, x1, y1, x2, y2, reach } of spots) {
    const [dx, dy] = [x2 - x1, y2 - y1];
    const share = Math.max(0, Math.min(1, ((x - x1) * dx + (y - y1) * dy) / (dx * dx + dy * dy || 1)));
    const [across, down] = [Math.abs(x1 + share * dx - x), Math.abs(y1 + share * dy - y)];
    const off = Math.hypot(
      Math.max(0, across - (dx === 0 || dy !== 0 ? reach : 0)),
      Math.max(0, down - reach),
    );
    if (off <= least) [best, least] = [id, off];
  }
  return best;
}

/** A mouse drags to zoom, and pans with Shift. One finger pans, and two fingers zoom. */
export function listenToLanes(canvas: Element, view: View, hooks: Hooks): void {
  /** Where each pressed pointer was when it last moved the window. */
  const pressed = new Map<number, number>();
  let hasMoved = false;
  const pointOf = ({ clientX, clientY }: PointerInput): [x: number, y: number] => {
    const { left, top } = canvas.getBoundingClientRect();
    return [clientX - left, clientY - top];
  };
  const pan = (pixels: number): void => view.pan(pixels / (view.width - view.labels));
  canvas.addEventListener("pointerdown", (event) => {
    if (event.buttons !== 1) return;
    pressed.set(event.pointerId, pointOf(event)[0]);
    hasMoved = pressed.size > 1;
    canvas.setPointerCapture(event.pointerId);
  });
  canvas.addEventListener("pointermove", (event) => {
    const [[x, y], before] = [pointOf(event), pressed.get(event.pointerId)];
    if (before === undefined) return hooks.hovered(eventAt(hooks.spots(), x, y), event, x, y);
    hasMoved ||= Math.abs(x - before) > SLACK;
    if (!hasMoved) return;
    if (event.pointerType !== "touch" && !event.shiftKey) {
      view.brush = [Math.max(view.labels, Math.min(before, x)), Math.min(view.width, Math.max(before, x))];
      return hooks.dragged(false);
    }
    const [, other] = [...pressed].find(([id]) => id !== event.pointerId) ?? [];
    if (other === undefined) pan(before - x);
    else
      view.zoom(
        Math.max(FINGER, Math.abs(before - other)) / Math.max(FINGER, Math.abs(x - other)),
        view.timeAt(other),
      );
    pressed.set(event.pointerId, x);
  });
  const release = ({ pointerId }: PointerInput): void => {
    view.brush = undefined;
    if (pressed.delete(pointerId) && hasMoved) hooks.dragged(true);
  };
  canvas.addEventListener("pointerup", (event) => {
    const [[x, y], [left, right] = [0, 0]] = [pointOf(event), view.brush];
    if (right - left > SLACK) view.show(view.timeAt(left), view.timeAt(right));
    else if (pressed.has(event.pointerId) && !hasMoved && x >= view.labels)
      hooks.clicked(eventAt(hooks.spots(), x, y), x, y);
    release(event);
  });
  canvas.addEventListener("pointercancel", release);
  canvas.addEventListener("pointerleave", (event) => hooks.hovered(-1, event, -1, -1));
  canvas.addEventListener("dblclick", (event) => view.zoom(0.25, view.timeAt(pointOf(event)[0])));
  canvas.addEventListener(
    "wheel",
    (event) => {
      const { deltaX, deltaY, shiftKey, ctrlKey, metaKey } = event;
      const sideways = Math.abs(deltaX) > Math.abs(deltaY) ? deltaX : shiftKey ? deltaY : 0;
      if (ctrlKey || metaKey) view.zoom(deltaY > 0 ? 1.25 : 0.8, view.timeAt(pointOf(event)[0]));
      else if (sideways !== 0) pan(sideways);
      else return;
      event.preventDefault();
    },
    { passive: false },
  );
}

/** A drag chooses a stretch of time, and a click moves the window. */
export function listenToOverview(overview: Element, view: View): void {
  let start: number | undefined;
  const timeAt = (x: number): number =>
    ((x - overview.getBoundingClientRect().left - view.labels) / (view.width - view.labels)) * view.end;
  overview.addEventListener("pointerdown", (event) => {
    start = event.clientX;
    overview.setPointerCapture(event.pointerId);
  });
  overview.addEventListener("pointermove", ({ clientX, buttons }) => {
    if (start === undefined || buttons === 0 || Math.abs(clientX - start) <= SLACK) return;
    view.show(timeAt(Math.min(start, clientX)), timeAt(Math.max(start, clientX)));
  });
  overview.addEventListener("pointerup", ({ clientX }) => {
    const half = Math.min(view.span, view.end / 8) / 2;
    if (start !== undefined && Math.abs(clientX - start) <= SLACK)
      view.show(timeAt(start) - half, timeAt(start) + half);
    start = undefined;
  });
}
