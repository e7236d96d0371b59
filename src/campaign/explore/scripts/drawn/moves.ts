/** The kinds of move from which scripts are drawn. A move adds a few steps that suit what is broken at that moment. */
import { KEYS, type Knowledge, type Sketch } from "./sketch.ts";

/** The moments of a round: before its fault, right after it, once the others have gone on, and right after its heal. */
export type Moment = "before" | "early" | "late" | "back";

interface Move {
  /** How often scripts have it, beside the other kinds; 0 if the store does not allow it. */
  weight(store: Knowledge): number;
  /** The probability that such a script makes it, at each moment. */
  readonly chances: { readonly [moment in Moment]?: number };
  make(sketch: Sketch, moment: Moment): void;
}

/** So many writes cost about as much as the rest of a script. */
const CHEAP_WRITES = 150;
const UNTIL_HEALED_MS = 3_600_000;

const withAny =
  (weight: number, ...names: readonly string[]): Move["weight"] =>
  ({ faults }) =>
    names.some((name) => faults.includes(name)) ? weight : 0;

/** A running node, often the one that is in a rare state. */
function someone(sketch: Sketch, moment: Moment): string {
  const special = moment === "back" ? sketch.returned : sketch.away?.isRunning ? sketch.away.name : undefined;
  // Asking for the leader would wait until the election is over.
  const isVacant = moment === "early" && sketch.away?.hasLed;
  return sketch.pick(special, "follower", isVacant ? "rest" : "leader");
}

function remove(sketch: Sketch, target: string): void {
  sketch.removed = sketch.name("gone");
  sketch.change ??= "made";
  const value = { learner: sketch.store.joins === "after its addition" && sketch.chance(0.3) };
  sketch.add({ fault: "membership", target, value: value.learner ? value : "remove", as: sketch.removed });
  sketch.write();
}

/** Loses or delays a few of the next requests or replies, so that they are sent again or overtaken. */
function hitMessages(sketch: Sketch, target: string, among: number): void {
  const nth = [...new Set([1, 2, 3].map(() => sketch.random.between(1, among)))];
  const delay = sketch.chance(0.7) ? { delayMs: sketch.milliseconds(0.1, 2) } : {};
  const value = { at: sketch.pick("request", "reply"), nth, ...delay };
  sketch.add({ fault: "loss", target, value, duration: sketch.seconds(2, 3) });
}

/** Without events, the syncs of a term, a vote and a first entry mark the steps of an election. */
function crashInElection(sketch: Sketch): void {
  const { usualSync, calls } = sketch.store;
  if (calls.length === 0) return;
  const [call, nth] = [sketch.pick(usualSync, usualSync, sketch.pick(...calls)), sketch.pick(1, 2, 3, 4)];
  if (sketch.spare === 0 || sketch.chance(0.25)) {
    sketch.add(sketch.crashAt(call, "rest", { nth }));
    return;
  }
  const name = sketch.name("down");
  sketch.add({ ...sketch.crashAt(call, "rest", { nth, downMs: UNTIL_HEALED_MS }), as: name });
  sketch.add({ wait: sketch.seconds(1.5, 2) });
  sketch.bringBack();
  sketch.away = { name, first: name, hasLed: false, isRunning: false };
}

