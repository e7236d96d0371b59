/**
 * Draws the lanes: time from left to right, with faults, clients, nodes and plots from the top. Operations in view are found by
 * bisection, so that the cost of a frame follows the window and not the run.
 */

import { lowerBound } from "../../../checkers/bisect.ts";
import { lasting } from "../../html/format.ts";
import { roundStep } from "../../viewer/bins.ts";
import type { ViewerData } from "../../viewer/data.ts";
import { type Period, piecesOf } from "./folds.ts";
import { drawTexts } from "./labels.ts";
import { AXIS, FAULT, nameOf, type Strip } from "./layout.ts";
import { OUTCOMES, operationAt, rowOf, wordsOf } from "./model.ts";
import { drawFaults, drawNodes, drawStates } from "./node-drawing.ts";
import { drawOrder } from "./orders.ts";
import { drawGauge } from "./plot.ts";
import { drawService } from "./service-drawing.ts";
import {
  box,
  DIM,
  dot,
  extentOf,
  FONT,
  hostY,
  isInView,
  type Label,
  laneY,
  type Sheet,
  stroke,
  write,
} from "./sheet.ts";

/** Of the text beside an operation of the witness that is too short to hold it. */
const MAX_LABEL_WIDTH = 260;

export function drawLanes(sheet: Sheet): void {
  const { p, view, model, height } = sheet;
  p.save();
  p.beginPath();
  p.rect(view.labels, 0, view.width - view.labels, height);
  p.clip();
  drawAxis(sheet);
  drawFaults(sheet);
  drawStates(sheet);
  const { service, gauges } = model.data;
  if (service) drawService(sheet, service);
  for (const [i, gauge] of gauges.entries()) drawGauge(sheet, gauge, view.layout.gauges[i] as Strip);
  if (view.layout.isDetailed) drawDetails(sheet);
  drawTexts(sheet, view.labels, view.width);
  if (view.brush) box(sheet, "focus", 0.18, view.brush[0], 0, view.brush[1] - view.brush[0], height);
  p.restore();
  drawNames(sheet);
  drawTexts(sheet, 0, view.labels);
}

function drawDetails(sheet: Sheet): void {
  const { view, model } = sheet;
  const { clientsTop, hostsTop, plotsTop } = view.layout;
  drawGaps(sheet, model.data.gaps, "operations", clientsTop, hostsTop);
  drawGaps(sheet, model.data.messageGaps, "messages", hostsTop, plotsTop);
  for (const { omitted, time, from } of model.data.rows) {
    if (omitted === undefined) continue;
    const y = hostY(sheet, from);
    drawGaps(sheet, [{ ...omitted, until: time }], "log lines", y + 3, y + 14);
  }
  drawOperations(sheet);
  drawNodes(sheet);
  drawOutlines(sheet);
  if (view.order) drawOrder(sheet, view.order);
  drawNumbers(sheet);
}

function drawTicks(sheet: Sheet, { from, until }: Period): void {
  const { view, height } = sheet;
  // The ticks are at least 70 pixels apart.
  const unit = roundStep(((until - from) * 70) / (view.x(until) - view.x(from)));
  const digits = Math.max(0, 6 - Math.floor(Math.log10(unit)));
  for (let time = Math.ceil(from / unit) * unit; time <= until; time += unit) {
    const x = Math.round(view.x(time));
    box(sheet, "line", 0.4, x, AXIS - 4, 1, height);
    write(sheet, "muted", `${(time / 1e6).toFixed(digits)} s`, x, AXIS / 2, { anchor: 0.5 });
  }
}

/** A band with torn edges, under the time that it stands for. */
function drawFold(sheet: Sheet, { from, until }: Period): void {
  const { view, height } = sheet;
  const [left, right] = [view.x(from), view.x(until)];
  box(sheet, "line", 0.35, left, 0, right - left, height);
  for (const x of [left, right])
    stroke(
      sheet,
      "muted",
      0.6,
      Array.from({ length: height / 6 }, (_, i) => [x + (i % 2 ? 2 : -2), AXIS + 6 * i]).flat(),
    );
  write(sheet, "ink", `+${lasting((until - from) * 1e3)}`, (left + right) / 2, AXIS / 2, {
    anchor: 0.5,
    priority: 1,
  });
}

