/**
 * The charts: vega-lite specs as data, rendered to SVG when the report is written, so that a reader's browser draws
 * pictures and runs no chart library. Colours are CSS variables, hence the same SVG serves light, dark and print.
 * A spec never holds more than some thousand marks: what there is more of is aggregated or sampled before.
 */

import type { FinishedRun } from "../../core/finished-run.ts";
import { tookEffect } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { changesByEvidence, clockChanges, DRIFT_READINGS, readingsOf } from "../explain/clocks.ts";
import type { Scene } from "../explain/scene.ts";
import { shortened, visible } from "../html/html.ts";
import {
  type Availability,
  type LatencyPoint,
  latencies,
  OUTCOMES,
  outline,
  QUANTILES,
  quantiles,
  type Rate,
  rates,
  type Slice,
  sampled,
  slices,
} from "./series.ts";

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
  /** Whether it is shown only on demand. */
  readonly isExtra?: boolean;
}

/** A lane of the viewer: its marks span the whole run, and the page's script stretches them to the axis. */
export interface DrawnChart extends Omit<Chart, "spec"> {
  readonly svg: string;
}

interface ChartInput {
  readonly run: FinishedRun;
  readonly scene: Scene;
  readonly until: Nanos;
}

const MOST_POINTS = 2_000;
const MOST_SLICES = 120;
/** The height of a lane, and of one that is shown only on demand. */
const [LOW, HIGH] = [44, 80];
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

export async function chartLanes(input: ChartInput): Promise<DrawnChart[]> {
  const all = charts(input);
  const svgs = await drawn(all);
  return all.map(({ spec: _, ...chart }, i) => ({ ...chart, svg: svgs[i] as string }));
}

export function charts(input: ChartInput): Chart[] {
  const operations = input.run.history.client;
  const points = latencies(operations);
  const cut = slices(0, input.until, MOST_SLICES);
  const { rates: rate, availability } = rates(operations, cut);
  return [
    // A logarithmic axis needs at least one value.
    ...(points.length > 0 ? [latency(input, points)] : []),
    throughput(input, rate),
    availabilityChart(input, availability),
    ...(points.some(({ type }) => type === "ok") ? [latencyQuantiles(input, points, cut)] : []),
    ...clocks(input),
  ];
}

const LEGEND: Spec = {
  title: null,
  orient: "none",
  direction: "horizontal",
  legendX: 56,
  legendY: -4,
  zindex: 1,
};

const outcome: Spec = {
  field: "type",
  scale: { domain: [...OUTCOMES], range: OUTCOMES.map((type) => `var(--${type})`) },
  legend: null,
};

/** Its labels lie inside the lane, since the viewer's axis leaves them no margin. */
function scaled(field: string, unit: string, scale: Spec = {}, tickCount = 2): Spec {
  const labels = {
    labelAlign: "left",
    labelPadding: -3,
    labelFontSize: 9,
    labelOverlap: true,
    labelSeparation: 3,
  };
  const label = `format(datum.value, '~r') + '${unit}'`;
  const axis = {
    ...labels,
    labelExpr: unit === " ms" ? `datum.value >= 1000 ? datum.value / 1000 + ' s' : ${label}` : label,
    tickCount,
    zindex: 1,
  };
  return {
    field,
    type: "quantitative",
    scale,
    axis: { ...axis, title: null, ticks: false, domain: false, grid: false },
  };
}

const steps: Spec = { type: "line", interpolate: "step-after", strokeWidth: 1.5 };

/** With a point at the end of the last slice, without which a line would not show that one. */
function closed<Point extends Slice>(points: readonly Point[]): Point[] {
  const last = points.filter(({ second }) => second === points.at(-1)?.second);
  return [...points, ...last.map((point) => ({ ...point, second: point.until }))];
}

function latency(input: ChartInput, points: readonly LatencyPoint[]): Chart {
  const shown = sampled(points, MOST_POINTS);
  const every = shown.length < points.length ? ` A sample of ${shown.length} that keeps the extremes.` : "";
  return {
    title: "latency",
    caption: `One mark per operation, at its invocation.${every}`,
    spec: lane(input, LOW, shown, {
      // A line without length is a dot that stays round when the lane is stretched.
      mark: { type: "rule", strokeWidth: 3, strokeCap: "round", opacity: 0.7 },
      x2: { field: "second" },
      y: scaled("ms", " ms", { type: "log" }, 3),
      color: outcome,
    }),
  };
}

