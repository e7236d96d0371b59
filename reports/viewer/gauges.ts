/** What was measured on each node over time: the offset of its clock, its memory and its use of the CPU. */

import { tookEffect } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import {
  changesByEvidence,
  clockChanges,
  DRIFT_READINGS,
  type Reading,
  readingsOf,
} from "../../core/timeline/clocks.ts";
import type { Scene } from "../explain/scene.ts";
import { micros } from "../html/format.ts";
import { visible } from "../html/html.ts";

export interface Gauge {
  readonly title: string;
  readonly caption: string;
  readonly unit: "ns" | " MB" | "%";
  /** If it is set, the axis is logarithmic beyond this distance from zero, so that milliseconds show beside minutes. */
  readonly linear?: number;
  readonly lines: readonly { readonly node: string; readonly points: readonly Point[] }[];
}

/** The time is in microseconds. A node that was down has no value. */
type Point = readonly [time: number, value: number | null];

const MOST_READINGS = 2_000;

const USAGES = [
  { title: "Memory", caption: "resident", field: "memoryBytes", unit: " MB", factor: 1 / 2 ** 20 },
  { title: "CPU", caption: "one core is 100%", field: "cores", unit: "%", factor: 100 },
] as const;

/** Only the gauges that show something. */
export function gaugesOf(run: FinishedRun, scene: Scene, until: Nanos): Gauge[] {
  const nodes = [...groupBy(run.usage ?? [], ({ node }) => node)];
  const usages = USAGES.map(({ field, factor, ...gauge }) => ({
    ...gauge,
    lines: nodes.map(([node, samples]) => ({
      node: visible(node),
      points: samples.map(
        ({ time, [field]: value }): Point => [
          micros(time),
          value === undefined ? null : Number((factor * value).toFixed(1)),
        ],
      ),
    })),
  }));
  return [clockGauge(run, scene, until), ...usages].filter(({ lines }) =>
    lines.some(({ points }) => points.some(([, value]) => value !== null)),
  );
}

/** It has a line for each node whose clock was ever wrong. */
function clockGauge(run: FinishedRun, scene: Scene, until: Nanos): Gauge {
  const traced = clockChanges(run.trace);
  const changes = traced.length > 0 ? traced : changesByEvidence(scene.spans.filter(tookEffect));
  const byNode = groupBy(changes, ({ node }) => node);
  const lines = scene.nodes.flatMap((node) => {
    const readings = outline(readingsOf(byNode.get(node) ?? [], until));
    if (readings.every(({ offset }) => offset === 0)) return [];
    return {
      node: visible(node),
      points: readings.map(({ time, offset }): Point => [time / 1e3, Math.round(offset)]),
    };
  });
  const sizes = lines
    .flatMap(({ points }) => points.flatMap(([, offset]) => Math.abs(offset ?? 0) || []))
    .sort((a, b) => a - b);
  return {
    title: "Clocks",
    caption: `offset from true time, on a logarithmic scale${traced.length > 0 ? "" : "; the single jumps of a strobe were not recorded"}`,
    unit: "ns",
    linear: Math.max((sizes.at(-1) ?? 1) / 1e4, (sizes[0] ?? 1) * DRIFT_READINGS),
    lines,
  };
}

/** Of too many readings, each slice of time keeps its first, last, least and greatest. */
function outline(readings: readonly Reading[]): readonly Reading[] {
  if (readings.length <= MOST_READINGS) return readings;
  const width = (4 * (readings.at(-1) as Reading).time) / MOST_READINGS;
  return [...groupBy(readings, ({ time }) => Math.floor(time / width)).values()].flatMap((own) => {
    const sorted = own.toSorted((a, b) => a.offset - b.offset);
    return own.filter((each) => [own[0], own.at(-1), sorted[0], sorted.at(-1)].includes(each));
  });
}
