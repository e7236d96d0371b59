/** A source of trials: the listed and the drawn scripts of a replicated store. Its state is a fold over its journal's entries. */

import { NO_STALLS } from "../../../../cluster/simulator/programs/launch.ts";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { hashLabel } from "../../../../core/runtime/random.ts";
import { STALL } from "../../../../core/runtime/stalls.ts";
import { mergeScopes, type Omission, routine, type Scope } from "../../../../core/scope.ts";
import { whyBeyondLimits } from "../../../../core/script/limits.ts";
import { contains, type Round } from "../../../search/scripts/rounds.ts";
import type { Style } from "../../../search/scripts/writer.ts";
import type { Engine } from "../../engine.ts";
import { asBreakdown } from "../../executor/executor.ts";
import { workOf } from "../../observation/cost.ts";
import type { End } from "../../scope.ts";
import { isAskedFor, reasonInWords, type Space, whyRefused } from "../../space/space.ts";
import type { CaseEntry } from "../explorer.ts";
import type { CaseSource } from "../source.ts";
import type { ExploreCoverage } from "../summary.ts";
import { type Pending, RANKS, StoreCases, type Subject, strategyOf } from "./cases.ts";
import { DrawnSearch } from "./drawn/search.ts";
import { ScriptOrder } from "./order.ts";
import { effectsOf, planOf, stepsOf, subjectOf } from "./plans.ts";
import {
  coverageOfScripts,
  doubtOfScripts,
  ruledOutBy,
  scopeOfRun,
  scopeOfRuns,
  scopeOfScripts,
} from "./scope.ts";
import { StallSearch, type Store } from "./stall-search.ts";
import { Tolerance } from "./tolerance.ts";
import { planOfFinding, type ScriptResult, scriptTrial } from "./trial.ts";

export interface Job extends Pending {
  readonly subject: Subject;
  readonly plan: PlanInput;
  /** For a listed script: what its copies for other workloads have in common. */
  readonly key?: string | undefined;
  /** Whether the journal has begun this very script. Another build may number its cases otherwise. */
  isBegun?: boolean;
}

export interface FinishedScript {
  readonly job: Job;
  readonly plan: PlanInput;
  readonly result: ScriptResult;
}

/** The workloads that come first. An exploration of a store with many workloads takes only these. */
const USUAL_WORKLOADS = ["register", "watch"];
const FEW_WORKLOADS = 6;
/** How many scripts an exploration draws. A hunt draws as long as it lasts. */
const MOST_DRAWN = 300;
/** A workload gets no further drawn scripts once so many in a row were beyond the plan's limits. */
const MOST_EXCLUDED = 50;

export class ScriptExplorer implements CaseSource {
  readonly workloads: readonly string[];
  readonly open = new Map<number, Job>();
  readonly finished: FinishedScript[] = [];
  /** The scripts that have a round which fails by itself. They would only show that failure again. */
  readonly superseded: Job[] = [];
  /** What no script could inject, with the reason. */
  readonly spared = new Map<string, string>();
  readonly seesWatches = false;
  quickest = Number.POSITIVE_INFINITY;
  readonly drawn: DrawnSearch;
  readonly tolerance: Tolerance;
  readonly order: ScriptOrder;
  /** What the drawn scripts that passed have checked. A long hunt could not keep each of them whole. */
  scopeOfPasses: Scope = mergeScopes([]);
  readonly #isHunt: boolean;
  /** The scripts of the first one show the store's style, and the others begin after them. */
  readonly #subjects: readonly Subject[];
  readonly #stalls = new Map<Subject, StallSearch>();
  readonly #undrawable = new Set<Subject>();
  readonly #failing: Job[] = [];
  readonly #space: Space;
  readonly #seed: number;
  readonly #running = new Map<number, Promise<void>>();
  #count = 0;

