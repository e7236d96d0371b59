/** What a hunt of programs draws about time: the date, the time that code takes, and trials that outlast timers and leases. */
import { servicesOf } from "../../../cluster/services/services.ts";
import { areCertificatesValid } from "../../../cluster/services/tls/declaration.ts";
import { SLOW_FAULTS, WAITS } from "../../../core/cluster/waits.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { parsePlan } from "../../../systems/plan.ts";
import type { Chooser } from "./draw.ts";
import type { Space } from "./space.ts";

const SPECIAL_DATE = "special date";
const DATES = [
  // Half a day and five seconds before clocks change in Europe and in New York, and half a day in Sydney.
  ...["2024-03-30T12:00:00Z", "2024-03-31T00:59:55Z", "2024-10-26T12:00:00Z", "2024-10-27T00:59:55Z"],
  ...["2024-03-09T19:00:00Z", "2024-03-10T06:59:55Z", "2024-11-02T18:00:00Z", "2024-11-03T05:59:55Z"],
  "2024-04-06T04:00:00Z",
  // The ends of a long month, of a leap day and of a leap year.
  ...["2024-01-31T23:59:55Z", "2024-02-29T23:59:55Z", "2024-12-31T23:59:55Z"],
];
/** The waits that are longer than an idle timeout of a minute. */
export const LONG_WAITS: readonly number[] = WAITS.filter((wait) => wait > 60);
/** A slow trial has a few operations after each wait. */
export const SLOW = { waits: 12, burstSize: 3 };

export function drawClock({ pick }: Chooser, { fixed, system }: Space): PlanInput {
  const date = pick(SPECIAL_DATE, [false, true]) && pick("date", DATES);
  const start = date && areCertificatesValid(servicesOf(system, parsePlan(fixed)), date) && date;
  const readMs = pick("clock reading", [0, 0, 0.1]);
  const clock = { ...(start && { start }), ...(readMs > 0 && { readMs }), ...fixed.simulatedClock };
  return Object.keys(clock).length > 0 ? { simulatedClock: clock } : {};
}

export function isSlow({ faults = [] }: PlanInput): boolean {
  return faults.some((name) => SLOW_FAULTS.includes(name));
}

/** Stretches a plan that has a slow fault. The other faults are left out, since they end what has stood still. */
export function slowed(plan: PlanInput, { pick, waits }: Chooser, fixed: PlanInput): PlanInput {
  if (!isSlow(plan) || fixed.duration !== undefined || fixed.rate !== undefined) return plan;
  const weights = LONG_WAITS.map((wait, i) => Number(i === 0 || waits?.includes(wait) === true));
  const wait = pick("wait", LONG_WAITS, weights);
  return {
    ...plan,
    faults: plan.faults?.filter((name) => SLOW_FAULTS.includes(name)),
    duration: SLOW.waits * wait,
    rate: Number((SLOW.burstSize / wait).toPrecision(2)),
    burstSize: fixed.burstSize ?? SLOW.burstSize,
    faultInterval: fixed.faultInterval ?? wait / 5,
  };
}
