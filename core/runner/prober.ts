/**
 * The prober sends the traffic that shows outages. In every interval, each node gets one probe of each kind, and the nodes
 * take turns at even distances. A probe is sent when it is due, whatever has become of earlier probes. It is never retried,
 * since the next probe is the retry. `core/timeline/gaps.ts` reads the records.
 *
 * A probe that changes the workload's data is also an operation of the history, so that the checkers know its write.
 */
import { type FaultSpan, injectedIn } from "../history/fault-spans.ts";
import {
  IDLE,
  type Nanos,
  NEMESIS,
  type NodeId,
  type Op,
  type Outcome,
  type Process,
} from "../history/op.ts";
import type { ProbeRecord } from "../history/probe-records.ts";
import { UNMET } from "../history/unmet.ts";
import { isResponse } from "../result/error-kinds.ts";
import { type Runtime, SECOND, type Timer } from "../runtime/runtime.ts";
import { wait } from "../runtime/wait.ts";
import { recoveriesIn } from "../timeline/gaps.ts";
import { hasResult } from "../timeline/requests.ts";
import { symptomOf } from "../timeline/symptoms.ts";
import type { Probe } from "../workload.ts";
import type { Driver } from "./driver.ts";
import type { ProberSetup } from "./interfaces.ts";
import type { Worker } from "./worker.ts";

/** How long the probes go on after the load, until the system serves. */
export const LONGEST_WAIT: Nanos = 60 * SECOND;
/** Above the serials of a load, and of the runner's other calls. */
const FIRST_SERIAL = 2_000_000;
/** For each node and kind. After an outage, a client that was kept idle may have a dead connection. */
const MOST_IDLE_CLIENTS = 3;

interface Surroundings {
  readonly runtime: Runtime;
  readonly driver: Driver;
  /** The history so far. */
  readonly events: readonly Op[];
  /** The nodes that clients connect to. */
  readonly nodes: readonly NodeId[];
  isMember(node: NodeId): boolean;
  /** A worker that talks to the node, and a process that no other worker has. */
  newClient(node: NodeId): Client;
}

interface Client {
  readonly worker: Worker;
  readonly process: Process;
}

type Draft = { -readonly [Field in keyof ProbeRecord]: ProbeRecord[Field] };

