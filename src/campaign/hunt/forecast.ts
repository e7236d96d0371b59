/** Estimates the budget with which a hunt checks enough for a verdict, from the pace of its runs so far. */
import { loadOf } from "../space/draw.ts";
import { EXPLORING, runsIn, totalOf } from "./accounts.ts";
import { roundsNeeded, SCRIPTED, SCRIPTS_PER_ROUND } from "./evidence.ts";
import type { Hunter } from "./hunter.ts";

const SCRIPTS = ["listed-scripts", "drawn-scripts", "stalls"];
/** For the budget that is advised: its factor of safety, and the seconds that any hunt takes to start. */
const MARGIN = 1.5;
const STARTING = 4;
/** The first scripts of a store run one after another, and only show its style. */
const PREPARING = 3;
/** An estimate waits for so many further runs of each job, but no longer than this share of the budget. */
const SAMPLE = { runsPerJob: 2, budget: 1 / 3 };
/** An estimate is corrected only if it exceeds the budget by this factor, since estimates waver. */
const EXCESS = 1.2;

export interface Estimate {
  /** The seconds that a valid verdict needs, and those that the hunt has. */
  readonly seconds: number;
  readonly budget: number;
}

/** The budget in seconds that a verdict needs, for a hunt that has run for `elapsed` seconds. */
export function secondsToVerdict(
  { space, ledger }: Pick<Hunter, "space" | "ledger">,
  elapsed: number,
): number {
  const { rounds, scripts } = ledger;
  const enough = roundsNeeded(0, space.deterministic);
  const all = ledger.accountant.accounts?.strategies ?? [];
  const cases = totalOf(all.filter(({ strategy }) => strategy === EXPLORING || SCRIPTS.includes(strategy)));
  // The runs share the time of the hunt as they share its CPU time, whatever the number of jobs and the machine's load.
  const onCases = (elapsed * (cases.cpuSeconds ?? 0)) / (totalOf(all).cpuSeconds || Infinity);
  if (onCases === 0) {
    const load = space.deterministic ? 0 : (space.fixed.duration ?? loadOf(space).short);
    return enough * Math.max(load, rounds > 0 ? elapsed / rounds : Math.max(elapsed, STARTING));
  }
  const hasScripts = all.some(({ strategy }) => SCRIPTS.includes(strategy));
  const useful = Math.min(runsIn(cases), hasScripts ? scripts + PREPARING : Infinity);
  const perCase = onCases / useful;
  const onRounds = elapsed - onCases;
  const perRound = rounds > 0 ? onRounds / rounds : Math.max(onRounds, SCRIPTS_PER_ROUND * perCase);
  // The cases of a service take at most a third of the budget.
  if (!hasScripts) return 1.5 * enough * perRound;
  const scripted =
    elapsed +
    perCase * Math.max(0, PREPARING + SCRIPTED.scripts - useful) +
    perRound * Math.max(0, SCRIPTED.rounds - rounds);
  // If few scripts count, the rounds alone give a verdict sooner.
  return Math.min(scripted, (enough * elapsed) / rounds);
}

/** The flag with a budget that leaves a margin beyond these seconds. */
export function budgetFor(seconds: number): string {
  const needed = MARGIN * seconds;
  return `--budget ${needed <= 110 ? `${10 * Math.ceil(needed / 10)}s` : `${Math.ceil(needed / 60)}m`}`;
}

/** Decides when a hunt announces its estimate: early, and once more if a budget that seemed to suffice is too short. */
export class Forecast {
  readonly #hunter: Hunter;
  readonly #budget: number;
  readonly #sample: number;
  #announced: number | undefined;

  constructor(hunter: Hunter, budget: number, jobs: number) {
    this.#hunter = hunter;
    this.#budget = budget;
    this.#sample = hunter.space.deterministic ? PREPARING + SAMPLE.runsPerJob * jobs : 1;
  }

  /** The estimate to announce now, if any. */
  news(elapsed: number): Estimate | undefined {
    const [{ ledger, space }, budget, announced] = [this.#hunter, this.#budget, this.#announced];
    const isEarned = ledger.rounds >= roundsNeeded(ledger.scripts, space.deterministic);
    if (isEarned || ledger.trials.invalid > 0 || (announced ?? 0) > budget) return undefined;
    const runs = runsIn(totalOf(ledger.accountant.accounts?.strategies ?? []));
    if (runs < (elapsed < SAMPLE.budget * budget ? this.#sample : 1)) return undefined;
    const seconds = secondsToVerdict(this.#hunter, elapsed);
    if (announced !== undefined && seconds <= EXCESS * budget) return undefined;
    this.#announced = seconds;
    return { seconds, budget };
  }
}

export function forecastLine({ seconds, budget }: Estimate): string {
  const time = (span: number): string =>
    span < 120 ? `${Math.ceil(span)} s` : `${Math.ceil(span / 60)} min`;
  const start = `At this pace, a verdict needs about ${time(seconds)}`;
  return seconds <= budget
    ? `${start} of the budget of ${time(budget)}.`
    : `${start}, but the budget is ${time(budget)}. Bugs can still be found.`;
}
