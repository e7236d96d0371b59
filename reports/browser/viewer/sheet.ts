/** What one frame of the lanes is drawn from and on, and the strokes that all its parts use. */
import type { Pen } from "../dom.ts";
import { AXIS, FAULT, type Strip } from "./layout.ts";
import { type Model, operationOf, rowOf } from "./model.ts";
import type { View } from "./view.ts";

/** A line on which an event was drawn, by which the pointer finds it. */
export interface Spot {
  readonly id: number;
  readonly x1: number;
  readonly y1: number;
  readonly x2: number;
  readonly y2: number;
  /** How far from the line the event still is. */
  readonly reach: number;
}

/** A text that is written if there is room for it (`labels.ts`). */
export interface Label {
  readonly text: string;
  readonly colour: string;
  readonly x: number;
  readonly y: number;
  /** The width within which it may be moved or cut. */
  readonly room?: number;
  /** The share of its width that lies left of `x`. */
  readonly anchor?: number;
  /** A greater one is placed first. */
  readonly priority?: number;
  readonly font?: string;
  readonly alpha?: number;
  /** The colour of a box behind it, or of a circle if it `isRound`. */
  readonly ground?: string;
  readonly isRound?: boolean;
  readonly hidesLines?: boolean;
}

/** What the pointer can find in a frame. */
export interface Targets {
  readonly spots: Spot[];
  /** The plots, each with its figures at a moment. */
  readonly readouts: (Strip & { textAt(time: number): string })[];
}

export interface Sheet extends Targets {
  readonly p: Pen;
  readonly view: View;
  readonly model: Model;
  readonly height: number;
  /** The value of a variable of the style sheet. */
  colour(name: string): string;
  readonly labels: Label[];
  /** The labels in the column to the left of the plots. */
  readonly names: Omit<Label, "x">[];
}

export const FONT = "11px system-ui, sans-serif";
/** The opacity of what does not pass the filter. */
export const DIM = 0.15;

export function isInView({ view, model }: Pick<Sheet, "view" | "model">, id: number): boolean {
  return (model.from[id] as number) <= view.from + view.span && (model.until[id] as number) >= view.from;
}

/** The left edge and the width of an event, cut off just outside the window. */
export function extentOf({ view, model }: Sheet, id: number, least = 2): [left: number, wide: number] {
  return extentBetween(
    view,
    model.from[id] as number,
    rowOf(model, id)?.isOpen ? undefined : model.until[id],
    least,
  );
}

export function extentBetween(
  view: View,
  from: number,
  until = Infinity,
  least = 2,
): [left: number, wide: number] {
  const left = Math.max(view.labels - 4, view.x(from));
  return [left, Math.max(least, Math.min(view.width + 4, view.x(until)) - left)];
}

/** The line of a node. Clients whose operation is not known are at the edge above the nodes. */
export function hostY({ view: { layout }, model }: Sheet, host: string | undefined): number {
  const lane = layout.hosts[model.data.hosts.indexOf(host ?? "")];
  return lane === undefined ? layout.hostsTop : lane.top + lane.height / 2;
}

/** The middle of the lane of an event, or of the end of a message at `host`. */
export function laneY(sheet: Sheet, id: number, host = rowOf(sheet.model, id)?.from): number {
  const { model, view } = sheet;
  const { faults, clientsTop, laneOf, laneHeight } = view.layout;
  const row = rowOf(model, id);
  if (row?.kind === "fault") return AXIS + (faults.indexOf(row.colour ?? 0) + 0.5) * FAULT;
  const operation =
    row?.process === undefined ? operationOf(model, id) : model.data.operations.process.indexOf(row.process);
  const isInClient = operation >= 0 && (row?.process !== undefined || !model.data.hosts.includes(host ?? ""));
  return isInClient ? clientsTop + ((laneOf[operation] as number) + 0.5) * laneHeight : hostY(sheet, host);
}

export function box(
  sheet: Sheet,
  colour: string,
  alpha: number,
  ...at: [number, number, number, number]
): void {
  const { p } = sheet;
  p.fillStyle = sheet.colour(colour);
  p.globalAlpha = alpha;
  p.fillRect(...at);
  p.globalAlpha = 1;
}

export function write(
  sheet: Sheet,
  colour: string,
  text: string,
  x: number,
  y: number,
  more: Partial<Label> = {},
): void {
  if (text !== "" && (more.room ?? Infinity) > 8) sheet.labels.push({ colour, text, x, y, ...more });
}

export function stroke(sheet: Sheet, colour: string, width: number, points: readonly number[]): void {
  const { p } = sheet;
  p.strokeStyle = sheet.colour(colour);
  p.lineWidth = width;
  p.beginPath();
  for (let i = 0; i < points.length; i += 2) p.lineTo(points[i] as number, points[i + 1] as number);
  p.stroke();
}

export function dot(sheet: Sheet, colour: string, x: number, y: number, radius: number): void {
  const { p } = sheet;
  p.fillStyle = sheet.colour(colour);
  p.beginPath();
  p.arc(x, y, radius, 0, 2 * Math.PI);
  p.fill();
}
