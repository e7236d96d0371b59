/**
 * Writes the scripts that hold one thread of a node across some disturbance, while clients go on calling that node.
 *
 * A script without a point lists the points. With the same seed, a script with a point repeats that run until its thread
 * arrives, so every listed point is reached. For that reason, only the steps after the release may depend on the point.
 */
import type { SeenPoint } from "../../../core/runtime/stalls.ts";
import { STALL } from "../../../core/runtime/stalls.ts";
import type { Step } from "../../../core/script/steps.ts";
import type { Style } from "./writer.ts";

/** What is known of a store when a script is written. */
export interface Stallable extends Style {
  /** The faults that may be injected, and those among them that are an operator's own requests. */
  readonly faults: readonly string[];
  readonly requests: readonly string[];
  /** The other functions that change something, such as `delete`. */
  readonly further: readonly string[];
  /** The nodes that the store cannot do without, such as a controller. The role `followers` leaves them out. */
  readonly essentialNodes?: readonly string[];
  /** A time within which the store has failed over so far. */
  readonly failoverSeconds: number;
  /** After so many writes a node takes a snapshot by itself, if that is known. */
  readonly writesPerSnapshot?: number | undefined;
}

/** A disturbance, and the nodes whose points are tried across it. */
export interface StallScenario {
  readonly name: string;
  /** How many of its points are tried, relative to those of other scenarios. */
  readonly weight: number;
  /** Whether the points of ordinary reads and writes are less telling here than those that only this disturbance has. */
  readonly hasOwnPoints?: boolean;
  /** Whether its mistakes mostly lie on the disk, where only a restart shows them. */
  readonly needsRestart?: boolean;
  /** If a follower is cut off for the whole time, this is the other node that then stores each write beside the held one. */
  readonly partner?: string;
  /** The steps up to the ending. The stall has no value yet. */
  readonly steps: readonly Step[];
  /** The node that the ending makes the leader, so that clients see its state. */
  readonly successor?: string;
}

const WRITE: Step = { f: "write" };
/** The keys that are written only once, so that no later write hides what became of them. */
const [FIRST, SECOND, THIRD, LAST] = ["r1", "r2", "r3", "r4"];
const HELD = "held";
/** The follower that is cut off, so that the other two nodes are a bare majority. */
const ABSENT = "absent";
/** The pause lets the released thread finish its work. */
const RELEASE: readonly Step[] = [{ heal: HELD }, { wait: 0.2 }];
/** The seconds in which the usual background tasks have a turn. */
const BACKGROUND_SECONDS = 1.2;
const LOAD_SECONDS = 2;
/** A script makes at most so many writes to bring about a snapshot. */
const MOST_WRITES = 150;

export class StallWriter {
  readonly #store: Stallable;
  /** The node that gets the writes, and the node that gets the competing ones. */
  readonly #writer: string;
  readonly #rival: string;
  readonly #follower: string;

  constructor(store: Stallable) {
    this.#store = store;
    this.#writer = store.hasLeader ? "writer" : "n1";
    this.#rival = store.hasLeader ? "writer" : "n2";
    this.#follower = store.hasLeader ? "follower" : `n${store.nodes}`;
  }

