/** When the load of a plan that measures outages may end. */
import { Outages } from "../../checkers/progress/outages.ts";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import { SECOND } from "../../core/runtime/runtime.ts";

/** An outage that seems to have ended more recently may only lack its next failing request. */
const MIN_SERVING_TIME: Nanos = SECOND;

/** Whether what the plan awaits is over, in the history so far. */
export function isServingAgain({ availability }: Plan, history: History): boolean {
  const outages = new Outages(history);
  const settled = history.end - MIN_SERVING_TIME;
  const faults = faultSpans(history).filter(({ refused }) => refused === undefined);
  const [last, healed] = [faults.at(-1), faults.findLast((each) => each.healed !== null)];
  // An outage need not begin with a fault.
  const asked = history.client.findLast(({ invokeTime }) => invokeTime <= settled)?.invokeTime;
  return (
    (asked === undefined || Number.isFinite(outages.from(asked).most)) &&
    (last === undefined || last.from + outages.of(last).most <= settled) &&
    (availability.awaits !== "recovery" || !healed || healed.until + outages.recovery(healed).most <= settled)
  );
}
