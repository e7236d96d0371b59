/** What the prober of a run has recorded. A history carries these records, so that checkers stay functions of a history. */
import { History, type Operation } from "./history.ts";
import type { NodeId } from "./op.ts";

/** One line of probes.jsonl. Its times are seconds on the clock of the history. */
export interface ProbeRecord {
  /** The function that was called, such as "write". */
  readonly kind: string;
  readonly node: NodeId;
  readonly due: number;
  readonly sent: number;
  readonly end: number;
  /** Whether the node has served the probe. */
  readonly ok: boolean;
  /** Set if the node responded with an error. With `ok`, that error was about the request, such as a missing permission. */
  readonly refused?: true;
  /** The index of its invocation, if the probe is also an operation of the history. */
  readonly index?: number;
}

/** The same history, with the probes of its run in the order in which they were due. */
export function withProbes(history: History, probes: readonly ProbeRecord[] | undefined): History {
  const { columns, nemesis, rows } = history;
  return probes === undefined ? history : new History({ columns: { ...columns, probes }, nemesis }, rows);
}

/** The indexes of the invocations that the prober has made, and not the workload. */
export function invocationsOfProbes({ columns: { probes = [] } }: History): ReadonlySet<number> {
  return new Set(probes.flatMap(({ index }) => index ?? []));
}

/** The clients' operations without those of the prober. */
export function workloadOperations(history: History): readonly Operation[] {
  const probes = invocationsOfProbes(history);
  return probes.size === 0
    ? history.client
    : history.client.filter(({ invokeIndex }) => !probes.has(invokeIndex));
}
