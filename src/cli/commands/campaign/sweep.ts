/** `faultline sweep`: many seeds on all cores, until one fails or all have passed. */

import { stdout } from "node:process";
import { Command } from "commander";
import { mergeScopes } from "../../../../core/scope.ts";
import { runCampaign } from "../../../campaign/lifecycle.ts";
import { SEEDS, type SweepSettings, sweepSettings, sweeps } from "../../../campaign/sweep/campaign.ts";
import type { SweepEvent, SweepSummary } from "../../../campaign/sweep/conclusion.ts";
import { pageOfSweep, summaryOfSweep } from "../../../campaign/sweep/output.ts";
import { RUNS_PER_PAIR } from "../../../campaign/sweep/pairs.ts";
import { budgetIn } from "../../../flags/limits.ts";
import { type PlanFlags, planInput } from "../../../flags/plan.ts";
import { AliasOption, storeOption } from "../../options/options.ts";
import { addPlanOptions } from "../../options/plan-options.ts";
import { addTrialOptions, rangeOf } from "../../options/trial-flags.ts";
import { addJsonOption, addVerboseOption, isVerbose, printJson } from "../../output/output.ts";
import { addPageOptions } from "../../output/page.ts";
import { printResult, runJson } from "../../output/print.ts";
import { printLines, printSummary } from "../../output/summary.ts";
import { context, project } from "../../project.ts";
import { addAttachOptions } from "../run/attach.ts";
import { announceFailure, shrinkOption } from "../run/shrink.ts";
import {
  addQueueOptions,
  addShardOptions,
  type CampaignFlags,
  campaignFlags,
  finishing,
  sessionOf,
} from "./campaign.ts";

interface SweepFlags extends PlanFlags, CampaignFlags {
  readonly pairs?: boolean;
  readonly guided?: boolean;
  readonly keepGoing?: boolean;
  readonly requireSites?: boolean;
}

type SweepJson = Pick<SweepSummary, "seeds"> & { readonly [field: string]: unknown };

const EXAMPLES = `
Each seed picks random sizes, settings and faults (swarm testing), unless flags fix them.

Examples:
  npx faultline sweep                           200 seeds of the register workload
  npx faultline sweep --trials 5000 --seed 200  seeds 200 to 5199
  npx faultline sweep --pairs                   every pair of faults that a correct system survives
  npx faultline sweep --bug quorum-half         how many seeds until a planted bug is found?`;

export function sweepCommand(): Command {
  const command = new Command("sweep").description(
    "run one test with many seeds, on all cores, until one fails",
  );
  addTrialOptions(command, {
    seed: "default: 0",
    trials: `default: ${SEEDS}; with --pairs, ${RUNS_PER_PAIR} for each pair`,
    budget: "--trials then has no default",
    set: "",
    place: "",
  });
  addAttachOptions(addPlanOptions(command))
    .option("--no-swarm", "run the plan as it is; only the seed varies")
    .option("--jobs <count>", "worker threads (default: one per core)")
    .option("--guided", "coverage-guided: mutate the plans that reached rare states")
    .option("--pairs", "a few short runs for every pair of faults, over several workloads")
    .option("--keep-going", "do not stop at the first failure")
    .option(
      "--require-sites",
      "exit 2 unless every coverage point is reached (faultline list coverage-points)",
    )
    .addOption(new AliasOption("--require-coverage", "--require-sites"));
  return addShardOptions(addQueueOptions(addPageOptions(addJsonOption(addVerboseOption(command)))))
    .addOption(shrinkOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (flags: SweepFlags) => {
      const { time: budget } = budgetIn(flags);
      const how = campaignFlags(command, budget ? ["budget"] : []);
      const { guided, pairs, keepGoing, requireSites } = flags;
      const { seed: _, budget: steps, ...planFlags } = flags;
      const choices = { ...rangeOf(command), budget, guided, pairs, keepGoing, requireSites };
      const settings = () =>
        sweepSettings(
          planInput(
            { ...planFlags, ...(!budget && steps && { budget: steps }) },
            { ...context(), isSearched: flags.swarm !== false },
          ),
          choices,
          project(),
        );
      printJson(await runSweep(how, settings, budget));
    });
}

/** Sweeps on the terminal, sets the exit code, and returns what `--json` prints. */
export async function runSweep(
  flags: CampaignFlags,
  settings: () => SweepSettings,
  budget?: number,
): Promise<SweepJson> {
  return finishing(runCampaign(sweeps, sessionOf(flags, showSweep), settings, { budget }), finishSweep);
}

export function finishSweep(summary: SweepSummary | undefined): SweepJson {
  if (summary === undefined) {
    stdout.write("this shard has no seeds\n");
    const seeds = { valid: 0, invalid: 0, unknown: 0 };
    return {
      validity: "unknown",
      vacuous: false,
      seeds,
      findings: [],
      unreached: [],
      scope: mergeScopes([]),
    };
  }
  const { run, shrunk } = summary;
  printSummary(summaryOfSweep(summary), { whole: () => pageOfSweep(summary, project()) });
  return { ...summary, run: run && runJson(run), shrunk: shrunk && runJson(shrunk) };
}

export function showSweep(event: SweepEvent): void {
  if (event.kind !== "kept" || event.run.result.validity !== "invalid") return;
  if (isVerbose()) {
    printLines([`seed ${event.run.plan.seed}, found by ${event.checkers.join(", ") || "no checker"}:`]);
    printResult(event.run);
    printLines([""]);
  } else announceFailure(event.run);
}
