/** The nodes' replicated logs at a violation. */
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { LOG_SHOWN, type LogChange, ShownLog } from "../../../protocols/raft/shown-log.ts";
import { factsOf, type Incident, type Recording } from "../incident.ts";
import { breachIn, verdictIn } from "../raft.ts";

export interface NodeLog {
  readonly node: NodeId;
  /** By index, as far as they are known. */
  readonly terms: ReadonlyMap<number, number>;
  readonly last: number;
  readonly commit: number;
  /** The last index in its snapshot, or 0. */
  readonly snapshot: number;
}

export interface Logs {
  readonly time: Nanos;
  readonly nodes: readonly NodeLog[];
  /** The entry that the violation is about, and a few words on it. */
  readonly marked?: { readonly index: number; readonly label: string } | undefined;
  /** Set if only messages have shown them, so that a node may have more. */
  readonly isFromMessages?: true;
}

/** Those that journals or messages have shown: at the first breach among the messages, or else at the violation. */
export function shownLogs(incident: Incident<Recording>): Logs | undefined {
  const { run, scene, window } = incident;
  const isFromMessages = verdictIn(run) !== undefined;
  const breach = breachIn(incident);
  const time = breach?.time ?? incident.until;
  const logs = new Map(scene.nodes.map((node) => [node, new ShownLog()]));
  // The events of a journal are too coarse to tell which entry appeared during a write.
  const write =
    isFromMessages && window.against?.type === "ok" && window.against.f === "write"
      ? window.against
      : undefined;
  /** The entries that first appeared while that write ran. If there is only one, it has the write. */
  const during = new Set<number>();
  const known = new Set<string>();
  for (const event of run.trace) {
    if (event.kind !== LOG_SHOWN || event.time > time) continue;
    if (!Array.isArray(event.detail.terms)) return undefined;
    const change = event.detail as LogChange;
    logs.get(event.node)?.apply(change);
    if (write === undefined || event.time > write.completeTime) continue;
    for (const [i, term] of change.terms.entries()) {
      const entry = `${change.first + i} ${term}`;
      if (term > 0 && !known.has(entry) && event.time >= write.invokeTime) during.add(change.first + i);
      known.add(entry);
    }
  }
  const [written] = during.size === 1 && Number(write?.completeTime) <= time ? during : [];
  const index = isFromMessages ? breach?.facts?.index : factsOf(incident).index || undefined;
  const marked =
    typeof index === "number"
      ? { index, label: "at fault" }
      : written === undefined
        ? undefined
        : { index: written, label: "the write" };
  const nodes = [...logs].map(([node, { terms, last, commit, snapshot }]) => ({
    node,
    terms,
    last,
    commit,
    snapshot,
  }));
  return nodes.some(({ last }) => last > 0)
    ? { time, nodes, marked, ...(isFromMessages && { isFromMessages }) }
    : undefined;
}

/** Whether the nodes differ in the marked entry, or without one in how their logs end. */
export function disagree({ nodes, marked }: Logs): boolean {
  const states = nodes.map(({ terms, last, commit, snapshot }) => {
    const index = marked?.index ?? last;
    return marked
      ? `${terms.get(index)} ${index <= commit} ${index <= snapshot}`
      : `${last} ${terms.get(last)}`;
  });
  return new Set(states).size > 1;
}
