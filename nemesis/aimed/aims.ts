/** What faults are aimed at: the events of a protocol, the operations of clients, or whatever a node does. */
import { abilityOf } from "../../core/cluster/abilities.ts";
import { LOG_LINE } from "../../core/cluster/activity.ts";
import { type CALL_ACKNOWLEDGED, CALL_BEGUN } from "../../core/fault.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { listen, sourcesOf } from "./events.ts";
import type { AimedFault } from "./span.ts";
import { kindOf } from "./system-calls.ts";
import { nthOfKind, rareFirst } from "./trigger.ts";

type Row = Pick<AimedFault, "name" | "summary" | "colour" | "actions" | "leastNodes" | "provokedBy">;

interface AtEvents extends Row {
  /** Kinds of protocol events to fire at. Without them, each span draws some of all that the system declares. */
  readonly on?: readonly string[];
  /** The abilities that the actions need. */
  readonly needs?: AimedFault["needs"];
  /** The probabilities of firing at an event, and the times to hold the fault. Each span draws one of each. */
  readonly chances: readonly number[];
  readonly holdMs: readonly [low: number, high: number];
  /** Longest wait between event and action; every other span fires at once, before any message arrives. */
  readonly lagMs: number;
}

/** The share of the system's event types that one injection subscribes to, if the fault names none. */
const SHARE = 0.4;

export function atEvents({ on, needs, chances, holdMs, lagMs, ...row }: AtEvents): AimedFault {
  return {
    ...row,
    needs: ["events", ...(needs ?? ["links", "processes"])],
    awaits: on && sourcesOf(on),
    stretch: 1.5,
    draw: (random) => ({
      chance: random.pick(chances),
      holdMs: random.between(...holdMs),
      lagMs: random.fork("lag").pick([0, lagMs]),
    }),
    async aim(cluster, value, random, calls) {
      const events = abilityOf(cluster, "events");
      const all =
        typeof value.event === "string" ? [value.event] : random.fork("kinds").shuffle(events.kinds ?? []);
      const kinds = on ?? all.slice(0, Math.ceil(all.length * SHARE));
      const chance = Number(value.chance);
      return {
        moments: (listener) => listen(events, calls, kinds, listener),
        select: on === undefined ? rareFirst(chance) : (_kind, _nth, own) => own.chance(chance),
        lag: Number(value.lagMs) * MILLISECOND,
        evidence: { on: kinds },
      };
    },
  };
}

interface AtOperations extends Row {
  readonly on: typeof CALL_BEGUN | typeof CALL_ACKNOWLEDGED;
  /** The possible victims: the node that was called, the leader, or all nodes. */
  readonly whom: readonly ("called" | "leader" | "all")[];
}

/** A span fires once, at a call of one function. Every function is drawn as often, however rarely it is called. */
export function atOperations({ on, whom, ...row }: AtOperations): AimedFault {
  return {
    ...row,
    needs: ["processes"],
    draw: (random) => ({ whom: random.pick(whom), holdMs: random.between(1, 1_000) }),
    async aim(cluster, value, random, calls) {
      if (calls === undefined) throw new Error("this fault needs to observe the clients' operations");
      const known = [...calls.latencies.keys()].sort();
      const f = value.f ?? (known.length > 0 ? random.fork("f").pick(known) : null);
      // The leader is looked up beforehand, since the lookup would take too long once the call has begun.
      const [leader] = value.whom === "leader" ? await cluster.leaders() : [];
      return {
        moments: (listener) =>
          calls.subscribe([on], (call) => (f === null || call.detail.f === f) && listener(call)),
        select: nthOfKind(on, [1]),
        // Some calls, such as a watch, last for seconds.
        lag: on === CALL_BEGUN ? Math.min(calls.latencies.get(String(f)) ?? 0, SECOND) : 0,
        victims: leader !== undefined ? [leader] : value.whom === "all" ? cluster.nodes : undefined,
        evidence: { on, f },
      };
    },
  };
}

export function atActivity(row: Row): AimedFault {
  return {
    ...row,
    needs: ["processes", "activity"],
    stretch: 1.5,
    oneAtATime: true,
    draw: (random) => ({ chance: random.pick([0.05, 0.15, 0.4]), holdMs: random.between(1, 2_000) }),
    async aim(cluster, value) {
      const activity = abilityOf(cluster, "activity");
      const usual = rareFirst(Number(value.chance));
      return {
        moments: (listener) =>
          activity.subscribe((call) => listener({ node: call.node, kind: kindOf(call), call: { ...call } })),
        // A new log line occurs only once, so its probability is higher.
        select: (kind, nth, own) =>
          kind.startsWith(`${LOG_LINE} `) ? own.chance(0.5) : usual(kind, nth, own),
      };
    },
  };
}
