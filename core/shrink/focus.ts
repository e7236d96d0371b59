/**
 * A first guess where runs are costly: most failures need one fault, and the few operations that it hit. Such a guess
 * costs little to run, while delta debugging begins with halves of the whole run.
 */
import { faultCall } from "../history/fault-call.ts";
import type { ScriptedCall } from "../plan.ts";
import { joined, type Unit, unitsOf } from "./script.ts";
import { callsOf, type Shrinking, TOLERABLE } from "./shrinking.ts";

/** Seconds around the start of a fault, and then around its whole span, from which operations are kept. */
const NEAR = { start: 0.3, span: 1 };
const SEEDS = 2;

/** Tries each fault alone with the operations near it, and then all faults with theirs. */
export async function focus(shrinking: Shrinking): Promise<void> {
  if (callsOf(shrinking.plan) <= TOLERABLE) return;
  const { faults, operations } = unitsOf(shrinking.plan.script ?? []);
  const spans = faults.filter(([call]) => faultCall(call?.f ?? "").verb === "start");
  // The last operation shows the failure, and needs the recovery before it.
  const ending = [...faults.filter((unit) => !spans.includes(unit)), ...operations.slice(-1)];
  const guesses = [
    ...spans.toReversed().map((span) => ({ kept: [span], near: nearStart })),
    ...(spans.length > 1 ? [{ kept: spans, near: nearStart }] : []),
    ...spans.toReversed().map((span) => ({ kept: [span], near: nearSpan })),
  ];
  for (const { kept, near } of guesses) {
    const hit = operations
      .slice(0, -1)
      .filter(([call]) => kept.some((span) => near(span, call as ScriptedCall)));
    if (await shrinking.acceptSeeds(joined([...kept, ...hit, ...ending]), SEEDS)) return;
  }
}

function nearStart([start]: Unit, { at }: ScriptedCall): boolean {
  return Math.abs(at - (start?.at ?? 0)) <= NEAR.start;
}

function nearSpan([start, heal]: Unit, { at }: ScriptedCall): boolean {
  return at >= (start?.at ?? 0) - NEAR.span && at <= (heal?.at ?? Number.POSITIVE_INFINITY) + NEAR.span;
}
