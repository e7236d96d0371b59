/**
 * The nemesis's last calls, `heal-core` and `heal-all`: they undo the damage and measure how long the system takes to
 * serve again. Where waiting costs real time, a run that has failed anyway waits only as long as the place's `patience`.
 */

import type { Cluster } from "../cluster.ts";
import { BrokenFaultError, type Fault, type Injector } from "../fault.ts";
import type { Fields } from "../history/fault-spans.ts";
import type { Json, Nanos, NodeId, Op } from "../history/op.ts";
import { MILLISECOND, type Runtime, SECOND } from "../runtime/runtime.ts";
import { wait } from "../runtime/wait.ts";
import { reviveOnce } from "./faults/revival.ts";
import { rosterOf } from "./members.ts";

export const USUAL_BOUND: Nanos = 60 * SECOND;
/** Round trips of a slow network that a recovery may take on top of its bound: reconnecting, elections, catching up. */
const ROUND_TRIPS = { bound: 60, patience: 12 };
/** The pause after a heal that has failed grows by a second after so many tries. */
const TRIES_PER_PAUSE = 3;
/** How often a wait looks whether it is still worth its time. */
const LOOK: Nanos = 250 * MILLISECOND;

/** Resolves to whether one of the nodes has served a client in that time. */
type Serves = (nodes: readonly NodeId[], within: Nanos) => Promise<boolean>;
type Ending = "done" | "late" | "abandoned";

export class Healer {
  readonly #cluster: Cluster<unknown>;
  readonly #runtime: Runtime;
  readonly #injectors: () => readonly Injector[];
  readonly #faultyDisks: boolean;
  readonly #limitsOutages: boolean;
  readonly #usualBound: Nanos;
  #bound: Nanos;
  readonly #patience: Nanos | undefined;
  /** A bound was missed. */
  #late = false;
  /** By function, the first failure since the last success of a final operation. */
  readonly #failingSince = new Map<string, Nanos>();
  #allServe = false;
  /** The nodes that were started for the sake of a heal. */
  #revived: readonly NodeId[] = [];
  /** Whether a quorum has been healed, and is still cut off from the other nodes. */
  #holdsCore = false;

  constructor(
    cluster: Cluster<unknown>,
    runtime: Runtime,
    faults: readonly Fault[],
    injectors: () => readonly Injector[],
    limitsOutages = false,
    roundTrip: Nanos = 0,
    leastBound: Nanos = 0,
  ) {
    this.#limitsOutages = limitsOutages;
    this.#cluster = cluster;
    this.#runtime = runtime;
    this.#injectors = injectors;
    this.#faultyDisks = faults.some(({ needs }) => needs.includes("disks"));
    const { bound = USUAL_BOUND, patience } = cluster.can.recovery ?? {};
    this.#usualBound = Math.max(bound, leastBound) + ROUND_TRIPS.bound * roundTrip;
    this.#bound = this.#usualBound;
    this.#patience = patience === undefined ? undefined : patience + ROUND_TRIPS.patience * roundTrip;
  }

