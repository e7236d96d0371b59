/**
 * Draws the outages of a dense run. Every time is a multiple of the store's failover. An outage's length and the gap after it
 * are drawn apart, so frequent outages still last long enough for a failover.
 */
import { SLOW_FAULTS } from "../../../core/cluster/waits.ts";
import { type Fault, takesNodesOut } from "../../../core/fault.ts";
import type { PlanInput, ScheduledFault } from "../../../core/plan.ts";
import type { Random } from "../../../core/runtime/random.ts";

export interface Timing
  extends Pick<PlanInput, "target" | "faultInterval" | "faultDuration" | "maxFaultDuration"> {
  /** The seconds of the load, and the seconds that a failover takes. */
  readonly duration: number;
  readonly failover: number;
  /** The target for the leader: `leader` waits for an election, and `leaders` hits a random node if no leader is known. */
  readonly leader: "leader" | "leaders";
  readonly isRealTime: boolean;
}

/** A range of times, in failovers. */
export type Range = readonly [least: number, most: number];

/** The successor serves for a moment while the old leader is still away. */
const USUAL: Range = [1.2, 2];
/** The seconds of load before the first outage and after the last, in which every kind of operation can succeed. */
const MARGIN = { before: 1.5, after: 0.5 };

/** What the outages of one run are drawn from. */
interface Style {
  /** The first outage hits a healthy store, and so measures its failover, which may be longer than expected. */
  readonly first: Range;
  readonly lengths: readonly Range[];
  readonly gaps: readonly Range[];
  /** The shares of the outages that hit the leader, and of those during which the next outage begins. */
  readonly atLeader: number;
  readonly overlapping: number;
  /** The other targets. Without a target, a fault draws among all that it knows, such as a bridge or a majority. */
  readonly targets: readonly (string | undefined)[];
}

/** Waiting is what costs in real time, so nearly every outage should cause a failover and then end. */
const REAL_TIME: Style = {
  first: USUAL,
  lengths: [USUAL, USUAL, USUAL, USUAL, USUAL, USUAL, [0.1, 1.2], [2, 6]],
  gaps: [[0.1, 1]],
  atLeader: 0.8,
  overlapping: 0,
  targets: ["all", undefined, undefined],
};
/** The next failover needs the vote of the real node that is starting. */
const GAP_AFTER_RESTART: Range = [0.4, 1.2];

/** A short outage ends before the others react, and a long outage outlasts leases, retries and the leader's log. */
const LENGTHS: readonly Range[] = [[0.02, 0.3], [0.3, 1.2], USUAL, USUAL, [1.5, 3], [2, 8]];
/** After a short gap, the store is still recovering. A long gap lets clients see the damage, and lets cleanups run. */
const GAPS: readonly Range[] = [
  [0.01, 0.3],
  [0.2, 1],
  [0.2, 1],
  [1, 3],
];
/** A timer rarely fires between two writes to a file, so some crashes wait for a system call, even for a call of the startup. */
const AIMS = [
  undefined,
  undefined,
  undefined,
  { aimMs: 300 },
  { aimMs: 300 },
  { aimMs: 300, atStartup: true },
];
/** The faults that are known to allow several spans at once. */
const REENTRANT: readonly string[] = ["partition", "kill", "power", "pause"];

/** Whether the fault takes nodes away from the others until it is healed, and does nothing else. */
export function isOutage({ name, effect, needs, destructive }: Fault): boolean {
  const isSpecial = destructive === true || needs.includes("regions") || SLOW_FAULTS.includes(name);
  return takesNodesOut(effect) && !isSpecial;
}

/** The seconds of load that leave room for about so many outages. */
export function durationFor(outages: number, failover: number, faultDuration = 0): number {
  const each = Math.max(USUAL[1] * failover, faultDuration);
  return rounded(MARGIN.before + outages * each + MARGIN.after);
}

/**
 * The first outage always aims at a failover, and the starts of two outages are at least `faultInterval` apart. A short
 * load may have no room for the last of the `faults`.
 */
export function drawOutages(faults: readonly Fault[], timing: Timing, random: Random): ScheduledFault[] {
  const { duration, failover, leader, isRealTime, faultDuration = 0, maxFaultDuration = Infinity } = timing;
  const style = isRealTime ? REAL_TIME : drawStyle(timing, random);
  const end = duration - Math.min(MARGIN.after, duration / 4);
  // A restart costs time in which nothing is tested, so the other faults get two turns.
  const turns = [...faults, ...faults.filter(({ effect }) => effect !== "down")];
  const outages: ScheduledFault[] = [];
  let at = Math.min(MARGIN.before, duration / 3);
  while (faults.length > 0 && (outages.length === 0 || at + Math.max(failover, faultDuration) <= end)) {
    const round = outages.length;
    const { name, effect } = turns[round] ?? random.pick(turns);
    const drawn = failover * within(round === 0 ? style.first : random.pick(style.lengths), random);
    const length = Math.min(maxFaultDuration, Math.max(faultDuration, rounded(Math.min(drawn, end - at))));
    const victim = round === 0 || random.chance(style.atLeader) ? leader : random.pick(style.targets);
    const target = timing.target === undefined ? victim : undefined;
    const aim = target && !isRealTime && (name === "kill" || name === "power") && random.pick(AIMS);
    outages.push({
      at: rounded(at),
      fault: name,
      ...(target && { target }),
      ...(aim && { value: { ...aim, round } }),
      duration: length,
    });
    const gap = isRealTime && effect === "down" ? GAP_AFTER_RESTART : random.pick(style.gaps);
    const overlaps = round > 0 && REENTRANT.includes(name) && random.chance(style.overlapping);
    const step = overlaps ? length * random.next() : length + failover * within(gap, random);
    at += Math.max(step, timing.faultInterval ?? 0);
  }
  return outages;
}

/** Overlapping outages would together hit more nodes, or last longer, than a plan with limits allows. */
function drawStyle({ target, maxFaultDuration }: Timing, random: Random): Style {
  const isLimited = (target ?? maxFaultDuration) !== undefined;
  return {
    first: [1.2, 4],
    lengths: LENGTHS,
    gaps: isLimited ? GAPS.slice(1) : GAPS,
    atLeader: random.pick([0.2, 0.4, 0.7]),
    overlapping: isLimited ? 0 : random.pick([0, 0.2, 0.4]),
    targets: ["one", "minority", undefined, undefined],
  };
}

/** Draws uniformly in the exponent. */
export function within([least, most]: Range, random: Random): number {
  return least * Math.exp(random.next() * Math.log(most / least));
}

export function rounded(seconds: number): number {
  return Number(seconds.toFixed(3));
}
