/** What happened in a run, as rows that need no violation. "Life" and the viewer choose from them. */
import type { FileOperation } from "../../core/cluster/call-site.ts";
import { tookEffect } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { CAUSES, returnOf } from "../../core/timeline/node-outages.ts";
import { faultLabel } from "./fault-effects.ts";
import { RANK, type Row } from "./row.ts";
import type { Scene } from "./scene.ts";

/** Its text leaves out its node, but that of a fault names its victims. */
export interface PlainRow extends Row {
  readonly kind: "operation" | "message" | "file" | "node" | "fault";
}

export function plainRow(
  kind: PlainRow["kind"],
  time: Nanos,
  node: NodeId | undefined,
  text: string,
  more: Partial<Row> = {},
): PlainRow {
  return { kind, time, node, text, rank: RANK.detail, ...more };
}

/** What faults did, and what happened to nodes. */
export function sceneRows(scene: Scene): PlainRow[] {
  const { spans, outages, losses, leaderships, nodes } = scene;
  return [
    ...spans.filter(tookEffect).flatMap((fault) => {
      const label = faultLabel(fault, nodes);
      const begins = plainRow("fault", fault.from, undefined, label, { marks: [{ fault }] });
      // A node's return gets a row of its own.
      const ends = !fault.isOpen && fault.until > fault.doneBy && !("effects" in Object(fault.did));
      return ends ? [begins, plainRow("fault", fault.until, undefined, `${label} ends`)] : begins;
    }),
    ...outages.map(({ node, cause, from }) => plainRow("node", from, node, CAUSES[cause])),
    ...losses.map(({ time, node, text }) => plainRow("node", time, node, text)),
    ...outages.map((outage) => plainRow("node", outage.until, outage.node, returnOf(outage))),
    ...leaderships
      .filter(({ isElected }) => isElected !== false)
      .map(({ from, node, term, isInferred }) =>
        plainRow(
          "node",
          from,
          node,
          `becomes leader${term > 0 ? ` of term ${term}` : isInferred ? " (inferred)" : ""}`,
        ),
      ),
  ].filter(({ time }) => Number.isFinite(time));
}

export function fileRow({ time, node, call, path, from, site, isAfterMessage }: FileOperation): PlainRow {
  return plainRow("file", time, node, `${call} ${from === undefined ? "" : `${from} → `}${path}`, {
    sites: site && [site],
    // A synchronous call takes no time, so it shares its instant with the reply that follows it.
    order: isAfterMessage ? time : time - 0.5,
  });
}
