/** What `faultline repro` needs to ask whether a bug is gone, be it that of a finding, a saved scenario or a run. */

import type { Command } from "commander";
import type { PlanInput } from "../../../../core/plan.ts";
import { hashLabel } from "../../../../core/runtime/random.ts";
import { counted } from "../../../../reports/html/format.ts";
import { type Block, scriptBlocks } from "../../../campaign/output/half-screen.ts";
import { span } from "../../../campaign/output/summary.ts";
import { search } from "../../../campaign/recheck/search.ts";
import type { CampaignEvent, Session } from "../../../campaign/session.ts";
import { assumedFor, type FoundBy } from "../../../findings/found-by.ts";
import type { Allowance, Answer } from "../../../findings/gone.ts";
import { failureSentences, huntSentences, passesSentence } from "../../../findings/gone-words.ts";
import type { Question } from "../../../findings/question.ts";
import { settingsIn } from "../../../findings/settings.ts";
import { passesInWords } from "../../../findings/words.ts";
import { jobsOf, timeBudget } from "../../../flags/limits.ts";
import { overridesOf } from "../../../flags/overrides.ts";
import { isDeterministic } from "../../../registry.ts";
import { resolve } from "../../../run/resolve.ts";
import type { StoredRun } from "../../../run/stored-run.ts";
import { withOverrides } from "../../../settings/spellings.ts";
import { interruption } from "../../interrupt.ts";
import { rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { explanationOf, scriptOf } from "../../output/print.ts";
import { Status } from "../../output/status.ts";
import { painted } from "../../output/terminal.ts";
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

/** A bug is NOT REPRODUCED only after a hunt. Without one, its script PASSES. */
export function labelOf({ state, hunt, newFailure }: Answer): ReturnType<typeof span> {
  if (newFailure !== undefined) return span("invalid", "NEW FAILURE");
  if (state === "gone") return span("valid", hunt === undefined ? "PASSES" : "NOT REPRODUCED");
  return state === "there" ? span("invalid", "THERE") : span("unknown", "CANNOT TELL");
}

/** The lines that say what ran, and the script of the run that is `shown`. */
export function evidenceBlocks(answer: Answer, shown: StoredRun | undefined): Block<string>[] {
  const { state, foundIn, why = "", needed, newFailure } = answer;
  const ofScript = {
    there: foundIn === undefined ? failureSentences(answer) : [],
    gone: [passesSentence(answer)],
    unknown: newFailure ? [] : [why, ...(needed > 0 ? [passesInWords(answer)] : [])],
  };
  const lines = [...ofScript[state], ...huntSentences(answer)].map((text) => painted(["  ", text]));
  return [{ lines }, ...(shown ? stepBlocks(shown, foundIn !== undefined) : [])];
}

/** A script by roles is always shown. Other steps are shown only if they are new to the user. */
function stepBlocks(run: StoredRun, isNew: boolean): Block<string>[] {
  if (run.plan.scriptSteps === undefined && !isNew) return [];
  return explanationOf(run) ?? scriptBlocks(scriptOf(run), "  ");
}