function drawAxis(sheet: Sheet): void {
  const { view, model, height } = sheet;
  for (const piece of piecesOf(view.folds, { from: view.from, until: view.from + view.span }))
    (piece.isFolded ? drawFold : drawTicks)(sheet, piece);
  const { phases } = model.data;
  for (const { name, at } of phases.toReversed()) {
    if (name === "end" || at <= view.from || at >= view.from + view.span) continue;
    const x = Math.round(view.x(at));
    box(sheet, "muted", 0.6, x, AXIS - 4, 1, height);
    write(sheet, "muted", name, x + 4, view.layout.bottom - 6, { priority: -1 });
  }
}

function drawGaps(
  sheet: Sheet,
  all: ViewerData["messageGaps"],
  what: string,
  top: number,
  bottom: number,
): void {
  const { view } = sheet;
  const gaps: { from: number; until: number; count: number }[] = [];
  for (const gap of all) {
    const last = gaps.at(-1);
    if (last?.until !== gap.from) gaps.push({ ...gap });
    else Object.assign(last, { until: gap.until, count: last.count + gap.count });
  }
  for (const { from, until, count } of gaps) {
    const left = Math.max(view.labels, view.x(from));
    const wide = Math.min(view.width, view.x(until)) - left;
    if (wide <= 0) continue;
    box(sheet, "line", 0.3, left, top, wide, bottom - top);
    write(sheet, "muted", `${count} ${what} are not in this file`, left + 6, top + 6, {
      room: wide - 12,
      priority: 1,
    });
  }
}

/** Outcomes differ in shape as well as in colour: fail is low, info is hollow. */
function drawOperations(sheet: Sheet): void {
  const { p, view, model } = sheet;
  const { lanes, laneHeight, clientsTop } = view.layout;
  const high = Math.max(1, laneHeight * 0.85);
  const ordered = view.order && new Set(view.order.entries.map(({ event }) => operationAt(model, event)));
  for (const [lane, { ids }] of lanes.entries()) {
    const y = clientsTop + (lane + 0.5) * laneHeight;
    let [drawnTo, drawnRank] = [-1, -1];
    for (let i = lowerBound(ids, (id) => (model.until[id] as number) < view.from); i < ids.length; i++) {
      const id = ids[i] as number;
      if (!isInView(sheet, id)) break;
      const [left, wide] = extentOf(sheet, id, 1.5);
      const type = model.data.operations.type[id] as 0 | 1 | 2;
      // Many operations share a pixel when zoomed out: the gravest of them is what one should see.
      const rank = view.passed[id] && ordered?.has(id) !== false ? type + 1 : 0;
      if (wide < 2 && Math.floor(left) === drawnTo && rank <= drawnRank) continue;
      [drawnTo, drawnRank] = [Math.floor(left), rank];
      const [colour, alpha] = [OUTCOMES[type], rank === 0 ? DIM : 1];
      const hasWords = high > 10 && view.order === undefined;
      const isLabelled = hasWords && wide > 42;
      const isHollow = type === 2 && wide > 4;
      const tall = type === 1 && !isLabelled ? high / 2.5 : high;
      box(
        sheet,
        colour,
        alpha * (isLabelled ? 0.2 : isHollow ? 0.1 : 0.85),
        left,
        y - tall / 2,
        wide - 0.5,
        tall,
      );
      p.globalAlpha = alpha;
      if (isHollow) frame(sheet, colour, 1, left + 0.5, y, wide - 1.5, high - 1);
      if (isLabelled) {
        write(sheet, "ink", wordsOf(model, id).said, left + 4, y, { room: wide - 6, alpha });
        box(sheet, colour, alpha, left, y - high / 2, 2, high);
      } else if (hasWords && model.witness.has(id)) {
        const x = left + wide + 6;
        const room = Math.min(MAX_LABEL_WIDTH, view.x(model.from[ids[i + 1] ?? -1] ?? view.end) - x - 4);
        write(sheet, "ink", wordsOf(model, id).said, x, y, { room, alpha });
      }
      p.globalAlpha = 1;
      sheet.spots.push({ id, x1: left, y1: y, x2: left + wide, y2: y, reach: high / 2 });
    }
  }
}

function frame(
  sheet: Sheet,
  colour: string,
  line: number,
  left: number,
  y: number,
  wide: number,
  high: number,
): void {
  const { p } = sheet;
  p.strokeStyle = sheet.colour(colour);
  p.lineWidth = line;
  p.strokeRect(left, y - high / 2, wide, high);
}

