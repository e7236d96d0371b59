/** What a hunt has found and covered: a fold over the results of its trials. */

import { z } from "zod";
import { groupBy } from "../../../core/history/group.ts";
import { mergeAssertions } from "../../../core/result/assertions/summary.ts";
import { numberOr, ScopeSchema, UncheckedPlan } from "../../../core/result/schemas.ts";
import { type Unsuccessful, unsuccessfulInAll } from "../../../core/result/unsuccessful.ts";
import type { AssertionSummary } from "../../../core/runtime/assertions.ts";
import { mergeScopes, type Scope } from "../../../core/scope.ts";
import { withoutDrawnSteps } from "../../../core/script/step-scope.ts";
import { type Finding, findingOf } from "../../findings/finding.ts";
import { Sightings, trialsOf } from "../../findings/sightings.ts";
import { kindOf } from "../../findings/violation.ts";
import { ExploreCoverage } from "../explore/summary.ts";
import type { Observation } from "../observation/observation.ts";
import { scopeOfTrial } from "../scope.ts";
import { Breakdown } from "../trial.ts";
import { Accountant, EXPLORING, RERUNS } from "./accounts.ts";
import type { Draft } from "./draft.ts";
import type { HuntResult, HuntTask } from "./trial.ts";

const BrokenTrialsFields = z.object({
  ...Breakdown.unwrap().pick({ summary: true, refused: true }).shape,
  trials: z.number(),
  /** The plan of the first trial that showed it. */
  plan: UncheckedPlan,
});
export interface BrokenTrials extends Readonly<z.infer<typeof BrokenTrialsFields>> {}
export const BrokenTrials: z.ZodType<BrokenTrials> = BrokenTrialsFields;

/** Counts trials that a checker decided, valid or invalid: what was not checked covers nothing. */
export interface WorkloadTally {
  trials: number;
  checked: number;
  /** The reason why the latest undecided trial was undecided. */
  undecided?: string;
  unsuccessful?: Unsuccessful | undefined;
  scope: Scope;
  overtakenCommits: number;
  /** How often each function succeeded. */
  readonly successes: Map<string, number>;
  /** For each fault, the trials that had it and those in which it took effect. */
  readonly faults: Map<string, { drawn: number; effective: number }>;
}

/** How often a checker gave each verdict, and how many things it looked at when it decided. */
export const CheckerTally = z.object({
  valid: z.number(),
  invalid: z.number(),
  unknown: z.number(),
  checked: numberOr(0),
});
export type CheckerTally = z.infer<typeof CheckerTally>;

/** What a fresh real cluster did with the plan of a trial that had shown a violation. The violation counts in any case. */
export const Rerun = z.object({
  signature: z.string(),
  outcome: z.enum(["repeated", "not repeated", "undecided"]),
});
export type Rerun = z.infer<typeof Rerun>;

/** What the cases of a hunt have covered. */
export const Explored = z.object({
  coverage: ExploreCoverage,
  scope: ScopeSchema,
  /** What the cases have reached, under the names by which the scope of another shard may list it as not tried. */
  reached: z.array(z.string()).readonly().optional(),
});
export type Explored = z.infer<typeof Explored>;

export class Ledger {
  readonly trials = { valid: 0, invalid: 0, unknown: 0, broken: 0 };
  readonly workloads = new Map<string, WorkloadTally>();
  /** The workloads of the trials that the budget cut short, and that do not count. */
  readonly cutWorkloads = new Set<string>();
  /** For each coverage point that was reached, in how many runs. */
  readonly points = new Map<string, number>();
  readonly checkers = new Map<string, CheckerTally>();
  readonly sightings = new Sightings();
  readonly accountant = new Accountant();
  /** The strategy of each failing trial, by the trial's number. */
  readonly finders = new Map<number, string>();
  readonly reruns: Rerun[] = [];
  assertions: readonly AssertionSummary[] = [];
  explored: Explored | undefined;
  /** The faults that took effect in a decided case. */
  readonly exploredFaults = new Set<string>();
  /** The workloads of the decided cases, each with the faults that took effect under it. */
  readonly exploredWorkloads = new Map<string, ReadonlySet<string>>();
  operations = 0;
  /** The checked rounds of the trials that were decided. Most trials have one. */
  rounds = 0;
  /** The scripts of a store that were decided, and whose faults took effect. */
  scripts = 0;
  /** The duration of all histories together. */
  seconds = 0;
  /** For each signature with its detail, the draft of its first trial. */
  readonly #failing = new Map<string, Draft>();
  readonly #broken = new Map<string, BrokenTrials>();

  get total(): number {
    return Object.values(this.trials).reduce((sum, count) => sum + count, 0);
  }

