/** The plots of studies and comparisons, as vega-lite specs. */
import type { Interval } from "../../core/statistics.ts";
import { chart, type Spec } from "../charts/vega.ts";
import { type Html, html } from "../html/html.ts";
import { swatch } from "./table.ts";

export interface Series {
  readonly name: string;
  /** A CSS colour. */
  readonly colour: string;
  readonly isChosen?: boolean;
}

export interface Line extends Series {
  readonly points: readonly (readonly [x: number, y: number])[];
}

/** A dashed line across the plot, such as a limit. */
export interface Rule {
  readonly at: number;
  readonly label: string;
}

export interface Axis {
  readonly title: string;
  /** In ascending order. */
  readonly rules?: readonly Rule[];
  /** Where a linear axis begins, unless a value is lower. By default it begins at 0. */
  readonly least?: number | undefined;
  /** Higher values are drawn at this value. */
  readonly most?: number | undefined;
  /** Unless it is set, values that are far apart get a logarithmic scale. */
  readonly scale?: "linear" | "percentiles";
}

interface Curves {
  readonly kind: "lines" | "dots";
  readonly x: Axis;
  readonly y: Axis;
  /** What the names of the lines are values of. */
  readonly legend?: string | undefined;
  readonly lines: readonly Line[];
}

/** A row for each series, with its estimate over the values of its single runs. */
interface Estimates {
  readonly kind: "estimates";
  readonly x: Axis;
  readonly rows: readonly Estimate[];
}

interface Estimate extends Series, Interval {
  readonly runs: readonly Rule[];
  /** The middle of each group, if the runs fall into groups. */
  readonly groups?: readonly Rule[];
}

interface HeatMap {
  readonly kind: "heat map";
  readonly x: Axis;
  readonly y: Axis;
  /** A higher `merit` gets a stronger colour. A cell without one has no rank. */
  readonly cells: readonly {
    x: string;
    y: string;
    text: string;
    merit: number | undefined;
    isRuledOut: boolean;
  }[];
}

export type Plot = (Curves | Estimates | HeatMap) & { readonly title: string; readonly caption: string };

const HEIGHT = 210;
const CHARACTERS_ACROSS = 55;
/** Values that are further apart than this factor get a logarithmic scale. */
const SPREAD = 20;
/** Values that differ by less than this share look alike. */
const FLAT = 0.02;
const COLOUR = { field: "colour", type: "nominal", scale: null };

export function showsSomething(plot: Plot): boolean {
  const varies = (values: readonly number[]): boolean =>
    Math.min(...values) < (1 - FLAT) * Math.max(...values);
  if (plot.kind === "heat map") return new Set(plot.cells.map(({ text }) => text)).size > 1;
  if (plot.kind === "estimates") return varies(valuesIn(plot));
  const points = plot.lines.flatMap((line) => line.points);
  const isDrawn = plot.kind === "dots" || plot.lines.some((line) => line.points.length > 1);
  return isDrawn && varies(points.map(([x]) => x)) && varies(points.map(([, y]) => y));
}

export async function plotFigure(plot: Plot, width: number): Promise<Html> {
  const layer =
    plot.kind === "heat map" ? heatMap(plot) : plot.kind === "estimates" ? estimates(plot) : curves(plot);
  const height = plot.kind === "estimates" ? Math.min(HEIGHT + 24, 60 + 50 * plot.rows.length) : HEIGHT;
  const named = "lines" in plot ? plot.lines.filter(({ name, points }) => name && points.length > 0) : [];
  const legend = named.map(({ name, colour }) => html`<span>${swatch(colour)}${name}</span>`);
  return html`<figure class="drawing"><div class="legend">${"lines" in plot && plot.legend ? html`<span>${plot.legend}</span>` : undefined}${legend}</div>${await chart(plot.title, { layer }, { width, height })}<figcaption>${plot.caption}</figcaption></figure>`;
}

/** As in HdrHistogram's plots, each further nine of a percentile takes the same room. */
function nines(percent: number): number {
  return -Math.log10(1 - percent / 100);
}

function quantity(field: string, axis: Axis, values: readonly number[]): Spec {
  const { title, rules = [], least = 0, most, scale } = axis;
  const channel = { field, type: "quantitative", title, axis: { format: ",~r" } };
  if (scale === "percentiles") {
    const labelExpr = "format(100 - pow(10, 2 - datum.value), '.3~r') + '%'";
    return {
      ...channel,
      scale: { nice: false },
      axis: { values: [0, 50, 90, 99, 99.9].map(nines), labelExpr },
    };
  }
  const all = [...values, ...rules.map(({ at }) => at)];
  const [low, high] = [Math.min(...all), Math.max(...all)];
  if (scale === "linear" || low <= 0 || high < SPREAD * low) {
    const domain = [Math.min(least, low), Math.min(most ?? Infinity, least + 1.08 * (high - least))];
    return { ...channel, scale: { domain, nice: false, clamp: true } };
  }
  const steps = high > 300 * low ? [1] : [1, 3];
  const ticks = Array.from({ length: 16 }, (_, i) => steps.map((step) => Number(`${step}e${i - 6}`))).flat();
  return {
    ...channel,
    title: `${title}, log scale`,
    scale: { type: "log", domain: [low / 1.3, 1.3 * high], nice: false, clamp: true },
    axis: {
      ...channel.axis,
      values: ticks.filter((tick) => low / 1.3 <= tick && tick <= 1.3 * high),
      tickCount: ticks.length,
    },
  };
}

