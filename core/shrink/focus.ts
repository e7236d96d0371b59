/**
 * A first stage where runs are costly: most failures need few faults, and the operations that these hit. Taking a fault
 * out together with the operations near it makes each further run cheaper.
 */
import { faultCall } from "../history/fault-call.ts";
import { ddmin } from "./ddmin.ts";
import { joined, type Unit, unitsOf } from "./script.ts";
import { callsOf, type Shrinking, TOLERABLE } from "./shrinking.ts";

/** Seconds before and after the span of a fault from which operations are kept. */
const NEAR = 0.5;

export async function focus(shrinking: Shrinking): Promise<void> {
  if (callsOf(shrinking.plan) <= TOLERABLE) return;
  const { faults, operations } = unitsOf(shrinking.plan.script ?? []);
  const spans = faults.filter(([call]) => faultCall(call?.f ?? "").verb === "start");
  // The last operation shows the failure, and needs the recovery before it.
  const ending = [...faults.filter((unit) => !spans.includes(unit)), ...operations.slice(-1)];
  const fails = (kept: readonly Unit[], seeds = 1): Promise<boolean> => {
    const hit = operations.slice(0, -1).filter((unit) => kept.some((span) => isNear(unit, span)));
    return shrinking.acceptSeeds(joined([...kept, ...hit, ...ending]), seeds);
  };
  // A race needs operations far from any fault, and then no guess is worth a run.
  if (spans.length > 0 && (await fails(spans, 3))) await ddmin(spans, fails);
}

function isNear([call]: Unit, [start, heal]: Unit): boolean {
  const at = call?.at ?? 0;
  return at >= (start?.at ?? 0) - NEAR && at <= (heal?.at ?? Number.POSITIVE_INFINITY) + NEAR;
}
