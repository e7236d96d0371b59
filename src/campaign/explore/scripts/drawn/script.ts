/**
 * Draws a script by roles: a few rounds that each take a minority away, with moves in between, and a tour in which each
 * node leads. As in swarm testing, a script has few kinds of move, so that they repeat and meet.
 */
import type { Random } from "../../../../../core/runtime/random.ts";
import { SETTLING_SECONDS } from "../../../../../core/script/damage.ts";
import { isCondition, type Step } from "../../../../../core/script/steps.ts";
import { withAnyNodes, withoutRoles } from "../../../../search/scripts/roles.ts";
import { MOVES, type MoveKind, makeMoves } from "./moves.ts";
import { type Side, servedWritesIn, strandedWrites } from "./sizes.ts";
import { KEYS, type Knowledge, Sketch } from "./sketch.ts";

/** One node is cut off while the others go on. The numbers count writes, and a snapshot is requested after each series. */
export interface Absence {
  /** The writes before the node is cut off, which make every node compact its log. */
  readonly earlier: number;
  readonly missed: number;
  /** If this is set, the node is the leader, and gets so many writes that it cannot commit. */
  readonly stranded?: number | undefined;
  /** Whether that leader is also asked to remove a member. */
  readonly changesMembers?: boolean;
  /**
   * Whether the node stays away until the requests to it have timed out. Otherwise those old requests arrive first, and
   * may repair the node's log before the snapshot comes.
   */
  readonly outlastsTimeouts?: boolean | undefined;
}

/** Stores usually give up a request to a peer, or an attempt to connect, after 5 to 20 seconds. */
const SECONDS_BEYOND_TIMEOUTS = 25;

/** `operation` is a function such as `delete`, which then takes the place of many writes. */
export function drawScript(
  store: Knowledge,
  kinds: readonly MoveKind[],
  random: Random,
  operation?: string,
): Step[] {
  const sketch = opening(store, random);
  // A delete needs a key that all nodes have, and every shard that a request may move needs a key.
  if (operation !== undefined || store.requests.length > 0)
    for (const key of [KEYS.bulk, KEYS.stranded, ...KEYS.rounds]) sketch.write(1, key);
  const firstOfRounds = sketch.steps.length;
  // A snapshot has to replace the values that its recipient has, and not only add keys.
  if (kinds.includes("snapshot")) sketch.write(1, KEYS.rounds[0]);
  // etcd refuses a change of members until they have been connected for a while.
  if (kinds.includes("members") && store.joins === "after its addition")
    sketch.add({ wait: SETTLING_SECONDS });
  // A later round may repair the damage before anybody sees it.
  for (let round = 0, rounds = sketch.pick(1, 1, 1, 2, 2, 3); round < rounds; round++) {
    sketch.key = KEYS.rounds[round % KEYS.rounds.length] as string;
    addRound(sketch, kinds);
  }
  if (sketch.change !== undefined) settle(sketch);
  // What is wrong on a disk shows only after a restart, and what is wrong in memory only without one.
  if (sketch.away === undefined && sketch.chance(0.3)) sketch.restart(sketch.pick("rest", sketch.returned));
  const rounds = sketch.steps.splice(firstOfRounds);
  sketch.add(...(operation === undefined ? rounds : withOperation(rounds, operation, random)));
  addTour(sketch);
  return castFor(store, sketch.steps, random);
}

/** Calls the operation in place of about half of the writes, and now and then after a restart, a request or a heal. */
function withOperation(steps: readonly Step[], f: string, random: Random): Step[] {
  let key: string | undefined = KEYS.rounds[0];
  return steps.flatMap((step, position): Step[] => {
    if (step.f === "write") key = step.key;
    if (step.f === "write" && step.times === undefined) return [random.chance(0.6) ? { ...step, f } : step];
    const isTurningPoint = step.duration === 0 || step.heal !== undefined;
    return isTurningPoint && random.chance(0.15) && mayCallAfter(steps, position)
      ? [step, { f, key }]
      : [step];
  });
}

/** A call waits until it is served. So it needs a majority, and would outlast an election that a later step waits for. */
function mayCallAfter(steps: readonly Step[], position: number): boolean {
  const [earlier, later] = [steps.slice(0, position + 1), steps.slice(position + 1)];
  const rivals = earlier.findLast(({ fault, target }) => fault === "pause" && target === "rest")?.as;
  if (rivals !== undefined && later.some(({ heal }) => heal === rivals)) return false;
  const awaited = later.find(({ until, f, on }) => until ?? (on ? undefined : f))?.until;
  return awaited === undefined || isCondition(awaited);
}

function castFor(
  { hasLeader, isSymmetric, nodes }: Knowledge,
  steps: readonly Step[],
  random: Random,
): Step[] {
  if (!hasLeader) return withoutRoles(steps, nodes, random.below(nodes));
  return isSymmetric || random.chance(0.6) ? [...steps] : withAnyNodes(steps, nodes, random);
}

