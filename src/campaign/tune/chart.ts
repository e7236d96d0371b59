/** Charts of estimates with their uncertainty: a row for each, on one axis. Tunings and their comparisons share them. */
import type { Interval } from "../../../core/statistics.ts";
import { chartLook, drawn, type Spec } from "../../../reports/charts/charts.ts";
import { Html, html, visible } from "../../../reports/html/html.ts";
import { findMetric } from "./metrics.ts";

export interface Estimate extends Interval {
  /** Written above it. */
  readonly name: string;
  /** Written after the name, and never cut. */
  readonly text: string;
  /** Its entry in the legend, and the name of the CSS variable with that entry's colour. */
  readonly kind: string;
  readonly colour: string;
  /** What the single runs measured. */
  readonly samples?: readonly Tick[];
}

interface Tick {
  readonly value: number;
  /** Its tooltip, and the id of the element to which it leads. */
  readonly title?: string;
  readonly anchor?: string;
}

export interface Panel {
  readonly title: string;
  /** The title of the axis, with the unit. */
  readonly axis: string;
  readonly rows: readonly Estimate[];
  /** If set, the rows are ratios, and those within this many percent of 1 count as equivalent. */
  readonly margin?: number;
}

/** In pixels. An SVG does not reflow, so a page has each panel in both widths and shows one. */
const WIDTHS = { wide: 540, narrow: 320 };
const PIXELS_PER_LETTER = 6.6;
const ROW = 40;
const MOST_SAMPLES = 50;
/** Values that are further apart than this factor get a logarithmic axis. */
const SPREAD = 30;
/** The ticks in each decade of a logarithmic axis whose ends are more than this factor apart. */
const TICKS: readonly (readonly [spread: number, steps: readonly number[]])[] = [
  [200, [1]],
  [10, [1, 2, 5]],
  [3, [1, 1.5, 2, 3, 5, 7]],
  [1, [1, 1.1, 1.25, 1.5, 2, 2.5, 4, 5, 6, 7, 8, 9]],
];

export const CHART_STYLE = `
.panels{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,30rem),1fr));gap:.8rem 2rem;margin:.3rem 0}
.panels h2{font-size:.94rem;margin:0;overflow-wrap:anywhere}.panels svg{display:block;max-width:100%;height:auto}.panels .narrow{display:none}
.panels svg :is(path,line){pointer-events:none}.panels svg a path{pointer-events:all;stroke:transparent;stroke-width:5}.panels svg a:hover path{stroke:var(--ink)}
tr:has(:target){outline:2px solid var(--ok)}td :target{scroll-margin-top:4rem}
@media (max-width:32rem){.panels .wide{display:none}.panels .narrow{display:block}}`;

/** "outage (s), less is better". */
export function axisOf(metric: string): string {
  const known = findMetric(metric);
  return known === undefined ? metric : `${metric} (${known.unit}), ${known.better} is better`;
}

/** Undefined if no panel has a row. */
export async function chartOf(all: readonly Panel[], caption: string): Promise<Html | undefined> {
  const parts: Html[] = [];
  for (const panel of all.filter(({ rows }) => rows.length > 0)) {
    const specs = [WIDTHS.wide, WIDTHS.narrow].map((width) => specOf(panel, width));
    const [wide = "", narrow = ""] = await drawn(specs.map((spec) => ({ title: "", caption: "", spec })));
    parts.push(
      html`<div><h2>${panel.title}</h2><div class="wide">${linked(wide, panel)}</div><div class="narrow">${linked(narrow, panel)}</div></div>`,
    );
  }
  if (parts.length === 0) return undefined;
  const arrows = all.some((panel) => arrowsOf(panel).length > 0)
    ? " An interval with an arrow goes on beyond the axis."
    : "";
  return html`<figure><div class="panels">${parts}</div><figcaption>${caption}${arrows}</figcaption></figure>`;
}

function samplesOf(rows: readonly Estimate[]): (Tick & { readonly row: number })[] {
  return rows.flatMap(({ samples = [] }, row) =>
    samples.slice(0, MOST_SAMPLES).map((tick) => ({ ...tick, row })),
  );
}

/** Makes links of the ticks. Vega's own tooltips need its script. */
function linked(svg: string, { rows }: Panel): Html {
  const samples = samplesOf(rows);
  return new Html(
    svg.replace(/<path aria-label="sample (\d+)"[^>]*\/>/g, (mark, index: string) => {
      const { title, anchor } = samples[Number(index)] ?? {};
      return anchor ? html`<a href="#${anchor}"><title>${title}</title>${new Html(mark)}</a>`.text : mark;
    }),
  );
}