function latencyQuantiles(input: ChartInput, points: readonly LatencyPoint[], cut: readonly Slice[]): Chart {
  const names = QUANTILES.map(({ name }) => name);
  return {
    title: "latency quantiles",
    caption: "Of successful operations, by time of invocation.",
    isExtra: true,
    spec: lane(input, HIGH, closed(quantiles(points, cut)), {
      mark: steps,
      y: scaled("ms", " ms", { type: "log" }, 3),
      color: {
        field: "name",
        scale: { domain: names, range: names.map((_, i) => `var(--q${i})`) },
        legend: LEGEND,
      },
    }),
  };
}

function throughput(input: ChartInput, rate: readonly Rate[]): Chart {
  return {
    title: "throughput",
    caption: "Completions per second, by outcome.",
    spec: lane(input, LOW, closed(rate), { mark: steps, y: scaled("rate", "/s"), color: outcome }),
  };
}

function availabilityChart(input: ChartInput, availability: readonly Availability[]): Chart {
  return {
    title: "availability",
    caption: "Share of completions that were ok. In a gap, nothing completed.",
    isExtra: true,
    spec: lane(input, LOW, availability, {
      mark: { type: "bar", color: "var(--ok)", opacity: 0.45 },
      x2: { field: "until" },
      y2: { datum: 0 },
      y: scaled("percent", " %", { domain: [0, 100] }),
    }),
  };
}

/** None if no clock was ever wrong. */
function clocks(input: ChartInput): Chart[] {
  const { run, scene, until } = input;
  const traced = clockChanges(run.trace);
  const changes = traced.length > 0 ? traced : changesByEvidence(scene.spans.filter(tookEffect));
  const points = [...groupBy(changes, ({ node }) => node)].flatMap(([node, own]) => {
    const readings = outline(readingsOf(own, until), MOST_POINTS);
    if (readings.every(({ offset }) => offset === 0)) return [];
    return readings.map(({ time, offset }, i) => ({
      node: plain(node),
      i,
      second: time / 1e9,
      offset: offset / 1e9,
    }));
  });
  if (points.length === 0) return [];
  const offsets = points.map(({ offset }) => offset);
  const [least, most] = [Math.min(...offsets), Math.max(...offsets)];
  const smallest = Math.min(...offsets.filter(Boolean).map(Math.abs));
  // Milliseconds must show beside minutes. The top is left to the legend.
  const y = scaled("offset", " s", {
    type: "symlog",
    constant: Math.max((most - least) / 1e4, smallest * DRIFT_READINGS),
    range: [HIGH - 12, 14],
    nice: false,
  });
  const axis = {
    tickCount: 3,
    values: [...new Set([least, 0, most])],
    labelExpr: "format(datum.value, '.3~r') + ' s'",
  };
  const doubt = traced.length > 0 ? "" : " This run did not record the single jumps of a strobe.";
  return [
    {
      title: "clocks",
      caption: `Offset from true time of each wall clock that was moved, on a logarithmic scale.${doubt}`,
      spec: lane(input, HIGH, points, {
        mark: { type: "line", strokeWidth: 1.5 },
        y: { ...y, axis: { ...(y.axis as Spec), ...axis } },
        color: byNode(scene.nodes.filter((node) => points.some((point) => point.node === plain(node)))),
        order: { field: "i", type: "quantitative" },
      }),
    },
  ];
}

/** Names end up in vega's own expressions, which choke on what no name should hold. */
function plain(name: string): string {
  return shortened(visible(name), 24);
}

function byNode(nodes: readonly NodeId[]): Spec {
  return {
    field: "node",
    scale: { domain: nodes.map(plain), range: nodes.map((_, i) => `var(--node${i % 9})`) },
    legend: LEGEND,
  };
}

/** Marks over the time of the whole run, without an axis for it. The other fields are channels of the encoding. */
function lane(
  { until }: ChartInput,
  height: number,
  values: readonly object[],
  { mark, ...channels }: { readonly [channel: string]: Spec },
): Spec {
  const scale = { domain: [0, until / 1e9], nice: false };
  return {
    ...chartLook,
    height,
    autosize: { type: "none", contains: "padding" },
    padding: { top: 6, bottom: 6, left: 0, right: 0 },
    view: { stroke: null },
    data: { values: values as Value },
    mark: { ...mark, aria: false },
    encoding: { x: { field: "second", type: "quantitative", scale, axis: null }, ...channels },
  };
}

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