export class Prober {
  readonly #setup: ProberSetup;
  readonly #around: Surroundings;
  readonly #records: Draft[] = [];
  readonly #idle = new Map<string, Client[]>();
  readonly #pending = new Map<Draft, Client>();
  /** The kinds that are still sent. */
  #probes: readonly Probe[] = [];
  /** By kind: the latest times at which a successful probe was due, and at which one ended. */
  readonly #served = new Map<string, { readonly due: Nanos; readonly end: Nanos }>();
  /** Since when the end of the load has waited for the system. */
  #waitingSince: Nanos | undefined;
  /** A kind ends with its first success that was due from then on, so that its last gap is finished. */
  #endsFrom: Nanos = Infinity;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(setup: ProberSetup, surroundings: Surroundings) {
    this.#setup = setup;
    this.#around = surroundings;
  }

  /** In the order in which they were due. A pending probe has not succeeded so far. */
  get records(): readonly ProbeRecord[] {
    return this.#records;
  }

  /** The probes per second that count towards the plan's rate. It is known once the prober has started. */
  get shareOfRate(): number {
    const { onlyConfirms, interval } = this.#setup;
    return onlyConfirms ? (this.#setup.probes().length * this.#around.nodes.length * SECOND) / interval : 0;
  }

  /** Resolves once each kind has been served and each node has shown whether it serves, or else after the `limit`. */
  async start(limit: Nanos): Promise<void> {
    const began = this.#now;
    this.#probes = this.#setup.probes();
    if (this.#probes.length === 0) return;
    this.#send(began, 0);
    const firstRound = this.#probes.length * this.#around.nodes.length;
    const isWarm = (): boolean =>
      this.#served.size === this.#probes.length &&
      this.#records.length >= firstRound &&
      this.#records.slice(0, firstRound).every((record) => !this.#pending.has(record));
    await this.#waitWhile(() => !isWarm() && this.#now < began + limit);
  }

  /** Whether the system serves, has done so since the nemesis last acted, and has recovered from the last heal. */
  isSettled(): boolean {
    const nemesis = this.#nemesis;
    const recently = this.#now - Math.max(SECOND, 2 * this.#setup.interval);
    const isSettled =
      nemesis.at(-1)?.type !== "invoke" &&
      this.#hasServedSince(nemesis.at(-1)?.time ?? 0) &&
      [...this.#served.values()].every(({ end }) => end >= recently) &&
      !this.#isRecovering(this.#faultsIn(nemesis));
    this.#waitingSince = isSettled ? undefined : (this.#waitingSince ?? this.#now);
    return isSettled;
  }

  /**
   * Goes on until the last gap and the last recovery have ended, and then closes. The runner heals a fault that is still in
   * force only afterwards. So that the wait does not prolong the outage of such a fault, that outage stays unfinished.
   */
  async finish(): Promise<void> {
    if (this.#isClosed) return;
    const nemesis = this.#nemesis.filter(({ type }, i, all) => type !== "invoke" || i < all.length - 1);
    const faults = this.#faultsIn(nemesis);
    const isCalm = !faults.some(({ isOpen }) => isOpen);
    const mayWait = !this.#setup.onlyConfirms && (isCalm || this.#hasServedSince(nemesis.at(-1)?.time ?? 0));
    const deadline = mayWait ? (this.#waitingSince ?? this.#now) + LONGEST_WAIT : 0;
    await this.#waitWhile(() => this.#now < deadline && this.#isRecovering(faults));
    this.#endsFrom = this.#now;
    this.#probes = this.#probes.filter(({ f }) => this.#served.has(f));
    const lastDue = Math.max(deadline, this.#now + this.#setup.interval);
    await this.#waitWhile(() => this.#probes.length > 0 && this.#now < lastDue);
    this.#timer?.cancel();
    // Without a fault, an operation that was given up would pass for a timeout.
    const isAwaited = ({ kind, index }: ProbeRecord): boolean =>
      this.#probes.some(({ f }) => f === kind) || (isCalm && index !== undefined);
    await this.#waitWhile(() => [...this.#pending.keys()].some(isAwaited));
    for (const { worker, process } of [...this.#pending.values()]) worker.giveUp(process);
    this.close();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    for (const { worker } of [...this.#pending.values(), ...[...this.#idle.values()].flat()]) worker.close();
    this.#pending.clear();
    this.#idle.clear();
  }

  get #now(): Nanos {
    return this.#around.driver.now();
  }

  get #nemesis(): Op[] {
    return this.#around.events.filter(({ process, f }) => process === NEMESIS && f !== IDLE && f !== UNMET);
  }

  #faultsIn(nemesis: readonly Op[]): FaultSpan[] {
    const { networkFaults } = this.#setup;
    return injectedIn({ nemesis, end: this.#now }).filter(({ fault }) => !networkFaults.includes(fault));
  }

  /** A kind that has never succeeded is not waited for. */
  #hasServedSince(time: Nanos): boolean {
    return [...this.#served.values()].every(({ due }) => due >= time);
  }

  #isRecovering(faults: readonly FaultSpan[]): boolean {
    const healed = Math.max(...faults.map(({ until, isOpen }) => (isOpen ? Infinity : until)));
    if (!this.#setup.awaitsRecovery || !Number.isFinite(healed)) return false;
    if (this.#served.size === 0 || this.#served.size < this.#probes.length) return false;
    // Each node needs a turn after the heal.
    if (this.#now < healed + this.#setup.interval) return true;
    return recoveriesIn(this.#records, faults).some(
      ({ from, isUnfinished }) => from === healed && isUnfinished,
    );
  }

  async #waitWhile(holds: () => boolean): Promise<void> {
    while (!this.#isClosed && holds()) await wait(this.#around.runtime, Math.ceil(this.#setup.interval / 4));
  }

  /** Sends the probes of this turn, and of each later turn that a real timer has slept through. */
  #send(began: Nanos, first: number): void {
    const { nodes, runtime, isMember } = this.#around;
    const dueAt = (turn: number): Nanos => began + Math.round((turn * this.#setup.interval) / nodes.length);
    let turn = first;
    for (const now = this.#now; dueAt(turn) <= now; turn++) {
      const node = nodes[turn % nodes.length] as NodeId;
      if (isMember(node)) for (const probe of this.#probes) this.#probe(probe, node, dueAt(turn));
    }
    if (this.#isClosed) return;
    this.#timer = runtime.timer(Math.max(0, dueAt(turn) - this.#now), () => this.#send(began, turn));
  }

  #probe(probe: Probe, node: NodeId, due: Nanos): void {
    const { runtime, driver, newClient } = this.#around;
    const { f: kind, draw, spareKey, isRead } = probe;
    const serial = FIRST_SERIAL + this.#records.length;
    const drawn = draw?.(serial, runtime.random.fork("prober").fork(serial));
    const call = { f: kind, value: null, ...drawn, ...(spareKey && { key: spareKey }) };
    const idle = this.#idle.getOrInsert(`${node} ${kind}`, []);
    const client = idle.pop() ?? newClient(node);
    const sent = this.#now / SECOND;
    const record: Draft = { kind, node, due: due / SECOND, sent, end: sent, ok: false };
    this.#records.push(record);
    this.#pending.set(record, client);
    const isRecorded = !isRead && this.#setup.open === undefined;
    const index = driver.beside(client.worker, client.process, call, isRecorded, (outcome) => {
      if (!this.#pending.delete(record)) return;
      record.end = this.#now / SECOND;
      record.ok = isServed(outcome, probe);
      if (outcome.type !== "ok" && isResponse(outcome)) record.refused = true;
      if (record.ok) this.#noteSuccess(kind, due);
      // A client may pause after a failure, whereas a new client connects at once.
      if (outcome.type === "ok" && idle.length < MOST_IDLE_CLIENTS) idle.push(client);
      else client.worker.close();
    });
    if (index !== undefined) record.index = index;
  }

  #noteSuccess(kind: string, due: Nanos): void {
    this.#served.set(kind, { due: Math.max(due, this.#served.get(kind)?.due ?? 0), end: this.#now });
    if (due >= this.#endsFrom) this.#probes = this.#probes.filter(({ f }) => f !== kind);
  }
}

/** A node serves if it gives a result, or refuses the call for what it asks. No state is a reason to refuse an unconditional write. */
function isServed(outcome: Outcome, { isUnconditional }: Probe): boolean {
  if (outcome.type === "ok") return true;
  return !isUnconditional && (hasResult(outcome) || symptomOf(outcome.type, outcome.error) === "refused");
}
