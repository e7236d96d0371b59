/** A diagram as SVG. Colours come from the page's style sheet. */
import type { Nanos } from "../../core/history/op.ts";
import { type Content, type Html, html } from "../html/html.ts";
import type { Diagram, Item, Lane } from "./diagram.ts";
import { type Box, type Label, type Layout, layOut, PADDING, ROW } from "./layout.ts";
import { arrowhead, linkLabel, picture } from "./svg.ts";
import { captionWidth, drawCaption, round, widthOf } from "./text.ts";

const AXIS = 34;

/** `isTerse` saves words: it gives times only at the ends. */
export function lanesPicture(diagram: Diagram, description: string, { isTerse = false } = {}): Html {
  return picture(description, 770, (width) => {
    const layout = layOut(diagram, width);
    const items = (...shapes: Item["shape"][]) => diagram.items.filter(({ shape }) => shapes.includes(shape));
    const content = [
      items("fault").map((item) => shade(item, layout)),
      items("operation").map((item) => request(item, layout)),
      [...layout.lanes].map(([lane, { name, y }]) =>
        lane.kind === "fault" ? undefined : laneLine(lane, name, y, layout),
      ),
      layout.labels.map((each) => stem(each, layout)),
      items("open", "leader").map((item) => shape(item, layout)),
      items("down", "paused", "fault").map((item) => shape(item, layout)),
      layout.routes.map((route) => line(route, layout)),
      items("operation", "event").map((item) => shape(item, layout)),
      layout.labels.map((each) => label(each, layout)),
      axis(diagram, layout, isTerse ? 2 : 4),
    ];
    return { height: layout.bottom + AXIS, content };
  });
}

function lineOf(lane: Lane, { lanes }: Layout): number {
  return lanes.get(lane)?.y as number;
}

function heightOf({ lane, row }: Label, layout: Layout): number {
  return row === 0 ? lineOf(lane, layout) : (layout.lanes.get(lane)?.rows as number) - (row - 0.5) * ROW;
}

function laneLine({ kind }: Lane, name: string, y: number, { left, width }: Layout): Html {
  return html`<g class="lane ${kind}"><text x="${round(left - 10)}" y="${round(y + 4)}">${name}</text><path d="M${round(left)} ${round(y)}H${width - 4}"/></g>`;
}

/** Under a fault, and across the lanes where it parts the nodes. */
function shade(item: Item, layout: Layout): Html {
  const { x, width, height } = layout.boxes.get(item) as Box;
  const top = lineOf(item.lane, layout) + height / 2;
  const cuts = (item.cuts ?? []).map(
    (lane) =>
      html`<path d="M${round(x)} ${round((layout.lanes.get(lane)?.top as number) + 4)}h${round(width)}"/>`,
  );
  return html`<g class="shade" style="color:${item.colour}"><rect x="${round(x)}" y="${round(top)}" width="${round(width)}" height="${round(layout.bottom - top)}"/>${cuts}</g>`;
}

/** From an operation down to the node that it was sent to. */
function request(item: Item, layout: Layout): Html | undefined {
  const node = [...layout.lanes.keys()].find(({ kind, name }) => kind === "node" && name === item.lane.node);
  if (node === undefined || item.isLocal) return undefined;
  const { x, width } = layout.boxes.get(item) as Box;
  const [top, bottom, slant] = [lineOf(item.lane, layout), lineOf(node, layout), Math.min(width / 3, 14)];
  return html`<path class="request ${item.tone}" d="M${round(x)} ${round(top)}L${round(x + slant)} ${round(bottom)}H${round(x + width - slant)}L${round(x + width)} ${round(top)}z"/>`;
}

function shape(item: Item, layout: Layout): Html {
  const { x, width, height } = layout.boxes.get(item) as Box;
  const y = lineOf(item.lane, layout);
  const classes = `${item.shape} ${item.tone ?? ""}`.trim();
  if (item.shape === "open") return html`<path class="open" d="M${round(x)} ${round(y)}h${round(width)}"/>`;
  if (item.shape === "event")
    return html`<circle class="${classes}" cx="${round(x + width / 2)}" cy="${round(y)}" r="${width / 2}"/>`;
  const select = item.event === undefined ? undefined : html` data-select="event=${item.event}"`;
  const colour = item.colour === undefined ? undefined : html` style="color:${item.colour}"`;
  // What goes on after the last moment runs out of the picture, so that no edge closes it.
  const drawn = item.until > (layout.scale.moments.at(-1) as Nanos) ? layout.width + PADDING - x : width;
  return html`<rect class="${classes}"${select}${colour} x="${round(x)}" y="${round(y - height / 2)}" width="${round(drawn)}" height="${height}" rx="5"/>`;
}

