/** The faults of a run as bands behind a plot, with a labelled row above the plot for each kind of fault and for the outages. */

import type { FaultSpan } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { Period } from "../../core/timeline/periods.ts";
import { timelineOf } from "../../core/timeline/timeline.ts";
import { faultLabel, faultName } from "../explain/fault-effects.ts";
import type { Scene } from "../explain/scene.ts";
import { lasting } from "../html/format.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { OWN_CUTS, picturableFaults } from "../picture/faults.ts";
import { type Axis, column, percent, stretched, WIDTH, xOf } from "./plot.ts";

/** Even a fault of an instant gets this width, in thousandths of the plot. */
const THINNEST = 4;
/** A narrower band has no room for a word. */
const LABELLED = 70;

interface Band<Span = FaultSpan> {
  readonly left: number;
  right: number;
  readonly spans: Span[];
}

export function faultBands(
  run: FinishedRun,
  scene: Scene,
  x: Axis,
  colourOf: (fault: string) => string,
): Html {
  const kinds = [...groupBy(picturableFaults({ run, scene }), ({ fault }) => fault)].map(([fault, spans]) => {
    const bands = bandsOf(spans, x);
    const colour = OWN_CUTS.includes(fault) ? "var(--muted)" : colourOf(fault);
    const shape = html`<path fill="${colour}" d="${bands.map(({ left, right }) => column(left, right)).join("")}"/>`;
    const name = shortened(faultName(fault, spans), 60);
    const labels = bands.map((band) => labelOf(band, scene));
    return {
      shape,
      row: html`<div class="row"><span class="y" title="${name}">${name}</span>${stretched(shape)}${labels}</div>`,
    };
  });
  return html`<div class="bands">${stretched(kinds.map(({ shape }) => shape))}</div>${kinds.map(({ row }) => row)}${outageRow(run, x)}`;
}

/** The outages of the timeline of service. The parts that the faults made unavoidable are grey. */
function outageRow({ history }: FinishedRun, x: Axis): Html | undefined {
  const timeline = timelineOf(history);
  const { outages } = timeline;
  if (outages.length === 0) return undefined;
  const shapeOf = (periods: readonly Period[], colour: string): Html =>
    html`<path fill="${colour}" d="${bandsOf(periods, x)
      .map(({ left, right }) => column(left, right))
      .join("")}"/>`;
  const unavoidable = outages.flatMap((outage) => timeline.unavoidableParts(outage));
  const labels = bandsOf(outages, x)
    .filter(({ left, right, spans }) => right - left >= LABELLED && spans.length === 1)
    .map(
      ({ left, spans }) =>
        html`<span class="hit" style="left:${percent(left / WIDTH)}">${spans.map(({ length }) => lasting(length))}</span>`,
    );
  return html`<div class="row" title="No node served some kind of operation. Where the row is grey, the faults left no majority."><span class="y">outage</span>${stretched([shapeOf(outages, "var(--fail)"), shapeOf(unavoidable, "var(--muted)")])}${labels}</div>`;
}

/** Spans that touch each other form one band, which bounds the size of the drawing. */
function bandsOf<Span extends Period>(spans: readonly Span[], x: Axis): Band<Span>[] {
  const bands: Band<Span>[] = [];
  for (const span of spans.toSorted((a, b) => a.from - b.from)) {
    const left = Math.min(WIDTH - THINNEST, xOf(x, span.from / 1e9));
    const right = Math.max(left + THINNEST, xOf(x, span.until / 1e9));
    const last = bands.at(-1);
    if (last === undefined || left > last.right) bands.push({ left, right, spans: [span] });
    else {
      last.right = Math.max(last.right, right);
      last.spans.push(span);
    }
  }
  return bands;
}

/** What the fault hit. The row already has the fault's name. */
function labelOf({ left, right, spans }: Band, { nodes }: Scene): Html | undefined {
  const [span] = spans as [FaultSpan];
  if (right - left < LABELLED) return undefined;
  const whole = spans.length > 1 ? `${spans.length} times` : shortened(faultLabel(span, nodes), 100);
  const text = whole.startsWith(span.fault)
    ? whole.slice(span.fault.length).replace(/^( on)? |[()]/g, "")
    : whole;
  return html`<span class="hit" style="left:${percent(left / WIDTH)};width:${percent((right - left) / WIDTH)}" title="${whole}">${text}</span>`;
}