  constructor(space: Space, seed: number, isHunt = false) {
    const { system, fixed } = space;
    const nodes = fixed.nodes ?? (space.nodes.includes(3) ? 3 : Math.min(...space.nodes));
    this.#space = space;
    this.#seed = seed;
    this.#isHunt = isHunt;
    this.drawn = new DrawnSearch(space, seed, isHunt);
    this.tolerance = new Tolerance(system, nodes, fixed.essentialNodes);
    const failsOver = nodes > 2 && system.quorum !== "all";
    const style: Style = { nodes, hasLeader: true, failsOver, readsFollowers: true, hasEnding: true };
    const names = nodes < 2 ? [] : workloadsToTry(space, isHunt);
    this.#subjects = names.flatMap((workload) => unlessThrown(() => subjectOf(workload, style, space)) ?? []);
    this.workloads = this.#subjects.map(({ workload }) => workload);
    this.order = new ScriptOrder(this.#subjects, this.tolerance, isHunt);
    // No script is even written for these faults unless they are allowed, so their absence has to be noted here.
    for (const fault of [...(failsOver ? ["membership", "transfer"] : []), "power"]) this.#allows(fault);
    for (const subject of this.#subjects.slice(0, isHunt ? undefined : 1)) this.#prepareStalls(subject);
    const [first] = this.#subjects;
    if (first === undefined) return;
    const add = (pending: Pending): boolean => this.#add(pending, first);
    new StoreCases(first, add).begin(() => this.tolerance.learn(first, add, () => this.#listAll(first)));
  }

  get style(): Style {
    return (this.#subjects[0] as Subject).style;
  }

  get essentialNodes(): readonly string[] {
    return this.tolerance.needsAll ? [] : this.tolerance.essentialNodes;
  }

  /** The faults that the user has asked for by name. */
  get namedFaults(): readonly string[] {
    return this.#space.namedFaults ? this.#space.faults.map(({ name }) => name) : [];
  }

  /** How many scripts an exploration has yet to draw. */
  get undrawn(): number {
    const canDraw = this.#subjects.some((subject) => this.#canDraw(subject));
    return this.#isHunt || !canDraw ? 0 : Math.max(0, MOST_DRAWN - this.drawn.count);
  }

  next(engine: Engine<CaseEntry>, known: readonly string[]): Promise<void> | undefined {
    const waiting = [...this.open].filter(([number]) => !this.#running.has(number));
    const due = this.order.next(waiting.map(([, job]) => job));
    const best = waiting.find(([, job]) => job === due);
    if (best === undefined) return this.#running.size > 0 ? Promise.race(this.#running.values()) : undefined;
    const [number, { plan, rank, event, names = [] }] = best;
    const strategy = strategyOf({ rank });
    const measures = event === "long" || event === "recovery";
    const reached = rank !== RANKS.drawn ? undefined : measures ? [] : this.drawn.known;
    engine.record({ begun: number, digest: digestOf(plan), origin: [strategy, ...names] });
    const began = engine.spent().seconds;
    const running = engine.executor
      .run(scriptTrial, { plan, known, reached })
      .catch(asBreakdown)
      .then((outcome) => {
        this.quickest = Math.min(this.quickest, engine.spent().seconds - began);
        engine.record({ case: number, strategy, outcome, ...engine.spent() });
      })
      .finally(() => this.#running.delete(number));
    this.#running.set(number, running);
    return running;
  }

  absorb(entry: CaseEntry): FinishedScript | undefined {
    const job = this.open.get("begun" in entry ? entry.begun : entry.case);
    if (job !== undefined && "begun" in entry) {
      job.isBegun = entry.digest === digestOf(job.plan);
      if (job.isBegun) this.order.begin(job);
      this.#draw();
    }
    if ("begun" in entry || job?.isBegun !== true) return undefined;
    this.open.delete(entry.case);
    const result = entry.outcome as ScriptResult;
    const finished = { job, plan: planOfFinding(job.plan, result), result };
    this.finished.push(this.#kept(finished));
    this.order.end(job, result.validity === "broken" ? undefined : workOf(result.counts));
    if (result.validity !== "broken") {
      this.drawn.absorb(job, result);
      this.#stalls.get(job.subject)?.absorb(job, result);
      job.learn?.(result);
    }
    if (result.validity === "invalid" && job.round) this.#failing.push(job);
    for (const [number, other] of this.open)
      if (!other.isBegun && this.#failing.some((failing) => repeats(other, failing))) {
        this.open.delete(number);
        this.superseded.push(other);
      }
    this.#draw();
    return finished;
  }

  scopeOfCases(): Scope {
    const [first] = this.#subjects;
    const missing = first && this.#canDraw(first) ? this.drawn.missing(first) : [];
    const unstalled = StallSearch.notTried([...this.#stalls.values()], this.#isHunt);
    return mergeScopes([
      { notTried: [...ruledOutBy(this, this.#space.system), ...missing, ...unstalled] },
      scopeOfRuns(this.finished, this.#isHunt),
      this.scopeOfPasses,
    ]);
  }

  /** What no script could inject, and the workloads under which no script runs. */
  sparedOmissions(): Omission[] {
    const space = this.#space;
    const faults = [...this.spared].flatMap(([what, reason]) => {
      const omission = { what, why: reasonInWords(reason) };
      return isAskedFor(space, "fault", what) ? omission : routine([omission]);
    });
    const workloads = space.workloads.flatMap(({ name }) => {
      if (this.workloads.includes(name)) return [];
      const omission = {
        what: `workload ${name}`,
        why: "explore ran its scripts under other workloads",
        remedy: "Name a workload with `--workload`.",
      };
      return isAskedFor(space, "workload", name) ? omission : routine([omission]);
    });
    return [...faults, ...workloads];
  }

  scope(end: End): Scope {
    return scopeOfScripts(this, end);
  }

  coverage(scope = this.scope("budget")): ExploreCoverage {
    return coverageOfScripts(this, scope);
  }

  doubt(limit: "budget" | "trials" = "budget"): string | undefined {
    return doubtOfScripts(this, limit);
  }

  /** Lists the scripts of the first workload, and begins the others with the style that it has shown. */
  #listAll(first: Subject): void {
    for (const subject of this.#subjects) {
      const cases = new StoreCases(subject, (pending) => this.#add(pending, subject));
      const list = (): void => {
        subject.isStyled = true;
        // An exploration has to run all that it lists, so its further workloads get the other scripts only by drawing.
        if (subject === first || this.#isHunt) cases.addAll(this.tolerance.isOwed);
        else cases.addPlain(RANKS.varied);
      };
      subject.style = first.style;
      if (subject === first) list();
      else cases.begin(list);
    }
  }

  #canDraw(subject: Subject): boolean {
    return subject.isStyled && subject.faults.length > 0 && !this.#undrawable.has(subject);
  }

  /** Keeps one drawn script of each workload ready, so that each is drawn with all that is known by then. */
  #draw(): void {
    this.#offerStalls();
    const ready = [...this.open.values()].filter(({ rank, isBegun }) => rank === RANKS.drawn && !isBegun);
    for (const subject of this.#subjects) {
      if (!this.#canDraw(subject) || ready.some((job) => job.subject === subject)) continue;
      for (let excluded = 0; this.#isHunt || this.undrawn > 0; excluded++) {
        if (excluded === MOST_EXCLUDED) this.#undrawable.add(subject);
        if (excluded === MOST_EXCLUDED || this.#add(this.drawn.next(subject, this.tolerance), subject)) break;
      }
    }
  }

  #prepareStalls(subject: Subject): void {
    const lack = this.#space.leftOut.find(({ name }) => name === STALL)?.reason;
    // The nodes of a model have no threads, so nothing of theirs is left out.
    if (lack === NO_STALLS) this.spared.set(STALL, lack);
    if (!subject.faults.includes(STALL)) return;
    const { admin } = this.#space.system;
    const canRejoin = admin === undefined || (admin.members ?? admin.add) !== undefined;
    const store = (): Store => ({
      ...subject.style,
      faults: subject.faults.filter((fault) => fault !== "membership" || canRejoin),
      // Snapshots have scenarios of their own.
      requests: subject.requests.filter((request) => request !== "snapshot"),
      further: subject.operations.further,
      essentialNodes: this.essentialNodes,
      writesPerSnapshot: this.drawn.reached.writesPerSnapshot,
    });
    this.#stalls.set(subject, new StallSearch(store, this.#seed, this.#isHunt));
  }

  /** Keeps one script with a stall ready for each workload. */
  #offerStalls(): void {
    const ready = [...this.open.values()].filter(({ rank, isBegun }) => rank === RANKS.stall && !isBegun);
    for (const [subject, search] of this.#stalls)
      if (this.#canDraw(subject) && !ready.some((job) => job.subject === subject))
        search.offer((pending) => this.#add(pending, subject));
  }

  #kept(finished: FinishedScript): FinishedScript {
    const { job, result } = finished;
    if (job.rank !== RANKS.drawn || result.validity !== "valid") return finished;
    // One of its many faults may well find nothing to hit, and the scope counts only those that did.
    const isHit = result.faults.some((each) => each.hits > 0);
    if (isHit) this.scopeOfPasses = mergeScopes([this.scopeOfPasses, scopeOfRun(result)]);
    const nothing = {
      scope: mergeScopes([]),
      faults: [],
      points: [],
      verdicts: [],
      acts: [],
      situations: [],
      unreached: {},
    };
    return {
      job: { ...job, steps: [], settings: {}, plan: {} },
      plan: {},
      result: { ...result, ...nothing, isHit: isHit && !result.isUnmet },
    };
  }

  /** Returns whether the search may run the script. */
  #add(given: Pending, subject: Subject): boolean {
    const space = this.#space;
    const pending = { ...given, steps: stepsOf(given, subject, space), isTranslated: true };
    const isAllowed = (effect: string): boolean => this.#allows(effect) && subject.faults.includes(effect);
    if (!effectsOf(pending.steps).map(isAllowed).every(Boolean)) return false;
    const plan = planOf(pending, subject, space, this.tolerance, this.#seed);
    if (whyBeyondLimits(pending.steps, plan) !== undefined) {
      const limits = (["target", "maxFaultDuration"] as const).filter((field) => plan[field] !== undefined);
      this.spared.set("cases with other faults", `they would exceed the plan's ${limits.join(" or ")}`);
      return false;
    }
    // Only these wait for an event, which the system may not report.
    const hasReported = ({ result }: FinishedScript): boolean =>
      "points" in result && result.points.includes("become-leader");
    if (pending.event === "election" && (!this.finished.some(hasReported) || whyRefused(space, plan))) {
      this.spared.set(
        "faults at the moment of an election",
        "the system does not report the event become-leader",
      );
      return false;
    }
    const isListed = given.rank > RANKS.first && given.rank < RANKS.stall;
    const key = isListed ? JSON.stringify([given.steps, given.settings]) : undefined;
    this.open.set(this.#count++, { ...pending, subject, plan, key });
    return true;
  }

  #allows(fault: string): boolean {
    const { faults, leftOut } = this.#space;
    if (fault === STALL && this.#space.mayStall) return true;
    if (faults.some(({ name }) => name === fault)) return true;
    const { reason = "--faults does not name these faults" } =
      leftOut.find(({ name }) => name === fault) ?? {};
    this.spared.set(fault, reason);
    return false;
  }
}

function workloadsToTry({ workloads }: Space, isHunt: boolean): string[] {
  const names = workloads.map(({ name }) => name);
  const usual = USUAL_WORKLOADS.filter((name) => names.includes(name));
  const all = [...new Set([...usual, ...names])];
  return isHunt || all.length <= FEW_WORKLOADS ? all : all.slice(0, Math.max(1, usual.length));
}

/** Whether a script has the round of one that failed. */
function repeats({ subject, round }: Job, failing: Job): boolean {
  return subject === failing.subject && round !== undefined && contains(round, failing.round as Round);
}

function digestOf({ workload, script }: PlanInput): string {
  return hashLabel(0, JSON.stringify([workload, script])).toString(16);
}
