/**
 * Writes the steps of the small scripts, in the style that a store is known to allow. The calls are those of a register,
 * and `operations.ts` translates them for other workloads.
 */
import type { SystemCall } from "../../../core/cluster.ts";
import { nodeNames } from "../../../core/plan/services.ts";
import type { Step } from "../../../core/script/steps.ts";
import { withoutRoles } from "./roles.ts";
import { type Round, strandsLeader } from "./rounds.ts";

export interface Style {
  readonly nodes: number;
  /** Without a leader, nodes are named instead of roles. */
  readonly hasLeader: boolean;
  /** Whether the others serve while the leader is away, or in a store without a leader, while any one node is. */
  readonly failsOver: boolean;
  /** False once the reads of followers have failed without a fault, which would hide all other failures. */
  readonly readsFollowers: boolean;
  /** Whether a script has its `Ending`. */
  readonly hasEnding: boolean;
}

/**
 * Where nodes crash at a call: while a bare majority replicates a write, during an election, during a write for which
 * all nodes are present, or during an operator's own request.
 */
export type Occasion =
  "leader's write" | "follower's write" | "election" | "write" | { readonly request: string };

export interface CrashPoint extends Omit<SystemCall, "node"> {
  readonly nth: number;
  readonly power: boolean;
}

/** A script ends with two turns. Each cuts a minority off and heals all else, so that the stalest nodes are needed. */
interface Ending {
  /** The names of the faults that last until then. */
  readonly active?: readonly string[];
  /** For each turn, whether a write comes right before it. */
  readonly writes?: readonly boolean[];
  /** The write that it makes. */
  readonly write?: Step;
}

const WRITE: Step = { f: "write" };
/** The key of the writes that a stranded leader gets. Those of `WRITE` must not hide them. */
const STRANDED_KEY = "r1";
/** Writes to enough keys that every shard of a small store is likely to get one. */
const SPREAD: readonly Step[] = [1, 2, 3, 4, 5, 6].map((i) => ({ ...WRITE, key: `r${i}` }));
/** The seconds that an operator's request gets to do its work. */
const REQUEST_SECONDS = 2;
/**
 * A leader that is cut off gets so many writes more than its successors do, so that its log is the longer one. Their
 * elections, and reads that go through the log, add fewer entries than that.
 */
export const SURPLUS_WRITES = 16;
/** Seconds that outlast the usual election timeouts and leases. */
const OUTAGE_SECONDS = 5;
/** Shorter than the bound of a condition, so that a timer on the wall clock still fires within that. */
const JUMP_MS = 20_000;
/** Longer than a client waits for a write and then for a read. */
const LATE_MS = 25_000;
const FIRST_FAULT = "first";
const TURNS = ["next", "last"] as const;

export class ScriptWriter {
  readonly #style: Style;

  constructor(style: Style) {
    this.#style = style;
  }

  /** A write and reads, without any fault but those of the ending. */
  calm(): Step[] {
    return this.#script([this.#read("all")]);
  }

  /** The random load shows which functions the client has, and many keys show whether one node leads or each owns some. */
  survey(): Step[] {
    const load: Step[] = [{ load: true }, { wait: 1.5 }, { load: false }];
    return this.#cast([this.#settled, WRITE, ...load, ...SPREAD, this.#settled]);
  }

  /**
   * Shows whether the store serves all keys when these nodes go away one after the other. It waits after each, so that the
   * leases which that node has granted can end.
   */
  withoutNodes(targets: readonly string[], fault: string): Step[] {
    const away = targets.flatMap((target): Step[] => [
      { fault, target },
      { wait: OUTAGE_SECONDS },
      { until: "writable" },
    ]);
    return this.#cast([this.#settled, WRITE, ...away, ...SPREAD, { f: "read" }, { heal: "all" }]);
  }

  /** The fault comes right after an acknowledged write, of whose commit the followers have yet to hear. */
  ofRound(round: Round): Step[] {
    const { operation, request, lasts } = round;
    const injection = injectionOf(round, FIRST_FAULT);
    const active = injection.flatMap(({ as }) => as ?? []);
    const stranded = strandsLeader(round) ? [strandedWrites(FIRST_FAULT)] : [];
    const requested = request === undefined ? [] : requestOf(request, "rest");
    const before = [
      ...(request === undefined ? [] : SPREAD),
      ...(operation === undefined || lasts ? [] : [{ f: operation }]),
      ...(lasts ? [] : requested),
    ];
    const steps = [
      ...before,
      ...injection,
      ...stranded,
      ...this.#activity(operation),
      ...(lasts ? requested : []),
    ];
    // A later write to the same key would hide that a deleted key has returned.
    const write = operation === undefined ? WRITE : { ...WRITE, key: STRANDED_KEY };
    return this.#script(steps, { active, write });
  }

