/**
 * The rule by which `repro` says that a bug is gone. Findings, saved scenarios and stored runs all come here.
 *
 * First the bug's own script has to pass as often as its rate needs, which presence.ts decides. A partial fix gets that
 * far too. So a hunt follows, under the same workload and with all faults that the system is meant to survive. The bug is
 * there if the hunt breaks the same guarantee in any way, and gone if it does not. Nights and `bisect` stop after the
 * script, and so only say that it passes.
 *
 * A fix may also replace the bug with another, such as lost writes with a node that cannot start. So any violation that
 * these runs meet fails the command, unless an open or accepted finding explains it.
 */
import type { PlanInput } from "../../core/plan.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { hashLabel } from "../../core/runtime/random.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Searched } from "../campaign/recheck/search.ts";
import { isDeterministic } from "../registry.ts";
import { reasonOf } from "../run/best-effort.ts";
import { isInterrupted, type Session } from "../run/session.ts";
import { runInMemory, type StoredRun } from "../run/stored-run.ts";
import { Attribution, type Other } from "./attribution.ts";
import { FLOOR, shareOfHunt, usualRunsFor } from "./hunt-length.ts";
import { LaterScripts } from "./later-scripts.ts";
import { isEqual } from "./pattern.ts";
import { NO_PLAN } from "./presence.ts";
import { huntedPlanOf, type Question } from "./question.ts";
import { operationsOf, type Rechecked } from "./recheck.ts";
import { settingsOf, withSettings } from "./settings.ts";
import { type Sighting, seenIn, sightingsOf } from "./sightings.ts";
import { Simulator } from "./simulator.ts";

/** The user's limits for all of the work, and what else the command decides. */
export interface Allowance {
  readonly trials?: number | undefined;
  /** The seconds that are left of `--budget`. */
  readonly secondsLeft?: (() => number) | undefined;
  readonly seed?: number | undefined;
  /** The hunts of this command that met no violation. Scenarios with the same settings share them. */
  readonly cleanHunts?: Map<string, HuntEvidence>;
}

/** What a hunt has run. */
export interface HuntEvidence extends Omit<Searched, "failing"> {
  readonly workload: string;
  /** Set if a limit of the user ended it early. A whole hunt has up to `wholeRuns` cases and trials. */
  readonly cutShort?: { readonly by: "--trials" | "--budget"; readonly wholeRuns: number } | undefined;
}

export interface Answer extends Rechecked {
  readonly hunt?: HuntEvidence | undefined;
  /** Why no hunt ran. If the state is "gone" all the same, only the script has passed. */
  readonly whyNoHunt?: string | undefined;
  /** The smallest run of what this hunt has found, and whether its script is kept for the next time. */
  readonly shrunk?: StoredRun | undefined;
  readonly isKept?: boolean;
  /** The violations that were met on the way, and that are not this bug. */
  readonly otherViolations?: readonly OtherViolation[];
  /** Unless the bug is there: the first of those that no finding explains. `failing` is then its plan. */
  readonly newFailure?: OtherViolation | undefined;
}

interface OtherViolation {
  readonly signature: string;
  readonly summary: string;
  /** The finding that explains it. A new violation has the report of a run instead. */
  readonly finding?: string | undefined;
  readonly report?: string | undefined;
}

/** Runs the bug's own script, at most `trials` times. */
type Script = (trials: number | undefined) => Promise<Rechecked>;

const SEEDS = 1_000_000_000;
/** CPU-seconds for shrinking what the hunt has found. */
const SHRINKING = 45;
/** A hunt in which a smaller share of the runs was valid has shown too little. */
const LEAST_VALID = 1 / 4;

/** `question` may be the reason why no hunt is to run. If the bug is a finding, `id` then names it. */
export async function isGone(
  question: Question | string,
  script: Script,
  allowance: Allowance,
  session: Session,
  id?: string,
): Promise<Answer> {
  if (typeof question !== "string") {
    const inquiry = new Inquiry(question, allowance, session);
    return inquiry.conclude(await inquiry.answer(script));
  }
  const own = { ...(await script(allowance.trials)), whyNoHunt: question };
  const [first] = own.otherSightings ?? [];
  if (first === undefined) return own;
  const attribution = new Attribution({ id, signatures: [], plan: first.plans[0] }, first.given, session);
  for (const sighting of own.otherSightings ?? []) attribution.setAside(sighting);
  return withOthers(own, attribution.others, session);
}

export function exitCodeOf({ state, newFailure }: Answer): 0 | 1 | 2 {
  return newFailure === undefined ? ({ gone: 0, there: 1, unknown: 2 } as const)[state] : 1;
}