/** At one moment, moves are made in this order: a snapshot covers a change of members, and a restart reads it. */
export const MOVES = {
  election: {
    weight: (store) => (store.failsOver ? withAny(4, "kill", "power")(store) : 0),
    chances: { early: 0.8, back: 0.3 },
    make(sketch, moment) {
      const events = ["become-candidate", "vote-granted", "become-leader"].filter((each) =>
        sketch.store.events.includes(each),
      );
      // Then all nodes stand, with logs of different lengths.
      const isOpenRace = moment === "early" && sketch.chance(0.3);
      if (isOpenRace) sketch.bringBack();
      const isUnderWay = moment === "early" && sketch.away?.hasLed;
      if (sketch.allows("delay") && (isOpenRace || sketch.chance(0.5))) {
        const value = { delayMs: sketch.milliseconds(0.02, 0.1), jitterMs: sketch.milliseconds(0.05, 0.3) };
        sketch.add({ fault: "delay", target: "all", value, duration: sketch.seconds(2, 6) });
      }
      if (!isUnderWay) sketch.restart("rest");
      if (isOpenRace) return;
      if (events.length === 0 || sketch.chance(0.25)) return crashInElection(sketch);
      const [until, as] = [sketch.pick(...events), sketch.name("node")];
      sketch.add({ until, as });
      const fault = sketch.fault("partition", "hold", "pause");
      if (fault === undefined || sketch.chance(0.3)) sketch.restart(as);
      else if (fault === "partition" && sketch.spare > 0)
        sketch.takeAway({ fault, target: as }, until === "become-leader");
      else sketch.add({ fault, target: as, duration: sketch.seconds(0.2, 2) });
    },
  },
  members: {
    weight: (store) => (store.nodes > 2 && store.hasLeader ? withAny(5, "membership")(store) : 0),
    chances: { before: 0.35, early: 0.7, late: 0.7, back: 0.4 },
    make(sketch, moment) {
      const { away, stranded, removed } = sketch;
      if (sketch.change === "stranded") return;
      if (removed !== undefined) {
        if (away === undefined || (moment === "late" && sketch.store.joins === "before its addition"))
          sketch.rejoin();
      } else if (away === undefined) remove(sketch, sketch.pick("follower", "follower", "leader"));
      else if (moment === "late") remove(sketch, away.first);
      else if (moment === "early" && stranded !== undefined) {
        for (const target of sketch.pick(
          ["follower"],
          ["follower"],
          ["follower", "follower"],
          ["follower", "follower"],
          [stranded],
        ))
          sketch.add({ fault: "membership", target, on: stranded, value: "remove" });
        sketch.write(1, KEYS.stranded, stranded);
        sketch.change = "stranded";
      }
    },
  },
  messages: {
    weight: withAny(2, "loss", "hold"),
    chances: { before: 0.4, early: 0.4, late: 0.5, back: 0.4 },
    make(sketch, moment) {
      const target = sketch.pick("all", someone(sketch, moment));
      if (sketch.fault("loss", "loss", "hold") === "loss") hitMessages(sketch, target, sketch.pick(1, 3, 8));
      else sketch.add({ fault: "hold", target, value: { oneWay: true }, duration: sketch.seconds(0.2, 3) });
      if (moment === "early") return;
      if (sketch.chance(0.6)) sketch.add({ wait: sketch.seconds(0.1, 0.5) });
      sketch.write(sketch.pick(1, 2));
      if (sketch.chance(0.5)) sketch.add({ wait: sketch.seconds(0.1, 1) });
    },
  },
  crash: {
    weight: (store) => (store.calls.length > 0 ? withAny(1, "kill", "power")(store) : 0),
    chances: { before: 0.4, early: 0.4, late: 0.4, back: 0.6 },
    make(sketch, moment) {
      const nth = sketch.pick(1, 1, 2);
      sketch.add(sketch.crashAt(sketch.pick(...sketch.store.calls), someone(sketch, moment), { nth }));
      if (moment !== "early") sketch.write();
    },
  },
  disk: {
    weight: withAny(2, "disk-slow", "disk-error"),
    chances: { before: 0.3, early: 0.2, late: 0.7, back: 0.4 },
    make(sketch, moment) {
      const [target, as] = [someone(sketch, moment), sketch.name("disk")];
      if (sketch.fault("disk-slow", "disk-slow", "disk-error") === "disk-slow") {
        const value = { latencyMs: sketch.milliseconds(0.03, 2) };
        sketch.add({ fault: "disk-slow", target, value, duration: sketch.seconds(0.5, 2), as });
        sketch.write(sketch.pick(1, 2));
        if (sketch.chance(0.6)) sketch.restart(as);
      } else {
        sketch.add({ fault: "disk-error", target, value: { probability: sketch.pick(0.5, 1) }, as });
        sketch.write(1, sketch.key, "rest");
        sketch.add({ heal: as });
        // A node may rightly give up at such an error.
        sketch.restart(as);
      }
    },
  },
  snapshot: {
    weight: (store) =>
      withAny(5, "snapshot")(store) || 5 * Math.min(1, CHEAP_WRITES / (store.writesPerSnapshot ?? Infinity)),
    chances: { before: 0.3, early: 0.25, late: 0.9, back: 0.25 },
    make(sketch, moment) {
      const { writesPerSnapshot: writes = Infinity, callsOfSnapshots: calls } = sketch.store;
      if (calls.length > 0 && sketch.fault("kill", "power") && sketch.chance(0.3))
        sketch.add(sketch.crashAt(sketch.pick(...calls), sketch.pick("rest", sketch.away?.first)));
      if (!sketch.allows("snapshot") || (writes < CHEAP_WRITES && sketch.chance(0.25))) {
        if (moment === "late" || writes < CHEAP_WRITES / 3)
          sketch.write(Math.ceil(writes * sketch.pick(1.1, 1.1, 2.1)), KEYS.bulk);
        return;
      }
      if (moment === "late" && sketch.chance(0.5)) sketch.write(sketch.pick(1, 2, 4, 20), KEYS.bulk);
      // Followers hear of the last commit with the next heartbeat.
      if (moment !== "early" && sketch.chance(0.5)) sketch.add({ wait: sketch.seconds(0.2, 0.4) });
      const target =
        moment === "late" ? sketch.pick("rest", "rest", "all") : sketch.pick("all", someone(sketch, moment));
      sketch.add({ fault: "snapshot", target, duration: 0 });
      if (moment !== "early" && sketch.chance(0.4)) sketch.write(1, KEYS.bulk);
    },
  },
  transfer: {
    weight: (store) => (store.hasLeader ? withAny(2.5, "transfer")(store) : 0),
    chances: { before: 0.4, early: 0.3, late: 0.7, back: 0.4 },
    make(sketch, moment) {
      const on = ((moment === "early" || sketch.chance(0.6)) && sketch.stranded) || "leader";
      const lagging = on === "leader" ? (sketch.away?.first ?? sketch.returned) : undefined;
      sketch.add({ fault: "transfer", target: sketch.pick(lagging, lagging, "follower"), on, duration: 0 });
      if (moment !== "before" && on === "leader" && sketch.chance(0.5)) sketch.write();
    },
  },
  clock: {
    weight: withAny(0.5, "clock"),
    chances: { before: 0.3, early: 0.8 },
    make(sketch, moment) {
      const value = {
        kind: sketch.pick("jump-back", "jump-forward"),
        byMs: sketch.pick(1_000, 5_000, 20_000),
      };
      sketch.add({ fault: "clock", target: someone(sketch, moment), value, duration: sketch.seconds(2, 4) });
    },
  },
  outage: {
    weight: withAny(1.5, "partition", "kill", "pause"),
    chances: { early: 0.4, late: 0.6 },
    make(sketch, moment) {
      const [fault, duration] = [sketch.fault("partition", "kill", "pause"), sketch.seconds(1, 4)];
      if (sketch.chance(0.5)) sketch.add({ fault, target: someone(sketch, moment), duration });
      sketch.add({ wait: duration });
    },
  },
  restart: {
    weight: withAny(2.5, "kill", "power"),
    chances: { before: 0.2, early: 0.3, late: 0.6, back: 0.5 },
    make(sketch, moment) {
      if (moment === "back") sketch.add({ wait: sketch.seconds(0.05, 1) });
      sketch.restart(sketch.pick("rest", someone(sketch, moment), someone(sketch, moment)));
    },
  },
  clients: {
    weight: () => 1.5,
    chances: { before: 0.7, late: 0.5 },
    make(sketch) {
      sketch.add({ load: true });
      if (sketch.allows("loss") && sketch.chance(0.7))
        for (const among of [10, 40]) hitMessages(sketch, "all", among);
      // It goes on until after the next fault or heal, which then meets calls under way.
      sketch.add({ wait: sketch.seconds(0.1, 0.8) });
      sketch.isLoading = true;
    },
  },
} satisfies { readonly [kind: string]: Move };

export type MoveKind = keyof typeof MOVES;
export const MOVE_KINDS = Object.keys(MOVES) as readonly MoveKind[];

export function makeMoves(sketch: Sketch, kinds: readonly MoveKind[], moment: Moment): void {
  for (const kind of MOVE_KINDS.filter((each) => kinds.includes(each))) {
    const move: Move = MOVES[kind];
    if (sketch.chance(move.chances[moment] ?? 0)) move.make(sketch, moment);
  }
}
