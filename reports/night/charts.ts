/** The charts of figures over the last nights. */
import { chart, chartTemplate } from "../charts/vega.ts";
import { capital, lasting } from "../html/format.ts";
import { type Html, html } from "../html/html.ts";
import type { FigureHistory, NightTest, PastNight, Slowdowns } from "./night.ts";

export type Sparklines = ReadonlyMap<FigureHistory, Html>;

const SPARKLINE = { width: 72, height: 20 };
/** How many slower figures get a chart, and how many tests get one for their trend. Every test has a sparkline. */
const MOST = { slowdowns: 2, trends: 6 };
/** How many nights an axis names. */
const LABELS = 6;

export function measuredIn({ values }: FigureHistory): number[] {
  return values.filter((value) => value !== undefined);
}

/**
 * A line for each figure that at least two nights have measured. The full height stands for the figure's highest value,
 * so a steady figure looks flat. A night may have hundreds of lines, so all are drawn as one chart and then taken apart.
 */
export async function sparklinesOf(all: readonly FigureHistory[]): Promise<Sparklines> {
  const figures = all.filter((figure) => measuredIn(figure).length > 1);
  if (figures.length === 0) return new Map();
  const values = figures.flatMap((figure, line) => {
    const [least, most] = [Math.min(...measuredIn(figure)), Math.max(...measuredIn(figure))];
    return figure.values.flatMap((value, night, { length }) =>
      value === undefined
        ? []
        : { line, x: night / (length - 1), y: 0.5 + (value - (least + most) / 2) / (most || 1) },
    );
  });
  const share = { type: "quantitative", scale: { domain: [0, 1] }, axis: null };
  const encoding = { x: { field: "x", ...share }, y: { field: "y", ...share }, detail: { field: "line" } };
  const spec = { data: { values }, mark: "line", encoding, padding: 0, autosize: "none" };
  const paths = [...(await chart("", spec, SPARKLINE)).text.matchAll(/<path[^>]* d="([^"]+)"/g)];
  return new Map(
    figures.map((figure, i) => [
      figure,
      html`<svg class="spark${figure.slowdown && " slower"}" width="${SPARKLINE.width}" height="${SPARKLINE.height}" aria-hidden="true"><path d="${paths[i]?.[1]}"/></svg>`,
    ]),
  );
}

type Charted = Slowdowns["figures"][number];

/** The worst figures, each with a band between the nights before and after its change. */
export function slowdownCharts({ figures }: Slowdowns, nights: readonly PastNight[]): Promise<Html[]> {
  return chartsOf(figures.slice(0, MOST.slowdowns), nights);
}

/** The first figure of each test that at least two nights have measured, those that have varied most first. */
export function trendCharts(tests: readonly NightTest[], nights: readonly PastNight[]): Promise<Html[]> {
  const spreadOf = ({ figure }: Charted): number =>
    Math.max(...measuredIn(figure)) / Math.min(...measuredIn(figure)) || 1;
  const all = tests.flatMap(({ name, figures: [figure] }) =>
    figure && measuredIn(figure).length > 1 ? { test: name, figure, between: [] } : [],
  );
  return chartsOf(all.sort((a, b) => spreadOf(b) - spreadOf(a)).slice(0, MOST.trends), nights);
}

async function chartsOf(all: readonly Charted[], nights: readonly PastNight[]): Promise<Html[]> {
  const templates = new Map<string, ReturnType<typeof templateFor>>();
  const charts = all.map(async ({ test, figure, between: [from = -1, to = -1] }) => {
    const [unit, nanos] = Math.max(...measuredIn(figure)) < 1e9 ? ["milliseconds", 1e6] : ["seconds", 1e9];
    const points = nights.flatMap(({ time, commit }, night) => {
      const value = figure.values[night];
      if (value === undefined) return [];
      return { night, value: value / nanos, tip: [time, commit ?? [], lasting(value)].flat().join(", ") };
    });
    const band = to < 0 ? [] : [{ night: Math.max(0, from), until: to }];
    const template = templates.get(unit) ?? templateFor(unit, nights);
    templates.set(unit, template);
    const title = `${capital(figure.name)} in ${test}`;
    return html`<div><h3>${title}</h3>${await (await template)(title, { points, band })}</div>`;
  });
  return Promise.all(charts);
}

/** The horizontal axis names each night by its commit, or else by its day. */
function templateFor(unit: string, nights: readonly PastNight[]) {
  const last = nights.length - 1;
  const labels = nights.map(({ time, commit }) => (commit ?? time.slice(5, 10)).replace(/[^\w-]/g, ""));
  const x = {
    field: "night",
    type: "quantitative",
    scale: { domain: [0, last], nice: false },
    axis: {
      title: nights.some(({ commit }) => commit) ? "commit of the night" : "night",
      values: [...labels.keys()].filter((night) => (last - night) % Math.ceil(nights.length / LABELS) === 0),
      labelExpr: `${JSON.stringify(labels)}[datum.value]`,
    },
  };
  const y = { field: "value", type: "quantitative", title: unit };
  const layer = [
    {
      data: { name: "band" },
      mark: { type: "rect", color: "var(--unknown)", opacity: 0.2 },
      encoding: { x, x2: { field: "until" } },
    },
    { mark: "line", encoding: { x, y } },
    { mark: { type: "circle", opacity: 1 }, encoding: { x, y, description: { field: "tip" } } },
  ];
  return chartTemplate({ data: { name: "points" }, layer }, { width: 560, height: 190 });
}
