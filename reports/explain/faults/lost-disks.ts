/** The disks that were lost before a violation. Their data stays lost, so they matter however long ago that was. */
import { type FaultSpan, tookEffect } from "../../../core/history/fault-spans.ts";
import { at, listed } from "../../html/format.ts";
import type { Incident, Recording } from "../incident.ts";

export const DISK_LOSS = "disk-loss";

/** The faults that took a disk before the violation, by time. */
export function diskLossesIn({ scene, until }: Incident<Recording>): FaultSpan[] {
  return scene.spans.filter((span) => span.fault === DISK_LOSS && span.from <= until && tookEffect(span));
}

/** "n1 lost its disk at 2.000 s, with all its data." It has the last loss of each node, and is undefined without any. */
export function describeLostDisks(incident: Incident<Recording>): string | undefined {
  const last = new Map(
    diskLossesIn(incident).flatMap(({ nodes, from }) => nodes.map((node) => [node, from] as const)),
  );
  if (last.size === 0) return undefined;
  const losses = [...last].sort(([, a], [, b]) => a - b);
  const nodes = listed(losses.map(([node]) => node));
  const times = listed([...new Set(losses.map(([, time]) => at(time)))]);
  return last.size === 1
    ? `${nodes} lost its disk at ${times}, with all its data.`
    : `${nodes} lost their disks at ${times}, with all their data.`;
}
