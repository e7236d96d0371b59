/**
 * Draws vega-lite specs as SVG when a page is written, so that a reader's browser runs no chart library. Colours are
 * CSS variables, hence the same SVG serves light, dark and print.
 */
import { Html, html, visible } from "../html/html.ts";
import { widthOf } from "../html/width.ts";

type Value = string | number | boolean | null | undefined | readonly Value[] | Spec;
export type Spec = { readonly [field: string]: Value };

/** In pixels, including the axes. */
export interface Size {
  readonly width: number;
  readonly height: number;
}

/** The rows of each source that a spec names with `data: { name }`. */
type Datasets = { readonly [name: string]: readonly Spec[] };

/** An SVG does not reflow, so a chart that is too wide for a phone is drawn a second time at this width. */
const NARROW = 340;

const CONFIG: Spec = {
  font: "inherit",
  aria: false,
  view: { stroke: null },
  mark: { color: "var(--ok)" },
  text: { color: "var(--ink)", fontSize: 12 },
  axis: {
    labelColor: "var(--muted)",
    labelFontSize: 12,
    labelOverlap: "greedy",
    labelSeparation: 6,
    labelPadding: 6,
    titleColor: "var(--muted)",
    titleFontSize: 12,
    titleFontWeight: "normal",
    titlePadding: 8,
    gridColor: "var(--line)",
    gridOpacity: 0.6,
    domain: false,
    ticks: false,
    tickCount: 5,
  },
  axisX: { grid: false, labelAngle: 0 },
  legend: { disable: true },
};

/** `label` is what a screen reader says. The `description` of a mark becomes its tooltip. */
export async function chart(label: string, spec: Spec, size: Size): Promise<Html> {
  return (await chartTemplate(spec, size))(label, {});
}

/** Compiles `spec` once, for many charts that differ only in their data. */
export async function chartTemplate(
  spec: Spec,
  { width, height }: Size,
): Promise<(label: string, data: Datasets) => Promise<Html>> {
  // The libraries take a fifth of a second to load.
  const [vega, { compile }] = await Promise.all([import("vega"), import("vega-lite")]);
  Object.assign(Reflect.get(vega, "textMetrics"), { width: textWidth });
  const logger = vega.logger(vega.Error);
  const whole = { background: null, padding: 2, autosize: { type: "fit", contains: "padding" }, ...spec };
  const input = { ...whole, width, height, config: CONFIG } as unknown as Parameters<typeof compile>[0];
  const dataflow = vega.parse(compile(input, { logger }).spec);
  return async (label, data) => {
    const drawings: Html[] = [];
    for (const each of width > 1.2 * NARROW ? [width, NARROW] : [width]) {
      const view = new vega.View(structuredClone(dataflow), { renderer: "none", logger }).width(each);
      for (const [name, rows] of Object.entries(data)) view.data(name, structuredClone(rows));
      drawings.push(finished(await view.toSVG()));
      view.finalize();
    }
    return html`<div class="vega" role="img" aria-label="${label}">${drawings}</div>`;
  };
}

/** Without a canvas, Vega's own estimate is a third too wide. */
function textWidth({ fontSize = 12, limit }: { fontSize?: number; limit?: number }, text: unknown): number {
  return Math.min(0.62 * fontSize * widthOf(String(text ?? "")), limit ? limit + 1 : Infinity);
}

/** Makes tooltips, and drops what a static picture does not need. Vega has escaped all text and attributes. */
function finished(svg: string): Html {
  const lean = (tag: string): string =>
    tag
      .replace(/ (?:class|role|aria-[a-z]+|font-family|version|xmlns(?::xlink)?)="[^"]*"/g, "")
      .replace(/(\.\d\d)\d+/g, "$1");
  return new Html(
    visible(svg)
      .replace(/<path class="(?:back|fore)ground"[^>]*\/>/g, "")
      .replace(/<(path|line) aria-label="([^"]*)"([^>]*)\/>/g, "<$1$3><title>$2</title></$1>")
      .replace(/<[^>]*>/g, lean),
  );
}
