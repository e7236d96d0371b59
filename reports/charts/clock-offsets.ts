/** The data and the axis of the plot of wall clocks. */

import { tookEffect } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { changesByEvidence, clockChanges, DRIFT_READINGS, readingsOf } from "../../core/timeline/clocks.ts";
import type { Scene } from "../explain/scene.ts";
import { lasting } from "../html/format.ts";
import type { Axis, Point } from "./plot.ts";
import { outline } from "./series.ts";

const MOST_READINGS = 2_000;
/** Labels that are closer than this share of the axis would overlap. */
const LABEL_HEIGHT = 0.1;

export interface ClockOffsets {
  /** For each node whose clock was ever wrong, its offset from true time in seconds. */
  readonly lines: readonly { readonly node: NodeId; readonly points: readonly Point[] }[];
  /** False if the run has only the evidence of its faults, which lacks the single jumps of a strobe. */
  readonly isTraced: boolean;
}

export function clockOffsets(run: FinishedRun, scene: Scene, until: Nanos): ClockOffsets {
  const traced = clockChanges(run.trace);
  const changes = traced.length > 0 ? traced : changesByEvidence(scene.spans.filter(tookEffect));
  const lines = [...groupBy(changes, ({ node }) => node)].flatMap(([node, own]) => {
    const readings = outline(readingsOf(own, until), MOST_READINGS);
    if (readings.every(({ offset }) => offset === 0)) return [];
    return { node, points: readings.map(({ time, offset }): Point => [time / 1e9, offset / 1e9]) };
  });
  const placeOf = ({ node }: { readonly node: NodeId }): number => scene.nodes.indexOf(node);
  return { lines: lines.sort((a, b) => placeOf(a) - placeOf(b)), isTraced: traced.length > 0 };
}

/** A symmetric logarithmic axis, on which milliseconds show beside minutes. */
export function offsetAxis({ lines }: ClockOffsets): Axis {
  const offsets = lines.flatMap(({ points }) => points.map(([, offset]) => offset)).sort((a, b) => a - b);
  const [least, most] = [offsets[0] as number, offsets.at(-1) as number];
  const smallest = offsets.reduce((min, each) => Math.min(min, Math.abs(each) || min), Infinity);
  const linear = Math.max((most - least) / 1e4, smallest * DRIFT_READINGS);
  const scaled = (offset: number): number => Math.sign(offset) * Math.log1p(Math.abs(offset) / linear);
  const share = (offset: number): number => (scaled(offset) - scaled(least)) / (scaled(most) - scaled(least));
  return {
    share,
    ticks: [0, ...[least, most].filter((each) => Math.abs(share(each) - share(0)) > LABEL_HEIGHT)],
    label: (offset) => (offset === 0 ? "0" : `${offset < 0 ? "−" : "+"}${lasting(Math.abs(offset) * 1e9)}`),
  };
}
