/** The shrinker's first guesses: small scripts by roles, which show most bugs of a replicated store. */
import type { Operation } from "../history/history.ts";
import type { Plan } from "../plan.ts";
import { type Failure, isSeen, lastWitness, proofOf, shows } from "./failure.ts";
import { toScript } from "./reduce.ts";
import { operationsOf, scripted, scriptOf } from "./script.ts";
import type { Found, Shrinking } from "./shrinking.ts";
import { thinSteps } from "./steps.ts";

/** The shares of the budget after which no guess is tried, and no step is removed. Costly runs leave little to spare. */
const SHARES = { cheap: { guessed: 0.5, thinned: 0.5 }, costly: { guessed: 0.15, thinned: 0.3 } };

/** The first guess that shows a failure of the given run, without its needless steps. The best run stays as it is. */
export async function guessByRoles(shrinking: Shrinking): Promise<Found | undefined> {
  const { best, all, options } = shrinking;
  const shares = SHARES[options.costly === true ? "costly" : "cheap"];
  shrinking.allowed = shares.guessed;
  const found = await firstFailing(shrinking, options.guesses ?? [], wantedOf(all, best.failure));
  if (found === undefined) return undefined;
  shrinking.allowed = shares.thinned;
  shrinking.best = found;
  shrinking.failures = [found.failure];
  await shrinking.controlled(() => thinSteps(shrinking));
  const thinned = shrinking.best;
  shrinking.startFrom(best);
  return shows(thinned.run.result, found.failure) ? thinned : found;
}

/** One broken rule does not stand for another here: a guess has nothing else in common with the given run. */
async function firstFailing(
  shrinking: Shrinking,
  guesses: readonly Plan[],
  wanted: readonly Failure[],
): Promise<Found | undefined> {
  for (const guess of guesses) {
    const found = await shrinking.fail(guess, wanted);
    if (found && wanted.includes(found.failure) && !(await shrinking.failsAnyway(found))) return found;
  }
  return undefined;
}

/**
 * Goes on with the calls of a script by roles at their times, as reports need them. Returns whether those fail too. Its
 * conditions have made many calls, and removing them would use up a budget for costly runs. There the proof must do alone.
 */
export async function takeCalls(shrinking: Shrinking, byRoles: Found): Promise<boolean> {
  const before = shrinking.best;
  shrinking.best = byRoles;
  shrinking.failures = wantedOf(shrinking.all, byRoles.failure);
  shrinking.allowed = 1;
  const { run, failure } = byRoles;
  if (shrinking.options.costly === true)
    await shrinking.acceptSpaced(atFixedTimes(byRoles, proofOf(run, failure)));
  else if (!(await shrinking.acceptSpaced(atFixedTimes(byRoles, run.history.client))))
    await toScript(shrinking);
  const isTaken = shrinking.plan.scriptSteps === undefined;
  if (!isTaken) shrinking.startFrom(before);
  return isTaken;
}

/**
 * The faults and the `kept` operations up to the failure. A script by roles gets a new client after an error, while one
 * at fixed times would pause. So each error moves the later calls of its thread to an unused one of the same node.
 */
function atFixedTimes({ plan, run, failure }: Found, kept: readonly Operation[]): Plan {
  const { nodes } = plan;
  const script = scriptOf(run.history, plan.concurrency, lastWitness(run.result, failure) ?? Infinity);
  const operations = operationsOf({ ...plan, script: [...script] }, run.history);
  const successors = new Map<number, number>();
  let { concurrency } = plan;
  const moved = script.flatMap((call, i) => {
    if (call.thread === undefined) return call;
    if (!kept.includes(operations[i] as Operation)) return [];
    const thread = successors.get(call.thread) ?? call.thread;
    if (operations[i]?.type === "fail") {
      successors.set(call.thread, concurrency + (thread % nodes));
      concurrency += nodes;
    }
    return { ...call, thread };
  });
  return scripted({ ...plan, concurrency }, moved);
}

/** If clients saw the `first` failure, one that shows only inside the cluster does not replace it. */
function wantedOf(failures: readonly Failure[], first: Failure): readonly Failure[] {
  return failures.filter(({ checker }) => isSeen(checker) || !isSeen(first.checker));
}

/** Gives a script the clients and the bounds of the `original` plan again. A guess has others. */
export async function restoreSettings(shrinking: Shrinking, original: Plan): Promise<void> {
  const { plan } = shrinking;
  const { script, nodes } = plan;
  if (script === undefined || plan.concurrency <= original.concurrency) return;
  const used = [...new Set(script.flatMap(({ thread }) => thread ?? []))];
  // A thread's number modulo the number of nodes is its node.
  const lowest = (thread: number): number =>
    (thread % nodes) + nodes * used.filter((other) => other % nodes === thread % nodes).indexOf(thread);
  await shrinking.accept({
    ...plan,
    availability: original.availability,
    concurrency: Math.max(original.concurrency, ...used.map((thread) => lowest(thread) + 1)),
    script: script.map((call) =>
      call.thread === undefined ? call : { ...call, thread: lowest(call.thread) },
    ),
  });
}
