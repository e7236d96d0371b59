/**
 * Removes calls where runs are costly, by probabilistic delta debugging (Wang et al., ESEC/FSE 2021). Each run lacks the
 * calls that are least likely to be needed, as many as leave it a fair chance to fail. If it passes, those calls become
 * likelier. So the first runs have little more than the witness and the faults around it, and are cheap.
 */
import { CONCLUDE, concludes, type Plan, type ScriptedCall } from "../../../core/plan.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { scripted, type Unit } from "../../../core/script/recorded.ts";
import { exceedsProof, relevanceOf } from "./relevance.ts";
import { hastened, mayNameVictims, spansOf, swapped } from "./replay.ts";
import { callsOf, type Found, type Shrinking, TOLERABLE } from "./shrinking.ts";

/** The least probability with which a run is expected to fail. A long script risks less with each pass in a row. */
const ODDS = { short: 0.45, long: [0.2, 0.45, 0.45, 0.6], last: 0.7 };
/** The probability that a script fails if it has all that it needs, although its timing has changed. */
const RELIABILITY = 0.9;
/** After so many passes in a row, a long script is taken to need luck, and the next attempt begins. That has more patience. */
const PATIENCE = 8;
const ATTEMPTS = 4;
/** The seconds to which a pause is cut. */
const PAUSE = 3;
/** The most seconds by which a further attempt delays the whole script, and each call. */
const NUDGE = { script: 0.3, call: 0.004 };
/** The share of the runs of a further attempt that get another seed instead. */
const RESEEDED = 0.25;

/** Shrinks the script of `found`, which need not have been run as a script. Each attempt has another timing. */
export async function sift(shrinking: Shrinking, found = shrinking.best, attempts = ATTEMPTS): Promise<void> {
  const sieve = new Sieve(shrinking, found);
  for (let attempt = 0; attempt < attempts; attempt++) {
    await sieve.attempt(attempt);
    if (!sieve.isLong && (attempt > 0 || !exceedsProof(shrinking.best))) break;
    // The same anomaly under another name is better than a run that nobody can take in.
    if (sieve.isLong) shrinking.keepsName = false;
  }
  shrinking.keepsName = !shrinking.isRenamed(shrinking.best);
}

class Sieve {
  readonly #shrinking: Shrinking;
  #found: Found;
  /** For each run that has passed, the calls that it lacked. */
  #lacked: Set<ScriptedCall | undefined>[] = [];

  constructor(shrinking: Shrinking, found: Found) {
    this.#shrinking = shrinking;
    this.#found = found;
  }

  get isLong(): boolean {
    return callsOf(this.#found.plan) > TOLERABLE;
  }

  async attempt(attempt: number): Promise<void> {
    this.#lacked = [];
    for (let passes = 0; !this.#shrinking.isOver && (passes < PATIENCE * (attempt + 1) || !this.isLong);) {
      const odds = this.isLong ? (ODDS.long[passes] ?? ODDS.last) : ODDS.short;
      const gone = new Set(this.#leastLikely(odds).flat());
      if (gone.size === 0) return;
      passes = (await this.#failsWithout(gone, attempt, passes % 3 < 2 && this.isLong)) ? 0 : passes + 1;
      if (passes > 0) this.#lacked.push(gone);
    }
  }

  /** The estimates begin anew with each smaller run, since that may have another witness. */
  #leastLikely(odds: number): Unit[] {
    const parts = [...relevanceOf(this.#found)].map(([unit, need]) => ({ unit, need, isTested: false }));
    for (const calls of this.#lacked) {
      const suspects = parts.filter(({ unit }) => calls.has(unit[0]));
      const passing = 1 - suspects.reduce((product, { need }) => product * (1 - need), RELIABILITY);
      for (const part of suspects) {
        part.need /= passing;
        part.isTested ||= part.unit.length === calls.size;
      }
    }
    const gone: Unit[] = [];
    let failing = 1;
    for (const { unit, need } of parts.filter(({ isTested }) => !isTested).sort((a, b) => a.need - b.need)) {
      failing *= 1 - need;
      if (gone.length === 0 || failing >= odds) gone.push(unit);
    }
    return gone;
  }

  /** Time costs even without calls, but a failure may need that time. So only some runs are hasty. */
  async #failsWithout(gone: ReadonlySet<ScriptedCall>, attempt: number, isHasty: boolean): Promise<boolean> {
    const { plan, run } = this.#found;
    const kept = (plan.script ?? []).filter((call) => !gone.has(call));
    const ready = (run.result.phases.load ?? 0) / SECOND;
    const fails = (script: readonly ScriptedCall[]): Promise<boolean> => {
      const smaller = scripted(plan, isHasty ? hastened(script, ready, PAUSE) : script);
      return this.#accept(attempt === 0 ? smaller : varied(smaller, attempt));
    };
    // The nodes of a store with shards cannot stand in for each other, even if one of them seems to lead.
    const led = this.#underFirstLeader(kept);
    if (!(await fails(kept)) && (led === kept || !(await fails(led)))) return false;
    this.#found = this.#shrinking.best;
    for (const calls of this.#lacked)
      for (const [i, call] of kept.entries()) if (calls.delete(call)) calls.add(this.#found.plan.script?.[i]);
    return true;
  }

  /** Only later reads tell a stale read from a lost write. So a script that fails in another way gets the final reads. */
  async #accept(plan: Plan): Promise<boolean> {
    const [shrinking, { script = [] }] = [this.#shrinking, plan];
    if (await shrinking.accept(plan)) return true;
    if (!this.isLong || shrinking.isOver || concludes(script)) return false;
    if ((await shrinking.runs.failing(plan)) === undefined) return false;
    return shrinking.accept(scripted(plan, [...script, { at: plan.duration, f: CONCLUDE, value: null }]));
  }

  /** Without the earlier faults, the first leader still leads, and so has to play the part of its successor. */
  #underFirstLeader(kept: ScriptedCall[]): ScriptedCall[] {
    const { plan, run } = this.#found;
    const leaderAt = mayNameVictims(plan) ? this.#shrinking.options.leadersIn?.(run) : undefined;
    const outages = [...spansOf(this.#found)].filter(([, span]) => span && span.until > span.doneBy);
    const start = outages.find(([call]) => kept.includes(call))?.[0] ?? kept[0];
    const [first, later] = [outages[0]?.[0] ?? start, start].map((call) =>
      leaderAt?.((call?.at ?? 0) * SECOND),
    );
    return first && later && first !== later ? swapped(kept, first, later, plan) : kept;
  }
}

/** A delay changes who wins a race. Unlike another seed, it keeps the first leader and what the requests have drawn. */
function varied(plan: Plan, attempt: number): Plan {
  const random = seededRandom(attempt).fork(JSON.stringify(plan.script));
  if (random.chance(RESEEDED)) return { ...plan, seed: plan.seed + 1 + random.below(1_000) };
  const delay = NUDGE.script * random.next();
  let at = 0;
  const delayed = (plan.script ?? []).map((call) => {
    at = Math.max(at, call.at + delay + NUDGE.call * random.next());
    return { ...call, at };
  });
  return scripted(plan, delayed);
}