/**
 * A script in which a node misses so many writes. It shows whether they bring a snapshot about, and whether that node needs
 * one. In a Raft group the node is the leader, since the entries for a follower may just wait in its connection.
 */
export function longScript(store: Knowledge, writes: number, random: Random): Step[] {
  const cutsLeader = store.hasLeader && store.isSymmetric && store.hasEnding && store.failsOver;
  const sketch = withAbsence(
    store,
    { earlier: 0, missed: writes, ...(cutsLeader && { stranded: 1 }) },
    random,
  );
  // The writes were costly, so they get a tour with their memory and one from their disks.
  addTour(sketch, true);
  sketch.restart("all");
  addTour(sketch);
  return store.hasLeader ? sketch.steps : withoutRoles(sketch.steps, store.nodes);
}

/** A script in which a node comes back from an absence, and then has to lead. */
export function recoveryScript(store: Knowledge, absence: Absence, random: Random): Step[] {
  const sketch = withAbsence(store, absence, random);
  if (sketch.change !== undefined) settle(sketch);
  const { returned } = sketch;
  // A tour by transfers would pass over a node that never catches up, and a restart before the tour might repair that node.
  addTour(sketch, true);
  if (sketch.change === undefined && sketch.chance(0.3)) {
    sketch.restart(sketch.pick("all", returned));
    addTour(sketch);
  }
  return store.hasLeader ? sketch.steps : withoutRoles(sketch.steps, store.nodes);
}

function withAbsence(
  store: Knowledge,
  { earlier, missed, stranded, changesMembers, outlastsTimeouts }: Absence,
  random: Random,
): Sketch {
  const sketch = opening(store, random);
  const addSeries = (writes: number): void => {
    if (writes === 0) return;
    // Even a series of one write has `times`, by which `Reached` finds it.
    sketch.add({ f: "write", key: KEYS.bulk, times: writes });
    // A store may look only now and then whether a snapshot is due, and followers hear of the last commit late.
    if (!sketch.allows("snapshot")) sketch.add({ wait: sketch.seconds(1, 1) });
    else sketch.add({ wait: sketch.seconds(0.2, 0.2) }, { fault: "snapshot", target: "rest", duration: 0 });
  };
  sketch.write(1, KEYS.rounds[0]);
  addSeries(earlier);
  if (changesMembers && store.joins === "after its addition") sketch.add({ wait: SETTLING_SECONDS });
  const hasLed = stranded !== undefined;
  if (store.hasEnding && store.failsOver)
    sketch.takeAway({ fault: "partition", target: hasLed ? "leader" : "follower" }, hasLed);
  // The writes come first, since the leader may have stepped down by the time that it responds to the request.
  if (hasLed) sketch.write(stranded, KEYS.stranded, sketch.stranded);
  if (changesMembers) MOVES.members.make(sketch, "early");
  if (hasLed) sketch.add({ until: "readable" });
  sketch.write(1, KEYS.rounds[0]);
  addSeries(missed);
  if (outlastsTimeouts) sketch.add({ wait: SECONDS_BEYOND_TIMEOUTS });
  sketch.bringBack();
  sketch.add({ wait: sketch.seconds(2, 2) });
  return sketch;
}

function opening(store: Knowledge, random: Random): Sketch {
  const sketch = new Sketch(store, random);
  sketch.add({ until: store.hasLeader ? "leader" : "writable" });
  sketch.write();
  return sketch;
}

function addRound(sketch: Sketch, kinds: readonly MoveKind[]): void {
  if (sketch.away === undefined) makeMoves(sketch, kinds, "before");
  addFault(sketch, kinds);
  const [position, { stranded }] = [sketch.steps.length, sketch];
  const side = stranded && sketch.chance(0.8) && sketch.pick<Side>("below", "at", "above", "above");
  if (side) sketch.write(1, KEYS.stranded, stranded);
  // It then has those entries, but no longer takes itself for the leader.
  if (sketch.stranded && !kinds.includes("members") && sketch.chance(0.1)) sketch.restart(sketch.stranded);
  makeMoves(sketch, kinds, "early");
  // Unless a successor overrules a stranded removal, it takes effect, and the next fault leaves no majority.
  if (sketch.change === "stranded" || sketch.chance(0.85)) {
    if (sketch.away?.hasLed) sketch.add({ until: "readable" });
    sketch.write();
    if (sketch.away?.isRunning && sketch.store.readsFollowers)
      sketch.add({ f: "read", key: sketch.key, on: sketch.away.name });
    makeMoves(sketch, kinds, "late");
  }
  // Only now is it known how many writes the leader misses.
  const times = side ? strandedWrites(side, servedWritesIn(sketch.steps.slice(position))) : 1;
  if (times > 1) sketch.steps[position] = { ...sketch.steps[position], times };
  // Otherwise the next fault comes at the instant of the heal, and the stalest node is needed at once.
  if (sketch.change === undefined && (sketch.straggler || sketch.chance(0.45))) return;
  const former = sketch.away?.hasLed ? sketch.away.first : undefined;
  sketch.bringBack();
  makeMoves(sketch, kinds, "back");
  sketch.add({ wait: sketch.seconds(0.2, 1.5) });
  // A node that leads again may still have something of its last term.
  if (former && sketch.removed === undefined && sketch.allows("transfer") && sketch.chance(0.4))
    sketch.add({ fault: "transfer", target: former, duration: 0 }, { wait: sketch.seconds(0.3, 0.3) });
}

