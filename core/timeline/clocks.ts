/** How far each node's wall clock was from true time, whichever fault moved it. */
import type { ClusterEvent } from "../cluster.ts";
import { skewsClocks } from "../history/declared.ts";
import { type FaultSpan, fields } from "../history/fault-spans.ts";
import { CLOCK_RESET, CLOCK_SET } from "../history/node-state.ts";
import type { Json, Nanos, NodeId } from "../history/op.ts";

/** What it leaves undefined stays as it was. */
export interface ClockChange {
  readonly node: NodeId;
  readonly time: Nanos;
  readonly offset?: Nanos | undefined;
  readonly rate?: number | undefined;
}

/** A corner of the line of a clock's offset. A jump has two at one time. */
export interface Reading {
  readonly time: Nanos;
  readonly offset: Nanos;
}

/** A drift has so many readings, since it is no straight line on a logarithmic scale. */
export const DRIFT_READINGS = 8;

/** By time. */
export function clockChanges(trace: readonly ClusterEvent[]): ClockChange[] {
  return trace
    .filter(({ kind }) => kind === CLOCK_SET)
    .map(({ node, time, detail: { since, offset, rate } }) => ({
      node,
      time: numberIn(since) ?? time,
      offset: numberIn(offset),
      rate: numberIn(rate),
    }))
    .sort((a, b) => a.time - b.time);
}

/** For a run without such a trace. The evidence of a strobe has only the size of its jumps, which stands for all. */
export function changesByEvidence(spans: readonly FaultSpan[]): ClockChange[] {
  return spans.flatMap((span) => {
    const { nodes, from, until, isOpen, did } = span;
    const { offsets = null, byMs = 0, rate } = fields(did);
    return (skewsClocks(span) ? nodes : []).flatMap((node) => [
      {
        node,
        time: from,
        offset: numberIn(fields(offsets)[node]) ?? Number(byMs) * 1e6,
        rate: numberIn(rate),
      },
      ...(isOpen ? [] : [{ node, time: until, ...CLOCK_RESET }]),
    ]);
  });
}

export function isReset({ offset, rate }: ClockChange): boolean {
  return offset === CLOCK_RESET.offset && rate === CLOCK_RESET.rate;
}

/** The offset of one clock from the start of the run until `end`. It is linear between two readings. */
export function readingsOf(changes: readonly ClockChange[], end: Nanos): Reading[] {
  const readings: Reading[] = [{ time: 0, offset: 0 }];
  let rate = 1;
  const readAt = (time: Nanos): void => {
    const last = readings.at(-1) as Reading;
    const count = rate === 1 ? 1 : DRIFT_READINGS;
    for (let i = 1; i <= count; i++) {
      const elapsed = ((time - last.time) * i) / count;
      readings.push({ time: last.time + elapsed, offset: last.offset + (rate - 1) * elapsed });
    }
  };
  for (const change of changes.filter(({ time }) => time <= end)) {
    readAt(change.time);
    if (change.offset !== undefined) readings.push({ time: change.time, offset: change.offset });
    rate = change.rate ?? rate;
  }
  readAt(end);
  return readings;
}

function numberIn(value: Json | undefined): number | undefined {
  return typeof value === "number" ? value : undefined;
}
