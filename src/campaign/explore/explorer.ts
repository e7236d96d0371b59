/** A source of trials: the cases of a service, the likeliest first. Its state is a fold over its journal's entries. */

import { z } from "zod";
import { AT_CALL, type CallFault, Case, faultsOf, isOutside } from "../../../core/plan/case.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { hashLabel } from "../../../core/runtime/random.ts";
import type { Scope } from "../../../core/scope.ts";
import { testOf } from "../../run/assemble.ts";
import { isOfWorkload, storedCase } from "../../run/gate/stored-plan.ts";
import { resolveAll } from "../../run/resolve.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import type { Engine } from "../engine.ts";
import { asBreakdown } from "../executor/executor.ts";
import type { End } from "../scope.ts";
import type { Space } from "../space/space.ts";
import { SPENT } from "../trial.ts";
import { Cases, type Pending } from "./cases.ts";
import { LONG_MS } from "./events.ts";
import { briefly, failOnOf } from "./race-errors.ts";
import { scopeOfCases, scopeOfExplorer } from "./scope.ts";
import { ScriptResult } from "./scripts/trial.ts";
import type { CaseSource } from "./source.ts";
import { coverageOf, doubtOf, type ExploreCoverage } from "./summary.ts";
import { BARE, CaseResult, caseTrial, Waits } from "./trial.ts";

/**
 * Cases are numbered as they are discovered, so a journal holds no plan. Another build may number them otherwise,
 * which the digest shows.
 */
export const CaseEntry = z.union([
  z
    .object({
      begun: z.int(),
      digest: z.string().optional(),
      /** For a store: the strategy of the script, followed by the name of the listed script or by its moves. */
      origin: z.array(z.string()).readonly().optional(),
    })
    .readonly(),
  z
    .object({
      case: z.int(),
      /** The strategy that made a store's script. Missing for the cases of a service. */
      strategy: z.string().optional(),
      outcome: z.union([CaseResult, ScriptResult]),
      ...SPENT,
    })
    .readonly(),
]);
export type CaseEntry = z.infer<typeof CaseEntry>;

export interface Subject {
  readonly workload: string;
  /** What all of its plans have. */
  readonly base: PlanInput;
  readonly compares: boolean;
  /** It could be compared with serial runs, but its properties alone check it. */
  readonly skipsComparison?: boolean;
  /** The names of the checkers that the workload and the project add. */
  readonly properties: readonly string[];
  cases?: Cases | undefined;
}

export interface Job extends Pending {
  readonly subject: Subject;
  /** It has one once it has begun. */
  plan?: PlanInput | undefined;
}

export interface Finished {
  readonly job: Job;
  readonly plan: PlanInput;
  readonly result: CaseResult;
}

/** A client waits out the longest delay, since an operation without a response may or may not have been applied. */
const TIMEOUT = 60;

/** The faults of hunts that stand for each action. A system that declares none of them is spared it. */
const DECLARED_AS: { readonly [action in CallFault["action"]]: readonly string[] } = {
  "lost-request": ["lost-request", "reset"],
  "lost-reply": ["lost-reply", "reset"],
  "closed-reply": ["cut-reply"],
  "late-request": ["late-reply", "slowdown", "partition"],
  "late-reply": ["late-reply", "slowdown", "partition"],
  error: ["error-reply"],
  kill: ["kill", "power"],
  pause: ["pause"],
};

export class Explorer implements CaseSource {
  readonly subjects: readonly Subject[];
  /** The cases without a result, by number. */
  readonly open = new Map<number, Job>();
  readonly finished: Finished[] = [];
  readonly spared: readonly string[];
  /** The seconds that the quickest run took. */
  quickest = Number.POSITIVE_INFINITY;
  readonly #running = new Map<number, Promise<void>>();
  #count = 0;

  /** With `trustsProperties`, a workload that has properties is checked by those alone. */
  constructor(space: Space, seed: number, trustsProperties = false) {
    const names = space.faults.map(({ name }) => name);
    this.spared = Object.entries(DECLARED_AS).flatMap(([action, faults]) =>
      [...faults, AT_CALL].some((name) => names.includes(name)) ? [] : action,
    );
    this.subjects = subjectsOf(space, seed, trustsProperties);
    const survey = { f: "", rank: 0, build: () => Case.parse({ settleMs: LONG_MS, compare: false }) };
    for (const subject of this.subjects) this.#add(subject, survey);
  }

  get workloads(): readonly string[] {
    return this.subjects.map(({ workload }) => workload);
  }

  get wholeWorkloads(): readonly string[] {
    return this.subjects.flatMap(({ workload, skipsComparison }) => (skipsComparison ? [] : workload));
  }

  get seesWatches(): boolean {
    return this.subjects.some(({ cases }) => cases?.survey.clocks?.hasWatches === true);
  }

