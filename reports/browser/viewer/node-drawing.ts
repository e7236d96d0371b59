/** Draws the rows: faults, and on the nodes' lines their leaders, outages, log lines and the messages between them. */
import type { Row } from "../../viewer/rows.ts";
import { AXIS } from "./layout.ts";
import { rowOf, rowsWhere, withoutJson } from "./model.ts";
import {
  box,
  DIM,
  dot,
  extentBetween,
  extentOf,
  hostY,
  isInView,
  laneY,
  type Sheet,
  stroke,
  write,
} from "./sheet.ts";

/** With more messages in view, those that do not pass the filter are left out, and the others are fainter. */
const CROWD = 300;
/** With more that pass, only those that never arrived are drawn. */
const MOST = 1_500;
/** With more, they have no words, and do not cross the lanes of other clients. */
const FEW = 60;

/** With more faults in view, their bands would hide the plots. */
const MOST_BANDS = 60;

export function drawFaults(sheet: Sheet): void {
  const { view, model, height } = sheet;
  const seen = rowsWhere(model, ({ kind }, each) => kind === "fault" && isInView(sheet, each));
  for (const id of seen) {
    const { colour, hits } = rowOf(model, id) as Row;
    const [left, wide] = extentOf(sheet, id);
    if (hits && seen.length <= MOST_BANDS) box(sheet, `fault${colour}`, 0.06, left, AXIS, wide, height);
    if (view.layout.isDetailed || hits?.length === 0)
      bar(sheet, id, `fault${colour}`, wide < 30 ? 0.9 : 0.35, "ink");
  }
}

/** Who led, and what hit each node. Among messages, a fault is only a stripe, and has its words in its own lane. */
export function drawStates(sheet: Sheet): void {
  const { view, model } = sheet;
  const { hosts, isDetailed, barHeight } = view.layout;
  const high = isDetailed ? 3 : barHeight - 1;
  for (const { top, height, bars, levels } of hosts) {
    if (!isDetailed) box(sheet, "muted", 0.05, view.labels, top + 2, view.width, height - 4);
    const first = top + height / 2 + (isDetailed ? 9 : ((1 - levels) * barHeight) / 2);
    for (const [i, { id, text, from, until = Infinity, level }] of bars.entries()) {
      if (from > view.from + view.span || until < view.from) continue;
      const { kind, colour } = rowOf(model, id) as Row;
      const [[left, wide], y] = [extentBetween(view, from, until), first + level * (high + 1)];
      const own = kind === "fault" ? `fault${colour}` : kind === "leader" ? "valid" : "muted";
      const alpha = isDetailed || wide < 6 ? 0.8 : kind === "fault" ? 0.42 : 0.3;
      if (view.selection?.id === id && !isDetailed)
        box(sheet, "focus", 1, left - 2, y - high / 2 - 2, wide + 3, high + 4);
      box(sheet, "panel", 1, left, y - high / 2, wide - 1, high);
      box(sheet, own, alpha, left, y - high / 2, Math.max(2, wide - 1), high);
      // The name of a short fault stands beside its bar, if it fits in before the node's next bar.
      const needed = 7 * text.length + 6;
      const next = bars[i + 1];
      const free = Math.min(view.width, next?.level === level ? view.x(next.from) : Infinity);
      if (!isDetailed && kind === "fault" && wide < needed && left + wide + needed < free)
        writeWithin(sheet, "ink", text, left + wide, free, y);
      else if (!isDetailed)
        writeWithin(sheet, "ink", text, left, drawReplaced(sheet, id, y, high) ?? left + wide, y);
      sheet.spots.push({ id, x1: left, y1: y, x2: left + wide, y2: y, reach: high / 2 });
    }
  }
}

/** Empties a leader's bar from where a higher term has a leader, and returns that place if it can be seen. */
function drawReplaced(sheet: Sheet, id: number, y: number, high: number): number | undefined {
  const { replaced, isOpen, time, took = 0 } = rowOf(sheet.model, id) as Row;
  if (replaced === undefined || replaced > sheet.view.from + sheet.view.span) return undefined;
  const [left, wide] = extentBetween(sheet.view, replaced, isOpen ? Infinity : time + took);
  if (wide < 4) return undefined;
  box(sheet, "valid", 0.4, left, y - high / 2, wide - 1, high);
  box(sheet, "panel", 1, left + 1, y - high / 2 + 1, wide - 3, high - 2);
  writeWithin(sheet, "muted", "replaced, has not stepped down", left, left + wide, y);
  return left;
}

