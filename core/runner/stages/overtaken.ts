/**
 * A request that a fault has swallowed hangs until its timeout, and a load ends only with its last request. In real time,
 * a load therefore gives up a request that hangs although a later request with the same function has succeeded. The
 * outcome is then unknown, as after a timeout.
 */
import { faultCall } from "../../history/fault-call.ts";
import { type Nanos, NEMESIS, type Op, type Process } from "../../history/op.ts";
import { isLoadMeasured } from "../../plan/measured.ts";
import type { Plan } from "../../plan.ts";
import { MILLISECOND, SECOND, type Timer } from "../../runtime/runtime.ts";
import { isOpenLoop } from "../arrivals.ts";
import { HANGING } from "../failover.ts";
import type { OngoingRun } from "../ongoing-run.ts";

const LOOK: Nanos = 100 * MILLISECOND;

/** A measured load needs the true end of each request, unless its clients have repeated the request elsewhere. */
export function givesUpRequests(plan: Plan): boolean {
  const hasRetries = isOpenLoop(plan) && plan.clientFailover === true;
  return plan.place !== "simulated" && (!isLoadMeasured(plan) || hasRetries);
}

/** Waits for a load that begins at the event `from`. Once the load starts no more calls, it gives up the overtaken ones. */
export async function withoutOvertaken(run: OngoingRun, from: number, load: Promise<void>): Promise<void> {
  const { recording, runtime, test } = run;
  const { driver, events } = recording;
  let timer: Timer;
  const look = (): void => {
    timer = runtime.timer(LOOK, look);
    if (!driver.isDraining) return;
    const timeout = (f: string): Nanos =>
      Math.max(test.plan.timeout * SECOND, Number(test.workload.timeouts?.[f]) || 0);
    for (const process of overtakenIn(events, from, recording.now(), timeout)) driver.giveUp(process);
  };
  look();
  await load.finally(() => timer.cancel());
}

/**
 * The processes whose pending call hangs, and has been overtaken. Only calls after the first fault since the event `from`
 * count, because a timeout before any fault can be a violation.
 */
export function overtakenIn(
  events: readonly Op[],
  from: number,
  now: Nanos,
  timeout: (f: string) => Nanos,
): Process[] {
  const isStart = ({ process, type, f }: Op): boolean =>
    process === NEMESIS && type === "ok" && faultCall(f).verb === "start";
  const firstFault = events.findIndex((event, index) => index >= from && isStart(event));
  const outcomes = new Map<Process, Op["type"]>();
  const served = new Set<string>();
  const overtaken: Process[] = [];
  for (let index = events.length - 1; firstFault >= 0 && index > firstFault; index--) {
    const { process, type, f, time } = events[index] as Op;
    if (process === NEMESIS) continue;
    const outcome = outcomes.get(process);
    if (type !== "invoke") outcomes.set(process, type);
    else if (outcome === "ok") served.add(f);
    else if (outcome === undefined && served.has(f) && now - time >= HANGING.ofTimeout * timeout(f))
      overtaken.push(process);
  }
  return overtaken;
}
