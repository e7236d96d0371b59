/** The keys that each node held, from the trace of a system that records them. */
import type { ClusterEvent } from "../../core/cluster.ts";
import { groupBy } from "../../core/history/group.ts";
import { KEYS_CHANGED, type KeyChange } from "../../core/history/node-state.ts";
import { micros } from "../html/format.ts";
import { visible } from "../html/html.ts";

export interface NodeKeys {
  readonly node: string;
  /** By time, in microseconds. After one without a revision, nothing is known. */
  readonly updates: readonly (readonly [time: number, revision: number | null, ...changes: KeyChange[]])[];
}

export function nodeKeys(trace: readonly ClusterEvent[]): NodeKeys[] {
  const events = trace.filter(({ kind }) => kind === KEYS_CHANGED);
  const byNode = [...groupBy(events, ({ node }) => node)].sort(
    ([a], [b]) => a.length - b.length || (a < b ? -1 : 1),
  );
  return byNode.map(([node, own]) => ({
    node: visible(node),
    updates: own.map(({ time, detail: { revision, changes = [] } }) => [
      micros(time),
      typeof revision === "number" ? revision : null,
      ...(changes as readonly KeyChange[]).map(
        ([key, value]): KeyChange => [visible(key), value && visible(value)],
      ),
    ]),
  }));
}