  get signatures(): readonly string[] {
    return [...this.#failing.keys()];
  }

  get broken(): readonly BrokenTrials[] {
    return [...this.#broken.values()];
  }

  /** The draft of the first trial of each finding. */
  get failingDrafts(): readonly Draft[] {
    return [...new Set(this.#failing.values())];
  }

  /** The findings by signature alone, in the order in which they were found. The conclusion regroups them by cause. */
  get findings(): readonly Finding[] {
    const bySignature = groupBy(this.sightings.all, ({ violation }) => kindOf(violation));
    const byTrials = groupBy([...bySignature.values()], (same) => trialsOf(same).join());
    return [...byTrials.values()].map((group) => findingOf(group.flat()));
  }

  absorb(task: HuntTask, result: HuntResult): void {
    this.trials[result.validity]++;
    this.account(result, task.confirms ? RERUNS : (task.strategy ?? "random"));
    for (const signature of task.confirms ?? [])
      this.reruns.push({ signature, outcome: outcomeOfRerun(signature, result) });
    const tally = this.tallyOf(task.draft.workload);
    tally.trials++;
    if (result.validity === "broken") {
      const { summary, refused, signature: key = summary } = result;
      const before = this.#broken.get(key) ?? { summary, refused, plan: task.plan, trials: 0 };
      this.#broken.set(key, { ...before, trials: before.trials + 1 });
      return;
    }
    if (result.assertions !== undefined)
      this.assertions = mergeAssertions([this.assertions, result.assertions]);
    tally.unsuccessful = unsuccessfulInAll([tally.unsuccessful, result.unsuccessful]);
    tally.scope = mergeScopes([tally.scope, scopeOfRun(task.draft, result)]);
    this.operations += result.counts.operations;
    this.seconds += result.counts.virtualSeconds;
    if (result.validity === "unknown") tally.undecided = result.summary;
    else this.#cover(tally, result);
    for (const { checker, validity, checked = 0 } of result.verdicts ?? []) {
      const counts = this.checkers.get(checker) ?? { valid: 0, invalid: 0, unknown: 0, checked: 0 };
      this.checkers.set(checker, counts);
      counts[validity]++;
      if (validity !== "unknown") counts.checked += checked;
    }
    this.sightings.add(this.total, task.draft.workload, task.plan, result);
    for (const signature of result.violations.map(kindOf))
      if (!this.#failing.has(signature)) this.#failing.set(signature, task.draft);
  }

  /** Enters a trial or a case in the accounts. If it has failed, it must be the last one that `trials` counts. */
  account(result: HuntResult, strategy = EXPLORING): void {
    this.accountant.count(strategy, result);
    if (result.validity === "invalid" && !this.finders.has(this.total))
      this.finders.set(this.total, strategy);
  }

  /** Only the script of a store has a `strategy`. */
  coverCase(result: Observation, strategy: string | undefined): void {
    const { faults, points, counts, workload, assertions } = result;
    const effective = faults.filter((each) => each.hits > 0);
    const isWhole = "isHit" in result && result.isHit === true;
    if (strategy !== undefined && isWhole && effective.length > 0 && counts.succeeded) this.scripts++;
    for (const { fault } of effective) this.exploredFaults.add(fault);
    if (workload !== undefined) {
      const before = this.exploredWorkloads.get(workload) ?? [];
      this.exploredWorkloads.set(workload, new Set([...before, ...effective.map(({ fault }) => fault)]));
    }
    if (assertions !== undefined) this.assertions = mergeAssertions([this.assertions, assertions]);
    this.#reach(points);
  }

  tallyOf(workload: string): WorkloadTally {
    const tally = this.workloads.get(workload) ?? {
      trials: 0,
      checked: 0,
      overtakenCommits: 0,
      scope: mergeScopes([]),
      successes: new Map(),
      faults: new Map(),
    };
    this.workloads.set(workload, tally);
    return tally;
  }

  #reach(points: readonly string[]): void {
    for (const point of points) this.points.set(point, (this.points.get(point) ?? 0) + 1);
  }

  #cover(
    tally: WorkloadTally,
    { successes, faults, points, rounds, overtakenCommits = 0 }: Observation,
  ): void {
    this.rounds += rounds?.checked ?? 1;
    tally.checked++;
    tally.overtakenCommits += overtakenCommits;
    for (const [f, count] of Object.entries(successes))
      tally.successes.set(f, (tally.successes.get(f) ?? 0) + count);
    for (const count of faults) {
      const { fault } = count;
      const { drawn, effective } = tally.faults.get(fault) ?? { drawn: 0, effective: 0 };
      tally.faults.set(fault, { drawn: drawn + 1, effective: effective + (count.hits > 0 ? 1 : 0) });
    }
    this.#reach(points);
  }
}

function outcomeOfRerun(signature: string, result: HuntResult): Rerun["outcome"] {
  if (result.validity === "broken" || result.validity === "unknown") return "undecided";
  return result.violations.some((each) => each.signature === signature) ? "repeated" : "not repeated";
}

/** The scope of a run as part of a hunt, which has drawn the run's steps, and need not recommend a hunt. */
export function scopeOfRun({ aim, failoverRatio }: Draft, result: Observation): Partial<Scope> {
  const whole = scopeOfTrial(result);
  const scope = (aim ?? failoverRatio) ? withoutDrawnSteps(whole) : whole;
  const advice = /, or (use faultline hunt|run `npx faultline hunt`)/;
  const notCompared = (scope.notCompared ?? []).map((each) =>
    each.remedy ? { ...each, remedy: each.remedy.replace(advice, "") } : each,
  );
  return { ...scope, notCompared };
}
