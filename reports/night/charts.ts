/** The charts of figures over the last nights. */
import { chart } from "../charts/vega.ts";
import { capital, lasting } from "../html/format.ts";
import { type Html, html } from "../html/html.ts";
import type { FigureHistory, PastNight, Slowdowns } from "./night.ts";

export type Sparklines = ReadonlyMap<FigureHistory, Html>;

const SPARKLINE = { width: 72, height: 20 };
/** How many slower figures get a chart. The table of slowdowns has all figures. */
const MOST_CHARTS = 2;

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

/** The worst figures, each with a band between the nights before and after its change. */
export async function slowdownCharts({ figures }: Slowdowns, nights: readonly PastNight[]): Promise<Html[]> {
  const charts = figures
    .slice(0, MOST_CHARTS)
    .map(async ({ test, figure, between: [from = -1, to = -1] }) => {
      const [unit, nanos] = Math.max(...measuredIn(figure)) < 1e9 ? ["milliseconds", 1e6] : ["seconds", 1e9];
      const last = nights.length - 1;
      const values = nights.flatMap(({ time, commit }, i) => {
        const value = figure.values[i];
        if (value === undefined) return [];
        const tip = [time, commit ?? [], lasting(value)].flat().join(", ");
        return { age: last - i, value: value / nanos, tip };
      });
      const x = {
        field: "age",
        type: "quantitative",
        scale: { domain: [last, 0] },
        axis: { title: "nights before this one", tickMinStep: 1, format: "d" },
      };
      const y = { field: "value", type: "quantitative", title: unit };
      const band = {
        data: { values: to < 0 ? [] : [{ age: last - Math.max(0, from), until: last - to }] },
        mark: { type: "rect", color: "var(--unknown)", opacity: 0.2 },
        encoding: { x, x2: { field: "until" } },
      };
      const layer = [
        band,
        { mark: "line", encoding: { x, y } },
        { mark: { type: "circle", opacity: 1 }, encoding: { x, y, description: { field: "tip" } } },
      ];
      const title = `${capital(figure.name)} in ${test}`;
      return html`<div><h3>${title}</h3>${await chart(title, { data: { values }, layer }, { width: 560, height: 190 })}</div>`;
    });
  return Promise.all(charts);
}