  /** The scenarios that the store allows, the likeliest first. */
  scenarios(): StallScenario[] {
    const { hasLeader, requests } = this.#store;
    const roles = hasLeader ? ["writer", "follower"] : ["all"];
    const [main, ...others] = roles as [string, ...string[]];
    return [
      ...this.#ofLeaderFailover(false),
      this.#ofCalls(main),
      ...requests.map((request) => this.#ofRequest(request)),
      ...this.#ofSnapshot(main),
      ...this.#ofLeaderFailover(true),
      ...others.map((role) => this.#ofCalls(role)),
      ...this.#ofReturn("partition", "behind"),
      ...this.#ofFollowerFailover(false),
      this.#ofLoad(main),
      ...this.#ofOvertakenSnapshot(),
      ...this.#ofReturn("kill", "behind"),
      ...this.#ofReturn("partition", this.#writer),
      ...others.flatMap((role) => this.#ofSnapshot(role)),
      ...this.#ofFollowerFailover(true),
      ...(hasLeader ? [...roles.flatMap((role) => this.#ofMembers(role)), ...this.#ofTransfer()] : []),
    ];
  }

  /** The script that lists the scenario's points. */
  survey({ steps }: StallScenario): Step[] {
    return [...steps];
  }

  /** The script that holds a thread at the point. Its ending reads from memory, and if it `restarts`, also from the disks. */
  atPoint(scenario: StallScenario, point: SeenPoint, restarts: boolean): Step[] {
    const value = { call: point.call, in: point.in, nth: point.nth };
    return [
      ...scenario.steps.map((step) => (step.fault === STALL ? { ...step, value } : step)),
      ...this.#ending(scenario, restarts ? this.#allowed("power", "kill") : undefined),
    ];
  }

  /**
   * A majority hides what one node has lost. So after a bare majority, the partner leaves as the held node restarts, and
   * the absent node returns. The held node's disk is then the only one with the latest writes.
   */
  #ending({ successor, partner }: StallScenario, crash: string | undefined): Step[] {
    const readable = { until: "readable" };
    const restart = (target: string): Step[] => (crash ? [{ fault: crash, target, duration: 0 }] : []);
    if (partner !== undefined && crash !== undefined)
      return [
        ...[readable, { f: "read" }, { fault: "partition", target: partner }, ...restart(HELD)],
        ...[{ heal: ABSENT }, readable, { f: "read" }],
      ];
    const isLeading = crash === undefined && successor === this.#writer;
    return [
      ...(partner === undefined ? [] : [{ heal: ABSENT }]),
      ...[readable, this.#readAll, ...(crash ? [...restart("all"), readable, this.#readAll] : [])],
      ...(successor === undefined || isLeading ? [] : this.#electing(successor)),
    ];
  }

  /** The opening and the stall of a scenario that concerns the disk. If possible, the scenario runs on a bare majority. */
  #onDisk(role: string, steps: readonly Step[]): Pick<StallScenario, "needsRestart" | "partner" | "steps"> {
    const isBare = this.#canCut && this.#store.nodes === 3;
    const absence = isBare ? [{ fault: "partition", target: "follower", as: ABSENT }] : [];
    return {
      needsRestart: true,
      ...(isBare && { partner: role === "follower" ? this.#writer : "follower" }),
      steps: [...this.#opening, ...absence, stall(role), ...steps, ...RELEASE],
    };
  }

  /** Calls overtake each other on one key, and overtake the node's background tasks. */
  #ofCalls(role: string): StallScenario {
    const [write, rival] = [this.#write(), { ...WRITE, on: this.#rival }];
    const further = this.#store.further.flatMap((f) => [
      { f, on: this.#writer },
      { f, on: this.#rival },
      rival,
    ]);
    const calls = [write, this.#read("all"), rival, this.#read("all"), ...further, this.#write(FIRST)];
    const later = [{ wait: BACKGROUND_SECONDS }, rival, this.#write(SECOND), this.#read("all")];
    return {
      name: `calls at ${role}`,
      weight: role === "follower" ? 1 : 2,
      needsRestart: role !== "follower",
      steps: [...this.#opening, stall(role), ...calls, ...later, ...RELEASE],
      ...(role !== "all" && { successor: role === "follower" ? HELD : role }),
    };
  }

  /** The random load has every function of the workload, and reaches thresholds that a few calls do not. */
  #ofLoad(role: string): StallScenario {
    const load = [{ load: true }, { wait: LOAD_SECONDS }, { load: false }];
    return {
      name: "load",
      weight: 1,
      hasOwnPoints: true,
      ...this.#onDisk(role, load),
    };
  }

  /** The leader is replaced. Its thread goes on while the node is still away, or once it has heard of its successor. */
  #ofLeaderFailover(isEarly: boolean): StallScenario[] {
    const fault = this.#failover;
    if (fault === undefined || (isEarly && fault === "pause")) return [];
    const away: Step[] = [
      ...[stall("writer"), this.#write(FIRST), { f: "read", on: HELD }, { fault, target: HELD, as: "away" }],
      ...[this.#write(SECOND), { until: "writable", as: "next" }, { ...WRITE, on: "next" }],
      { f: "read", on: HELD, optional: true },
    ];
    const calls = [{ f: "read", on: HELD }, this.#write(THIRD)];
    const back = [{ heal: "away" }, { wait: this.#store.failoverSeconds / 2 }];
    const steps = isEarly ? [...RELEASE, ...calls, ...back] : [...back, ...RELEASE, ...calls];
    return [
      {
        name: `failover, released ${isEarly ? "before" : "after"} the leader returns`,
        weight: isEarly ? 1 : 2,
        steps: [...this.#opening, ...away, ...steps, WRITE],
        successor: HELD,
      },
    ];
  }

  /** The held thread may be needed for the election, so these scripts wait for a time and not for a successor. */
  #ofFollowerFailover(isEarly: boolean): StallScenario[] {
    const fault = this.#failover;
    if (fault === undefined) return [];
    const wait = { wait: this.#store.failoverSeconds };
    const { nodes, essentialNodes = [] } = this.#store;
    const followers = Array<string>(Math.max(1, nodes - 1 - essentialNodes.length)).fill("follower");
    const electors = essentialNodes.length === 0 ? "followers" : [...followers, ...essentialNodes].join();
    const away = [stall(electors), this.#write(FIRST), { fault, target: "writer", as: "away" }, wait];
    const calls = (key: string, on: string): Step[] => [{ ...WRITE, key, on }, this.#read(on)];
    const back = [{ heal: "away" }, wait, ...calls(THIRD, "all")];
    const steps = isEarly
      ? [...RELEASE, ...calls(LAST, "rest"), ...back]
      : [...back, ...RELEASE, ...calls(LAST, "all")];
    return [
      {
        name: `election, released ${isEarly ? "before" : "after"} the leader returns`,
        weight: isEarly ? 0.5 : 1,
        hasOwnPoints: true,
        steps: [...this.#opening, ...away, ...calls(SECOND, "rest"), ...steps, WRITE],
        successor: "leader",
      },
    ];
  }

  #ofSnapshot(role: string): StallScenario[] {
    const snapshot = this.#snapshot(HELD);
    if (snapshot.length === 0) return [];
    const calls = [this.#write(), this.#write(SECOND), this.#read("all")];
    return [
      {
        name: `snapshot at ${role}`,
        weight: role === "follower" ? 0.5 : 1.5,
        hasOwnPoints: true,
        ...this.#onDisk(role, [this.#write(FIRST), ...snapshot, ...calls]),
        ...(role !== "all" && { successor: HELD }),
      },
    ];
  }

  /** A follower begins a snapshot of its own, falls behind, and gets a newer snapshot before its thread goes on. */
  #ofOvertakenSnapshot(): StallScenario[] {
    const own = this.#snapshot(HELD);
    if (own.length === 0 || !this.#canCut) return [];
    const missed = [{ ...WRITE, key: SECOND }, WRITE, ...this.#snapshot("rest")];
    const wait = { wait: this.#store.failoverSeconds };
    return [
      {
        name: "overtaken snapshot",
        weight: 1,
        hasOwnPoints: true,
        needsRestart: true,
        steps: [
          ...[...this.#opening, stall("follower"), this.#write(FIRST), ...own],
          ...[{ fault: "partition", target: HELD, as: "behind" }, ...missed, { heal: "behind" }, wait],
          ...[{ ...WRITE, key: THIRD }, ...RELEASE],
        ],
        successor: HELD,
      },
    ];
  }

  /** A node comes back after a partition or a restart, and catches up. If possible, it needs a snapshot for that. */
  #ofReturn(fault: string, role: string): StallScenario[] {
    const { faults, failsOver, failoverSeconds, hasLeader } = this.#store;
    if (!faults.includes(fault) || (!failsOver && role !== "behind")) return [];
    const missed = failsOver ? [{ ...WRITE, key: FIRST }, WRITE, ...this.#snapshot("rest")] : [];
    // A node that is held while it starts may not listen yet.
    const calls = [this.#write(), this.#write(SECOND), { ...WRITE, on: "behind" }, this.#read("all")];
    return [
      {
        name: `return after a ${fault}, at ${role}`,
        weight: role === "behind" ? 1 : 0.5,
        hasOwnPoints: true,
        steps: [
          ...[...this.#opening, { fault, target: this.#follower, as: "behind" }, ...missed],
          ...[stall(role), { heal: "behind" }, { wait: failoverSeconds }],
          ...calls.map((call) => ({ ...call, optional: true })),
          ...[{ wait: failoverSeconds / 2 }, ...RELEASE, { wait: failoverSeconds / 2 }],
        ],
        ...(hasLeader && { successor: "behind" }),
      },
    ];
  }

  /** One script removes a member and adds it again. A request that meets the held thread may stay without a response. */
  #ofMembers(role: string): StallScenario[] {
    const { faults, nodes, failoverSeconds } = this.#store;
    if (!faults.includes("membership") || nodes < 3) return [];
    const change = { fault: "membership", on: "writer", optional: true };
    const wait = { wait: failoverSeconds / 2 };
    return [
      {
        name: `change of members, at ${role}`,
        weight: role === "follower" ? 0.5 : 1,
        hasOwnPoints: true,
        steps: [
          ...[...this.#opening, stall(role), this.#write(FIRST)],
          ...[{ ...change, target: "follower", value: "remove", as: "gone" }, this.#write(SECOND), wait],
          ...[{ heal: "gone", optional: true }, this.#write(THIRD), wait, ...RELEASE],
          ...[{ heal: "all" }, wait, WRITE],
        ],
      },
    ];
  }

  #ofTransfer(): StallScenario[] {
    if (!this.#store.faults.includes("transfer")) return [];
    const transfer = { fault: "transfer", target: "follower", on: "writer", duration: 0, optional: true };
    const calls = [{ wait: this.#store.failoverSeconds / 2 }, { ...WRITE, on: "all" }, this.#read("all")];
    return [
      {
        name: "transfer",
        weight: 0.5,
        hasOwnPoints: true,
        steps: [...this.#opening, stall("writer"), this.#write(FIRST), transfer, ...calls, ...RELEASE, WRITE],
        successor: HELD,
      },
    ];
  }

  /** The request may concern any key, so several are written before it and while it is under way. */
  #ofRequest(request: string): StallScenario {
    const keys = [FIRST, SECOND, THIRD, LAST];
    const further = this.#store.further.map((f) => ({ f, key: FIRST, on: this.#writer }));
    const during = [...keys.map((key) => this.#write(key)), ...further, this.#read("all")];
    const wait = { wait: BACKGROUND_SECONDS / 2 };
    return {
      name: `request ${request}`,
      weight: 1.5,
      hasOwnPoints: true,
      needsRestart: true,
      steps: [
        ...[...this.#opening, ...keys.map((key) => ({ ...WRITE, key })), stall("all"), this.#write()],
        ...[
          { fault: request, target: "all", duration: 0, optional: true },
          wait,
          ...during,
          ...RELEASE,
          wait,
        ],
      ],
    };
  }

  /** Only the node gets a write, beside the leader. When that leader is then cut off, no other node can succeed it. */
  #electing(node: string): Step[] {
    if (!this.#canCut) return [];
    const ahead = [
      { fault: "partition", target: `${node},leader|rest`, as: "apart" },
      { ...WRITE, key: "r5" },
    ];
    const deposed = { fault: "partition", target: "leader", as: "last" };
    const steps = node === "leader" ? [deposed] : [...ahead, deposed, { heal: "apart" }];
    return [...steps, { until: "readable" }, { f: "read" }];
  }

  /** The steps after which the nodes have taken a snapshot. There are none if the search knows of no way. */
  #snapshot(target: string): Step[] {
    const { faults, writesPerSnapshot = Infinity } = this.#store;
    if (faults.includes("snapshot")) return [{ fault: "snapshot", target, duration: 0, optional: true }];
    const times = Math.ceil(1.2 * writesPerSnapshot);
    return times > MOST_WRITES ? [] : [{ ...(target === HELD ? this.#write() : WRITE), times }];
  }

  get #opening(): Step[] {
    return this.#store.hasLeader
      ? [WRITE, { until: "leader", as: "writer" }]
      : [{ until: "writable" }, WRITE];
  }

  /** Whether a script can cut a node off, and then expect a leader among the others. */
  get #canCut(): boolean {
    const { hasLeader, failsOver, hasEnding, faults } = this.#store;
    return hasLeader && failsOver && hasEnding && faults.includes("partition");
  }

  /** The fault that takes a leader away, and leaves its threads alive. */
  get #failover(): string | undefined {
    const { hasLeader, failsOver } = this.#store;
    return hasLeader && failsOver ? this.#allowed("partition", "pause") : undefined;
  }

  get #readAll(): Step {
    return { f: "read", on: this.#store.readsFollowers ? "all" : "leader" };
  }

  /** While a thread is held, a read names no role, since asking for the leader may hang. */
  #read(on: string): Step {
    return { f: "read", on: this.#store.readsFollowers ? on : this.#writer };
  }

  #write(key?: string): Step {
    return { ...WRITE, ...(key && { key }), on: this.#writer };
  }

  #allowed(...faults: readonly string[]): string | undefined {
    return faults.find((fault) => this.#store.faults.includes(fault));
  }
}

function stall(target: string): Step {
  return { fault: STALL, target, value: {}, as: HELD };
}
