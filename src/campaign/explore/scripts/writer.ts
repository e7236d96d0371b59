/** Writes the steps of the small scripts, in the style that the first cases have shown a store to allow. */
import type { SystemCall } from "../../../../core/cluster.ts";
import type { Step } from "../../../../core/script/steps.ts";
import { type Round, strandsLeader } from "./rounds.ts";

export interface Style {
  readonly nodes: number;
  /** Without a leader, nodes are named instead of roles. */
  readonly hasLeader: boolean;
  /** Whether the others serve while a minority is away. If not, scripts wait for a while instead. */
  readonly failsOver: boolean;
  /** False once the reads of followers have failed without a fault, which would hide all other failures. */
  readonly readsFollowers: boolean;
  /** Whether a script has its `Ending`. */
  readonly hasEnding: boolean;
}

/** Where nodes crash at a call: while a bare majority replicates a write, or during an election. */
export type Occasion = "leader's write" | "follower's write" | "election";

export interface CrashPoint extends Omit<SystemCall, "node"> {
  readonly nth: number;
  readonly power: boolean;
}

/** A script ends with two turns. Each cuts a minority off and heals all else, so that the stalest nodes are needed. */
interface Ending {
  /** The names of the faults that last until then. */
  readonly active?: readonly string[];
  readonly keepsLeader?: boolean | undefined;
  /** For each turn, whether a write comes right before it. */
  readonly writes?: readonly boolean[];
}

