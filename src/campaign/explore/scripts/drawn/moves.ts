/** The kinds of move from which scripts are drawn. A move adds a few steps that suit what is broken at that moment. */
import { CHEAP_WRITES, writesOn } from "./sizes.ts";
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

const UNTIL_HEALED_MS = 3_600_000;

/** A second removal may wait for the first until it times out, and would be passed on if its node came back earlier. */
const SECONDS_OF_QUEUED_REQUEST = 8;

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

/** Stretches the steps of a protocol, so that those of different nodes interleave. Returns the delay in milliseconds. */
function slowLinks(sketch: Sketch, duration: number): number {
  const delayMs = sketch.milliseconds(0.005, 0.04);
  const value = { delayMs, jitterMs: delayMs * sketch.pick(1, 1, 4) };
  if (sketch.allows("delay")) sketch.add({ fault: "delay", target: "all", value, duration });
  return delayMs;
}

/**
 * Takes the next winner of an election away before it has replicated anything, as in figure 8 of the Raft paper. Without
 * events, its first entry is the third or fourth sync: a term and a vote come before.
 */
function loseWinner(sketch: Sketch): void {
  const [{ events, usualSync }, name] = [sketch.store, sketch.name("winner")];
  if (events.includes("become-leader") && sketch.allows("partition")) {
    sketch.add({ until: "become-leader", as: name });
    sketch.takeAway({ fault: "partition", target: name }, true);
    if (sketch.chance(0.5)) sketch.write(sketch.pick(1, 4), KEYS.stranded, name);
  } else if (usualSync !== undefined) {
    const more = { nth: sketch.pick(3, 4, 4), downMs: UNTIL_HEALED_MS };
    sketch.add({ ...sketch.crashAt(usualSync, "rest", more), as: name }, { wait: sketch.seconds(1.5, 2) });
    sketch.bringBack();
    sketch.away = { name, first: name, hasLed: true, isRunning: false };
  }
}

/**
 * An election that begins as a lagging node returns, since timers that have run out during a pause fire at its end. If that
 * node has had time to raise its term, it meets one candidate. Otherwise all others compete for its vote.
 */
function race(sketch: Sketch): void {
  const [as, length] = [sketch.name("rivals"), sketch.seconds(0.6, 0.6)];
  const isAhead = sketch.away?.isRunning && !sketch.away.hasLed;
  if (!isAhead) sketch.restart("leader");
  sketch.add(
    { wait: sketch.seconds(0.1, 0.3) },
    { fault: "pause", target: isAhead ? "follower" : "rest", as },
    { wait: isAhead ? sketch.seconds(2.5, 3) : sketch.seconds(1.6, 2) },
  );
  sketch.bringBack();
  if (!isAhead) sketch.add({ wait: sketch.seconds(0.05, 0.2) });
  const value = {
    nth: sketch.random.between(1, 4),
    delayMs: slowLinks(sketch, length) * sketch.random.between(3, 9),
  };
  if (sketch.allows("loss")) sketch.add({ fault: "loss", target: "all", value, duration: length });
  sketch.add({ heal: as }, { wait: length }, { until: "writable" });
}

/** A number of writes near the lag at which a node needs a snapshot. Undefined if that lag is unknown or costly. */
function nearLag(sketch: Sketch): number | undefined {
  const { lagForSnapshot: lag } = sketch.store;
  if (lag === undefined || lag.above > CHEAP_WRITES) return undefined;
  return writesOn(sketch.pick("below", "at", "above", "above"), lag);
}

/** Makes one of an operator's own requests, which may meet clients, slow links, a crash or a partition. */
function makeRequest(sketch: Sketch): void {
  const { requests, calls, callsOfRequests } = sketch.store;
  const trouble = sketch.pick(
    "none",
    "none",
    "none",
    "crash at a call",
    "crash at a call",
    "restart",
    "outage",
  );
  const crashes = trouble === "crash at a call" && calls.length > 0 && sketch.fault("kill", "power");
  const as = sketch.name("crash");
  const isBusy = sketch.chance(0.4);
  if (isBusy) sketch.add({ load: true }, { wait: sketch.seconds(0.05, 0.2) });
  if (sketch.chance(0.3)) slowLinks(sketch, sketch.seconds(0.5, 1));
  if (crashes) {
    const call = sketch.pick(...(callsOfRequests.length > 0 && sketch.chance(0.7) ? callsOfRequests : calls));
    sketch.add({ ...sketch.crashAt(call, "all", { nth: sketch.pick(1, 1, 2) }), as });
  }
  // Every node may have a part in the request, as when each compacts its own data.
  const target = sketch.pick("", "", "rest");
  sketch.add({ fault: sketch.pick(...requests), ...(target && { target }), duration: 0 });
  if (trouble === "restart" || trouble === "outage") sketch.add({ wait: sketch.seconds(0.002, 0.3) });
  const victim = sketch.pick("leader", "follower", "follower");
  const fault = sketch.fault("partition", "pause", "kill");
  if (trouble === "restart") sketch.restart(sketch.pick(victim, "rest"));
  else if (trouble === "outage" && fault !== undefined && sketch.away === undefined)
    sketch.add({ fault, target: victim, duration: sketch.seconds(0.2, 3) });
  if (!isBusy && sketch.chance(0.4)) sketch.write();
  sketch.add({ wait: sketch.seconds(0.1, isBusy ? 0.5 : 2) });
  if (crashes) sketch.add({ heal: as });
  if (isBusy) sketch.add({ load: false });
}

