/**
 * The rule by which `repro` says that a bug is not reproduced, which is the state "gone". Findings, saved scenarios and
 * stored runs all come here.
 *
 * The bug's own script has to pass as often as its rate needs, which presence.ts decides. A partial fix gets that far too.
 * So after a few passes, a hunt searches around the bug. Nights and `bisect` run only the script, and so only say that it
 * passes.
 *
 * What is left of a bug may have another name, and a fix may replace the bug with another. So any violation that these runs
 * meet fails the command, unless an open or accepted finding explains it.
 */
import { cpuClock } from "../../cluster/cpu-time.ts";
import type { PlanInput } from "../../core/plan.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { hashLabel } from "../../core/runtime/random.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isDeterministic } from "../registry.ts";
import { reasonOf } from "../run/best-effort.ts";
import type { Spent } from "../run/cpu-budget.ts";
import { runAndStore, runInMemory, type StoredRun } from "../run/stored-run.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { Attribution } from "./attribution.ts";
import { LaterScripts } from "./later-scripts.ts";
import { isEqual } from "./pattern.ts";
import { NO_PLAN } from "./presence.ts";
import { huntedPlanOf, type Question } from "./question.ts";
import type { Rechecked } from "./recheck.ts";
import type { Searched } from "./search.ts";
import { isInterrupted, type ReviewSession } from "./session.ts";
import { settingsOf, withSettings } from "./settings.ts";
import { type Sighting, seenIn, sightingsOf } from "./sightings.ts";
import { Simulator } from "./simulator.ts";

/** The user's limits for all of the work, and what else the command decides. */
export interface Allowance {
  readonly trials?: number | undefined;
  /** The seconds that are left of `--budget`. */
  readonly secondsLeft?: (() => number) | undefined;
  readonly seed?: number | undefined;
  /** How many bugs the command hunts for, and how many of them are left, including this bug. They share the time. */
  readonly bugs?: { readonly all: number; readonly left: number };
}

/** What a hunt has run. */
export interface HuntEvidence extends Omit<Searched, "failing"> {
  readonly workload: string;
  /** Set if the bug was found on real nodes, and the hunt ran in the simulator. */
  readonly isOnlySimulated?: true;
  /** Set if a limit of the user ended it early. A whole hunt has up to `wholeRuns` cases and trials. */
  readonly cutShort?: { readonly by: "--trials" | "--budget"; readonly wholeRuns: number } | undefined;
}

export interface Answer extends Rechecked {
  readonly hunt?: HuntEvidence | undefined;
  /** Why no hunt ran. If the state is "gone" all the same, only the script has passed. */
  readonly whyNoHunt?: string | undefined;
  /** The stored run of the `failing` plan, and whether that plan is kept for the next time. */
  readonly shrunk?: StoredRun | undefined;
  readonly isKept?: boolean;
  /** The backend of the run that has failed, if nights cannot repeat that run. */
  readonly unrepeatedOn?: string;
  /** The violations that were met on the way, and that are not this bug. */
  readonly otherViolations?: readonly OtherViolation[];
  /** The one of those that no finding explains. It may hide the bug, so the state is "unknown". */
  readonly newFailure?: OtherViolation | undefined;
}

interface OtherViolation {
  readonly signature: string;
  readonly summary: string;
  /** The finding that explains it. A new violation has the report of a run instead. */
  readonly finding?: string | undefined;
  readonly report?: string | undefined;
}

/** Runs the bug's own script within these limits. */
type Script = (limits: Pick<Allowance, "trials" | "secondsLeft">) => Promise<Rechecked>;

