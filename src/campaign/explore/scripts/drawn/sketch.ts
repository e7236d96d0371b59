/** A script that is being drawn: its steps so far, and what they have left broken. */

import type { SystemCall } from "../../../../../core/cluster.ts";
import type { Fields } from "../../../../../core/history/fault-spans.ts";
import type { Random } from "../../../../../core/runtime/random.ts";
import type { Step } from "../../../../../core/script/steps.ts";
import type { Style } from "../../../../search/scripts/writer.ts";
import type { Threshold } from "./sizes.ts";

/** What a search knows of a store when it draws a script. */
export interface Knowledge extends Style {
  readonly faults: readonly string[];
  /** The faults that the user has asked for by name. */
  readonly namedFaults?: readonly string[];
  /** Those of the faults that are an operator's own requests. */
  readonly requests: readonly string[];
  /** Whether all nodes that do not lead have the same task, as far as the definition says. */
  readonly isSymmetric: boolean;
  /** How long a failover has taken. Waits and delays are multiples of it. */
  readonly failoverSeconds: number;
  /** After how many writes a node has taken a snapshot by itself, if one has. */
  readonly writesPerSnapshot: number | undefined;
  /** How many writes a node has to miss to get a snapshot in place of entries, if a node has got one. */
  readonly lagForSnapshot?: Threshold | undefined;
  /** The calls that nodes have made, and the events that they have reported. */
  readonly calls: readonly Omit<SystemCall, "node">[];
  /** Those of the calls that come with snapshots, and the sync that comes with each entry or vote. */
  readonly callsOfSnapshots: Knowledge["calls"];
  /** Those of the calls that come with an operator's own requests. */
  readonly callsOfRequests: Knowledge["calls"];
  readonly usualSync: Omit<SystemCall, "node"> | undefined;
  readonly events: readonly string[];
  /** Whether a removed node comes back, and whether it runs in time to help to commit its own addition. */
  readonly joins: "never" | "before its addition" | "after its addition";
}

/** The nodes that a round has taken from the others. */
interface Away {
  readonly name: string;
  /** The name of the first of them. */
  readonly first: string;
  readonly hasLed: boolean;
  readonly isRunning: boolean;
  /** Whether it was cut off during a transfer. It can then still send, and its heal waits for the end of that transfer. */
  readonly isTransferring?: boolean;
}

/** Keys that no random load reaches. A lost write shows only as long as no later one has its key. */
export const KEYS = {
  first: "r1000",
  stranded: "r1001",
  bulk: "r1002",
  rounds: ["r1003", "r1004"],
} as const;

/** Any write is reported as this too, if it happens to cross the end of a page. */
export const PARTIAL_WRITE = "partial write";

export class Sketch {
  readonly store: Knowledge;
  readonly random: Random;
  readonly steps: Step[] = [];
  away: Away | undefined;
  /** The name of the node that has come back last. */
  returned: string | undefined;
  /** The name of the removed node. */
  removed: string | undefined;
  /** Whether the members have been changed, or a leader that was cut off has been asked to. */
  change: "made" | "stranded" | undefined;
  /** The name of a delay that ends just before the next nodes are taken away. */
  straggler: string | undefined;
  key: string = KEYS.first;
  #names = 0;

  constructor(store: Knowledge, random: Random) {
    this.store = store;
    this.random = random;
  }

  /** The name of a leader that is cut off and still takes requests. */
  get stranded(): string | undefined {
    return this.away?.hasLed && this.away.isRunning ? this.away.first : undefined;
  }

  /** How many members may be away at a time. */
  get spare(): number {
    return Math.floor((this.store.nodes - (this.removed ? 2 : 1)) / 2);
  }

  add(...steps: readonly Step[]): void {
    this.steps.push(...steps);
  }

  name(stem: string): string {
    return `${stem}${++this.#names}`;
  }

  chance(probability: number): boolean {
    return this.random.chance(probability);
  }

  /** One of the choices that are there. */
  pick<Choice>(...choices: readonly (Choice | undefined)[]): Choice {
    return this.random.pick(choices.filter((each) => each !== undefined));
  }

  allows(fault: string): boolean {
    return this.store.faults.includes(fault);
  }

  /** One of these faults, if the search may inject any. */
  fault(...names: readonly string[]): string | undefined {
    const allowed = names.filter((name) => this.allows(name));
    return allowed.length > 0 ? this.random.pick(allowed) : undefined;
  }

  /** Seconds between two multiples of a failover. Each order of magnitude is as likely. */
  seconds(least: number, most: number): number {
    return Number(
      (
        this.store.failoverSeconds *
        least *
        Math.exp(Math.log(most / least) * this.random.next())
      ).toPrecision(2),
    );
  }

  milliseconds(least: number, most: number): number {
    return Math.ceil(1_000 * this.seconds(least, most));
  }

  write(times = 1, key = this.key, on?: string): void {
    this.add({ f: "write", key, ...(on && { on }), ...(times > 1 && { times }) });
  }

  /** Reads every key. A successor is awaited by reads too, since a write would hide a stale state. */
  read(): void {
    const on = !this.store.readsFollowers
      ? "leader"
      : !this.store.hasLeader || this.chance(0.3)
        ? "rest"
        : undefined;
    this.add({ until: "readable" }, { f: "read", ...(on && { on }) });
  }

  restart(target: string): void {
    const fault = this.fault("power", "power", "kill");
    if (fault !== undefined) this.add({ fault, target, duration: 0 });
  }

  /** Takes nodes away, and brings those that were away back at the same instant. */
  takeAway(step: Step, hasLed: boolean): void {
    const name = this.name(hasLed ? "old" : "behind");
    const first = step.target?.startsWith("leader,") && this.store.hasLeader ? this.name("head") : name;
    if (first !== name) this.add({ until: "leader", as: first });
    this.release();
    this.add({ ...step, as: name });
    this.bringBack();
    this.away = {
      name,
      first,
      hasLed,
      isRunning: step.fault === "partition" || step.fault === "transfer-cut",
      isTransferring: step.fault === "transfer-cut",
    };
  }

  /** The step that crashes the first of these nodes to make a call. */
  crashAt(call: Omit<SystemCall, "node">, target: string, more: Fields = {}): Step {
    // A power loss would mostly undo the part that was written.
    const keepsPart = call.name === PARTIAL_WRITE && this.allows("kill");
    const power = !keepsPart && this.fault("power", "power", "kill") === "power";
    return { fault: "restart", target, value: { afterSystemCall: { ...call }, power, ...more } };
  }

  release(): void {
    if (this.straggler !== undefined) this.add({ heal: this.straggler }, { wait: this.seconds(0.005, 0.02) });
    this.straggler = undefined;
  }

  bringBack(): void {
    if (this.away === undefined) return;
    this.add({ heal: this.away.name });
    [this.returned, this.away] = [this.away.first, undefined];
  }

  rejoin(): void {
    if (this.removed === undefined || this.store.joins === "never") return;
    this.add({ heal: this.removed });
    [this.returned, this.removed] = [this.removed, undefined];
  }

  /** As many nodes as may be away, the first with this role. */
  minority(first: string): string {
    return [first, ...Array.from({ length: Math.max(0, this.spare - 1) }, () => "follower")].join(",");
  }
}
