/** Turns a failing run into a script, and removes every call and setting that the failure does not need. */
import { fields } from "../../../core/history/fault-spans.ts";
import { IDLE } from "../../../core/history/op.ts";
import { CONCLUDE, type ScriptedCall } from "../../../core/plan.ts";
import { crashOf, lastWitness } from "../../../core/result/failure.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import {
  joined,
  LINGER,
  operationsOf,
  portable,
  renumbered,
  scripted,
  scriptOf,
  type Unit,
  unitsOf,
} from "../../../core/script/recorded.ts";
import { ddmin } from "./ddmin.ts";
import { shownAt } from "./ending.ts";
import { focus } from "./focus.ts";
import { provingCalls } from "./relevance.ts";
import { callsOf, type Found, READABLE, SEEDS, type Shrinking } from "./shrinking.ts";
import { sift } from "./sift.ts";
import { variations } from "./variations.ts";

/** How many seeds a step may try if it would remove everything. Smaller steps get fewer. */
const WORTH = 40;
/** The same in a readable script, where little is left to gain. */
const WORTH_IF_READABLE = 20;

/** Whether a step is tried only with the seed of the best run, or with others too. */
type Seeds = "own" | "many";
type Kind = "faults" | "operations";

/** Replaces a plan that draws its operations by a script of them, up to the failure. */
export async function toScript(shrinking: Shrinking): Promise<void> {
  const { plan, run, failure } = shrinking.best;
  const witness = lastWitness(run.result, failure);
  if (shrinking.options.costly === true) {
    const script = untilFailure(shrinking.best);
    await focus(shrinking, { plan: scripted(plan, script), run, failure });
    if (shrinking.plan.script !== undefined) return;
  }
  for (const end of witness === undefined ? [Infinity] : [witness, Infinity])
    if (await shrinking.accept(scripted(plan, scriptOf(run.history, plan.concurrency, end)))) break;
  await cut(shrinking);
  await shrinking.acceptAny(portable(shrinking.plan, shrinking.best.run.history, shrinking.hints), SEEDS);
}

/**
 * The calls of a run up to its failure. If the final reads show it, they are left to the
 * workload. As scripted calls they would cost a run each to remove, and would not adapt to a smaller run.
 */
function untilFailure({ plan, run, failure }: Found): readonly ScriptedCall[] {
  const { history, result } = run;
  const { recovery = Infinity } = result.phases;
  const before = (end: number): readonly ScriptedCall[] => scriptOf(history, plan.concurrency, end);
  const firstFrom = (from: number): number =>
    history.events.find(({ time, type }) => time >= from && type === "invoke")?.index ?? Infinity;
  const crash = crashOf(result, failure);
  const witness = crash === undefined ? lastWitness(result, failure) : undefined;
  const shown = crash?.time ?? shownAt(run, failure);
  if (witness === undefined && shown < recovery)
    return [...before(firstFrom(shown)), { at: Math.max(0, shown / SECOND) + LINGER, f: IDLE, value: null }];
  const end = firstFrom(recovery);
  if (witness !== undefined && witness < end) return before(witness);
  return [...before(end), { at: recovery / SECOND, f: CONCLUDE, value: null }];
}

/** Bisects for the shortest prefix of the script that fails, since calls after the failure cannot matter. */
async function cut(shrinking: Shrinking): Promise<void> {
  const script = shrinking.plan.script ?? [];
  let passes = 0;
  let fails = script.length;
  while (fails - passes > 1) {
    const middle = (passes + fails) >> 1;
    if (await shrinking.accept(scripted(shrinking.plan, script.slice(0, middle)))) fails = middle;
    else passes = middle;
  }
}

/**
 * Repeats until no call can be removed or simplified, since a simpler call may need fewer others. `seeds` holds for the
 * first pass, and later ones keep their seed. A costly run has so few seeds that it gets them in every pass.
 */
export async function reduce(shrinking: Shrinking, allowed: number, seeds: Seeds = "many"): Promise<void> {
  shrinking.allowed = allowed;
  for (let pass = 0; ; pass++) {
    const hasSeeds = shrinking.options.costly === true || (pass === 0 && seeds === "many");
    await thin(shrinking, 0, hasSeeds ? "many" : "own");
    const isRenumbered = await renumber(shrinking, hasSeeds ? SEEDS : 1);
    if (!(await simplify(shrinking, hasSeeds ? SEEDS : 1)) && !isRenumbered) return;
  }
}