/** A new failure may hide the bug, which is therefore not called gone. */
async function withOthers(answer: Answer, others: readonly Other[], session: Session): Promise<Answer> {
  const otherViolations: OtherViolation[] = [];
  for (const { sighting, finding } of others) {
    const { violation, stored, plans } = sighting;
    const isShown = finding === undefined && isDeterministic(plans[0]);
    const run = isShown ? (stored ?? (await new Simulator(session, 0).store(plans[0]))) : undefined;
    otherViolations.push({
      signature: violation.signature,
      summary: violation.summary,
      finding,
      report: run?.report,
    });
  }
  const position = others.findIndex(isNew);
  if (answer.state === "there" || position < 0) return { ...answer, otherViolations };
  return {
    ...unknown(answer, "a new failure was found"),
    otherViolations,
    newFailure: otherViolations[position],
    failing: others[position]?.sighting.plans[0],
  };
}

function isNew({ finding }: Other): boolean {
  return finding === undefined;
}

class Inquiry {
  readonly #question: Question;
  readonly #allowance: Allowance;
  readonly #session: Session;
  readonly #hunted: PlanInput;
  readonly #attribution: Attribution;
  readonly #later: LaterScripts;
  /** The runs before the hunt. */
  #runs = 0;
  /** Whether a new failure has shown before the hunt, in a plan that the next `repro` runs anyway. */
  #hasFailedBefore = false;

  constructor(question: Question, allowance: Allowance, session: Session) {
    this.#question = question;
    this.#allowance = allowance;
    this.#session = session;
    this.#hunted = huntedPlanOf(question, session.project);
    this.#attribution = new Attribution(question, this.#hunted, session);
    this.#later = new LaterScripts(question.key, session);
  }

  async answer(script: Script): Promise<Answer> {
    const mayRun = (runs: number): boolean =>
      this.#limitAfter(runs) === undefined && !isInterrupted(this.#session);
    const earlier = await this.#later.test(this.#hunted, this.#attribution, mayRun);
    if (earlier.sighting !== undefined)
      return { ...there({ ...NO_PLAN, runs: earlier.runs }, earlier.sighting), foundIn: "an earlier hunt" };
    const { trials } = this.#allowance;
    const own = await script(trials && trials - earlier.runs);
    this.#runs = earlier.runs + own.runs;
    if (own.state === "there" || own.runs === 0) return own;
    const renamed = await this.#attribution.firstCounting(own.otherSightings ?? []);
    if (renamed !== undefined) return there(own, renamed);
    if (isInterrupted(this.#session)) return unknown(own, "its runs were interrupted");
    this.#hasFailedBefore = this.#attribution.others.some(isNew);
    const limit = this.#limitAfter(0);
    if (limit !== undefined) return unknown(own, `${limit} left no room for a hunt; raise it`);
    return this.#afterHunt(own).catch((error: unknown) => {
      if (!(error instanceof UsageError)) throw error;
      const why = `no hunt can run in the simulator: ${reasonOf(error)}`;
      // A system that was tested on a real backend need not run in the simulator.
      return this.#question.plan.place === "simulated" ? unknown(own, why) : { ...own, whyNoHunt: why };
    });
  }