const WRITE: Step = { f: "write" };
/** The key of the writes that a stranded leader gets. Those of `WRITE` must not hide them. */
const STRANDED_KEY = "r1";
/** More than the entries that its successors add, so that its log is the longer one. */
const STRANDED_WRITES = 16;
/** Seconds that outlast the usual election timeouts and leases. */
const OUTAGE_SECONDS = 5;
/** Shorter than the bound of a condition, so that a timer on the wall clock still fires within that. */
const JUMP_MS = 20_000;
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

  /** The fault comes right after an acknowledged write, of whose commit the followers have yet to hear. */
  ofRound(round: Round): Step[] {
    const injection = injectionOf(round, FIRST_FAULT);
    const active = injection.flatMap(({ as }) => as ?? []);
    const hasWrite = round.variation !== "no write";
    const stranded = strandsLeader(round) && hasWrite ? [strandedWrites(FIRST_FAULT)] : [];
    const steps = [...injection, ...stranded, ...this.#activity(round, active.length > 0)];
    return this.#script(steps, { active, keepsLeader: round.keepsLeader, writes: [hasWrite, true] });
  }

  /** No majority is left for a while. The old leader then comes back first, with the writes that it has stranded. */
  withoutMajority(): Step[] {
    const steps: Step[] = [
      { fault: "partition", target: "leader", as: "old" },
      { fault: "partition", target: this.#minority("follower"), as: "others" },
      strandedWrites("old"),
      { wait: OUTAGE_SECONDS },
      { heal: "old" },
      ...this.#activity({}, true),
    ];
    return this.#script(steps, { active: ["others"] });
  }

  /** The same faults under a workload's random load, for one that has no single writes and reads. */
  underLoad(round?: Round): Step[] {
    const { failsOver, hasLeader } = this.#style;
    const outage: Step = round?.lasts && !(failsOver && hasLeader) ? { wait: OUTAGE_SECONDS } : this.#settled;
    const fault = round ? [...injectionOf(round, FIRST_FAULT), outage, { wait: 1 }, { heal: "all" }] : [];
    return this.#cast([this.#settled, { load: true }, { wait: 1 }, ...fault, { wait: 1 }]);
  }

  /** Without a `point`, it only lists the calls that the nodes make on this occasion. */
  atCrashPoint(occasion: Occasion, point?: CrashPoint): Step[] {
    const { name = "none", target = "", nth = 1, power = false } = point ?? {};
    const value = { afterSystemCall: { name, target }, nth, power };
    const crash = (nodes: string): Step => ({ fault: "restart", target: nodes, value });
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
            ...this.#activity({}, true),
          ],
          { active: ["away"] },
        ),
      ),
    );
  }

  get #settled(): Step {
    return { until: this.#style.hasLeader ? "leader" : "writable" };
  }

  #script(body: readonly Step[], { active = [], keepsLeader, writes = [true, true] }: Ending = {}): Step[] {
    const ending = TURNS.slice(0, writes.length).flatMap((name, i): Step[] => [
      ...(writes[i] ? [WRITE] : []),
      {
        fault: "partition",
        target: this.#minority(keepsLeader && i === 0 ? "follower" : "leader"),
        as: name,
      },
      ...(i === 0 ? active : TURNS.slice(0, 1)).map((heal) => ({ heal })),
      { until: "readable" },
      this.#read("rest"),
    ]);
    const healing = [{ heal: "all" }, this.#read("all"), { until: "readable" }, this.#read("all")];
    const last = this.#style.hasEnding ? [...ending, WRITE] : active.length > 0 ? healing : [];
    return this.#cast([this.#settled, WRITE, ...body, ...last]);
  }

  /** As many nodes as may be missing, the first with this role. */
  #minority(first: string): string {
    const others = Math.max(0, Math.floor((this.#style.nodes - 1) / 2) - 1);
    return [first, ...Array.from({ length: others }, () => "follower")].join(",");
  }

  /** A successor is awaited by reads, since a write would hide a stale state. */
  #activity({ variation }: Pick<Round, "variation">, isBroken: boolean): Step[] {
    const write = this.#write(isBroken);
    return [
      isBroken && !this.#style.failsOver ? { wait: OUTAGE_SECONDS } : { until: "readable" },
      this.#read("all"),
      ...(variation === "no write" ? [] : [write, this.#read("all")]),
      ...(variation === "long" ? [{ wait: OUTAGE_SECONDS }, write, this.#read("all")] : []),
    ];
  }

  #write(isBroken = false): Step {
    return isBroken && !this.#style.failsOver ? { ...WRITE, on: "rest" } : WRITE;
  }

  #read(on: "all" | "rest"): Step {
    return { f: "read", on: this.#style.readsFollowers ? on : "leader" };
  }

  #cast(steps: readonly Step[]): Step[] {
    return withoutRoles(steps, this.#style);
  }
}

/** The steps with nodes in place of roles, if the store has no leader. Each fault on the "leader" takes the next node. */
export function withoutRoles(steps: readonly Step[], { hasLeader, nodes }: Style): Step[] {
  if (hasLeader) return [...steps];
  let turn = 0;
  const named = (text: string): string => {
    const [leader, ...followers] = Array.from({ length: nodes }, (_, i) => `n${((turn + i) % nodes) + 1}`);
    const roles = text.replace("followers", followers.join(",")).replace("leader", leader as string);
    return roles.replace(/follower/g, () => followers.shift() as string);
  };
  return steps.map(({ target, on, ...step }) => {
    const own = { ...step, ...(target && { target: named(target) }), ...(on && { on: named(on) }) };
    if (step.as && target?.startsWith("leader")) turn++;
    return own;
  });
}

function injectionOf({ fault, target, lasts, variation }: Round, name: string): Step[] {
  const jump = (kind: string, nodes: string): Step => ({
    fault: "clock",
    target: nodes,
    value: { kind, byMs: JUMP_MS },
    as: "jump",
  });
  return [
    { fault, target, ...(lasts ? { as: name } : { duration: 0 }) },
    // Either keeps the leader within a lease that the others take for expired.
    ...(variation === "clock back" ? [jump("jump-back", name)] : []),
    ...(variation === "clock forward" ? [jump("jump-forward", "rest")] : []),
  ];
}

function strandedWrites(on: string): Step {
  return { ...WRITE, key: STRANDED_KEY, on, times: STRANDED_WRITES };
}