/** A text that is too long for its bar ends at its first comma. */
function writeWithin(
  sheet: Sheet,
  colour: string,
  text: string,
  left: number,
  right: number,
  y: number,
): void {
  const start = Math.max(left, sheet.view.labels) + 4;
  const room = Math.min(right, sheet.view.width) - start - 2;
  write(sheet, colour, room < 6 * text.length ? text.replace(/,.*/, "") : text, start, y, { room });
}

export function drawNodes(sheet: Sheet): void {
  const { view, model } = sheet;
  for (const host of model.data.hosts)
    box(sheet, "muted", 0.6, view.labels, Math.round(hostY(sheet, host)), view.width, 1);
  const seen = (holds: (row: Row) => boolean): number[] =>
    rowsWhere(model, (row, id) => isInView(sheet, id) && holds(row));
  const spans = seen(({ kind }) => kind === "leader" || kind === "outage");
  for (const id of spans) bar(sheet, id, rowOf(model, id)?.kind === "leader" ? "valid" : "muted", 0.25);
  const isFolded = (time: number): boolean =>
    view.folds.some(({ from, until }) => time > from && time < until);
  // Heartbeats would fill a fold.
  const all = seen(({ to }) => to !== undefined).filter(
    (id) => view.passed[id] || !isFolded(model.from[id] as number),
  );
  const wanted = all.filter((id) => all.length <= CROWD || view.passed[id] || view.tied.has(id));
  const isFull = wanted.length > MOST;
  const messages = isFull
    ? wanted.filter((id) => view.tied.has(id) || rowOf(model, id)?.took === undefined)
    : wanted;
  const alpha = Math.max(0.3, Math.min(0.75, CROWD / 3 / wanted.length));
  for (const id of messages) arrow(sheet, id, alpha, wanted.length <= FEW);
  for (const id of spans) caption(sheet, id, rowOf(model, id)?.kind === "leader" ? "valid" : "muted", spans);
  if (isFull)
    write(
      sheet,
      "muted",
      `Zoom in to see ${wanted.length} messages`,
      view.labels + 6,
      view.layout.hostsTop + 6,
      { hidesLines: true, priority: 2 },
    );
  const marks = seen(({ kind }) => kind === "log" || kind === "file" || kind === "event");
  for (const id of marks) mark(sheet, id);
  const worded = [...messages, ...marks].filter(
    (id) => view.passed[id] && rowOf(model, id)?.kind !== "response",
  );
  words(sheet, worded.length <= FEW ? worded : marks.filter((id) => rowOf(model, id)?.rank === 2));
}

function bar(sheet: Sheet, id: number, colour: string, alpha: number, ink?: string): void {
  const [left, wide] = extentOf(sheet, id);
  const y = laneY(sheet, id);
  box(sheet, "panel", 1, left, y - 7, wide, 14);
  box(sheet, colour, alpha, left, y - 7, Math.max(2, wide - 1), 14);
  drawReplaced(sheet, id, y, 14);
  if (ink !== undefined) caption(sheet, id, ink);
  sheet.spots.push({ id, x1: left, y1: y, x2: left + wide, y2: y, reach: 7 });
}

/** It ends where the next of `others` in its lane begins. */
function caption(sheet: Sheet, id: number, colour: string, others: readonly number[] = []): void {
  const { model } = sheet;
  const [[left, wide], y] = [extentOf(sheet, id), laneY(sheet, id)];
  const start = Math.max(left, sheet.view.labels) + 4;
  const next = others.find((other) => other > id && laneY(sheet, other) === y);
  const replaced = rowOf(model, id)?.replaced;
  const right = replaced === undefined ? Infinity : sheet.view.x(replaced);
  const end = Math.min(left + wide, right, next === undefined ? Infinity : extentOf(sheet, next)[0]);
  write(sheet, colour, rowOf(model, id)?.text ?? "", start, y, {
    room: end - start,
    hidesLines: others.length > 0,
  });
}