/** On an axis of this `length`, a label that would touch the previous label is left out. */
function ruleAcross(field: "x" | "y", { rules = [] }: Axis, channel: Spec, length = 0): Spec[] {
  if (rules.length === 0) return [];
  let taken = -Infinity;
  const values = rules.map(({ at, label }) => {
    const half = (length * label.length) / CHARACTERS_ACROSS / 2;
    const fits = at - half >= taken;
    if (fits) taken = at + half;
    return { [field]: at, label: fits ? label : "" };
  });
  const data = { values };
  const color = "var(--invalid)";
  const place = field === "x" ? { y: 0 } : { x: 4, align: "left" };
  return [
    { data, mark: { type: "rule", color, strokeDash: [4, 3] }, encoding: { [field]: channel } },
    {
      data,
      mark: { type: "text", color, dy: -8, ...place },
      encoding: { [field]: channel, text: { field: "label" } },
    },
  ];
}

function curves({ kind, lines, ...axes }: Curves): Spec[] {
  const place = axes.x.scale === "percentiles" ? nines : Number;
  // The chosen line is drawn last, so that no other line hides it.
  const values = lines
    .toSorted((a, b) => Number(a.isChosen ?? false) - Number(b.isChosen ?? false))
    .flatMap(({ points, name, colour, isChosen }) =>
      points.map(([x, y]) => ({ x: place(x), y, name, colour, width: isChosen ? 3 : 1.6 })),
    );
  const channel = (field: "x" | "y"): Spec =>
    quantity(
      field,
      axes[field],
      values.map((each) => each[field]),
    );
  const encoding = { x: channel("x"), y: channel("y"), color: COLOUR, description: { field: "name" } };
  const line = {
    data: { values },
    mark: { type: "line", strokeJoin: "round" },
    encoding: { ...encoding, strokeWidth: { field: "width", type: "nominal", scale: null } },
  };
  const dots = {
    data: { values },
    mark: { type: "circle", size: kind === "dots" ? 140 : 45, opacity: 0.9 },
    encoding,
  };
  return [
    ...ruleAcross("x", axes.x, encoding.x, Math.max(...values.map(({ x }) => x)) - (axes.x.least ?? 0)),
    ...ruleAcross("y", axes.y, encoding.y),
    ...(kind === "lines" ? [line] : []),
    ...(lines.every(({ points }) => points.length < 10) ? [dots] : []),
  ];
}

function valuesIn({ rows }: Estimates): number[] {
  return rows.flatMap(({ value, runs }) => [value, ...runs.map(({ at }) => at)]);
}

function estimates(plot: Estimates): Spec[] {
  const measured = valuesIn(plot);
  const reach = 2 * Math.max(...measured);
  const rows = plot.rows.map(({ name, colour, value, low, high }) => {
    return { name, colour, x: value, low: Math.max(low, Number.MIN_VALUE), high: Math.min(high, 2 * reach) };
  });
  const runs = plot.rows.flatMap(({ name, colour, runs }) =>
    runs.map(({ at, label }) => ({ name, colour, x: at, label })),
  );
  const groups = plot.rows.flatMap(({ name, groups = [] }) =>
    // The labels of two groups point away from each other, so that they cannot collide.
    groups
      .toSorted((a, b) => a.at - b.at)
      .map(({ at, label }, i) => ({ name, x: at, label, align: i === 0 ? "right" : "left" })),
  );
  const x = quantity("x", plot.x, [...measured, ...rows.map(({ high }) => Math.min(high, reach))]);
  const axis = { labelLimit: 140, labelColor: "var(--ink)", labelPadding: 10, grid: true };
  const y = { field: "name", type: "ordinal", sort: null, title: null, axis };
  return [
    ...ruleAcross("x", plot.x, x),
    {
      data: { values: rows },
      mark: { type: "rule", strokeWidth: 3 },
      encoding: { x: { ...x, field: "low" }, x2: { field: "high" }, y, color: COLOUR },
    },
    {
      data: { values: runs },
      mark: { type: "tick", size: 16, thickness: 2, opacity: 0.4 },
      encoding: { x, y, color: COLOUR, description: { field: "label" } },
    },
    {
      data: { values: groups },
      mark: { type: "text", dy: -16, align: { expr: "datum.align" } },
      encoding: { x, y, text: { field: "label" } },
    },
    {
      data: { values: rows },
      mark: { type: "circle", size: 130, opacity: 1 },
      encoding: { x, y, color: COLOUR },
    },
  ];
}

function heatMap({ cells, ...axes }: HeatMap): Spec[] {
  const category = (field: "x" | "y"): Spec => {
    return { field, type: "ordinal", sort: null, title: axes[field].title, axis: { labelLimit: 90 } };
  };
  const merits = cells.flatMap(({ merit }) => merit ?? []);
  const [least, most] = [Math.min(...merits), Math.max(...merits)];
  // A small difference must not take the whole range of colours.
  const range = Math.max(Math.abs(least), Math.abs(most)) || 1;
  const values = cells.map(({ merit, isRuledOut, ...cell }) => ({
    ...cell,
    colour: isRuledOut ? "var(--invalid)" : merit === undefined ? "var(--muted)" : "var(--valid)",
    opacity: merit === undefined ? 0.12 : 0.45 - (0.42 * (most - merit)) / range,
  }));
  const encoding = { x: category("x"), y: category("y") };
  return [
    {
      data: { values },
      mark: { type: "rect", stroke: "var(--panel)", strokeWidth: 3, cornerRadius: 5 },
      encoding: { ...encoding, color: COLOUR, fillOpacity: { field: "opacity", scale: null } },
    },
    { data: { values }, mark: "text", encoding: { ...encoding, text: { field: "text" } } },
  ];
}