const SEEDS = 1_000_000_000;
/** CPU-seconds for the passes of the script that come before the hunt, and for shrinking what the hunt has found. */
const FIRST_PASSES = 10;
const SHRINKING = 20;
/** About so many passes come first, whatever they cost. Most scripts need no more, or have by then shown that they no longer fit. */
const FEW_RUNS = 12;
/** Unless the user sets a limit, a hunt ends after so many runs, CPU-seconds, or seconds on real nodes. */
const USUAL = { runs: 1_000, cpuSeconds: 90, realSeconds: 180 };
/** However costly a run is, a hunt makes so many. */
const LEAST_RUNS = { simulated: 20, real: 3 };
/** The least part of the usual hunt that one of many bugs gets. */
const LEAST_PART = 1 / 6;
/** The CPU-seconds in which each further thread loads the project and compiles its hot code. */
const WARM_UP = 5;
/** A hunt in which a smaller share of the runs was valid has shown too little. */
const LEAST_VALID = 1 / 4;

/** `question` may be the reason why no hunt is to run. If the bug is a finding, `id` then names it. */
export async function isGone(
  question: Question | string,
  script: Script,
  allowance: Allowance,
  session: ReviewSession,
  id?: string,
): Promise<Answer> {
  if (typeof question !== "string") {
    const inquiry = new Inquiry(question, allowance, session);
    return withOthers(await inquiry.answer(script), inquiry.attribution, session);
  }
  const own = { ...(await script(allowance)), whyNoHunt: question };
  const [first] = own.otherSightings ?? [];
  if (first === undefined || own.state === "there") return own;
  const attribution = new Attribution({ id, signatures: [], plan: first.plans[0] }, first.given, session);
  const other = await attribution.firstCounting(own.otherSightings ?? []);
  return withOthers(other ? failedWith(own, other, false) : own, attribution, session);
}

export function exitCodeOf({ state, newFailure }: Answer): 0 | 1 | 2 {
  return newFailure === undefined ? ({ gone: 0, there: 1, unknown: 2 } as const)[state] : 1;
}

async function withOthers(
  answer: Answer,
  { explained }: Attribution,
  session: ReviewSession,
): Promise<Answer> {
  const known = [...explained].map(([finding, sighting]) => ({ ...nameOf(sighting), finding }));
  const { failing, shrunk: stored } = answer;
  if (answer.newFailure === undefined || failing === undefined) return { ...answer, otherViolations: known };
  const shrunk =
    stored ??
    (isDeterministic(failing) ? await runAndStore(failing, session.project, session.store) : undefined);
  const newFailure = { ...answer.newFailure, report: shrunk?.report };
  return { ...answer, shrunk, newFailure, otherViolations: [...known, newFailure] };
}

function nameOf({ violation: { signature, summary } }: Sighting): OtherViolation {
  return { signature, summary };
}

function failedWith(own: Rechecked, sighting: Sighting, isOwn: boolean): Answer {
  const failure = { sighting, failing: sighting.plans[0], shrunk: realRunOf(sighting) };
  return isOwn
    ? { ...own, ...failure, state: "there", why: undefined }
    : { ...unknown(own, "a new failure was found"), ...failure, newFailure: nameOf(sighting) };
}

/** A real run cannot be made again, so the run that the hunt has stored is shown. */
function realRunOf({ plans: [plan], stored }: Sighting): StoredRun | undefined {
  if (isDeterministic(plan) || stored === undefined) return undefined;
  const directory = RunDirectory.open(stored.directory);
  const { result, ...run } = directory.read();
  return result && { ...run, result, directory, report: stored.report, repeat: stored.repeat };
}

class Inquiry {
  readonly attribution: Attribution;
  readonly #question: Question;
  readonly #allowance: Allowance;
  readonly #session: ReviewSession;
  readonly #hunted: PlanInput;
  readonly #later: LaterScripts;
  /** The runs before the hunt. */
  #runs = 0;