  /** Runs the likeliest case. If the next ones depend on those that are running, it waits for one of them. */
  next(engine: Engine<CaseEntry>, known: readonly string[]): Promise<void> | undefined {
    let best: readonly [number, Job] | undefined;
    for (const each of this.open)
      if (!this.#running.has(each[0]) && each[1].rank < (best?.[1].rank ?? Infinity)) best = each;
    if (best === undefined) return this.#running.size > 0 ? Promise.race(this.#running.values()) : undefined;
    const [number, job] = best;
    engine.record({ begun: number, digest: digestOf(job.plan ?? planOf(job)) });
    const began = engine.spent().seconds;
    const running = engine.executor
      .run(caseTrial, {
        plan: job.plan as PlanInput,
        idle: job.subject.cases?.outside.idle ?? {},
        known,
        raceFailsOn: job.event === "race" && !isOutside(job) ? failOnOf(job.subject.base) : undefined,
      })
      .catch(asBreakdown)
      .then((outcome) => {
        this.quickest = Math.min(this.quickest, engine.spent().seconds - began);
        engine.record({ case: number, outcome, ...engine.spent() });
      })
      .finally(() => this.#running.delete(number));
    this.#running.set(number, running);
    return running;
  }

  /** Returns the case that the entry ends. */
  absorb(entry: CaseEntry): Finished | undefined {
    const job = this.open.get("begun" in entry ? entry.begun : entry.case);
    if ("begun" in entry) {
      const plan = job && (job.plan ?? planOf(job));
      if (job && plan) job.plan = entry.digest === digestOf(plan) ? plan : undefined;
      return undefined;
    }
    // Only a store's explorer runs scripts.
    const result = entry.outcome as CaseResult;
    if (job?.plan === undefined) return this.#absorbForeign(result);
    this.open.delete(entry.case);
    const { subject } = job;
    let { plan } = job;
    if (result.validity !== "broken") {
      const { survey, profile, sites, waits } = result;
      if (result.isBrief)
        plan = {
          ...plan,
          failOn: failOnOf(subject.base),
          exploredCase: briefly(Case.parse(plan.exploredCase)),
        };
      plan = {
        ...plan,
        exploredCase: { ...plan.exploredCase, ...(result.isBare && BARE), ...Waits.parse(waits) },
      };
      if (profile !== undefined && result.validity !== "invalid") job.learn?.(profile);
      if (sites !== undefined && result.validity !== "invalid") job.learnSites?.(sites);
      if (job.event === undefined)
        for (const [number, other] of this.open)
          if (other.plan === undefined && other.isNeeded?.() === false) this.open.delete(number);
      if (survey !== undefined)
        subject.cases ??= new Cases(survey, {
          compares: subject.compares,
          allows: (action) => !this.spared.includes(action),
          add: (pending) => this.#add(subject, pending),
        });
    }
    const finished = { job, plan, result };
    this.finished.push(finished);
    return finished;
  }

  scopeOfCases(): Scope {
    return scopeOfCases(this.finished);
  }

  scope(end: End): Scope {
    return scopeOfExplorer(this, end);
  }

  coverage(scope?: Scope): ExploreCoverage {
    return coverageOf(this, scope);
  }

  doubt(limit?: "budget" | "trials"): string | undefined {
    return doubtOf(this, limit);
  }

  /** The cases of another build run again. Its findings stay, since their stored runs say which cases they were. */
  #absorbForeign(result: CaseResult): Finished | undefined {
    if (result.validity !== "invalid" || result.stored === undefined) return undefined;
    const directory = RunDirectory.find(result.stored.directory);
    if (directory === undefined) return undefined;
    const { exploredCase, failOn = [], concurrency } = storedCase(directory);
    const subject = this.subjects.find(({ workload }) => isOfWorkload(directory, workload));
    if (subject === undefined || exploredCase === undefined) return undefined;
    const { during, faults } = exploredCase;
    const event = during.length > 1 ? "race" : faults[0]?.action;
    const job: Job = {
      subject,
      f: during[0]?.f ?? "",
      rank: 0,
      ...(event && { event }),
      build: () => exploredCase,
    };
    const finished = { job, plan: { ...planOf(job), failOn, concurrency }, result };
    this.finished.push(finished);
    return finished;
  }

  #add(subject: Subject, pending: Pending): void {
    this.open.set(this.#count++, { ...pending, subject });
  }
}

function digestOf({ workload, exploredCase }: PlanInput): string {
  return hashLabel(0, JSON.stringify([workload, exploredCase])).toString(16);
}

function planOf({ subject: { base, cases }, event, build }: Job): PlanInput {
  const given = build();
  const concurrency = (cases?.survey.replicas ?? 1) + 1;
  // Serial runs cannot show that a request hangs in them too.
  const failOn = event === undefined ? (base.failOn ?? ["timeout" as const]) : [];
  return {
    ...base,
    failOn,
    concurrency,
    faults: faultsOf(given),
    exploredCase: given,
  };
}

/** The workloads that list their operations, if the backend shows calls. */
function subjectsOf(space: Space, seed: number, trustsProperties: boolean): Subject[] {
  const { registry, fixed, deterministic, system } = space;
  return (deterministic && system.services ? space.workloads : []).flatMap(
    ({ name, fixed: workloadOptions }) => {
      const timeout = Math.max(TIMEOUT, fixed.timeout ?? 0);
      const network = { split: 0, ...fixed.network };
      const base = {
        ...fixed,
        workload: name,
        workloadOptions,
        seed,
        timeout,
        network,
        faults: [],
        script: [],
      };
      const resolved = resolveAll(base, registry);
      const { workload } = testOf(resolved);
      if (workload.operations === undefined || !resolved.faultTable().can.includes(AT_CALL)) return [];
      const hasProperties = workload.checkers.length > 0;
      const compares = workload.exploring !== undefined && !(trustsProperties && hasProperties);
      const properties = [...workload.checkers, ...registry.checkers].map((checker) => checker.name);
      const skipsComparison = workload.exploring !== undefined && !compares;
      return [{ workload: name, base, compares, skipsComparison, properties }];
    },
  );
}
