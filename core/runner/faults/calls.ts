/** The calls of clients as events that faults can wait for: every system has these, whatever its nodes report. */
import type { ClusterEvent } from "../../cluster.ts";
import { CALL_ACKNOWLEDGED, CALL_BEGUN, type Calls } from "../../fault.ts";
import type { Nanos, Op, Process } from "../../history/op.ts";
import type { ProbeRecord } from "../../history/probe-records.ts";

interface Subscription {
  readonly kinds: readonly string[];
  readonly listener: (event: ClusterEvent) => void;
}

export class CallEvents implements Calls {
  readonly kinds = [CALL_BEGUN, CALL_ACKNOWLEDGED];
  readonly latencies = new Map<string, Nanos>();
  readonly history: readonly Op[];
  probes: readonly ProbeRecord[] | undefined;
  isLoadOver = false;
  readonly #begun = new Map<Process, Nanos>();
  readonly #subscriptions = new Set<Subscription>();

  constructor(history: readonly Op[] = []) {
    this.history = history;
  }

  subscribe(kinds: readonly string[], listener: (event: ClusterEvent) => void): () => void {
    const subscription = { kinds, listener };
    this.#subscriptions.add(subscription);
    return () => void this.#subscriptions.delete(subscription);
  }

  /** To be called with each event of the history, once it is recorded. */
  record({ type, process, time, node, f }: Op): void {
    if (node === undefined) return;
    if (type === "invoke") this.#begun.set(process, time);
    else if (type === "ok") this.latencies.set(f, time - (this.#begun.get(process) ?? time));
    else return;
    if (this.#subscriptions.size === 0) return;
    const kind = type === "ok" ? CALL_ACKNOWLEDGED : CALL_BEGUN;
    for (const { kinds, listener } of [...this.#subscriptions])
      if (kinds.includes(kind)) listener({ time, node, kind, detail: { f } });
  }
}