  /**
   * Heals a quorum and measures how long it takes until each of its members serves a write. A store's followers may count as
   * ready without a leader, so it also has to pass `serves`.
   */
  async healCore(serves?: Serves): Promise<Json> {
    const { recovery } = this.#cluster.can;
    if (recovery === undefined) throw new Error("this backend cannot heal a part of a cluster");
    // A script may heal a quorum twice, and the nodes outside the first quorum would stay cut off for good.
    if (this.#holdsCore) await recovery.releaseCore();
    this.#holdsCore = true;
    const { core } = await recovery.healCore();
    // No set of nodes is sure to suffice, so none owes anything.
    if (core.length === 0) return { core, bound: this.#bound, recovered: 0 };
    return { core, ...(await this.#recovery(core, serves)) };
  }

  /** How long these nodes take to serve; null if they do not within the bound, which is no failure of the run. */
  async timeToServe(nodes: readonly NodeId[]): Promise<Nanos | null> {
    const from = this.#runtime.clock.monotonic();
    const ending = await this.#within(this.#cluster.ready(nodes), this.#usualBound);
    return ending === "done" ? this.#runtime.clock.monotonic() - from : null;
  }

  /** Lets the next recovery take so much longer. */
  allow(backoff: Nanos): void {
    this.#bound = this.#usualBound + backoff;
  }

  /** How much longer than usual the present recovery may take. */
  get backoff(): Nanos {
    return this.#bound - this.#usualBound;
  }

  async healAll(): Promise<Fields> {
    const { can } = this.#cluster;
    this.#failingSince.clear();
    await can.recovery?.releaseCore();
    this.#holdsCore = false;
    // In real time, a heal that needs a lost quorum would be retried for many minutes.
    if (this.#patience === undefined) await this.#healInjectors();
    else if ((await this.#within(this.#healInjectors(), 2 * this.#bound)) !== "done")
      throw new Error("not every fault could be healed in time");
    for (const settling of this.#injectors().flatMap((injector) => injector.settle?.() ?? [])) await settling;
    const nodes = rosterOf(this.#cluster).members;
    const outcome = await this.#recovery(nodes);
    this.#allServe = typeof outcome.recovered === "number";
    const removed = this.#cluster.nodes.filter((node) => !nodes.includes(node));
    return { nodes, ...(removed.length > 0 && { removed }), ...outcome };
  }

  /** Whether final operations would only wait for their timeouts, one after another. */
  get isHopeless(): boolean {
    return this.#patience !== undefined && !this.#allServe;
  }

  /** How long a recovery may take. */
  get bound(): Nanos {
    return this.#bound;
  }

  /** Whether every node became ready after the healing, and none has crashed. */
  get isHealthy(): boolean {
    return this.#allServe && this.#cluster.can.recovery?.hasCrashed?.() !== true;
  }

  /** Waits for the final operations; false if they are not worth the wait any more. */
  async outlast(final: Promise<void>): Promise<boolean> {
    if (this.#patience !== undefined) return (await this.#within(final, Number.POSITIVE_INFINITY)) === "done";
    await final;
    return true;
  }

  /** Takes the completion of a final operation. If one kind keeps failing for the bound, `liveness` is broken. */
  noteFinal({ type, f, time }: Op): void {
    if (type === "ok") this.#failingSince.delete(f);
    else if (time - this.#failingSince.getOrInsert(f, time) > this.#bound) this.#late = true;
  }

  /** How long it takes until each of the nodes serves a write, or which do not by the bound. */
  async #recovery(nodes: readonly NodeId[], serves?: Serves): Promise<Fields> {
    const [cluster, runtime, bound] = [this.#cluster, this.#runtime, this.#bound];
    const from = runtime.clock.monotonic();
    const unserving = new Set(nodes);
    let firstRecovered = 0;
    const ready = nodes.map((node) =>
      cluster.ready([node]).then(() => {
        if (unserving.size === nodes.length) firstRecovered = runtime.clock.monotonic() - from;
        unserving.delete(node);
      }),
    );
    const revived = this.#revived;
    this.#revived = [];
    const stop = this.#revive(nodes.filter((node) => !revived.includes(node)));
    let ending = await this.#within(Promise.all(ready), bound);
    if (ending === "done" && serves !== undefined && !(await serves(nodes, bound))) {
      ending = "late";
      for (const node of nodes) unserving.add(node);
    }
    const took = runtime.clock.monotonic() - from;
    const restarted = [...revived, ...stop()];
    if (ending === "late") this.#late = true;
    const [error] = [...unserving].flatMap((node) => cluster.whyUnready?.(node)?.split("\n", 1) ?? []);
    const lack = { unserving: [...unserving], ...(error && { probeError: error }) };
    const outcomes: { readonly [ending in Ending]: Fields } = {
      done: { recovered: took, ...(this.#limitsOutages && { firstRecovered }) },
      late: { recovered: null, ...lack },
      // Without `recovered`: the bound was not waited for, so nothing is known of it.
      abandoned: { abandonedAfter: took, ...lack },
    };
    return { bound, ...outcomes[ending], ...(restarted.length > 0 && { restarted }) };
  }

  /** Starts the nodes that a disk error has ended. The function returned ends that, and gives those that were started. */
  #revive(nodes: readonly NodeId[]): () => readonly NodeId[] {
    const { processes } = this.#cluster.can;
    return this.#faultyDisks && processes ? reviveOnce(processes, nodes, this.#runtime) : () => [];
  }

  /**
   * Heals every fault. One heal may depend on another, so those that fail are retried after the rest, until the pauses add
   * up to the usual bound. A heal may also need a node that a disk error has ended, so the retries get such nodes back.
   */
  async #healInjectors(): Promise<void> {
    let ailing = this.#injectors();
    let broken: BrokenFaultError | undefined;
    let stop: (() => readonly NodeId[]) | undefined;
    try {
      for (let round = 1, paused = 0; ; round++) {
        const failed: Injector[] = [];
        for (const injector of ailing) {
          try {
            await injector.heal();
          } catch (error) {
            if (error instanceof BrokenFaultError) broken ??= error;
            else if (paused >= USUAL_BOUND + this.backoff) throw error;
            else failed.push(injector);
          }
        }
        ailing = failed;
        if (ailing.length === 0) break;
        stop ??= this.#revive(rosterOf(this.#cluster).members);
        const pause = Math.ceil(round / TRIES_PER_PAUSE) * SECOND;
        paused += pause;
        await wait(this.#runtime, pause);
      }
    } finally {
      this.#revived = stop?.() ?? [];
    }
    if (broken !== undefined) throw broken;
  }

  #within(work: Promise<unknown>, bound: Nanos): Promise<Ending> {
    const [runtime, patience] = [this.#runtime, this.#patience];
    const from = runtime.clock.monotonic();
    return new Promise((resolve, reject) => {
      const look = (): void => {
        const waited = runtime.clock.monotonic() - from;
        const hasFailed = this.#late || this.#cluster.can.recovery?.hasCrashed?.() === true;
        if (patience === undefined || waited >= bound) resolve("late");
        else if (hasFailed && waited >= patience) resolve("abandoned");
        else timer = runtime.timer(LOOK, look);
      };
      let timer = runtime.timer(patience === undefined ? bound : LOOK, look);
      work.then(() => {
        timer.cancel();
        resolve("done");
      }, reject);
    });
  }
}