  constructor(question: Question, allowance: Allowance, session: ReviewSession) {
    this.#question = question;
    this.#allowance = allowance;
    this.#session = session;
    this.#hunted = huntedPlanOf(question, session.project);
    this.attribution = new Attribution(question, this.#hunted, session);
    this.#later = new LaterScripts(question.key, session, question.further);
  }

  async answer(script: Script): Promise<Answer> {
    const mayRun = (runs: number): boolean =>
      this.#limitAfter(runs) === undefined && !isInterrupted(this.#session);
    const earlier = await this.#later.test(this.#hunted, this.attribution, mayRun);
    if (earlier.sighting !== undefined)
      return {
        ...this.#failed({ ...NO_PLAN, why: undefined, runs: earlier.runs }, earlier.sighting),
        foundIn: "an earlier hunt",
      };
    const { trials, secondsLeft = () => Infinity } = this.#allowance;
    // A rare bug needs many passes, and the hunt does not wait for them. A count of runs must not depend on the machine.
    const mayWait = trials === undefined && isDeterministic(this.#question.plan);
    const spent = cpuClock();
    let [asked, isPostponed] = [0, false];
    const own = await this.#play(script, {
      trials: trials && trials - earlier.runs,
      secondsLeft() {
        isPostponed ||= mayWait && ++asked > FEW_RUNS && spent() > FIRST_PASSES;
        return isPostponed ? 0 : secondsLeft();
      },
    });
    this.#runs = earlier.runs + own.runs;
    if (exitCodeOf(own) === 1 || own.runs === 0) return own;
    if (earlier.problem !== undefined) return unknown(own, earlier.problem);
    if (isInterrupted(this.#session)) return unknown(own, "its runs were interrupted");
    const limit = this.#limitAfter(0);
    if (limit !== undefined) return unknown(own, `${limit} left no room for a hunt; raise it`);
    return this.#afterHunt(own, isPostponed && own.state === "unknown" ? script : undefined).catch(
      (error: unknown) => {
        if (!(error instanceof UsageError)) throw error;
        const why = `no hunt can run on the backend ${this.#hunted.place}: ${reasonOf(error)}`;
        // A system that was tested on a real backend need not run in the simulator.
        return this.#question.plan.place === "simulated"
          ? { ...own, state: "unknown", why }
          : { ...own, whyNoHunt: why };
      },
    );
  }

  /** The script may also fail in another way. */
  async #play(script: Script, limits: Parameters<Script>[0]): Promise<Answer> {
    const own = await script(limits);
    const other =
      own.state === "there" ? undefined : await this.attribution.firstCounting(own.otherSightings ?? []);
    return other === undefined ? own : this.#failed(own, other);
  }

