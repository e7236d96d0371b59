/**
 * Gives everything in a diagram its position. A lane is a line with rows above it, and a text takes the first place
 * that is free: inside its bar, beside it, or in a row. A lane grows by a row when none is, so no two texts overlap.
 */
import type { Diagram, Item, Lane, Link } from "./diagram.ts";
import { type Demand, type Scale, timeScale } from "./scale.ts";
import { type Caption, captionWidth, clipped, clippedCaption, LINE, widthOf } from "./text.ts";

export interface Layout {
  readonly width: number;
  /** Where the lanes begin, and where the last one ends. */
  readonly left: number;
  readonly bottom: number;
  readonly scale: Scale;
  /** `y` is the lane's line; its rows begin at `rows` and go up, at most to `top`. */
  readonly lanes: ReadonlyMap<
    Lane,
    { readonly name: string; readonly top: number; readonly y: number; readonly rows: number }
  >;
  readonly boxes: ReadonlyMap<Item, Box>;
  readonly labels: readonly Label[];
  /** Each leaves its first item at `from`, runs along its label, and meets the second at `to`. */
  readonly routes: readonly {
    readonly link: Link;
    readonly from: number;
    readonly to: number;
    readonly label: Label;
  }[];
}

export interface Box {
  readonly x: number;
  readonly width: number;
  readonly height: number;
}

export interface Label {
  readonly of: Item | Link;
  readonly caption: Caption;
  readonly x: number;
  readonly lane: Lane;
  /** 0 is the line. */
  readonly row: number;
  readonly isInside: boolean;
}

export const ROW = 22;
/** Between a text and its box, or what is beside it. */
export const PADDING = 7;
/** Room for an arrowhead, between a lane and the texts above it. */
const ARROW = 10;
const RIGHT = 4;
const NARROW = 500;
const HEIGHTS = { operation: 26, fault: 20, event: 12, leader: 18, down: 18, paused: 18, open: 0 };

export function layOut(diagram: Diagram, width: number): Layout {
  const isNarrow = width < NARROW;
  const nameOf = (lane: Lane): string => clipped(isNarrow ? lane.short : lane.name, isNarrow ? 60 : 110);
  const left = Math.max(...diagram.lanes.map((lane) => widthOf(nameOf(lane)))) + 12;
  const right = width - RIGHT;
  const { scale, isBroken } = fittedScale(diagram, left, right);
  const boxes = new Map(diagram.items.map((item) => [item, boxOf(item, scale, isBroken)]));
  const space = new Space(left, right);
  for (const [item, { x, width: wide }] of boxes)
    if (item.shape !== "open") space.take(item.lane, 0, { from: x, to: x + wide, item });
  const labels = diagram.items
    .filter(({ parts, steps }) => parts.length + steps.length > 0)
    .map((item) => labelOf(item, boxes.get(item) as Box, isBroken, space));
  const routes = diagram.links.map((link) => routeOf(link, diagram, boxes, space));

  const lanes = new Map<Lane, { name: string; top: number; y: number; rows: number }>();
  let top = 2;
  diagram.lanes.forEach((lane, i) => {
    const tallest = Math.max(14, ...[...boxes].map(([item, box]) => (item.lane === lane ? box.height : 0)));
    const gap = startsGroup(diagram.lanes, i) ? (diagram.lanes.length > 10 ? 4 : 10) : 2;
    const hasArrow = diagram.links.some(({ from, to }) => from.lane === lane || to.lane === lane);
    const above = tallest / 2 + (hasArrow && space.rowsOf(lane) > 0 ? ARROW : 2);
    const y = top + gap + space.rowsOf(lane) * ROW + above;
    lanes.set(lane, { name: nameOf(lane), top, y, rows: y - above });
    top = y + tallest / 2 + 4;
  });
  return {
    width,
    left,
    bottom: top + 4,
    scale,
    lanes,
    boxes,
    labels: [...labels, ...routes.map(({ label }) => label)],
    routes,
  };
}

/** Operations and the periods of steps get the room for their text: on one line, or on two; or else as many as can, those with steps first. */
function fittedScale(
  { items, moments }: Diagram,
  left: number,
  right: number,
): { scale: Scale; isBroken: boolean } {
  const demands = (isBroken: boolean): Demand[] =>
    items
      .filter(({ shape, steps }) => shape === "operation" || (shape === "down" && steps.length > 0))
      .map((item) => ({ ...item, width: captionWidth(captionOf(item, isBroken)) + 2 * PADDING + 1 }))
      .sort((a, b) => Math.sign(b.steps.length) - Math.sign(a.steps.length) || a.width - b.width);
  for (const isBroken of [false, true]) {
    const scale = timeScale(moments, demands(isBroken), left, right);
    if (scale !== undefined) return { scale, isBroken };
  }
  for (const some = demands(false); ; some.pop()) {
    const scale = timeScale(moments, some, left, right);
    if (scale !== undefined) return { scale, isBroken: false };
  }
}

function captionOf({ parts, steps }: Item, isBroken: boolean): Caption {
  return { steps, lines: isBroken ? parts : [parts.join(" ")] };
}

function boxOf({ shape, from, until, parts }: Item, { x }: Scale, isBroken: boolean): Box {
  const height = HEIGHTS[shape] + (isBroken && parts.length > 1 ? LINE - 3 : 0);
  if (shape === "event") return { x: x(from) - height / 2, width: height, height };
  return { x: x(from), width: Math.max(3, x(until) - x(from)), height };
}

