/** How the plan's timeout lengthens the requests that Faultline makes by itself, such as admin requests and setups. */
import type { Nanos } from "../history/op.ts";
import { type Plan, PlanFields } from "../plan.ts";
import { SECOND } from "../runtime/runtime.ts";
import { playOf } from "../script/play.ts";

/** The timeout of the scripts that hunts write, in seconds. A call should still wait when its leader comes back. */
export const SCRIPT_TIMEOUT = 10;

/**
 * A timeout above the usual one says that the system is slow, so every request gets at least that long. Otherwise a request
 * keeps its `own` limit, since stored plans depend on when a request to a cut-off node is given up.
 */
export function patienceOf(plan: Plan, own: Nanos): Nanos {
  const usual = playOf(plan).kind === "load" ? PlanFields.shape.timeout.parse(undefined) : SCRIPT_TIMEOUT;
  return plan.timeout > usual ? Math.max(own, Math.round(plan.timeout * SECOND)) : own;
}

/**
 * The least bound on a recovery; 0 with the usual timeout. A request that a fault has swallowed must have time to time
 * out, and the next request to be served.
 */
export function leastRecoveryOf(plan: Plan): Nanos {
  return 2 * patienceOf(plan, 0);
}
