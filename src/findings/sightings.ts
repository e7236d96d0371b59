/** What a run showed. Trials with the same violation and the same traits are folded into one sighting. */

import { z } from "zod";
import type { PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { JUST_BEFORE } from "../run/repeatability.ts";
import type { ShrunkRun } from "../run/shrunk-run.ts";
import type { StoredRun } from "../run/stored-run.ts";
import { settingsOf } from "./settings.ts";
import { NO_TRAITS, Traits, traitsOf } from "./traits.ts";
import { folded, kindOf, Violation, violationsOf } from "./violation.ts";

export interface Sighting {
  readonly violation: Violation;
  readonly traits: Traits;
  readonly workload: string;
  /** What the user set for these trials, and the settings that their plan has kept. The review adds the campaign's. */
  readonly given: PlanInput;
  readonly settings: readonly string[];
  /** The numbers of the trials. An experiment has none. */
  readonly trials: number[];
  /** The plans of the first few trials. */
  readonly plans: [PlanInput, ...PlanInput[]];
  /** The run of the first trial, if it was stored. */
  readonly stored?: StoredFinding | undefined;
  /** What that run was shrunk to, if the campaign has done so by itself. */
  readonly shrunk?: ShrunkRun | undefined;
}

const StoredFindingFields = z.object({
  directory: z.string(),
  report: z.string(),
  repeat: z.string(),
  /** If the run does not repeat, this says which side differed, and where. */
  nondeterminism: z.string().optional(),
});
export interface StoredFinding extends Readonly<z.infer<typeof StoredFindingFields>> {}
export const StoredFinding: z.ZodType<StoredFinding> = StoredFindingFields;

export function locationOf({ directory, report, repeat, result }: StoredRun): StoredFinding {
  const nondeterminism = result.nondeterminism?.split(JUST_BEFORE)[0];
  return { directory: directory.path, report, repeat, ...(nondeterminism && { nondeterminism }) };
}

/** The sightings of a run as journals keep them. The traits are missing if they were not recorded. */
export const Seen = z
  .object({
    violations: z.array(Violation).readonly(),
    traits: Traits.optional(),
    /** If the run was cut short: the duration with which its plan is run again. */
    duration: z.number().positive().optional(),
  })
  .readonly();
export type Seen = z.infer<typeof Seen>;

export function seenIn(run: Run): Seen | undefined {
  const violations = violationsOf(run);
  const { duration } = run.result.cutShort ?? {};
  return violations.length === 0
    ? undefined
    : { violations, traits: traitsOf(run), ...(duration && { duration }) };
}

export function sightingsOf(seen: Seen | undefined, plan: PlanInput, given: PlanInput = {}): Sighting[] {
  const { violations = [], traits = NO_TRAITS } = seen ?? {};
  const run = { traits, workload: plan.workload ?? "", given, settings: settingsOf(given, plan) };
  return violations.map((violation) => ({ ...run, violation, trials: [], plans: [plan] }));
}

type Outcome = Seen & Partial<Pick<Sighting, "stored" | "shrunk" | "given">>;

const PLANS = 4;

export class Sightings {
  readonly #byKind = new Map<string, Sighting>();

  get all(): readonly Sighting[] {
    return [...this.#byKind.values()];
  }

  /** Those of the violations whose kind no trial has shown yet. */
  unseen(violations: readonly Violation[]): Violation[] {
    return violations.filter((each) => this.all.every(({ violation }) => kindOf(violation) !== kindOf(each)));
  }

  add(trial: number, workload: string, whole: PlanInput, outcome: Outcome): void {
    const { violations, shrunk, given, duration } = outcome;
    // The review runs a plan again, and the whole plan of a trial that was cut short may take hours.
    const plan = duration === undefined ? whole : { ...whole, duration };
    if (violations.length === 0) return;
    // The merge of a hunt copies only these runs from its shards.
    const stored =
      outcome.stored && (given || this.unseen(violations).length > 0) ? outcome.stored : undefined;
    for (const each of sightingsOf(outcome, plan, given)) {
      const { violation, traits } = each;
      const { requests, unserved, stalled } = violation;
      const kind = JSON.stringify([kindOf(violation), requests, unserved, stalled, workload, traits, given]);
      const known = this.#byKind.get(kind);
      if (known === undefined) this.#byKind.set(kind, { ...each, workload, trials: [trial], stored, shrunk });
      else if (known.trials.push(trial) <= PLANS) known.plans.push(plan);
      if (known) this.#byKind.set(kind, { ...known, violation: folded(known.violation, violation) });
    }
  }
}

export function trialsOf(sightings: readonly Sighting[]): number[] {
  return [...new Set(sightings.flatMap(({ trials }) => trials))].sort((a, b) => a - b);
}
