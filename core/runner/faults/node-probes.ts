/**
 * Reads from each node throughout the load, to measure when the node serves again. The clients of leases, locks and watches
 * cannot show that: they wait for each other, and they avoid a node that has failed. The reads stay out of the history, and
 * the trace gets one event for each time in which a node did not serve them.
 */
import type { Nanos, NodeId } from "../../history/op.ts";
import { MILLISECOND, type Runtime, type Timer } from "../../runtime/runtime.ts";
import { patienceFor } from "../../timeline/hang.ts";
import { PROBE_GAP, PROBE_PERIOD, PROBES_BEGIN } from "../../timeline/probe-gaps.ts";
import { JITTER } from "../../timeline/tracks.ts";

/** The connection of a probe to one node. */
export interface NodeReader {
  /** Makes a read that needs a majority, and resolves to whether the node has served the read. It never rejects. */
  read(): Promise<boolean>;
  close(): void;
}

export class NodeProbes {
  readonly #probes: ReadonlyMap<NodeId, Probe>;
  readonly #members: () => readonly NodeId[];
  readonly #runtime: Runtime;
  #timer: Timer | undefined;
  #isClosed = false;

  /** A node is probed only while it is among the `members`. */
  constructor(readers: ReadonlyMap<NodeId, NodeReader>, members: () => readonly NodeId[], runtime: Runtime) {
    this.#probes = new Map([...readers].map(([node, reader]) => [node, new Probe(node, reader, runtime)]));
    this.#members = members;
    this.#runtime = runtime;
  }

  /** Resolves once the connections are open. */
  async start(): Promise<void> {
    await Promise.all([...this.#probes.values()].map((probe) => probe.connect()));
    if (this.#isClosed) return;
    this.#runtime.trace(PROBES_BEGIN, { nodes: this.#probes.size });
    this.#look();
  }

  get isAnyUnserved(): boolean {
    return this.#members().some((node) => this.#probes.get(node)?.isUnserved);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    for (const probe of this.#probes.values()) probe.close();
  }

  #look(): void {
    const members = this.#members();
    for (const [node, probe] of this.#probes)
      if (members.includes(node)) void probe.send();
      else probe.forget();
    this.#timer = this.#runtime.timer(PROBE_PERIOD, () => this.#look());
  }
}

class Probe {
  readonly #node: NodeId;
  readonly #reader: NodeReader;
  readonly #runtime: Runtime;
  /** When the reads were sent that no success has followed yet, oldest first. */
  #unserved: Nanos[] = [];
  /** When the latest read that has failed was sent. */
  #failedAt: Nanos = -Infinity;
  /** The shortest time that a successful read has taken. */
  #latency: Nanos = Infinity;

  constructor(node: NodeId, reader: NodeReader, runtime: Runtime) {
    this.#node = node;
    this.#reader = reader;
    this.#runtime = runtime;
  }

  get isUnserved(): boolean {
    const [first = Infinity] = this.#unserved;
    return this.#failedAt >= first || this.#now - first > patienceFor(this.#latency);
  }

  async connect(): Promise<void> {
    const sent = this.#now;
    if (await this.#reader.read()) this.#latency = this.#now - sent;
  }

  async send(): Promise<void> {
    const sent = this.#now;
    this.#unserved.push(sent);
    const isServed = await this.#reader.read();
    if (!this.#unserved.includes(sent)) return;
    if (!isServed) {
      this.#failedAt = Math.max(this.#failedAt, sent);
      return;
    }
    this.#latency = Math.min(this.#latency, this.#now - sent);
    const overdue = this.#now - JITTER * this.#latency;
    // A read that the node has held shows when the gap ended. Otherwise the gap lasted at least until the read before.
    if (this.isUnserved) this.#traceGap(overdue > sent ? overdue : sent - PROBE_PERIOD);
    this.#unserved = this.#unserved.filter((time) => time > Math.max(sent, overdue));
  }

  forget(): void {
    this.#unserved = [];
  }

  close(): void {
    if (this.isUnserved) this.#traceGap(undefined);
    this.forget();
    this.#reader.close();
  }

  get #now(): Nanos {
    return this.#runtime.clock.monotonic();
  }

  #traceGap(until: Nanos | undefined): void {
    const ago = (time: Nanos): number => (this.#now - time) / MILLISECOND;
    this.#runtime.trace(PROBE_GAP, {
      probed: this.#node,
      beganMsAgo: ago(this.#unserved[0] as Nanos),
      endedMsAgo: until === undefined ? null : ago(until),
    });
  }
}