/** The axis has room for every value. A very wide interval would flatten them, and runs off it instead. */
function scaleOf({ rows, margin }: Panel): { readonly isLog: boolean; readonly domain: [number, number] } {
  const around = margin === undefined ? [] : [1 / (1 + margin / 100), 1 + margin / 100];
  const means = [...around, ...rows.map(({ value }) => value)].filter(Number.isFinite);
  const values = [...means, ...samplesOf(rows).map(({ value }) => value)];
  const positive = values.filter((value) => value > 0);
  const [least, most] = positive.length === 0 ? [0, 0] : [Math.min(...positive), Math.max(...positive)];
  const isLog =
    margin !== undefined || (Math.min(...values) > 0 && Math.max(...means) > SPREAD * Math.min(...means));
  const bounds = rows.flatMap(({ low, high }) => [low, high]).filter(Number.isFinite);
  const near = bounds.filter((bound) => most === 0 || (bound > least / 3 && bound < 3 * most));
  const high = 1.08 * Math.max(most, ...near) || 1;
  return { isLog, domain: [isLog ? Math.min(least, ...near) / 1.08 : 0, high] };
}

function arrowsOf(panel: Panel): Spec[] {
  const [least, most] = scaleOf(panel).domain;
  return panel.rows.flatMap(({ kind, low, high }, row) => [
    ...(Math.max(0, low) < least ? [{ row, kind, at: least, shape: "triangle-left" }] : []),
    ...(high > most ? [{ row, kind, at: most, shape: "triangle-right" }] : []),
  ]);
}

/** The round values of a logarithmic axis. Vega's own may leave out the 1 against which ratios are read. */
function ticksIn([least, most]: readonly [number, number]): number[] {
  const [, steps = []] = TICKS.find(([spread]) => most > spread * least) ?? [];
  return Array.from({ length: 19 }, (_, i) => steps.map((step) => Number(`${step}e${i - 9}`)))
    .flat()
    .filter((tick) => least <= tick && tick <= most);
}

/** The names of configurations differ at their end, where the values are. */
function ending(name: string, length: number): string {
  const letters = [...visible(name)];
  return letters.length > length ? `…${letters.slice(1 - length).join("")}` : letters.join("");
}

function specOf(panel: Panel, width: number): Spec {
  const { axis, rows, margin } = panel;
  const { isLog, domain } = scaleOf(panel);
  const within = (value: number): number => Math.min(domain[1], Math.max(domain[0], value));
  const values = rows.map(({ name, text, kind, value, low, high }, row) => ({
    row,
    kind,
    label: `${ending(name, Math.floor(width / PIXELS_PER_LETTER) - text.length - 2)}: ${text}`,
    at: within(value),
    from: within(low),
    to: within(high),
  }));
  const samples = samplesOf(rows).map(({ row, value }, i) => ({ row, at: value, name: `sample ${i}` }));
  const ticks = isLog ? ticksIn(domain) : undefined;
  const x = (field: string): Spec => ({
    field,
    type: "quantitative",
    scale: { type: isLog ? "log" : "linear", domain, nice: false },
    title: isLog ? `${axis} (log scale)` : axis,
    axis: {
      format: "~r",
      tickCount: 6,
      ...(ticks && { values: ticks }),
      labelOverlap: "greedy",
      labelSeparation: 6,
      labelFontSize: 12,
      titleFontSize: 12,
    },
  });
  const y = { field: "row", type: "ordinal", axis: null };
  const kinds = new Map(rows.map(({ kind, colour }) => [kind, `var(--${colour})`]));
  const columns = Math.floor(width / 130);
  const color = {
    field: "kind",
    scale: { domain: [...kinds.keys()], range: [...kinds.values()] },
    legend: { title: null, labelFontSize: 12, symbolType: "circle", labelLimit: 0, columns },
  };
  const layer = (data: readonly Spec[], mark: Spec, encoding: Spec): Spec[] =>
    data.length === 0 ? [] : [{ data: { values: data }, mark, encoding }];
  const band = margin === undefined ? [] : [{ from: 1 / (1 + margin / 100), to: 1 + margin / 100, at: 1 }];
  const below = { yOffset: 9 };
  return {
    ...chartLook,
    width,
    height: ROW * rows.length,
    // Without a canvas, Vega overestimates the width of the labels, and would leave room for them.
    autosize: { type: "none" },
    padding: { top: 8 + 16 * Math.ceil(kinds.size / columns), bottom: 40, left: 10, right: 10 },
    layer: [
      ...layer(
        band,
        { type: "rect", color: "var(--ok)", opacity: 0.15 },
        { x: x("from"), x2: { field: "to" } },
      ),
      ...layer(band, { type: "rule", color: "var(--ok)", opacity: 0.6 }, { x: x("at") }),
      ...layer(
        samples,
        { type: "tick", color: "var(--muted)", size: 16, ...below },
        { x: x("at"), y, description: { field: "name" } },
      ),
      ...layer(
        values,
        { type: "rule", strokeWidth: 3, ...below },
        { x: x("from"), x2: { field: "to" }, y, color },
      ),
      ...layer(values, { type: "circle", size: 110, opacity: 1, ...below }, { x: x("at"), y, color }),
      ...layer(
        arrowsOf(panel),
        { type: "point", filled: true, size: 110, opacity: 1, ...below },
        { x: x("at"), y, color, shape: { field: "shape", scale: null } },
      ),
      ...layer(
        values,
        { type: "text", align: "left", dx: 4, dy: -8, fontSize: 12, color: "var(--ink)" },
        { x: { value: 0 }, y, text: { field: "label" } },
      ),
    ],
  };
}