/** Removes writes that only count up to a revision that other calls name. Returns whether there were any. */
async function renumber(shrinking: Shrinking, seeds: number): Promise<boolean> {
  const named = shrinking.hints.revisions;
  const before = shrinking.best;
  for (
    let i = (shrinking.plan.script?.length ?? 0) - 1;
    i >= 0 && named !== undefined && !shrinking.isOver;
    i--
  ) {
    const { plan, run } = shrinking.best;
    const { revision } = fields(operationsOf(plan, run.history)[i]?.output ?? null);
    if (typeof revision !== "number" || revision < 2) continue;
    const rest = (plan.script ?? []).toSpliced(i, 1);
    await shrinking.acceptSeeds(
      rest.map((call) => ({ ...call, value: renumbered(call.value, named, revision, call.f) })),
      seeds,
    );
  }
  return shrinking.best !== before;
}

/**
 * Removes from settings and calls what the failure does not need, since a reader would suspect it. Returns whether
 * anything changed.
 */
async function simplify(shrinking: Shrinking, seeds: number): Promise<boolean> {
  const before = shrinking.best;
  for (let i = 0; shrinking.plan.script !== undefined && !shrinking.isOver;) {
    const variation = variations(shrinking.plan, shrinking.hints, shrinking.space, shrinking.space.tunables)[
      i
    ];
    if (variation === undefined) break;
    // In a service, a fault hits the same call with any seed, while a race depends on the seed.
    const isAimed = shrinking.plan.services !== undefined && shrinking.plan.faults.length > 0;
    if (!(await shrinking.acceptAny(variation.plan, isAimed ? 1 : seeds))) i++;
  }
  return shrinking.best !== before;
}

/**
 * Removes faults and operations, in chunks no smaller than the share `least` of what is left. Most calls go with the
 * run's own seed, so other seeds are spent only on those that stay.
 */
export async function thin(shrinking: Shrinking, least: number, seeds: Seeds = "many"): Promise<void> {
  if (shrinking.options.costly === true) return sift(shrinking);
  if (seeds === "own") await keepProof(shrinking);
  else await thin(shrinking, least, "own");
  for (let before = Infinity; callsOf(shrinking.plan) < before;) {
    before = callsOf(shrinking.plan);
    for (const kind of ["faults", "operations"] as const) await thinUnits(shrinking, kind, least, seeds);
  }
}

/** Tries the faults with only the operations that prove the anomaly, which are often enough. */
async function keepProof(shrinking: Shrinking): Promise<void> {
  const { script = [] } = shrinking.plan;
  const proof = provingCalls(shrinking.best);
  const kept = script.filter((call) => call.thread === undefined || proof.includes(call));
  if (proof.length > 0 && kept.length < script.length)
    await shrinking.acceptSpaced(scripted(shrinking.plan, kept));
}

/** The more a step would remove, the more seeds it gets. */
async function thinUnits(shrinking: Shrinking, kind: Kind, least: number, seeds: Seeds): Promise<void> {
  const { script } = shrinking.plan;
  if (script === undefined) return;
  const isEnd = ({ thread, f }: ScriptedCall): boolean =>
    thread === undefined && (f === IDLE || f === CONCLUDE);
  const units = unitsOf(script.filter((call) => !isEnd(call)));
  const rest: readonly Unit[] = [
    ...(kind === "faults" ? units.operations : units.faults),
    script.filter(isEnd),
  ];
  let left = units[kind].length;
  const fails = async (part: readonly Unit[]) => {
    // A proof may get shorter, but no seed lets a single operation contradict itself.
    const fewest = kind === "operations" ? Math.min(2, provingCalls(shrinking.best).length) : 0;
    const isOnce = seeds === "own" || part.length < fewest;
    const worth = callsOf(shrinking.plan) <= READABLE ? WORTH_IF_READABLE : WORTH;
    const tries = isOnce ? 1 : Math.ceil((worth * (left - part.length)) / left);
    if (shrinking.isOver || !(await shrinking.acceptSeeds(joined([...rest, ...part]), tries))) return false;
    left = part.length;
    return true;
  };
  await ddmin(units[kind], fails, least);
}
