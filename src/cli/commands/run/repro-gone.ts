/** What `faultline repro` needs to ask whether a bug is gone, be it that of a finding, a saved scenario or a run. */

import type { Command } from "commander";
import type { PlanInput } from "../../../../core/plan.ts";
import { hashLabel } from "../../../../core/runtime/random.ts";
import { counted } from "../../../../reports/html/format.ts";
import type { Field } from "../../../campaign/output/layout.ts";
import { span } from "../../../campaign/output/summary.ts";
import { search } from "../../../campaign/recheck/search.ts";
import type { CampaignEvent, Session } from "../../../campaign/session.ts";
import { assumedFor, type FoundBy } from "../../../findings/found-by.ts";
import { type Allowance, type Answer, exitCodeOf } from "../../../findings/gone.ts";
import { huntLines, scriptLines } from "../../../findings/gone-words.ts";
import type { Question } from "../../../findings/question.ts";
import { settingsIn } from "../../../findings/settings.ts";
import { jobsOf, timeBudget } from "../../../flags/limits.ts";
import { overridesOf } from "../../../flags/overrides.ts";
import { isDeterministic } from "../../../registry.ts";
import { resolve } from "../../../run/resolve.ts";
import type { StoredRun } from "../../../run/stored-run.ts";
import { withOverrides } from "../../../settings/spellings.ts";
import { interruption } from "../../interrupt.ts";
import { rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { isVerbose } from "../../output/output.ts";
import { stepsOf } from "../../output/print.ts";
import { Status } from "../../output/status.ts";
import { printAnswer } from "../../output/summary.ts";
import { context, gate, project, sources } from "../../project.ts";
import { shrinkingLine } from "./shrink.ts";

export type GoneFlags = TrialFlags & {
  readonly store: string;
  readonly jobs?: string;
  /** False with `--no-hunt`. */
  readonly hunt?: boolean;
};

export const OWN_TIMINGS = "the scenario has the faults and timings that its author chose";

/** What the runs of `repro` need to use all cores. The progress of a hunt goes to `status`. Throws UsageError. */
export function reproSession(command: Command, status = new Status()): Session {
  const flags = command.opts<GoneFlags>();
  const notify = (event: CampaignEvent): void => {
    if (event.kind === "stopped" || event.kind === "shrunk") status.clear();
    else if (event.kind === "shrinking")
      status.update(() => shrinkingLine(event.best, event.cpuSeconds, event.budget), "shrinking");
    else if (event.kind === "progress") {
      const runs = counted(event.done, "run");
      status.update(
        (takeTask) => `${takeTask() ?? "hunting"}  ${runs}  ${Math.round(event.seconds)} s`,
        "hunting",
      );
    }
  };
  return {
    project: project(),
    sources: sources(),
    gate: gate(),
    store: flags.store,
    jobs: jobsOf(flags),
    signal: interruption(),
    search,
    notify,
  };
}

/** The budget begins with this call. Throws UsageError. */
export function allowanceOf(command: Command): Allowance {
  const { first: seed, seeds: trials } = rangeOf(command);
  const [{ budget }, began] = [timeBudget(command.opts()), Date.now()];
  const secondsLeft = budget === undefined ? undefined : () => budget - (Date.now() - began) / 1_000;
  return { seed, trials, secondsLeft };
}

/** Why no hunt follows the passes of this plan, if so. The bug was found on the backend `foundOn`. */
export function whyNoHunt(plan: PlanInput, foundOn: string, command: Command): string | undefined {
  if (command.opts<GoneFlags>().hunt === false) return "--no-hunt was given";
  if (isDeterministic(plan)) return undefined;
  if (plan.place === "attached") return "a hunt would inject further faults into the attached cluster";
  return plan.place === foundOn ? undefined : `the bug was found on the backend ${foundOn}`;
}

/** The question of a scenario or a run, whose plan is trusted. `name` tells it from others in the store. */
export function questionOfPlan(
  name: string,
  stated: PlanInput,
  signatures: readonly string[],
  foundBy: FoundBy | undefined,
  command: Command,
): Question {
  const plan = resolve(stated, project());
  const { nodes: _, ...limits } = assumedFor(plan).limits;
  const { set } = command.opts<GoneFlags>();
  const own = { ...settingsIn(stated), ...limits, system: plan.system };
  return {
    key: `plan-${hashLabel(0, JSON.stringify([name, plan.system, plan.workload])).toString(16)}`,
    signatures,
    plan,
    given: withOverrides(own, overridesOf({ set }, plan.system, context())),
    foundBy: foundBy ?? assumedFor(plan),
  };
}

const VERDICTS = [
  span("valid", "NOT REPRODUCED"),
  span("invalid", "THERE"),
  span("unknown", "CANNOT TELL"),
] as const;

/** `shown` is the run that has failed. The `changes` say how its settings differ, and `next` what to do. */
export function printFixTest(
  answer: Answer,
  title: string,
  shown: StoredRun | undefined,
  { changes = [], next = [] }: { readonly changes?: readonly Field[]; readonly next?: readonly Field[] } = {},
): void {
  printAnswer({
    details: shown && stepsOf(shown),
    verdict: [VERDICTS[exitCodeOf(answer)], `  ${title}`],
    fields: [
      ...scriptLines(answer),
      ...changes,
      ...huntLines(answer, isVerbose()),
      ["Report", shown?.report ?? ""],
      ...next,
    ],
  });
}