  /**
   * The round with as few steps as may show a failure, and no ending. There are several such scripts for some rounds.
   * They need no waiting for a store that does not fail over.
   */
  briefly({ fault, target, lasts, operation }: Round): Step[][] {
    const { failsOver } = this.#style;
    const read = (on: string): Step => ({ f: "read", on });
    if (!lasts) {
      const hit: Step = { fault, target, duration: 0, as: "restarted" };
      const call = { f: operation };
      const bodies = operation === undefined ? [[hit]] : [[call, hit] as Step[], [hit, call]];
      return bodies.map((body) => this.#cast([WRITE, ...body, { f: "read" }, read("restarted")]));
    }
    const as = target === "leader" ? "old" : "behind";
    const opening = [WRITE, { fault, target, as }];
    const where = failsOver ? {} : { on: "rest" };
    // Code often has one path for a key that it knows, and one for a new key.
    const writes = [{ f: operation ?? "write" }, { ...WRITE, key: STRANDED_KEY }];
    const missed = [
      ...opening,
      ...writes.map((step) => ({ ...step, ...where })),
      read(as),
      { heal: as },
      read(as),
    ];
    // The first reads of a successor are stale only until it has written.
    const hasSuccessor = failsOver && target === "leader" && fault !== "pause" && operation === undefined;
    return (hasSuccessor ? [missed, [...opening, { f: "read" }]] : [missed]).map((steps) =>
      this.#cast(steps),
    );
  }

  /** The round after or during many writes, for a failure that needs a snapshot or a long log. */
  withManyWrites({ fault, target, lasts }: Round, writes: number): Step[] {
    const many: Step = { ...WRITE, key: STRANDED_KEY, times: writes };
    const as = lasts ? "behind" : "restarted";
    const body = lasts
      ? [{ fault, target, as }, many, { heal: as }]
      : [many, { fault, target, duration: 0, as }];
    return this.#cast([WRITE, ...body, { f: "read" }, { f: "read", on: as }]);
  }

  /** An operator's own request without any fault. The `operation` comes before and after it. */
  ofRequest(request: string, operation?: string): Step[] {
    const call = operation === undefined ? [] : [{ f: operation }];
    const read = this.#read("all");
    return this.#cast([WRITE, ...SPREAD, ...call, ...requestOf(request), read, ...call, WRITE, read]);
  }

  /** No majority is left for a while. The old leader then comes back first, with the writes that it has stranded. */
  withoutMajority(): Step[] {
    const steps: Step[] = [
      { fault: "partition", target: "leader", as: "old" },
      { fault: "partition", target: this.#minority("follower"), as: "others" },
      strandedWrites("old"),
      { wait: OUTAGE_SECONDS },
      { heal: "old" },
      ...this.#activity(),
    ];
    return this.#script(steps, { active: ["others"] });
  }

  /** One node gets a write while all others are down. The others then come back without that node. */
  withLoneWriter(node: string): Step[] {
    const others = nodeNames(this.#style.nodes).filter((each) => each !== node);
    return [
      ...[
        this.#settled,
        WRITE,
        { fault: "kill", target: others.join(), as: "others" },
        { ...WRITE, on: node },
      ],
      ...[
        { fault: "kill", target: node },
        { heal: "others" },
        { wait: OUTAGE_SECONDS },
        { f: "read", on: "others" },
      ],
    ];
  }

  /** A node that has missed a write comes back while all others are down, and gets a read and a write. */
  withOneStaleNode(): Step[] {
    const read: Step = { f: "read", on: "stale" };
    return this.#cast([
      ...[this.#settled, WRITE, { fault: "kill", target: "follower", as: "stale" }, WRITE],
      ...[{ fault: "kill", target: "rest", as: "others" }, { heal: "stale" }, { wait: OUTAGE_SECONDS }],
      ...[read, { ...WRITE, key: STRANDED_KEY, on: "stale" }, read],
      ...[{ heal: "others" }, { until: "readable" }, this.#read("all")],
    ]);
  }

  /**
   * For a store without a leader, whose requests mostly have two phases. In a write and a read, the first node sends the
   * messages of the first phase, and those of the second come too late. A phase has `size` messages.
   */
  withoutSecondPhase(size: number): Step[] {
    const nth = Array.from({ length: 4 * size }, (_, i) => i + 1).filter(
      (n) => Math.ceil(n / size) % 2 === 0,
    );
    const late: Step = {
      fault: "loss",
      target: "n1",
      value: { at: "request", nth, delayMs: LATE_MS },
      as: "late",
    };
    const calls = [
      { ...WRITE, on: "n1" },
      { f: "read", on: "n1" },
    ];
    return this.#script([{ wait: 1 }, late, ...calls], { active: ["late"], writes: [false, false] });
  }

  /** Without a `point`, it only lists the calls that the nodes make on this occasion. */
  atCrashPoint(occasion: Occasion, point?: CrashPoint): Step[] {
    const { name = "none", target = "", nth = 1, power = false } = point ?? {};
    const value = { afterSystemCall: { name, target }, nth, power };
    const crash = (nodes: string): Step => ({ fault: "restart", target: nodes, value });
    if (occasion === "write" || typeof occasion === "object") {
      const [before, during] = occasion === "write" ? [[], [WRITE]] : [SPREAD, requestOf(occasion.request)];
      const crashed = [...before, crash("all"), ...during, { heal: "restart" }];
      if (point === undefined) return this.#cast([this.#settled, WRITE, ...crashed]);
      return this.#script([...crashed, { until: "readable" }, this.#read("all")]);
    }
    const { hasLeader, nodes } = this.#style;
    const isLeaders = occasion === "leader's write";
    // Without a leader, the node that gets the write stands for one.
    const { behind, writer, crashed, away } = hasLeader
      ? {
          behind: this.#minority("follower"),
          writer: "writer",
          crashed: isLeaders ? "writer" : "follower",
          away: isLeaders ? "follower" : "writer",
        }
      : {
          behind: Array.from({ length: (nodes - 1) >> 1 }, (_, i) => `n${nodes - i}`).join(),
          writer: isLeaders ? "n1" : "n2",
          crashed: "n1",
          away: "n2",
        };
    const steps: Step[] =
      occasion === "election"
        ? [
            { fault: "partition", target: "leader", as: "away" },
            crash("rest"),
            { until: "writable" },
            { heal: "restart" },
          ]
        : [
            { fault: "partition", target: behind, as: "behind" },
            ...(hasLeader ? [{ until: "leader", as: writer }] : []),
            crash(crashed),
            { ...WRITE, on: writer },
            { heal: "restart" },
            // The node that has crashed is then the only one that can tell the others of the write.
            { fault: "partition", target: away, as: "away" },
            { heal: "behind" },
            { until: "readable" },
          ];
    if (point === undefined)
      return this.#cast([this.#settled, WRITE, ...steps.slice(0, steps.findIndex(({ heal }) => heal) + 1)]);
    // Without a leader, only reads spread a write that failed, so majorities take turns in reading it.
    const writes = hasLeader ? [true] : [false, false];
    return this.#script([...steps, this.#read("rest")], { active: ["away"], writes });
  }

  /** The winner of an election is cut off before it has replicated anything, and the others elect again. */
  ofElections(): Step[][] {
    const openings: Step[][] = [
      [{ fault: "partition", target: "leader", as: "old" }, strandedWrites("old")],
      // Two candidates that do not hear each other ask the same voter.
      [
        { fault: "partition", target: "leader|follower", as: "old" },
        { fault: "kill", target: "old", duration: 0 },
      ],
    ];
    return openings.flatMap((opening) =>
      [[], [{ fault: "kill", target: "rest", duration: 0 }]].map((restart) =>
        this.#script(
          [
            ...opening,
            { until: "become-leader", as: "winner" },
            { fault: "partition", target: "winner", as: "away" },
            { heal: "old" },
            ...restart,
            strandedWrites("winner"),
            ...this.#activity(),
          ],
          { active: ["away"] },
        ),
      ),
    );
  }

  get #settled(): Step {
    return { until: this.#style.hasLeader ? "leader" : "writable" };
  }

  #script(body: readonly Step[], given: Ending = {}): Step[] {
    const { active = [], writes = [true, true], write = WRITE } = given;
    const ending = TURNS.slice(0, writes.length).flatMap((name, i): Step[] => [
      ...(writes[i] ? [write] : []),
      { fault: "partition", target: this.#minority("leader"), as: name },
      ...(i === 0 ? active : TURNS.slice(0, 1)).map((heal) => ({ heal })),
      { until: "readable" },
      this.#read("rest"),
    ]);
    const healing = [{ heal: "all" }, this.#read("all"), { until: "readable" }, this.#read("all")];
    const last = this.#style.hasEnding ? [...ending, write] : active.length > 0 ? healing : [];
    return this.#cast([this.#settled, WRITE, ...body, ...last]);
  }

  /** As many nodes as may be missing, the first with this role. */
  #minority(first: string): string {
    const others = Math.max(0, Math.floor((this.#style.nodes - 1) / 2) - 1);
    return [first, ...Array.from({ length: others }, () => "follower")].join(",");
  }

  /** A successor is awaited by reads, since a write would hide a stale state. */
  #activity(operation = "write"): Step[] {
    return [{ until: "readable" }, this.#read("all"), { f: operation }, this.#read("all")];
  }

  #read(on: "all" | "rest"): Step {
    return { f: "read", on: this.#style.readsFollowers ? on : "leader" };
  }

  #cast(steps: readonly Step[]): Step[] {
    const { hasLeader, nodes } = this.#style;
    return hasLeader ? [...steps] : withoutRoles(steps, nodes);
  }
}

function requestOf(request: string, target?: string): Step[] {
  return [{ fault: request, ...(target && { target }), duration: 0 }, { wait: REQUEST_SECONDS }];
}

function injectionOf({ fault, target, lasts, setsClockBack }: Round, name: string): Step[] {
  const jump: Step = {
    fault: "clock",
    target: name,
    value: { kind: "jump-back", byMs: JUMP_MS },
    as: "jump",
  };
  return [{ fault, target, ...(lasts ? { as: name } : { duration: 0 }) }, ...(setsClockBack ? [jump] : [])];
}

function strandedWrites(on: string): Step {
  return { ...WRITE, key: STRANDED_KEY, on, times: SURPLUS_WRITES };
}
