/** A source of trials: the small scripts of a replicated store. Its state is a fold over its journal's entries. */
import { simulatedBackend } from "../../../../cluster/simulator/backend.ts";
import { fields } from "../../../../core/history/fault-spans.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { hashLabel } from "../../../../core/runtime/random.ts";
import type { Scope } from "../../../../core/scope.ts";
import type { Engine } from "../../engine.ts";
import { ExecutorError } from "../../executor/executor.ts";
import { type Space, whyRefused } from "../../hunt/space.ts";
import type { End } from "../../scope.ts";
import { breakdown } from "../../trial.ts";
import type { CaseEntry } from "../explorer.ts";
import type { CaseSource } from "../source.ts";
import type { ExploreCoverage } from "../summary.ts";
import { type Pending, RANKS, StoreCases } from "./cases.ts";
import { contains } from "./rounds.ts";
import { coverageOfScripts, doubtOfScripts, scopeOfRuns, scopeOfScripts } from "./scope.ts";
import { type ScriptResult, scriptTrial } from "./trial.ts";
import { type Style, THREADS_PER_NODE } from "./writer.ts";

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
/** A write costs a program a hundred times as much as a node that is written for the simulator. */
const MANY_WRITES = { programs: 200, models: 1_500 };
const SEEDS = 1_000_000_000;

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
  readonly #space: Space;
  readonly #seed: number;
  readonly #cases: StoreCases;
  readonly #running = new Map<number, Promise<void>>();
  #count = 0;

  constructor(space: Space, seed: number, isOpening = false) {
    const { system, fixed } = space;
    const nodes = fixed.nodes ?? (space.nodes.includes(3) ? 3 : Math.min(...space.nodes));
    const names = space.workloads.map(({ name }) => name);
    const usual = WORKLOADS.slice(0, isOpening ? 1 : undefined).filter((name) => names.includes(name));
    this.workloads = nodes < 2 ? [] : usual.length > 0 || isOpening ? usual : names.slice(0, 1);
    this.#space = space;
    this.#seed = seed;
    const failsOver = nodes > 2 && system.quorum !== "all";
    const style: Style = {
      nodes,
      hasLeader: true,
      failsOver,
      readsFollowers: true,
      hasEnding: failsOver && this.#allows("partition"),
      manyWrites: MANY_WRITES[simulatedBackend.runs(system) ? "models" : "programs"],
    };
    this.#cases = new StoreCases(this.workloads, style, (pending) => {
      if (!isOpening || pending.rank <= RANKS.telling) this.#add(pending);
    });
    if (this.workloads.length > 0) this.#cases.begin();
  }

  get style(): Style {
    return this.#cases.style;
  }

  next(engine: Engine<CaseEntry>, known: readonly string[]): Promise<void> | undefined {
    let best: readonly [number, Job] | undefined;
    for (const each of this.open)
      if (!this.#running.has(each[0]) && each[1].rank < (best?.[1].rank ?? Infinity)) best = each;
    if (best === undefined) return this.#running.size > 0 ? Promise.race(this.#running.values()) : undefined;
    const [number, { plan }] = best;
    engine.record({ begun: number, digest: digestOf(plan) });
    const began = engine.spent().seconds;
    const running = engine.executor
      .run(scriptTrial, { plan, known })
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
    if (job !== undefined && "begun" in entry) job.isBegun = entry.digest === digestOf(job.plan);
    if ("begun" in entry || job?.isBegun !== true) return undefined;
    this.open.delete(entry.case);
    const result = entry.outcome as ScriptResult;
    const finished = { job, plan: job.plan, result };
    this.finished.push(finished);
    if (result.validity !== "broken") job.learn?.(result);
    const failing = this.finished.filter((each) => each.result.validity === "invalid");
    for (const [number, other] of failing.length > 0 ? this.open : [])
      if (!other.isBegun && failing.some((each) => contains(other.rounds ?? [], each.job.rounds ?? []))) {
        this.open.delete(number);
        this.superseded.push(other);
      }
    return finished;
  }

  scopeOfCases(): Scope {
    return scopeOfRuns(this.finished);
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

  #add(pending: Pending): void {
    const { workload, steps, settings } = pending;
    const faults = [...new Set(steps.flatMap(({ fault }) => fault ?? []))];
    const effects = steps.flatMap(({ fault, value = null }) =>
      fault === "restart" ? (fields(value).power ? "power" : "kill") : (fault ?? []),
    );
    if (!effects.map((effect) => this.#allows(effect)).every(Boolean)) return;
    const { fixed, workloads } = this.#space;
    const { nodes } = this.style;
    const plan: PlanInput = {
      ...settings,
      ...fixed,
      workload,
      workloadOptions: workloads.find(({ name }) => name === workload)?.fixed,
      nodes,
      ...(settings?.rate === undefined && { concurrency: THREADS_PER_NODE * nodes }),
      timeout: Math.max(TIMEOUT, fixed.timeout ?? 0),
      // The ending of a script takes the place of that stage.
      availability: { ...fixed.availability, minority: false },
      seed: hashLabel(this.#seed, JSON.stringify([workload, steps])) % SEEDS,
      faults,
      script: [...steps],
    };
    // Only these wait for an event, which the system may not report.
    if (pending.event === "election" && whyRefused(this.#space, plan) !== undefined)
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