function labelOf(item: Item, box: Box, isBroken: boolean, space: Space): Label {
  const { lane } = item;
  const end = box.x + box.width;
  const placed = (caption: Caption, x: number, row: number, isInside: boolean): Label => {
    space.take(lane, row, { from: x, to: x + captionWidth(caption) });
    return { of: item, caption, x, lane, row, isInside };
  };
  const inner = captionOf(item, isBroken);
  const needed = captionWidth(inner);
  const starts =
    item.shape === "operation"
      ? [box.x + (box.width - needed) / 2]
      : [box.x, ...space.endsIn(lane)].map((x) => x + PADDING);
  const inside = starts.find(
    (x) =>
      x >= box.x + PADDING - 0.1 && x + needed + PADDING <= end && space.isFree(lane, 0, x, x + needed, item),
  );
  if (inside !== undefined) return placed(inner, inside, 0, true);

  const caption = clippedCaption(captionOf(item, false), space.width - 2 * PADDING);
  const width = captionWidth(caption);
  const beside = [end + PADDING, box.x - PADDING - width].find((x) => space.isFree(lane, 0, x, x + width));
  if (beside !== undefined) return placed(caption, beside, 0, false);
  const x = space.centred(box.x + box.width / 2, width);
  return placed(caption, x, space.freeRow(lane, x, x + width), false);
}

function routeOf(
  link: Link,
  diagram: Diagram,
  boxes: Layout["boxes"],
  space: Space,
): Layout["routes"][number] {
  const anchor = (item: Item): number => {
    const otherEnd = (each: Link) => (boxes.get(each.from === item ? each.to : each.from) as Box).x;
    const own = diagram.links
      .filter(({ from, to }) => from === item || to === item)
      .sort((a, b) => otherEnd(a) - otherEnd(b));
    const { x, width } = boxes.get(item) as Box;
    return (
      x +
      ((item.shape === "operation" ? width : Math.min(width, 40)) * (own.indexOf(link) + 1)) /
        (own.length + 1)
    );
  };
  const [from, to] = [anchor(link.from), anchor(link.to)];
  const lane = crossing(diagram.lanes, link);
  const caption = clippedCaption({ lines: [link.text], steps: link.steps }, space.width - 4 * PADDING);
  const width = captionWidth(caption);
  const x = space.centred((from + to) / 2, width + 2 * PADDING) + PADDING;
  const run = { from: Math.min(from, to, x - PADDING), to: Math.max(from, to, x + width + PADDING) };
  const row = space.freeRow(lane, run.from, run.to);
  space.take(lane, row, run);
  return { link, from, to, label: { of: link, caption, x, lane, row, isInside: false } };
}

/** The lane above which a link changes sides: near its middle, and not between a client and its node. */
function crossing(lanes: readonly Lane[], { from, to }: Link): Lane {
  const [a, b] = [lanes.indexOf(from.lane), lanes.indexOf(to.lane)];
  const [upper, lower] = [Math.min(a, b), Math.max(a, b)];
  const off = (i: number): number => Math.abs(i - (upper + lower + 1) / 2);
  const between = [...lanes.keys()].filter((i) => i > upper && i <= lower && startsGroup(lanes, i));
  return lanes[between.sort((i, j) => off(i) - off(j))[0] ?? lower] as Lane;
}

function startsGroup(lanes: readonly Lane[], i: number): boolean {
  const above = lanes[i - 1];
  return (
    above !== undefined && above.node === undefined && !(above.kind === "fault" && lanes[i]?.kind === "fault")
  );
}

interface Taken {
  readonly from: number;
  readonly to: number;
  /** If it is a shape and no text. */
  readonly item?: Item;
}

/** What is taken of each row of each lane. */
class Space {
  readonly #rows = new Map<Lane, Taken[][]>();
  readonly #left: number;
  readonly #right: number;

  constructor(left: number, right: number) {
    this.#left = left;
    this.#right = right;
  }

  get width(): number {
    return this.#right - this.#left;
  }

  take(lane: Lane, row: number, taken: Taken): void {
    const rows = this.#rows.get(lane) ?? [];
    rows[row] = [...(rows[row] ?? []), taken];
    this.#rows.set(lane, rows);
  }

  /** A text may lie on the shape that it is `inside`, and on one that lies under all of that. */
  isFree(lane: Lane, row: number, from: number, to: number, inside?: Item): boolean {
    const isGround = ({ item }: Taken): boolean =>
      inside !== undefined && item !== undefined && item.from <= inside.from && item.until >= inside.until;
    const taken = this.#rows.get(lane)?.[row] ?? [];
    return (
      from >= this.#left &&
      to <= this.#right &&
      taken.every(
        (other) => other.to + PADDING - 1 <= from || other.from - PADDING + 1 >= to || isGround(other),
      )
    );
  }

  /** The lowest row above the line in which nothing is between `from` and `to`. */
  freeRow(lane: Lane, from: number, to: number): number {
    let row = 1;
    while (row <= this.rowsOf(lane) && !this.isFree(lane, row, from, to)) row++;
    return row;
  }

  /** Where something that wide begins, if it is as near to `centre` as the edges allow. */
  centred(centre: number, width: number): number {
    return Math.max(this.#left, Math.min(this.#right - width, centre - width / 2));
  }

  endsIn(lane: Lane): number[] {
    return (this.#rows.get(lane)?.[0] ?? []).map(({ to }) => to).sort((a, b) => a - b);
  }

  rowsOf(lane: Lane): number {
    return Math.max(0, (this.#rows.get(lane)?.length ?? 0) - 1);
  }
}
