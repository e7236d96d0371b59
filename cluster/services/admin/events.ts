/** The events of programs: what their logs show, and what their clients report. */
import type { ClusterEvent, Events } from "../../../core/cluster.ts";
import type { NodeId } from "../../../core/history/op.ts";
import type { Runtime } from "../../../core/runtime/runtime.ts";
import { match } from "../log-patterns.ts";
import type { LogPatterns, RealSystem } from "../program.ts";
import { eventsOf } from "./provided.ts";

export type Trace = (node: NodeId, kind: string, detail: ClusterEvent["detail"]) => void;

interface Subscription {
  readonly kinds: readonly string[];
  readonly listener: (event: ClusterEvent) => void;
}

export class LoggedEvents implements Events {
  readonly kinds: readonly string[];
  /** How often each kind has come. */
  counts: { [kind: string]: number } = {};
  readonly #runtime: Runtime;
  readonly #traceAt: Trace;
  readonly #subscriptions = new Set<Subscription>();
  /** The last node that has logged its election. */
  elected: NodeId | undefined;
  /** For each node that has logged a role, the term that it leads in, or false. */
  readonly claims = new Map<NodeId, number | false>();

  constructor(system: RealSystem, runtime: Runtime, trace: Trace) {
    this.kinds = eventsOf(system);
    this.#runtime = runtime;
    this.#traceAt = trace;
  }

  subscribe(kinds: readonly string[], listener: (event: ClusterEvent) => void): () => void {
    const subscription = { kinds, listener };
    this.#subscriptions.add(subscription);
    return () => void this.#subscriptions.delete(subscription);
  }

  /** Of a client of `node`. */
  report(node: NodeId, kind: string, at?: "leader"): void {
    if (this.kinds.includes(kind)) this.#announce((at === "leader" && this.elected) || node, kind);
  }

  logged(node: NodeId, line: string, patterns: LogPatterns): void {
    const role = patterns.role?.(line);
    if (role !== undefined) {
      this.claims.set(node, role.leads && role.term);
      this.#traceAt(node, "role", { ...role });
    }
    for (const [kind, pattern] of Object.entries(patterns.events ?? {})) {
      if (match(pattern, line) === undefined) continue;
      if (kind === "become-leader") this.elected = node;
      // Not under its own kind: explainers would expect the details that the events of models have.
      this.#traceAt(node, "logged", { event: kind });
      this.#announce(node, kind);
    }
  }

  close(): void {
    this.#subscriptions.clear();
  }

  #announce(node: NodeId, kind: string): void {
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
    const event = { time: this.#runtime.clock.monotonic(), node, kind, detail: {} };
    for (const { kinds, listener } of [...this.#subscriptions]) if (kinds.includes(kind)) listener(event);
  }
}
