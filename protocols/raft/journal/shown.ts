/** Turns journals into the few events of a trace from which a report draws the nodes' logs. */
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { LOG_SHOWN, type LogChange } from "../shown-log.ts";
import type { Line } from "./lines.ts";

type Change = { -readonly [field in keyof LogChange]: LogChange[field] };

export class LogChanges {
  readonly events: ClusterEvent[] = [];
  readonly #interval: Nanos;
  /** For each node, its latest event, as long as more may be added to it. */
  readonly #open = new Map<NodeId, { readonly time: Nanos; readonly change: Change }>();

  /** What a node does within `interval` becomes one event, unless it replaces entries. */
  constructor(interval: Nanos) {
    this.#interval = interval;
  }

  add({ node, record }: Line, time: Nanos): void {
    if (record.kind === "start") {
      const { baseIndex: snapshot, entries, commit = 0 } = record;
      this.#begin(node, time, { first: 1, terms: [], isEnd: true });
      this.#begin(node, time, {
        first: snapshot + 1,
        terms: entries.map(({ term }) => term),
        snapshot,
        commit,
      });
    } else if (record.kind === "snapshot") {
      this.#begin(node, time, { first: 1, terms: [], isEnd: true });
      this.#begin(node, time, { first: record.index, terms: [record.term], snapshot: record.index });
    } else if (record.kind === "append" && record.entries[0] !== undefined) {
      const first = record.entries[0].index;
      let change = this.#current(node, time);
      if (change.terms.length === 0) change.first = first;
      else if (change.first + change.terms.length !== first)
        change = this.#begin(node, time, { first, terms: [] });
      for (const { term } of record.entries) change.terms.push(term);
    } else if (record.kind === "commit") this.#current(node, time).commit = record.index;
    else if (record.kind === "compact") this.#current(node, time).snapshot = record.index;
  }

  /** The events so far show the logs exactly as they are now. */
  seal(): void {
    this.#open.clear();
  }

  #current(node: NodeId, time: Nanos): Change {
    const open = this.#open.get(node);
    if (open !== undefined && time < open.time + this.#interval) return open.change;
    return this.#begin(node, time, { first: 1, terms: [] });
  }

  #begin(node: NodeId, time: Nanos, change: Change): Change {
    this.#open.set(node, { time, change });
    this.events.push({ time, node, kind: LOG_SHOWN, detail: change });
    return change;
  }
}