/** Nobody knows where a message was lost, so its cross is on its way. One that was held up ends in a dot, if it never arrived or would cross many others. */
function arrow(sheet: Sheet, id: number, alpha: number, isAmongFew: boolean): void {
  const { p, view, model } = sheet;
  const { from, to, isLost, isError, colour: kind, kind: role, time, took = 0 } = rowOf(model, id) as Row;
  const isTied = view.tied.has(id);
  const yOf =
    isTied || isAmongFew ? (host?: string) => laneY(sheet, id, host) : (host?: string) => hostY(sheet, host);
  const isHeld =
    rowOf(model, id)?.isHeld ||
    (!isTied && !isAmongFew && view.x(time + took) - view.x(time) > view.width / 4);
  const [x1, y1] = [view.x(time), yOf(from)];
  const [x2, y2] = isLost || isHeld ? [x1 + 3, y1 + (yOf(to) - y1) * 0.6] : [view.x(time + took), yOf(to)];
  const isSelected = view.selection?.id === id;
  const own = kind === 0 ? "info" : kind === 1 ? "node4" : "muted";
  const colour = isLost || isError ? "invalid" : isTied ? "focus" : own;
  const width = isSelected ? 3 : isTied ? 1.8 : 1;
  p.globalAlpha = isTied ? 1 : view.passed[id] ? alpha : DIM;
  p.setLineDash(role === "response" ? [4, 2] : []);
  stroke(sheet, colour, width, [x1, y1, x2, y2]);
  p.setLineDash([]);
  const angle = Math.atan2(y2 - y1, x2 - x1);
  const barb = (turn: number): number[] => [x2 - 6 * Math.cos(angle + turn), y2 - 6 * Math.sin(angle + turn)];
  if (isLost)
    for (const arm of [-3.5, 3.5])
      stroke(sheet, colour, width + 0.5, [x2 - 3.5, y2 - arm, x2 + 3.5, y2 + arm]);
  else if (isHeld) dot(sheet, colour, x2, y2, 2.5);
  else if (isTied || alpha > 0.3) stroke(sheet, colour, width, [...barb(0.45), x2, y2, ...barb(-0.45)]);
  p.globalAlpha = 1;
  if (view.passed[id] || isTied) sheet.spots.push({ id, x1, y1, x2, y2, reach: 1 });
}

function mark(sheet: Sheet, id: number): void {
  const { p, view, model } = sheet;
  const { kind, mark: symbol, isError, took, rank } = rowOf(model, id) as Row;
  if (rank === 0 && !view.passed[id]) return;
  const [[x, wide], y] = [extentOf(sheet, id), laneY(sheet, id)];
  const alpha = view.passed[id] ? 1 : DIM;
  const colour = isError ? "witness" : "ink";
  if (kind === "log") box(sheet, "ink", alpha * 0.8, x - 1, y + 3, 2, 8);
  else if (kind === "file") box(sheet, "node6", alpha, x - 3, y - 3, 6, 6);
  else if (took) box(sheet, colour, alpha * 0.4, x, y - 3, wide, 6);
  else {
    p.globalAlpha = alpha;
    if (symbol === undefined) dot(sheet, colour, x, y, rank === 2 ? 4 : 2.5);
    else write(sheet, colour, symbol, x, y, { anchor: 0.5, alpha, priority: 1 });
    p.globalAlpha = 1;
  }
  const middle = kind === "log" ? y + 7 : y;
  sheet.spots.push({ id, x1: x, y1: middle, x2: took ? x + wide : x, y2: middle, reach: 3 });
}

/** Each text is written above its node's line, or a log's below it, as far as the next one leaves room. */
function words(sheet: Sheet, ids: readonly number[]): void {
  const { view, model } = sheet;
  const next = new Map<number, number>();
  for (const id of ids.toSorted((a, b) => b - a)) {
    const { kind, from = "", text, isError, rank, process } = rowOf(model, id) as Row;
    const isMark = kind === "event" && rank === 2;
    if (!isMark && (!model.data.hosts.includes(from) || kind === "event")) continue;
    const [x, y] = [
      extentOf(sheet, id)[0],
      laneY(sheet, id) + (kind === "log" ? 9 : process === undefined ? -13 : 0),
    ];
    const room = (next.get(y) ?? view.width) - x - 12;
    const look = { room, hidesLines: true, priority: Number(isMark) };
    if (room > 40)
      write(
        sheet,
        isError ? "invalid" : isMark ? "ink" : "muted",
        withoutJson(text.slice(0, 400)),
        x + 6,
        y,
        look,
      );
    next.set(y, x);
  }
}