  #failed(own: Rechecked, sighting: Sighting): Answer {
    return failedWith(own, sighting, this.attribution.isOwn(sighting));
  }

  /** The flag whose limit is reached after so many further runs. */
  #limitAfter(runs: number): "--trials" | "--budget" | undefined {
    const { trials = Infinity, secondsLeft = () => Infinity } = this.#allowance;
    return this.#runs + runs >= trials ? "--trials" : secondsLeft() <= 0 ? "--budget" : undefined;
  }

  /** A script that is `postponed` makes all its passes after the hunt. */
  async #afterHunt(first: Rechecked, postponed: Script | undefined): Promise<Answer> {
    const { hunt, failing } = await this.#hunt(first.isMoot === true, postponed !== undefined);
    if (failing !== undefined) return { ...(await this.#shrink(first, failing)), hunt, foundIn: "this hunt" };
    if (isInterrupted(this.#session))
      return { ...first, state: "unknown", why: "the hunt was interrupted", hunt };
    const own = postponed ? await this.#play(postponed, this.#allowance) : first;
    if (exitCodeOf(own) === 1) return own;
    const { twin } = this.attribution;
    const lack = twin
      ? `${twin.id} still shows the same violation on the backend ${twin.backend}, and may be the same bug; fix or accept that finding first`
      : lackOf(hunt);
    if (lack !== undefined) return { ...unknown(own, lack), hunt };
    // A fix may remove the very call that a script aims at. The listed cases then stand in for the script.
    const { exploredCase, scriptSteps } = this.#question.plan;
    const isListed = (exploredCase ?? scriptSteps) !== undefined && hunt.doubt === undefined;
    if (own.isMoot && isListed) return { ...own, state: "gone", why: undefined, explored: hunt.cases, hunt };
    return { ...own, hunt };
  }

  /** With `needsAllCases`, the listed cases come first. Rejects with UsageError. */
  async #hunt(
    needsAllCases: boolean,
    leavesTime: boolean,
  ): Promise<{ hunt: HuntEvidence; failing?: Sighting | undefined }> {
    const { plan, original, key } = this.#question;
    const { trials, secondsLeft, seed = 0, bugs = { all: 1, left: 1 } } = this.#allowance;
    const { jobs = 1, search } = this.#session;
    const input = this.#hunted;
    const part = needsAllCases ? 2 : Math.max(LEAST_PART, 1 / bugs.all);
    const wholeRuns = Math.ceil(part * USUAL.runs);
    const isWhole = ({ runs, seconds, cpuSeconds }: Spent & { readonly runs: number }): boolean =>
      isDeterministic(input)
        ? runs >= wholeRuns ||
          (runs >= LEAST_RUNS.simulated && cpuSeconds >= part * USUAL.cpuSeconds + WARM_UP * (jobs - 1))
        : runs >= LEAST_RUNS.real && seconds >= part * USUAL.realSeconds;
    const budget = secondsLeft && secondsLeft() / (bugs.left + Number(leavesTime));
    const { failing, ...searched } = await asTask("searching for a variant of the bug", () =>
      search(
        {
          input,
          plan,
          original,
          seed: hashLabel(seed, key) % SEEDS,
          budget,
          cases: needsAllCases ? "first" : undefined,
          isOver: (effort) =>
            (trials ?? budget) === undefined ? isWhole(effort) : this.#limitAfter(effort.runs) !== undefined,
          firstWanted: (sightings) => this.attribution.firstCounting(sightings),
        },
        this.#session,
      ),
    );
    const runs = searched.cases + searched.trials;
    const limit = searched.seconds >= (budget ?? Infinity) ? "--budget" : this.#limitAfter(runs);
    const by = failing !== undefined || isWhole({ ...searched, runs }) ? undefined : limit;
    const hunt = { ...searched, workload: plan.workload, cutShort: by && { by, wholeRuns } };
    return { hunt: input.place === plan.place ? hunt : { ...hunt, isOnlySimulated: true }, failing };
  }

  async #shrink(own: Rechecked, failing: Sighting): Promise<Answer> {
    if (!isDeterministic(this.#hunted)) {
      const isKept = this.#later.keep(failing.plans[0], this.#hunted);
      return { ...this.#failed(own, failing), isKept };
    }
    const { shrinkBudget = SHRINKING } = this.#session;
    const seconds = Math.floor(Math.min(shrinkBudget, this.#allowance.secondsLeft?.() ?? Infinity));
    const simulator = new Simulator(this.#session, Math.max(0, seconds));
    const reduction = await simulator.shrink(failing, (each) => this.attribution.isForeign(each));
    const small = reduction && (await this.#underSettings(reduction.shrunk));
    const plan = small?.plan ?? failing.plans[0];
    return {
      ...this.#failed(own, failing),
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
    return sightings.some((each) => !this.attribution.isForeign(each)) ? { plan } : undefined;
  }
}

/** Why a hunt without the bug has tested too little, if so. */
function lackOf({
  cases,
  trials,
  valid,
  passed,
  ownFaults,
  faults,
  cutShort,
  lastProblem,
  unserved,
}: HuntEvidence): string | undefined {
  if (unserved?.length)
    return `the bug's steps call ${unserved.join(", ")}, which never succeeded in the hunt`;
  if (valid < LEAST_VALID * (cases + trials)) return `too few runs of the hunt were valid: ${lastProblem}`;
  const missing = ownFaults.filter((fault) => !faults.includes(fault));
  const hasTested = passed.cases + passed.trials > 0;
  if (cutShort && (missing.length > 0 || !hasTested))
    return `${cutShort.by} ended the hunt before it had tested ${missing.join(", ") || "anything"}; raise it`;
  return hasTested ? undefined : `no run of the hunt tested anything: ${lastProblem}`;
}

/** The reason why the script decided nothing comes first. */
function unknown(own: Rechecked, why: string): Answer {
  return { ...own, state: "unknown", why: own.why ?? why };
}