function addFault(sketch: Sketch, kinds: readonly MoveKind[]): void {
  const { nodes, hasLeader, hasEnding, joins } = sketch.store;
  // A store has no ending if partitions find nothing to cut, as between shards.
  const partitions = Array<string>(hasEnding ? 4 : 1).fill("partition");
  const fault = sketch.fault(...partitions, "kill", "pause");
  if (fault === undefined) return;
  if (sketch.spare === 0 && nodes > 2) {
    // A follower can miss an addition only if the new member takes its place in the majority.
    if (joins === "before its addition" && sketch.chance(0.7))
      sketch.takeAway({ fault, target: "follower" }, false);
    sketch.rejoin();
    return;
  }
  const isWhole = hasLeader && (sketch.away ?? sketch.removed) === undefined;
  const role = sketch.pick(
    "leader",
    "leader",
    "leader",
    "follower",
    kinds.includes("election") || kinds.includes("succession") ? "leader" : "follower",
  );
  if (isWhole && kinds.includes("transfer") && sketch.allows("transfer-cut") && sketch.chance(0.3)) {
    sketch.add({ until: "leader" });
    sketch.takeAway(
      { fault: "transfer-cut", value: { whom: "leader", deaf: true }, duration: sketch.seconds(3, 3) },
      true,
    );
  } else if (isWhole && fault === "partition" && !kinds.includes("members") && sketch.chance(0.1))
    sketch.takeAway({ fault, target: "follower|leader" }, false);
  else
    sketch.takeAway(
      { fault, target: kinds.includes("members") ? role : sketch.minority(role) },
      role === "leader",
    );
}

/** A store owes a failover only once all nodes know the members. A stranded change stays, since the next would repair it. */
function settle(sketch: Sketch): void {
  sketch.bringBack();
  if (sketch.spare === 0 || sketch.chance(0.5)) sketch.rejoin();
  const timed = sketch.steps.flatMap(({ fault, duration }) => (fault && duration ? fault : []));
  sketch.add(
    ...[...new Set(timed)].map((heal) => ({ heal })),
    { until: "writable" },
    { wait: SETTLING_SECONDS },
  );
}

/**
 * Lets each node lead and serve, since a follower's damage shows only then. Without a transfer, each turn cuts the leader
 * off as the last one returns. That one has missed a write, so the third has to win.
 */
function addTour(sketch: Sketch, strands = sketch.chance(0.3)): void {
  const { nodes, hasEnding, hasLeader, failsOver } = sketch.store;
  const canCut = hasEnding && failsOver && sketch.spare > 0;
  const isCalm = (sketch.away ?? sketch.change) === undefined && !strands;
  if (hasLeader && sketch.allows("transfer") && (!canCut || (isCalm && sketch.chance(0.4)))) {
    sketch.bringBack();
    for (let turn = 0; turn < nodes; turn++) {
      sketch.read();
      sketch.add({ fault: "transfer", target: "follower", duration: 0 }, { wait: sketch.seconds(0.1, 0.1) });
    }
  } else if (canCut) {
    // A store with a controller may promote only a replica that has had time to catch up.
    const isPatient = !sketch.store.isSymmetric && sketch.chance(0.6);
    for (let turn = 0; turn < (sketch.change === "stranded" ? 4 : 3); turn++) {
      const role = turn === 0 && sketch.away && sketch.chance(0.35) ? "follower" : "leader";
      if (isPatient && sketch.away !== undefined) {
        sketch.bringBack();
        sketch.add({ wait: sketch.seconds(1, 2) });
      }
      sketch.takeAway({ fault: "partition", target: sketch.minority(role) }, role === "leader");
      if (strands && sketch.stranded) sketch.write(2, KEYS.stranded, sketch.stranded);
      sketch.read();
      sketch.add({ until: "writable" });
    }
    sketch.bringBack();
    return;
  }
  sketch.bringBack();
  sketch.read();
  sketch.add({ until: "writable" });
}