/** At one moment, moves are made in this order: a snapshot covers a change of members, and a restart reads it. */
export const MOVES = {
  election: {
    weight: (store) => (store.failsOver ? withAny(2, "kill", "power")(store) : 0),
    chances: { early: 0.8, back: 0.3 },
    make(sketch, moment) {
      const events = ["become-candidate", "vote-granted", "become-leader"].filter((each) =>
        sketch.store.events.includes(each),
      );
      const isUnderWay = moment === "early" && sketch.away?.hasLed;
      if (sketch.chance(0.4)) slowLinks(sketch, sketch.seconds(2, 6));
      // A leader that is paused would miss the restart, and then go on leading.
      if (moment === "back" && sketch.steps.some(({ fault, duration }) => fault === "pause" && duration))
        sketch.add({ heal: "pause" });
      if (!isUnderWay) sketch.restart("rest");
      if (sketch.store.calls.length > 0 && (events.length === 0 || sketch.chance(0.25))) {
        const call = sketch.pick(sketch.store.usualSync, sketch.pick(...sketch.store.calls));
        sketch.add(sketch.crashAt(call, "rest", { nth: sketch.random.between(1, 4) }));
      } else if (events.length > 0) {
        const [as, fault] = [sketch.name("node"), sketch.fault("partition", "hold", "pause")];
        sketch.add({ until: sketch.pick(...events), as });
        if (fault === undefined || sketch.chance(0.4)) sketch.restart(as);
        else sketch.add({ fault, target: as, duration: sketch.seconds(0.2, 2) });
      }
    },
  },
  members: {
    weight: (store) => (store.nodes > 2 && store.hasLeader ? withAny(6, "membership")(store) : 0),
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
        // If the removal reached the other nodes, a cluster of three would have no majority at the next fault.
        const isSmall = sketch.store.nodes <= 3;
        if (isSmall && away.isTransferring) return;
        const [one, two] = [["follower"], ["follower", "follower"]];
        const targets = sketch.pick(one, one, two, two, [stranded]);
        for (const target of targets)
          sketch.add({ fault: "membership", target, on: stranded, value: "remove" });
        sketch.write(1, KEYS.stranded, stranded);
        if (isSmall && targets === two) sketch.add({ wait: SECONDS_OF_QUEUED_REQUEST });
        sketch.change = "stranded";
      }
    },
  },
  succession: {
    weight: (store) => (store.failsOver && store.hasLeader ? withAny(2, "kill", "power")(store) : 0),
    chances: { early: 0.9 },
    make(sketch) {
      // A removal that the former leader commits leaves no majority of three without the winner.
      if (sketch.change === "stranded" && sketch.store.nodes <= 3) return;
      // The second election would be over before the heal is.
      if (sketch.away?.isTransferring) return loseWinner(sketch);
      for (let left = sketch.pick(1, 1, 2, 3); left > 0 && sketch.away?.hasLed; left--) {
        if (sketch.stranded && sketch.chance(0.6)) sketch.restart(sketch.stranded);
        loseWinner(sketch);
      }
    },
  },
  // `explore` passes only once it has injected each fault that the user has named.
  hold: {
    weight: (store) => (store.namedFaults?.includes("hold") ? withAny(1.5, "hold")(store) : 0),
    chances: { before: 0.4, early: 0.4, late: 0.5, back: 0.4 },
    make(sketch, moment) {
      const target = sketch.pick("all", someone(sketch, moment));
      sketch.add({ fault: "hold", target, value: { oneWay: true }, duration: sketch.seconds(0.2, 3) });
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
      withAny(6, "snapshot")(store) || 6 * Math.min(1, CHEAP_WRITES / (store.writesPerSnapshot ?? Infinity)),
    chances: { before: 0.3, early: 0.25, late: 0.9, back: 0.25 },
    make(sketch, moment) {
      const { writesPerSnapshot: writes = Infinity, callsOfSnapshots: calls } = sketch.store;
      if (calls.length > 0 && sketch.fault("kill", "power") && sketch.chance(0.3))
        sketch.add(sketch.crashAt(sketch.pick(...calls), sketch.pick("rest", sketch.away?.first)));
      if (!sketch.allows("snapshot") || (writes < CHEAP_WRITES && sketch.chance(0.25))) {
        // With a few writes less than a snapshot takes, it comes during the steps that follow.
        const [less, more] = [Math.ceil(0.9 * writes), Math.ceil(1.1 * writes)];
        if (moment === "late" || writes < CHEAP_WRITES / 3)
          sketch.write(sketch.pick(less, more, more, nearLag(sketch)), KEYS.bulk);
        return;
      }
      if (moment === "late" && sketch.chance(0.5))
        sketch.write(sketch.pick(1, 2, 4, nearLag(sketch)), KEYS.bulk);
      // Followers hear of the last commit with the next heartbeat.
      if (moment !== "early" && sketch.chance(0.5)) sketch.add({ wait: sketch.seconds(0.2, 0.4) });
      const target =
        moment === "late" ? sketch.pick("rest", "rest", "all") : sketch.pick("all", someone(sketch, moment));
      sketch.add({ fault: "snapshot", target, duration: 0 });
      if (moment !== "early" && sketch.chance(0.4)) sketch.write(1, KEYS.bulk);
    },
  },
  transfer: {
    weight: (store) => (store.hasLeader ? withAny(3, "transfer")(store) : 0),
    chances: { before: 0.4, early: 0.3, late: 0.7, back: 0.4 },
    make(sketch, moment) {
      const on = ((moment === "early" || sketch.chance(0.6)) && sketch.stranded) || "leader";
      const lagging = on === "leader" ? (sketch.away?.first ?? sketch.returned) : undefined;
      sketch.add({ fault: "transfer", target: sketch.pick(lagging, lagging, "follower"), on, duration: 0 });
      if (moment !== "before" && on === "leader" && sketch.chance(0.5)) sketch.write();
    },
  },
  requests: {
    // In a Raft group, the moves of its protocol find more.
    weight: (store) => (store.requests.length === 0 ? 0 : store.hasLeader && store.isSymmetric ? 3 : 12),
    chances: { before: 0.5, early: 0.2, late: 0.7, back: 0.6 },
    make(sketch) {
      for (let left = sketch.pick(1, 1, 2, 3); left > 0; left--) makeRequest(sketch);
    },
  },
  // `explore` has no dense runs, and would otherwise skew clocks only during a partition or a pause.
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
  restart: {
    weight: withAny(2.5, "kill", "power"),
    chances: { before: 0.2, early: 0.3, late: 0.6, back: 0.5 },
    make(sketch, moment) {
      if (moment === "back") sketch.add({ wait: sketch.seconds(0.05, 1) });
      sketch.restart(sketch.pick("rest", someone(sketch, moment), someone(sketch, moment)));
    },
  },
  // Few orders of messages go wrong, and a race costs little, so several come in a row.
  race: {
    weight: (store) => (store.failsOver && store.hasLeader ? withAny(2, "pause")(store) : 0),
    chances: { late: 0.8 },
    make(sketch) {
      for (let races = sketch.change ? 1 : sketch.pick(2, 4, 5); races > 0; races--) {
        const fault = sketch.fault("kill", "kill", "partition");
        if (fault !== undefined && (sketch.away ?? sketch.change) === undefined) {
          sketch.takeAway({ fault, target: "follower" }, false);
          sketch.write();
        }
        race(sketch);
      }
    },
  },
  // A message that later ones overtake, and that arrives when its damage can no longer be repaired, or in a later term.
  straggler: {
    weight: withAny(1.5, "loss"),
    chances: { before: 0.3, late: 0.9 },
    make(sketch) {
      sketch.release();
      const [name, duration] = [sketch.name("late"), sketch.seconds(3, 4)];
      const value = {
        at: sketch.pick("request", "request", "reply"),
        nth: 1,
        delayMs: Math.ceil(1_000 * duration),
      };
      sketch.add({ fault: "loss", target: "follower", value, duration, as: name });
      // Then it is a heartbeat.
      if (sketch.chance(0.6)) sketch.add({ wait: sketch.seconds(0.3, 0.3) });
      sketch.write(sketch.pick(1, 2));
      if (sketch.chance(0.75)) sketch.straggler = name;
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
