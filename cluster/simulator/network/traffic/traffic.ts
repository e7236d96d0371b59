/** The ability `traffic`. Connections are decoded only in runs whose faults need it, and that alone changes no run. */

import { EXACT_STANDBY, type Traffic, type WireCall } from "../../../../core/cluster/traffic/traffic.ts";
import type { NodeId } from "../../../../core/history/op.ts";
import { CLIENTS } from "../../../../core/plan/regions.ts";
import { altered, type Omission } from "../../../../core/scope.ts";
import type { SimulatedNetwork } from "../network.ts";
import type { End } from "../stream.ts";
import { type Shared, Wiretap } from "./wiretap.ts";

export class SimulatedTraffic implements Traffic {
  /** Gets all that live processes write, before any fault can act on it. */
  onWrite: ((end: End, bytes: Buffer) => void) | undefined;
  #shared: Omit<Shared, "listeners"> | undefined;
  readonly #network: SimulatedNetwork;
  readonly #listeners = new Set<(call: WireCall) => void>();
  readonly #clientListeners = new Set<(call: WireCall) => void>();
  readonly #taps = new WeakMap<End, Wiretap>();
  readonly #callers = new Set<End["endpoint"]>();
  /** For each caller, the nodes that it has written to, the latest last. */
  readonly #called = new Map<NodeId, NodeId[]>();

  constructor(network: SimulatedNetwork) {
    this.#network = network;
  }

  get isDecoding(): boolean {
    return this.#shared !== undefined;
  }

  /** To be called before the first connection opens. */
  decode(observer: Shared["observer"]): void {
    this.#shared = { firstWrites: new Map(), loopholes: new Set(), observer };
  }

  omissions(): Omission[] {
    const used = [...(this.#shared?.loopholes ?? [])].join(" and ");
    const sentence = `A connection used ${used} after demote, where the server still reports a primary; if your service detects standbys in that way, a failure to recover may be false.`;
    return used === "" ? [] : [altered(EXACT_STANDBY, sentence)];
  }

  dialled(from: NodeId, to: NodeId): void {
    if (from !== to && to !== CLIENTS) this.#shared?.observer.attempted(from, to, "dial");
  }

  /** Gets what a process writes to `end`, and returns what is to be sent. */
  written(end: End, bytes: Buffer): Buffer {
    // A process that was killed within a call may run on to the end of its turn, without any effect.
    if (!end.closed) this.onWrite?.(end, bytes);
    if (end === end.dialler) this.#noteCall(end.endpoint.name, end.peer);
    if (this.#shared === undefined) return bytes;
    const { dialler } = end;
    const from = dialler.endpoint.name;
    const listeners = from === CLIENTS ? this.#clientListeners : this.#listeners;
    if ((from === CLIENTS && listeners.size === 0) || dialler.peer === CLIENTS || from === dialler.peer)
      return bytes;
    const tap = this.#taps.get(dialler) ?? new Wiretap(dialler, { ...this.#shared, listeners });
    this.#taps.set(dialler, tap);
    if (from !== CLIENTS) this.#callers.add(dialler.endpoint);
    return tap.written(end === dialler ? "client" : "server", bytes);
  }

  #noteCall(from: NodeId, to: NodeId): void {
    const called = this.#called.get(from) ?? [];
    if (called.at(-1) !== to) this.#called.set(from, [...called.filter((node) => node !== to), to]);
  }

  calledBy(node: NodeId): readonly NodeId[] {
    return this.#called.get(node)?.toReversed() ?? [];
  }

  /** Tells the listeners of what `written` has decoded. The bytes are sent by now, so a listener may kill the writer. */
  sent(end: End): void {
    if (this.#shared !== undefined) this.#taps.get(end.dialler)?.announce();
  }

  subscribe(listener: (call: WireCall) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  subscribeToClients(listener: (call: WireCall) => void): () => void {
    this.#clientListeners.add(listener);
    return () => this.#clientListeners.delete(listener);
  }

  connections(): Wiretap[] {
    return [...this.#callers]
      .flatMap(({ ends }) => [...ends])
      .filter((end) => end.open && end.other.open && end.out.nat !== "resets")
      .flatMap((end) => this.#taps.get(end) ?? []);
  }

  move(node: NodeId): readonly NodeId[] {
    const callers = this.#network.moves.move(node);
    for (const caller of callers) this.#network.reset(caller, node);
    return callers;
  }
}
