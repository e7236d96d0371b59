/** What a hunt has found and covered: a fold over the results of its trials. */

import { mergeAssertions } from "../../../core/assertions/summary.ts";
import type { Validity } from "../../../core/checker.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { hitsOf } from "../../../core/result.ts";
import type { AssertionSummary } from "../../../core/runtime/assertions.ts";
import { Sightings } from "../findings/sightings.ts";
import type { Violation } from "../findings/signature.ts";
import type { Draft } from "./draft.ts";
import type { Breakdown, HuntResult, HuntTask, Observation, StoredFinding } from "./trial.ts";

/** A violation that a hunt found, with the trials that showed it. */
export interface Finding extends Violation {
  /** Signatures that showed in exactly the same trials, most likely as symptoms of the same bug. */
  readonly also: readonly Violation[];
  /** How many trials showed it. */
  readonly trials: number;
  /** The number of the first such trial, from 1. */
  readonly firstTrial: number;
  readonly workloads: readonly string[];
  /** The plan of that trial. */
  readonly plan: PlanInput;
  readonly stored?: StoredFinding;
  readonly shrunk?: StoredFinding;
}

export interface BrokenTrials extends Pick<Breakdown, "summary" | "refused"> {
  readonly trials: number;
  /** The plan of the first trial that showed it. */
  readonly plan: PlanInput;
}

/** Counts trials that a checker decided, valid or invalid: what was not checked covers nothing. */
export interface WorkloadTally {
  trials: number;
  checked: number;
  /** The reason why the latest undecided trial was undecided. */
  undecided?: string;
  /** How often each function succeeded. */
  readonly successes: Map<string, number>;
  /** By fault, the trials that had it and those in which it took effect. */
  readonly faults: Map<string, { drawn: number; effective: number }>;
}

/** How often a checker gave each verdict, and how many things it looked at when it decided. */
export type CheckerTally = { [count in Validity | "checked"]: number };

/** The trials of one signature. */
interface Occurrence {
  readonly violation: Violation;
  readonly trials: number[];
  readonly workloads: Set<string>;
  readonly task: HuntTask;
  readonly stored: StoredFinding | undefined;
}

export class Ledger {
  readonly trials = { valid: 0, invalid: 0, unknown: 0, broken: 0 };
  readonly workloads = new Map<string, WorkloadTally>();
  readonly points = new Set<string>();
  readonly checkers = new Map<string, CheckerTally>();
  readonly sightings = new Sightings();
  assertions: readonly AssertionSummary[] = [];
  operations = 0;
  /** The duration of all histories together. */
  seconds = 0;
  readonly #occurrences = new Map<string, Occurrence>();
  readonly #broken = new Map<string, BrokenTrials>();

  get total(): number {
    return Object.values(this.trials).reduce((sum, count) => sum + count, 0);
  }

  get signatures(): readonly string[] {
    return [...this.#occurrences.keys()];
  }

  get broken(): readonly BrokenTrials[] {
    return [...this.#broken.values()];
  }

  /** The draft of the first trial of each finding. */
  get failingDrafts(): readonly Draft[] {
    return [...new Set([...this.#occurrences.values()].map(({ task }) => task.draft))];
  }

  /** The findings by signature alone, in the order in which they were found. The conclusion regroups them by cause. */
  get findings(): readonly Finding[] {
    const groups = new Map<string, Occurrence[]>();
    for (const occurrence of this.#occurrences.values()) {
      const trials = occurrence.trials.join();
      groups.set(trials, [...(groups.get(trials) ?? []), occurrence]);
    }
    return [...groups.values()].map((group) => {
      const [{ violation, trials, workloads, task, stored }, ...others] = group as [
        Occurrence,
        ...Occurrence[],
      ];
      return {
        ...violation,
        also: others.map((other) => other.violation),
        trials: trials.length,
        firstTrial: trials[0] as number,
        workloads: [...workloads],
        plan: task.plan,
        ...(stored && { stored }),
      };
    });
  }

  absorb(task: HuntTask, result: HuntResult): void {
    this.trials[result.validity]++;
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
    this.operations += result.counts.operations;
    this.seconds += result.counts.virtualSeconds;
    if (result.validity === "unknown") tally.undecided = result.summary;
    else this.#cover(tally, result);
    for (const { checker, validity, checked } of result.verdicts ?? []) {
      const counts = this.checkers.get(checker) ?? { valid: 0, invalid: 0, unknown: 0, checked: 0 };
      this.checkers.set(checker, counts);
      counts[validity]++;
      if (validity !== "unknown") counts.checked += checked;
    }
    this.sightings.add(this.total, task.draft.workload, task.plan, result);
    for (const violation of result.violations) {
      const occurrence = this.#occurrences.get(violation.signature) ?? {
        violation,
        trials: [],
        workloads: new Set(),
        task,
        stored: result.stored,
      };
      this.#occurrences.set(violation.signature, occurrence);
      occurrence.trials.push(this.total);
      occurrence.workloads.add(task.draft.workload);
    }
  }

  tallyOf(workload: string): WorkloadTally {
    const tally = this.workloads.get(workload) ?? {
      trials: 0,
      checked: 0,
      successes: new Map(),
      faults: new Map(),
    };
    this.workloads.set(workload, tally);
    return tally;
  }

  #cover(tally: WorkloadTally, { successes, faults, points }: Observation): void {
    tally.checked++;
    for (const [f, count] of Object.entries(successes))
      tally.successes.set(f, (tally.successes.get(f) ?? 0) + count);
    for (const count of faults) {
      const { fault } = count;
      const { drawn, effective } = tally.faults.get(fault) ?? { drawn: 0, effective: 0 };
      tally.faults.set(fault, { drawn: drawn + 1, effective: effective + (hitsOf(count) > 0 ? 1 : 0) });
    }
    for (const point of points) this.points.add(point);
  }
}
