/** A source of trials: the listed and the drawn scripts of a replicated store. Its state is a fold over its journal's entries. */

import { fields } from "../../../../core/history/fault-spans.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { hitsOf } from "../../../../core/result.ts";
import { hashLabel } from "../../../../core/runtime/random.ts";
import { mergeScopes, type Scope } from "../../../../core/scope.ts";
import { workloadsFor } from "../../../registry.ts";
import type { Engine } from "../../engine.ts";
import { ExecutorError } from "../../executor/executor.ts";
import { applies, type Space, whyRefused } from "../../hunt/space.ts";
import type { End } from "../../scope.ts";
import { breakdown } from "../../trial.ts";
import type { CaseEntry } from "../explorer.ts";
import type { CaseSource } from "../source.ts";
import type { ExploreCoverage } from "../summary.ts";
import { type Pending, RANKS, REGISTER, StoreCases } from "./cases.ts";
import { DrawnSearch, SEEDS } from "./drawn/search.ts";
import { LOAD_RATE, underLoad } from "./drawn/under-load.ts";
import { contains, type Round } from "./rounds.ts";
import {
  coverageOfScripts,
  doubtOfScripts,
  ruledOutBy,
  scopeOfRun,
  scopeOfRuns,
  scopeOfScripts,
} from "./scope.ts";
import { planOfFinding, type ScriptResult, scriptTrial } from "./trial.ts";
import type { Style } from "./writer.ts";

interface Job extends Pending {
  readonly subject: { readonly workload: string };
  readonly plan: PlanInput;
  /** Whether the journal has begun this very script. Another release may number its cases otherwise. */
  isBegun?: boolean;
}

export interface FinishedScript {
  readonly job: Job;
  readonly plan: PlanInput;
  readonly result: ScriptResult;
}

