/** The faults of a run as bands behind a plot, with a labelled row above the plot for each kind of fault. */

import type { FaultSpan } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { faultLabel, faultName } from "../explain/fault-effects.ts";
import type { Scene } from "../explain/scene.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { OWN_CUTS, picturableFaults } from "../picture/faults.ts";
import { type Axis, column, percent, stretched, WIDTH, xOf } from "./plot.ts";

/** Even a fault of an instant gets this width, in thousandths of the plot. */
const THINNEST = 4;
/** A narrower band has no room for a word. */
const LABELLED = 70;

interface Band {
  readonly left: number;
  right: number;
  readonly spans: FaultSpan[];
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
  return html`<div class="bands">${stretched(kinds.map(({ shape }) => shape))}</div>${kinds.map(({ row }) => row)}`;
}

/** Faults that touch each other form one band, which bounds the size of the drawing. */
function bandsOf(spans: readonly FaultSpan[], x: Axis): Band[] {
  const bands: Band[] = [];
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
