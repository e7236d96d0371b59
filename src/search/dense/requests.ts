/** Draws the operator's requests of a dense run. Each request has its own clock, whatever the outages do. */
import type { Ability } from "../../../core/cluster.ts";
import type { Fault } from "../../../core/fault.ts";
import type { ScheduledFault } from "../../../core/plan.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { type Range, rounded, type Timing, within } from "./outages.ts";

/**
 * The mean time between two requests, by the ability that they use. Frequent requests meet every outage, while rare requests
 * leave something for the next one to do. A request that needs a quorum, or that stops service, holds up the other faults.
 */
const PERIODS: { readonly [ability in Ability]?: Range } = {
  requests: [0.2, 2],
  snapshots: [0.2, 3],
  admin: [0.5, 3],
  maintenance: [2, 6],
  transfers: [1, 4],
};
/** Seconds. The nemesis waits for a moment after each request, and a real request takes longer. */
const SHORTEST_PERIOD = { simulated: 0.15, real: 0.5 };
/** The share of the outages that begin while a request of the user's own is under way. */
const INTERRUPTING = 0.3;

/** Whether the fault is one request of an operator, such as `snapshot` or a function of the system's `admin`. */
export function isRequest(fault: Fault): boolean {
  return periodsOf(fault) !== undefined;
}

function periodsOf({ needs, name }: Fault): Range | undefined {
  const isPlain = ["snapshot", "compact", "defragment", "transfer"].includes(name);
  return isPlain || needs.includes("requests") ? PERIODS[needs[0] as Ability] : undefined;
}

export function drawRequests(
  fault: Fault,
  outages: readonly ScheduledFault[],
  { duration, failover, isRealTime, target }: Timing,
  random: Random,
): ScheduledFault[] {
  const drawn = Math.min(duration / 3, failover * within(periodsOf(fault) as Range, random));
  const period = Math.max(SHORTEST_PERIOD[isRealTime ? "real" : "simulated"], drawn);
  const times = outages
    .filter(() => fault.needs.includes("requests") && random.chance(INTERRUPTING))
    .map(({ at }) => Math.max(0, at - 0.001));
  const mayHang = !fault.needs.includes("requests") && !fault.needs.includes("snapshots");
  const mayLackQuorum = (time: number): boolean =>
    outages.some(
      ({ at, duration = 0, target }) =>
        target !== "one" && target !== "minority" && at <= time && time < at + duration,
    );
  // The first request meets a healthy store.
  const first = Math.min(period, 0.6 * (outages[0]?.at ?? duration));
  for (let at = first; rounded(at) < duration; at += random.exponential(period))
    if (!mayHang || !mayLackQuorum(at)) times.push(at);
  // Nodes that take their snapshots at different times have logs that begin at different entries.
  const isOfOneNode = fault.needs.includes("snapshots") && target === undefined && random.chance(0.5);
  return times.map((at) => ({
    at: rounded(at),
    fault: fault.name,
    ...(isOfOneNode && { target: "one" }),
    duration: 0,
  }));
}