/** Those that are explored unless the user names another. */
const WORKLOADS = ["register", "watch"];
/** Seconds. Such a call should still wait when its leader comes back. */
const TIMEOUT = 10;
/** How many scripts an exploration draws. A hunt draws as long as it lasts. */
const MOST_DRAWN = 300;
/** After a hunt's opening, one in so many of its scripts is a listed one. */
const TURNS_PER_LISTED = 5;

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
  /** What the drawn scripts that passed have checked. A long hunt could not keep each of them whole. */
  scopeOfPasses: Scope = mergeScopes([]);
  readonly #isHunt: boolean;
  /** The workload of the drawn scripts, if there are any. */
  readonly #drawnFor: string | undefined;
  readonly #failing: Round[] = [];
  #begun = 0;
  readonly #space: Space;
  readonly #seed: number;
  readonly #cases: StoreCases;
  readonly #running = new Map<number, Promise<void>>();
  #count = 0;

  constructor(space: Space, seed: number, isHunt = false) {
    const { system, fixed } = space;
    const nodes = fixed.nodes ?? (space.nodes.includes(3) ? 3 : Math.min(...space.nodes));
    const names = space.workloads.map(({ name }) => name);
    const usual = WORKLOADS.slice(0, isHunt ? 1 : undefined).filter((name) => names.includes(name));
    // Only the cases of a register find out whether a store fails over.
    const drawsForAny = system.quorum === "majority";
    const hasRegister = workloadsFor(system, space.registry).some(({ name }) => name === REGISTER);
    const takesAny = !isHunt || (drawsForAny && !hasRegister);
    this.workloads = nodes < 2 ? [] : usual.length > 0 || !takesAny ? usual : names.slice(0, 1);
    const [first = REGISTER] = this.workloads;
    this.#drawnFor = first === REGISTER || drawsForAny ? first : undefined;
    if (this.#drawnFor === undefined)
      this.spared.set("drawn scripts", `for the workload ${first}, they need quorum: "majority"`);
    this.#space = space;
    this.#seed = seed;
    this.#isHunt = isHunt;
    const faults = space.faults.filter((fault) => first === REGISTER || applies(space, fault, first));
    this.drawn = new DrawnSearch({ ...space, faults }, seed, isHunt);
    const failsOver = nodes > 2 && system.quorum !== "all";
    const style: Style = {
      nodes,
      hasLeader: true,
      failsOver,
      readsFollowers: true,
      hasEnding: failsOver && this.#allows("partition"),
    };
    this.#cases = new StoreCases(this.workloads, style, (pending) => this.#add(pending));
    for (const request of failsOver ? ["membership", "transfer"] : []) this.#allows(request);
    if (this.workloads.length > 0) this.#cases.begin();
  }

  get style(): Style {
    return this.#cases.style;
  }

  get isPastOpening(): boolean {
    return this.drawn.count > 0 && [...this.open.values()].every(({ rank }) => rank > RANKS.telling);
  }

  /** How many scripts an exploration has yet to draw. */
  get undrawn(): number {
    return this.#isHunt || !this.#canDraw ? 0 : MOST_DRAWN - this.drawn.count;
  }

  next(engine: Engine<CaseEntry>, known: readonly string[]): Promise<void> | undefined {
    const prefersDrawn = this.#isHunt && this.#begun % TURNS_PER_LISTED !== 0;
    const rankOf = ({ rank }: Job): number =>
      prefersDrawn && rank === RANKS.drawn ? RANKS.telling + 0.5 : rank;
    let best: readonly [number, Job] | undefined;
    for (const each of this.open)
      if (!this.#running.has(each[0]) && (best === undefined || rankOf(each[1]) < rankOf(best[1])))
        best = each;
    if (best === undefined) return this.#running.size > 0 ? Promise.race(this.#running.values()) : undefined;
    const [number, { plan, rank, event }] = best;
    const reached = rank !== RANKS.drawn ? undefined : event === "long" ? [] : this.drawn.known;
    engine.record({ begun: number, digest: digestOf(plan) });
    const began = engine.spent().seconds;
    const running = engine.executor
      .run(scriptTrial, { plan, known, reached })
      .catch((error: unknown) => {
        if (error instanceof ExecutorError) throw error;
        return breakdown(error);
      })
      .then((outcome) => {
        this.quickest = Math.min(this.quickest, engine.spent().seconds - began);
        engine.record({ case: number, outcome, ...engine.spent() } as CaseEntry);
      })
      .finally(() => this.#running.delete(number));
    this.#running.set(number, running);
    return running;
  }

  absorb(entry: CaseEntry): FinishedScript | undefined {
    const job = this.open.get("begun" in entry ? entry.begun : entry.case);
    if (job !== undefined && "begun" in entry) {
      job.isBegun = entry.digest === digestOf(job.plan);
      this.#begun++;
      this.#draw();
    }
    if ("begun" in entry || job?.isBegun !== true) return undefined;
    this.open.delete(entry.case);
    const result = entry.outcome as ScriptResult;
    const finished = { job, plan: planOfFinding(job.plan, result), result };
    this.finished.push(this.#kept(finished));
    if (result.validity !== "broken") {
      this.drawn.absorb(job, result);
      job.learn?.(result);
    }
    if (result.validity === "invalid" && job.round) this.#failing.push(job.round);
    for (const [number, other] of this.open)
      if (!other.isBegun && this.#failing.some((round) => other.round && contains(other.round, round))) {
        this.open.delete(number);
        this.superseded.push(other);
      }
    this.#draw();
    return finished;
  }

  scopeOfCases(): Scope {
    const missing = this.#canDraw ? this.drawn.missing(this.style) : [];
    return mergeScopes([
      { notTried: [...ruledOutBy(this.style), ...missing] },
      scopeOfRuns(this.finished),
      this.scopeOfPasses,
    ]);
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

  get #canDraw(): boolean {
    return this.#cases.isStyled && this.#drawnFor !== undefined && this.#space.faults.length > 0;
  }

  /** Keeps one drawn script ready, so that each is drawn with all that is known by then. */
  #draw(): void {
    const isReady = [...this.open.values()].some(({ rank, isBegun }) => rank === RANKS.drawn && !isBegun);
    if (!isReady && (this.#isHunt ? this.#canDraw : this.undrawn > 0)) this.#add(this.#nextDrawn());
  }

  /** Another workload gets no long script, since the writes of a random load cannot be counted. */
  #nextDrawn(): Pending {
    const [script, workload = REGISTER] = [this.drawn.next(this.style), this.#drawnFor];
    if (workload === REGISTER) return script;
    if (script.event === "long") return this.#nextDrawn();
    return { ...script, workload, settings: { ...script.settings, rate: LOAD_RATE } };
  }

  #kept(finished: FinishedScript): FinishedScript {
    const { job, result } = finished;
    if (job.rank !== RANKS.drawn || result.validity !== "valid") return finished;
    // One of its many faults may well find nothing to hit, and the scope counts only those that did.
    const isHit = result.faults.some((each) => hitsOf(each) > 0);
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
      result: { ...result, ...nothing, isHit },
    };
  }

  #add(pending: Pending): void {
    const { workload, steps, settings } = pending;
    const faults = [...new Set(steps.flatMap(({ fault }) => fault ?? []))];
    const effects = steps.flatMap(({ fault, value = null }) =>
      fault === "restart" ? (fields(value).power ? "power" : "kill") : (fault ?? []),
    );
    if (!effects.map((effect) => this.#allows(effect)).every(Boolean)) return;
    const { fixed, workloads, system } = this.#space;
    const nodes = settings?.nodes ?? this.style.nodes;
    const options: unknown = Object(settings)[system.name];
    const plan: PlanInput = {
      ...settings,
      ...fixed,
      ...(options !== undefined && { [system.name]: options }),
      workload,
      workloadOptions: workloads.find(({ name }) => name === workload)?.fixed,
      nodes,
      ...(settings?.rate === undefined && { concurrency: nodes }),
      timeout: Math.max(TIMEOUT, fixed.timeout ?? 0),
      // The ending of a script takes the place of that stage.
      availability: { ...fixed.availability, minority: false },
      seed: settings?.seed ?? hashLabel(this.#seed, JSON.stringify([workload, steps])) % SEEDS,
      faults,
      script: pending.rank === RANKS.drawn && workload !== REGISTER ? underLoad(steps) : [...steps],
    };
    // Only these wait for an event, which the system may not report.
    const hasReported = ({ result }: FinishedScript): boolean =>
      "points" in result && result.points.includes("become-leader");
    if (pending.event === "election" && (!this.finished.some(hasReported) || whyRefused(this.#space, plan)))
      return void this.spared.set(
        "faults at the moment of an election",
        "the system reports no become-leader",
      );
    this.open.set(this.#count++, { ...pending, subject: { workload }, plan });
  }

  #allows(fault: string): boolean {
    const { faults, leftOut } = this.#space;
    if (faults.some(({ name }) => name === fault)) return true;
    const { reason = "not among the faults that were named" } =
      leftOut.find(({ name }) => name === fault) ?? {};
    this.spared.set(fault, reason);
    return false;
  }
}

function digestOf({ workload, script }: PlanInput): string {
  return hashLabel(0, JSON.stringify([workload, script])).toString(16);
}
