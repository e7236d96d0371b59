/** Runs one form of a scenario until its result is known. Suites and tests come here, and `repro` before its hunt. */

import type { PlanInput } from "../../core/plan.ts";
import { exitCode } from "../../core/result.ts";
import type { Run } from "../../core/runner/run.ts";
import { BUILT_IN_CHECKERS } from "../../reports/scope/guarantees.ts";
import { checkersBehind } from "../findings/changed-checks.ts";
import { type Lab, type Presence, presenceOf } from "../findings/presence.ts";
import type { Rate } from "../findings/reproducer.ts";
import { variationInWords } from "../findings/timings.ts";
import { isNamed, type Violation, violationsOf } from "../findings/violation.ts";
import { isDeterministic } from "../registry.ts";
import type { FormName, Scenario } from "./scenario.ts";

type Checked = Pick<Run, "result" | "history">;

interface Trials<R> {
  /** Runs a plan. It gets the number of earlier runs. */
  run(plan: PlanInput, earlier: number): Promise<R>;
  /** The most runs. */
  readonly most?: number | undefined;
  /** The seconds that are left of `--budget`. */
  readonly secondsLeft?: (() => number) | undefined;
  /** The first variation after the plan itself. */
  readonly first?: number | undefined;
}

export interface Outcome<R> {
  /** 0: as expected. 1: a violation that the form should not have. 2: it cannot tell, or a broken form has passed. */
  readonly code: 0 | 1 | 2;
  /** The run that shows the result best, and its plan. */
  readonly run: R;
  readonly plan: PlanInput;
  /** Missing if the form was only demonstrated. */
  readonly presence?: Presence;
  /** How that plan differs from the scenario's, in words. */
  readonly variation?: string | undefined;
}

/** What a scenario says about the runs that it takes. */
export type Repetition = Partial<Pick<Scenario, "rate" | "varyTimings" | "anomalies">>;

const UNMEASURED: Rate = { failed: 0, runs: 0 };
/** How often a form is demonstrated on real servers while it shows nothing. */
const REAL_ATTEMPTS = 3;

/** The plan must name its backend, unless that is the simulator. Rejects with the first error of a run. */
export async function runForm<R extends Run>(
  scenario: Scenario,
  form: FormName,
  plan: PlanInput,
  trials: Trials<R>,
): Promise<Outcome<R>> {
  if (scenario.isDemonstration) return demonstrate(scenario, form, plan, trials);
  if (form === "right") return runRegression(plan, scenario, trials);
  const found = await search(plan, scenario, trials, (run) => shownBy(scenario, run) !== undefined);
  return { ...found, code: departure(scenario, form, found.run) };
}

/** Runs the variations of a plan until one has any violation, or enough have passed for its `rate`. */
export async function runRegression<R extends Run>(
  plan: PlanInput,
  repetition: Repetition,
  trials: Trials<R>,
): Promise<Required<Outcome<R>>> {
  const found = await search(plan, repetition, trials, ({ result }) => result.validity === "invalid");
  return { ...found, code: ({ gone: 0, there: 1, unknown: 2 } as const)[found.presence.state] };
}

type Found<R> = Omit<Required<Outcome<R>>, "code">;

/** Keeps runs within their limits. The first run is always made, since an outcome needs one. */
function counting<R extends Run>({
  run,
  most = Infinity,
  secondsLeft = () => Infinity,
}: Trials<R>): Pick<Lab, "limit"> & { run(plan: PlanInput): Promise<R> } {
  let runs = 0;
  return {
    limit() {
      if (runs === 0) return undefined;
      return runs >= most
        ? "it needs more runs"
        : secondsLeft() <= 0
          ? "it needs a larger --budget"
          : undefined;
    },
    run: (plan) => run(plan, runs++),
  };
}

async function search<R extends Run>(
  given: PlanInput,
  { rate = UNMEASURED, varyTimings, anomalies }: Repetition,
  trials: Trials<R>,
  shows: (run: Run) => boolean,
): Promise<Found<R>> {
  type Made = Pick<Outcome<R>, "run" | "plan">;
  /** The first run of each exit code, unless a later one shows the bug. */
  const examples: (Made | undefined)[] = [];
  const errors: unknown[] = [];
  const [lab, checkers] = [counting(trials), checkersBehind(anomalies ?? [])];
  const presence = await presenceOf([{ plan: given, ...rate }], {
    ...lab,
    first: trials.first,
    signatures: anomalies,
    // The right form of a scenario may have a weaker built-in checker than the form that has failed.
    checkers: checkers.some((name) => BUILT_IN_CHECKERS.includes(name)) ? [] : checkers,
    keepsTimings: !varyTimings,
    shows,
    async run(plan) {
      const made = await lab.run(plan).catch((error: unknown) => {
        errors.push(error);
        throw error;
      });
      const code = exitCode(made.result);
      if (examples[code] === undefined || shows(made)) examples[code] = { run: made, plan };
      return made;
    },
  });
  // A finding's plan may be out of date, but a scenario that cannot be run is a mistake in its file.
  if (errors.length > 0) throw errors[0];
  const [passed, failed, undecided] = examples;
  const isShort = presence.state === "gone" || (lab.limit?.() !== undefined && presence.counted > 0);
  const shown = (failed ?? (isShort ? passed : undecided) ?? passed ?? undecided) as Made;
  return { ...shown, presence, variation: variationInWords(given, shown.plan) };
}

/** How often a built-in scenario's form is run at most. `most` is the user's limit. */
export function attemptsOf(plan: PlanInput, most: number | undefined): number {
  return most ?? (isDeterministic(plan) ? 1 : REAL_ATTEMPTS);
}

/** Runs a form, and again while it proves nothing either way. */
async function demonstrate<R extends Run>(
  scenario: Scenario,
  form: FormName,
  given: PlanInput,
  trials: Trials<R>,
): Promise<Outcome<R>> {
  const repeats = isDeterministic(given);
  const most = attemptsOf(given, trials.most);
  for (let earlier = 0; ; earlier++) {
    // A simulated run would only repeat itself, so each further one has the next seed.
    const plan = earlier > 0 && repeats ? { ...given, seed: (given.seed ?? 0) + earlier } : given;
    const run = await trials.run(plan, earlier);
    const code = departure(scenario, form, run);
    // A broken form ends at its first violation, which may be another symptom of the same mistake.
    const isSettled = form === "broken" ? code === 0 : code !== 2;
    if (isSettled || earlier + 1 >= most) return { code, run, plan };
  }
}

/** How far one run is from what its form should show, as the `code` of an outcome. */
export function departure(scenario: Scenario, form: FormName, run: Checked): 0 | 1 | 2 {
  if (form === "right") return exitCode(run.result);
  if (shownBy(scenario, run) !== undefined) return 0;
  return run.result.validity === "invalid" ? 1 : 2;
}

/** The first of the scenario's anomalies that a run has. A name may leave out its checker. */
export function shownBy({ anomalies }: Pick<Scenario, "anomalies">, run: Checked): Violation | undefined {
  const violations = violationsOf(run, true);
  const named = (name: string): readonly Violation[] =>
    violations.filter((each) => isNamed(each, name) || each.failure.anomaly === name);
  return (anomalies.length === 0 ? violations : anomalies.flatMap(named))[0];
}
