/** The shrinker's first guesses: small scripts by roles in place of the failing run. */
import type { Plan } from "../../../core/plan.ts";
import { type Failure, isSeen } from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import { lastStageFault } from "./ending.ts";
import type { Found, Shrinking } from "./shrinking.ts";
import {
  failoverScripts,
  longScripts,
  requestScripts,
  type StoreStyle,
  smallScripts,
} from "./small-scripts.ts";

/** How many seeds each guess gets, unless runs are costly. */
const CHEAP_SEEDS = 3;
/** How many costly guesses are tried after one has failed under another name. */
const FURTHER_GUESSES = 8;
/** If the run had so many writes, further guesses have as many. */
const LONG_WRITES = { least: 4, most: 500 };
/** What a script reports of the outage that the last stage has found. */
const NO_FAILOVER: Failure = { checker: "conditions", anomaly: "no failover" };

/** The guesses for a plan, the likeliest first. They also have the fault of the last stage, if its `run` failed there. */
export function guessesFor(plan: Plan, given: StoreStyle, run?: Run): Plan[] {
  const successesOf = (name: string | undefined): number =>
    run?.history.client.filter(({ f, type }) => f === name && type === "ok").length ?? 0;
  const { operations } = given;
  // The client may lack a function that the run has not called.
  const further = operations?.further.filter((f) => successesOf(f) > 0) ?? [];
  const style = { ...given, operations: operations && { ...operations, further } };
  const last = run && lastStageFault(run);
  if (last === undefined) {
    const writes = successesOf(operations?.single?.write);
    const isLong = writes >= LONG_WRITES.least && writes <= LONG_WRITES.most;
    return [
      ...smallScripts(plan, style),
      ...requestScripts(plan, style),
      ...failoverScripts(plan, style),
      ...(isLong ? longScripts(plan, writes, style) : []),
    ];
  }
  // A plan that allows that stage lets it take any one node away, for as long as it needs.
  const { maxFaultDuration: _, ...unlimited } = plan;
  const alone = smallScripts({ ...unlimited, target: "one", faults: [last] }, style);
  return [
    ...alone.map(({ target: __, ...each }) => each),
    ...failoverScripts({ ...plan, faults: [...plan.faults, last] }, style),
  ];
}

/**
 * The first guess that shows a failure of the given run. One broken rule does not stand for another here, since a guess
 * has nothing else in common with that run. A guess with another name is returned only if no further one keeps the name.
 */
export async function firstFailingGuess(shrinking: Shrinking, allowed: number): Promise<Found | undefined> {
  const { best, all, options } = shrinking;
  shrinking.allowed = allowed;
  shrinking.renewPatience();
  const wanted = all.filter(({ checker }) => isSeen(checker) || !isSeen(best.failure.checker));
  if (lastStageFault(best.run) && best.failure.anomaly === NO_FAILOVER.anomaly) wanted.push(NO_FAILOVER);
  const seeds = options.costly === true ? 1 : CHEAP_SEEDS;
  const plans = (options.guesses ?? []).flatMap((guess) =>
    Array.from({ length: seeds }, (_, i) => ({ ...guess, seed: guess.seed + i })),
  );
  let renamed: Found | undefined;
  let left = Infinity;
  for (const plan of plans) {
    if (left-- === 0) break;
    const found = await shrinking.fail(plan, wanted, false);
    if (found === undefined || !wanted.includes(found.failure)) continue;
    if (!shrinking.isRenamed(found)) return found;
    if (renamed === undefined && options.costly === true) left = FURTHER_GUESSES;
    renamed ??= found;
  }
  return renamed;
}
