/**
 * Charts as vega-lite specs, rendered to SVG when a page is written, so that a reader's browser runs no chart library.
 * Colours are CSS variables, hence the same SVG serves light, dark and print. The plots that every report has are drawn
 * by plot.ts instead, whose drawings are smaller and fit any width.
 */

type Value =
  | string
  | number
  | boolean
  | null
  | undefined
  | readonly Value[]
  | { readonly [field: string]: Value };
export type Spec = { readonly [field: string]: Value };

export interface Chart {
  readonly title: string;
  /** What to look for, in a sentence. */
  readonly caption: string;
  readonly spec: Spec;
}

const WIDTH = 1_040;

/** What all charts share: their width, and colours and fonts of the page around them. */
export const chartLook: Spec = {
  width: WIDTH,
  background: null,
  padding: 4,
  config: {
    font: "system-ui, sans-serif",
    view: { stroke: "var(--line)" },
    axisY: { minExtent: 46 },
    axis: {
      labelColor: "var(--muted)",
      titleColor: "var(--muted)",
      titleFontWeight: "normal",
      gridColor: "var(--line)",
      gridOpacity: 0.6,
      domainColor: "var(--line)",
      tickColor: "var(--line)",
    },
    legend: {
      labelColor: "var(--ink)",
      titleColor: "var(--muted)",
      orient: "top",
      offset: 4,
      symbolStrokeWidth: 2,
    },
  },
};

/** The SVG of each chart. Imports vega when first called: it takes a fifth of a second to load. */
export async function drawn(all: readonly Chart[]): Promise<string[]> {
  const [vega, vegaLite] = await Promise.all([import("vega"), import("vega-lite")]);
  const logger = vega.logger(vega.Error);
  const svgs: string[] = [];
  for (const { spec } of all) {
    const { spec: compiled } = vegaLite.compile(spec as unknown as Parameters<typeof vegaLite.compile>[0], {
      logger,
    });
    const view = new vega.View(vega.parse(compiled), { renderer: "none", logger });
    svgs.push(await view.toSVG());
    view.finalize();
  }
  return svgs;
}