/** Of the witness and the selection. A line through all lanes marks the selected moment. */
function drawOutlines(sheet: Sheet): void {
  const { p, view, model, height } = sheet;
  const outline = (id: number, colour: string, line: number, margin: number): void => {
    if (!isInView(sheet, id) || rowOf(model, id)?.to !== undefined) return;
    const [left, wide] = extentOf(sheet, id);
    const high = id < model.count ? view.layout.laneHeight * 0.85 : 13;
    frame(sheet, colour, line, left - margin, laneY(sheet, id), wide + 2 * margin, high + 2 * margin);
  };
  for (const id of model.witness) outline(id, "witness", 1.5, 0);
  const { selection } = view;
  if (selection === undefined) return;
  if (selection.id >= 0) outline(selection.id, "focus", 2, 2.5);
  else if (selection.node !== undefined)
    dot(sheet, "focus", view.x(selection.time), hostY(sheet, selection.node), 4);
  p.setLineDash([3, 3]);
  stroke(sheet, "focus", 1, [view.x(selection.time), AXIS - 4, view.x(selection.time), height]);
  p.setLineDash([]);
}

/** The numbers of the steps stand side by side where several fall on one place. */
function drawNumbers(sheet: Sheet): void {
  const { view, model } = sheet;
  const places = view.steps.flatMap(({ id, time, node, number }) => {
    const isSpan = id >= 0 && rowOf(model, id)?.to === undefined;
    const isSeen = isSpan ? isInView(sheet, id) : time >= view.from && time <= view.from + view.span;
    if (!isSeen) return [];
    // It would hide a short event.
    const isLong = isSpan && extentOf(sheet, id)[1] > 30;
    const y = id < 0 ? hostY(sheet, node) : laneY(sheet, id);
    // Above the lane of a client or a fault is that of another.
    const [across, down] = isLong ? [8, 0] : y < view.layout.hostsTop ? [-12, 0] : [0, -13];
    const x = Math.max(view.labels + 8, (isSpan ? extentOf(sheet, id)[0] : view.x(time)) + across);
    return { id, number, x, y: y + down };
  });
  places.sort((a, b) => a.x - b.x);
  const level = (others: typeof places, y: number): number[] =>
    others.filter((other) => Math.abs(other.y - y) < 15).map(({ x }) => x);
  for (const [i, place] of places.entries())
    place.x = Math.max(place.x, Math.max(...level(places.slice(0, i), place.y)) + 16);
  for (const [i, place] of [...places.entries()].reverse())
    place.x = Math.min(place.x, view.width - 8, Math.min(...level(places.slice(i + 1), place.y)) - 16);
  const look = {
    ground: "ink",
    isRound: true,
    anchor: 0.5,
    priority: 3,
    font: "bold 10px system-ui, sans-serif",
  };
  for (const { id, number, x, y } of places) {
    write(sheet, "panel", number, x, y, look);
    if (id >= 0) sheet.spots.push({ id, x1: x, y1: y, x2: x, y2: y, reach: 7 });
  }
}

/** Of thin lanes, those of the selection and the witness get their names first. */
function drawNames(sheet: Sheet): void {
  const { p, view, model } = sheet;
  const { faults, lanes, laneOf, laneHeight, clientsTop, hostsTop, plotsTop, isDetailed } = view.layout;
  const room = view.labels - 8;
  const name = (text: string, y: number, more: Partial<Label> = {}): void =>
    write(sheet, "muted", text, view.labels - 6, y, { anchor: 1, room, ...more });
  for (const [i, fault] of faults.entries()) name(model.data.faults[fault] ?? "", AXIS + (i + 0.5) * FAULT);
  const important = [...model.witness, view.selection?.id ?? -1].map((id) => laneOf[id]);
  p.font = FONT;
  for (const [i, lane] of lanes.entries()) {
    const whole = nameOf(lane, model, view);
    const text = p.measureText(whole).width > room ? whole.replace(/^process /, "p") : whole;
    name(
      text,
      clientsTop + (i + 0.5) * laneHeight,
      important.includes(i) ? { priority: 1, colour: "ink" } : {},
    );
  }
  for (const host of model.data.hosts)
    name(host, hostY(sheet, host), { colour: "ink", font: `bold ${FONT}` });
  for (const label of sheet.names) name(label.text, label.y, label);
  for (const y of isDetailed ? [clientsTop - 3, hostsTop, plotsTop] : [])
    box(sheet, "line", 1, 0, Math.round(y), view.width, 1);
}
