/** `faultline explore`: every fault at every call of a service, and every small script of a store. */

import { Command, Option } from "commander";
import { type ExploreOutcome, explorations } from "../../../campaign/explore/campaign.ts";
import { summaryOfExploration } from "../../../campaign/explore/output.ts";
import { runCampaign } from "../../../campaign/lifecycle.ts";
import { timeBudget } from "../../../flags/limits.ts";
import { type PlanFlags, planInput } from "../../../flags/plan.ts";
import { storeOption } from "../../options/options.ts";
import { addPlanOptions } from "../../options/plan-options.ts";
import { addTrialOptions, rangeOf } from "../../options/trial-flags.ts";
import { addJsonOption, addVerboseOption, printJson } from "../../output/output.ts";
import { addPageOptions } from "../../output/page.ts";
import { printSummary } from "../../output/summary.ts";
import { context } from "../../project.ts";
import { shrinkOption } from "../run/shrink.ts";
import { addQueueOptions, type CampaignFlags, campaignFlags, finishing, sessionOf } from "./campaign.ts";

interface ExploreFlags extends PlanFlags, CampaignFlags {
  readonly keepGoing?: boolean;
}

const OF_PLANS = "--system --workload --faults --nodes --bug --allow".split(" ");

const EXAMPLES = `
Of a service, it learns the calls of each operation, and tries at each: a lost request, a lost or
late reply, an error, a killed or paused caller, and another operation in between. Each case must
agree with some serial run without faults.

Of a replicated store, it takes the leader or a follower away, restarts all nodes, and crashes nodes
at messages and syncs. It then draws scripts with several faults, snapshots and changes of members.

Examples:
  npx faultline explore                           the project's system, until the first finding
  npx faultline explore --keep-going --budget 1h
  npx faultline explore --faults none             only the races of a service

Exit codes: 0 no violation, 1 a finding that is not accepted, 2 too little was checked.`;

export function exploreCommand(): Command {
  const command = addVerboseOption(new Command("explore"))
    .description("try every small case: each call of a service, or each script of a store")
    .option("--keep-going", "do not stop at the first finding")
    .addOption(shrinkOption())
    .option("--jobs <count>", "parallel cases (default: one per core)");
  addTrialOptions(command, {
    seed: "",
    trials: "default: every case",
    budget: "default: 10m",
    set: "",
    place: "",
  });
  for (const option of addPlanOptions(new Command()).options)
    if (OF_PLANS.includes(option.long ?? "")) command.addOption(option);
  addJsonOption(addPageOptions(command), { isGreedy: true });
  return addQueueOptions(command)
    .option("--resume <directory>", "resume a campaign that had --queue")
    .addOption(new Option("--shard <part>", "refused, with the reason").hideHelp())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (flags: ExploreFlags) => {
      const { budget: _, keepGoing = false, ...planFlags } = flags;
      const limits = { budget: timeBudget(flags).budget, trials: rangeOf(command).seeds };
      const settings = () => ({
        input: planInput(planFlags, { ...context(), isSearched: true }),
        ...limits,
        keepGoing,
      });
      const session = sessionOf(campaignFlags(command, ["budget", "trials"]));
      const campaign = runCampaign(explorations, session, settings, limits);
      printJson(await finishing(campaign as Promise<ExploreOutcome>, finishExploration));
    });
}

function finishExploration(outcome: ExploreOutcome): ExploreOutcome {
  printSummary(summaryOfExploration(outcome), outcome);
  return outcome;
}
