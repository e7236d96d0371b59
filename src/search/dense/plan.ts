/**
 * Draws a dense random run of a store. Most bugs need several ingredients to meet, such as a delete, a snapshot, and an outage
 * that is long enough for a failover. So outages follow one another, requests have their own clocks, and the remaining faults
 * come and go beside both. Operations are what costs CPU time, so the load is light.
 */
import type { Fault } from "../../../core/fault.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { drawOutages, durationFor, isOutage, rounded, type Timing } from "./outages.ts";
import { drawRequests, isRequest } from "./requests.ts";

export interface DenseOptions extends Partial<Pick<Timing, "failover" | "leader" | "isRealTime">> {
  readonly faults: readonly Fault[];
  /** The load has room for about so many outages, unless the plan has a `duration`. */
  readonly outages?: number;
  /** Real links are so fast that a follower is hardly ever behind. This delays the messages of one follower. */
  readonly hasSlowLink?: boolean;
}

/** Seconds. It also suits a store without a leader, whose timeouts and retries are usually about as long. */
const USUAL_FAILOVER = 1.5;
/** Under a slow load, damage stays until it is read. A fast load has requests in flight at each fault. */
const OPERATIONS_PER_FAILOVER = [5, 8, 8, 16];
/** So few operations would hardly ever overlap by chance. */
const BURSTS = [1, 1, 2, 4];
/** The mean time between the faults that are neither outages nor requests, in failovers. */
const INTERVALS = [1, 2, 2, 4];
/** How long a load may go on if the outages have kept some operation from ever succeeding, in failovers. */
const OVERTIME = 5;
const SLOW_LINK = { fault: "delay", value: { delayMs: 15, jitterMs: 10 } };
/** A longer load stretches all times, since the size of a schedule is limited. */
const MOST_FAILOVERS = 500;
const MOST_ENTRIES = 10_000;

/** Gives a plan without a script its faults and their schedule. It draws by the plan's seed, and keeps whatever else the plan sets. */
export function densePlan(plan: PlanInput, options: DenseOptions): PlanInput {
  const {
    faults,
    outages: room = 12,
    leader = "leaders",
    isRealTime = false,
    failover: given = USUAL_FAILOVER,
  } = options;
  const random = seededRandom(plan.seed ?? 0).fork("dense");
  const duration = plan.duration ?? durationFor(room, given, plan.faultDuration);
  const failover = Math.max(given, duration / MOST_FAILOVERS);
  const timing = { ...plan, duration, failover, leader, isRealTime };
  const outages = drawOutages(faults.filter(isOutage), timing, random.fork("outages"));
  const requests = faults
    .filter(isRequest)
    .flatMap((fault) => drawRequests(fault, outages, timing, random.fork("requests").fork(fault.name)));
  // The first outage measures the failover, which takes a store without other faults.
  const [{ at = 0, duration: length = 0 } = {}] = outages;
  const target = leader === "leader" ? "follower" : "one";
  const hasSlowLink = options.hasSlowLink && faults.every(({ name }) => name !== SLOW_LINK.fault);
  const links = hasSlowLink ? [{ ...SLOW_LINK, at: rounded(at + length), target }] : [];
  // An entry may find its victim down already, or be delayed beyond the end of the load.
  const schedule = [...outages, ...links, ...requests]
    .slice(0, MOST_ENTRIES)
    .map((entry) => ({ ...entry, optional: true }))
    .sort((a, b) => a.at - b.at);
  // A fault that has no entry follows its own random schedule.
  const others = faults.filter((fault) => !isOutage(fault) && !isRequest(fault));
  const interval = failover * (isRealTime ? 2 : random.pick(INTERVALS));
  const rate = roughly(random.pick(OPERATIONS_PER_FAILOVER) / failover);
  return {
    failFast: true,
    ...(plan.rate === undefined && { rate, burstSize: random.pick(BURSTS) }),
    ...(others.length > 0 && { faultInterval: roughly(Math.min(interval, duration / (1 + others.length))) }),
    ...(faults.length > 0 && { maxOvertime: Math.ceil(OVERTIME * failover) }),
    ...plan,
    duration,
    faults: faults
      .filter((each) => others.includes(each) || schedule.some(({ fault }) => fault === each.name))
      .map(({ name }) => name)
      .concat(links.map(({ fault }) => fault)),
    ...(schedule.length > 0 && { faultSchedule: schedule }),
  };
}

function roughly(value: number): number {
  return Number(value.toPrecision(2));
}