/** From a text above the line to what it is about. */
function stem(each: Label, layout: Layout): Html | undefined {
  if (each.row === 0 || !("shape" in each.of)) return undefined;
  const { x, width } = layout.boxes.get(each.of) as Box;
  return html`<path class="stem" d="M${round(x + width / 2)} ${round(heightOf(each, layout))}V${round(lineOf(each.lane, layout))}"/>`;
}

function label(each: Label, layout: Layout): Html {
  const { of, caption, x, isInside } = each;
  const y = heightOf(each, layout);
  if (!("shape" in of)) return linkLabel(of.kind, caption, x, y);
  // It hides the lines that run behind it.
  const ground = isInside
    ? undefined
    : html`<rect class="ground" x="${round(x - 3)}" y="${round(y - 9)}" width="${round(captionWidth(caption) + 6)}" height="18" rx="4"/>`;
  return html`<g class="label of-${of.shape} ${of.tone ?? ""}">${ground}${drawCaption(caption, x, y)}</g>`;
}

/** Up or down to its label, along that, and on to its other end, with round corners. */
function line({ link, from, to, label: text }: Layout["routes"][number], layout: Layout): Html {
  const y = round(heightOf(text, layout));
  const edge = (item: Item): number => {
    const middle = lineOf(item.lane, layout);
    return round(middle + (Math.sign(y - middle) * ((layout.boxes.get(item) as Box).height + 2)) / 2);
  };
  const [start, end] = [edge(link.from), edge(link.to)];
  const [x1, x2] = [round(from), round(to)];
  const radius = Math.min(PADDING, Math.abs(x2 - x1) / 2);
  const [side, leaving, arriving] = [Math.sign(x2 - x1) * radius, Math.sign(y - start), Math.sign(end - y)];
  const path = `M${x1} ${start}V${round(y - leaving * radius)}Q${x1} ${y} ${round(x1 + side)} ${y}H${round(x2 - side)}Q${x2} ${y} ${x2} ${round(y + arriving * radius)}V${end - arriving * 4}`;
  const tail = link.kind === "conflict" ? arrowhead(x1, start, 0, -leaving) : undefined;
  return html`<g class="link ${link.kind}"><path d="${path}"/>${tail}${arrowhead(x2, end, 0, arriving)}</g>`;
}

/** The times of the first and the last moment, and of those after the longest waits, as far as there is room. */
function axis({ isTimed }: Diagram, { left, width, bottom, scale }: Layout, most: number): Content {
  const { moments } = scale;
  const waited = (i: number): Nanos =>
    i === 0 || i === moments.length - 1
      ? Number.MAX_VALUE
      : (moments[i] as Nanos) - (moments[i - 1] as Nanos);
  const span = (moments.at(-1) as Nanos) - (moments[0] as Nanos);
  const ticks: { readonly at: number; readonly x: number; readonly text: string }[] = [];
  for (const i of isTimed ? [...moments.keys()].sort((a, b) => waited(b) - waited(a)) : []) {
    const text = `${((moments[i] as Nanos) / 1e9).toFixed(span < 5e6 && span >= 1 ? 6 : 3)}s`;
    const at = scale.x(moments[i] as Nanos);
    const x = Math.max(left - 8, Math.min(width - widthOf(text), at - widthOf(text) / 2));
    const isApart = ticks.every((tick) => tick.text !== text && Math.abs(tick.x - x) > widthOf(text) + 16);
    if (isApart && ticks.length < most) ticks.push({ at, x, text });
  }
  return html`<g class="axis"><path d="M${round(left)} ${round(bottom)}H${width - 4}${ticks.map(({ at }) => `M${round(at)} ${round(bottom)}v5`)}"/>${ticks.map(({ x, text }) => html`<text x="${round(x)}" y="${round(bottom + 17)}">${text}</text>`)}<text class="note" x="${width - 4}" y="${round(bottom + (isTimed ? 32 : 17))}">${isTimed ? "not to scale" : "event order"}</text></g>`;
}