  /** Keeps the plan of a new failure, since the next hunt may miss it. No finding is recorded that could excuse it. */
  async conclude(own: Answer): Promise<Answer> {
    const answer = await withOthers(own, this.#attribution.others, this.#session);
    const { newFailure, failing, hunt } = answer;
    return newFailure && failing && hunt && !this.#hasFailedBefore
      ? { ...answer, isKept: this.#later.keep(failing, this.#hunted) }
      : answer;
  }

  /** The flag whose limit is reached after so many further runs. */
  #limitAfter(runs: number): "--trials" | "--budget" | undefined {
    const { trials = Infinity, secondsLeft = () => Infinity } = this.#allowance;
    return this.#runs + runs >= trials ? "--trials" : secondsLeft() <= 0 ? "--budget" : undefined;
  }

  async #afterHunt(own: Rechecked): Promise<Answer> {
    const { hunt, failing } = await this.#hunt(own.isMoot === true);
    if (failing !== undefined) return { ...(await this.#shrink(own, failing)), hunt, foundIn: "this hunt" };
    if (isInterrupted(this.#session)) return { ...unknown(own, "the hunt was interrupted"), hunt };
    const runs = hunt.cases + hunt.trials;
    if (hunt.valid === 0 || hunt.valid < LEAST_VALID * runs) {
      const why = hunt.cutShort && runs === 0 ? `raise ${hunt.cutShort.by}` : hunt.lastProblem;
      return { ...unknown(own, `too few runs of the hunt were valid${why ? `: ${why}` : ""}`), hunt };
    }
    if (hunt.cutShort && hunt.faults.length === 0 && this.#question.plan.faults.length > 0)
      return { ...unknown(own, `${hunt.cutShort.by} ended the hunt before its first fault; raise it`), hunt };
    if (hunt.cutShort && hunt.untriedFaults.length > 0 && runs < FLOOR.least) {
      const why = `${hunt.cutShort.by} ended the hunt before it injected ${hunt.untriedFaults.join(", ")}; raise it`;
      return { ...unknown(own, why), hunt };
    }
    // A fix may remove the very call that a script aims at. The listed cases then stand in for the script.
    const { exploredCase, scriptSteps } = this.#question.plan;
    const isListed = (exploredCase ?? scriptSteps) !== undefined && hunt.doubt === undefined;
    if (own.isMoot && isListed && !this.#attribution.others.some(isNew))
      return { ...own, state: "gone", why: undefined, explored: hunt.cases, hunt };
    return { ...own, hunt };
  }

  /** With `needsAllCases`, the listed cases may take all of the hunt. Rejects with UsageError. */
  async #hunt(needsAllCases: boolean): Promise<{ hunt: HuntEvidence; failing?: Sighting | undefined }> {
    const { plan, foundBy } = this.#question;
    const { trials = Infinity, secondsLeft, seed = 0, cleanHunts } = this.#allowance;
    const { jobs, rechecking } = this.#session;
    const [input, wholeRuns] = [this.#hunted, usualRunsFor(foundBy)];
    const needed = plan.faults.filter((fault) => input.faults?.includes(fault));
    const key = JSON.stringify([input, needed, wholeRuns]);
    const shared = needsAllCases ? undefined : cleanHunts?.get(key);
    if (shared !== undefined) return { hunt: shared };
    const budget = secondsLeft?.();
    const { failing, ...searched } = await asTask("hunting for other ways to break the same guarantee", () =>
      rechecking.search(
        {
          input,
          needed,
          seed: hashLabel(seed, "the hunt after a fix") % SEEDS,
          budget,
          plannedRuns: Math.min(wholeRuns, trials - this.#runs),
          leastCases: needsAllCases ? Infinity : foundBy.cases,
          operations: needsAllCases ? operationsOf(plan) : undefined,
          progressAfter: (effort) =>
            Math.max(
              shareOfHunt(effort, foundBy, jobs),
              effort.runs / (trials - this.#runs),
              budget === undefined ? 0 : 1 - (secondsLeft?.() ?? 0) / budget,
            ),
          firstWanted: (sightings) => this.#attribution.firstCounting(sightings),
        },
        this.#session,
      ),
    );
    const runs = searched.cases + searched.trials;
    const isWhole = failing !== undefined || shareOfHunt({ ...searched, runs }, foundBy, jobs) >= 1;
    const by = isWhole ? undefined : this.#limitAfter(runs);
    const hunt = { ...searched, workload: plan.workload, cutShort: by && { by, wholeRuns } };
    if (isWhole && searched.invalid === 0 && !needsAllCases) cleanHunts?.set(key, hunt);
    return { hunt, failing };
  }

  async #shrink(own: Rechecked, failing: Sighting): Promise<Answer> {
    const { shrinkBudget = SHRINKING } = this.#session;
    const seconds = Math.floor(Math.min(shrinkBudget, this.#allowance.secondsLeft?.() ?? Infinity));
    const simulator = new Simulator(this.#session, Math.max(0, seconds));
    const reduction = await simulator.shrink(failing, (each) => this.#attribution.isForeign(each));
    const small = reduction && (await this.#underSettings(reduction.shrunk));
    const plan = small?.plan ?? failing.plans[0];
    return {
      ...there(own, failing),
      failing: plan,
      shrunk: small?.run,
      isKept: this.#later.keep(plan, this.#hunted),
    };
  }

  /** The shrinker resets options, but the fix may be one of them. Undefined if the script passes with the user's settings. */
  async #underSettings(shrunk: StoredRun): Promise<{ plan: PlanInput; run?: StoredRun } | undefined> {
    const plan = withSettings(shrunk.plan, this.#hunted);
    if (isEqual(settingsOf(plan), settingsOf(shrunk.plan))) return { plan, run: shrunk };
    const sightings = sightingsOf(seenIn(await runInMemory(plan, this.#session.project)), plan);
    return sightings.some((each) => !this.#attribution.isForeign(each)) ? { plan } : undefined;
  }
}

function there(own: Rechecked, sighting: Sighting): Answer {
  return { ...own, state: "there", why: undefined, sighting, failing: sighting.plans[0] };
}

/** The reason why the script decided nothing comes first. */
function unknown(own: Rechecked, why: string): Answer {
  return { ...own, state: "unknown", why: own.why ?? why };
}
