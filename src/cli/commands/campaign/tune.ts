/** `faultline tune`: compares configurations under the same seeds, and recommends one. */

import { stderr } from "node:process";
import { Command, Option } from "commander";
import { runCampaign } from "../../../campaign/lifecycle.ts";
import type { CampaignEvent } from "../../../campaign/session.ts";
import {
  runnableSettings,
  type TuneSettings,
  tuneSettings,
  tunings,
} from "../../../campaign/tune/campaign.ts";
import { Conclusion } from "../../../campaign/tune/conclusion.ts";
import { confirmed, forecastOf, requireConfirmable } from "../../../campaign/tune/confirmation.ts";
import { openingOf, summaryOfTuning } from "../../../campaign/tune/output.ts";
import { requireNetworksKept } from "../../../campaign/tune/overrides.ts";
import { listStudies } from "../../../catalogue.ts";
import { type AttachFlags, placeOf } from "../../../flags/attached.ts";
import { overridesOf, studyWith } from "../../../flags/overrides.ts";
import { builtins, isDeterministic } from "../../../registry.ts";
import { holdReports } from "../../../run/held-reports.ts";
import { seconds } from "../../../settings/numbers.ts";
import { numbered } from "../../../store/formats.ts";
import { allowOption, storeOption, systemOption, warnOfAll } from "../../options/options.ts";
import { addTrialOptions, rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { printNotice } from "../../output/lines.ts";
import { addJsonOption, addVerboseOption, isVerbose, printJson } from "../../output/output.ts";
import { addPageOptions } from "../../output/page.ts";
import { printSummary } from "../../output/summary.ts";
import { context, project } from "../../project.ts";
import { printItems } from "../project/list.ts";
import { addAttachOptions } from "../run/attach.ts";
import {
  addQueueOptions,
  addShardOptions,
  type CampaignFlags,
  campaignFlags,
  finishing,
  sessionOf,
} from "./campaign.ts";
import { defaultFile, takingSystemFrom } from "./default-file.ts";

interface TuneFlags extends CampaignFlags, AttachFlags, TrialFlags {
  readonly margin?: string;
  readonly confirm?: string;
  readonly system?: string;
}

const EXAMPLES = `
A study is a file that lists the configurations to compare, the networks to try them in, and what
to measure. All configurations run with the same random seeds, so that the comparison is fair.

Examples:
  npx faultline tune                                run tuning.yaml, which init cluster writes
  npx faultline tune my-study.yaml --trials 30      run your own study, with 30 seeds
  npx faultline list studies                        list the built-in studies
  npx faultline tune elections                      built in: election timeouts on slow networks
  npx faultline tune --confirm processes            rerun the best two on real processes

Exit codes: 0 the study finished, even if it found no clear winner; 1 a guarantee was broken in
a run of --confirm, or in a run that the budget cut short; 2 the study was interrupted or ran
out of time, every configuration breaks a limit or a guarantee, or a varied setting had no effect.`;

export function tuneCommand(): Command {
  const command = new Command("tune")
    .argument("[study]", "a YAML or JSON file, or the name of a built-in study (default: tuning.yaml)")
    .option(
      "--margin <percent>",
      "count configurations as equivalent if they differ by less than this percentage (default: the study's margin)",
    )
    .option("--jobs <count>", "how many runs are made at once (default: one per core)")
    .addOption(
      new Option("--confirm <place>", "afterwards, run the best two configurations on real nodes").choices(
        builtins.backends
          .filter(({ deterministic, isShared }) => !deterministic && !isShared)
          .map(({ name }) => name),
      ),
    );
  addTrialOptions(command, {
    seed: { help: "the first random seed (default: the study's)" },
    trials: {
      help: "how many seeds each configuration runs in each network; more seeds can tell smaller differences apart (default: the study's seeds, or else as many as the answer needs)",
    },
    budget: { help: "stop after this time, and compare the runs made so far (default: 10m)" },
    set: { help: "change one setting in every configuration, such as nodes=5" },
    place: "",
  });
  addAttachOptions(command);
  return addShardOptions(addQueueOptions(addPageOptions(addJsonOption(addVerboseOption(command)))))
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .hook("preAction", takingSystemFrom("study"))
    .action(async (given: string | undefined, flags: TuneFlags) => {
      const { resume, system, confirm } = flags;
      const name = given ?? (resume === undefined ? defaultFile("study") : undefined);
      if (name === undefined && resume === undefined) {
        warnOfAll(command, "no study is named, and this folder has no tuning.yaml");
        return printItems(listStudies());
      }
      const session = sessionOf(campaignFlags(command, ["budget"]));
      const range = rangeOf(command, 2);
      const budget = seconds("--budget", flags.budget);
      const margin = flags.margin === undefined ? undefined : Number(flags.margin.replace(/%$/, ""));
      let opening: string | undefined;
      // A study that is refused never starts, so its error is the only line.
      const notify = (event: CampaignEvent): void => {
        if (event.kind === "started" && opening !== undefined)
          for (const line of opening.split("\n")) printNotice(line);
        session.notify(event);
      };
      const settings = (): TuneSettings => {
        const chosen = tuneSettings(name ?? "", { system, ...range, margin, budget }, project());
        if (confirm !== undefined) requireConfirmable(chosen.study, session);
        const overriding = { set: flags.set, place: placeOf(flags) };
        const overrides = overridesOf(overriding, chosen.study.base.system, context());
        requireNetworksKept(chosen.study, overrides);
        const changes = Object.keys(overrides).length > 0 && {
          study: studyWith(chosen.study, overriding, context()),
          overrides,
        };
        const runnable = runnableSettings({ ...chosen, ...changes }, session);
        // A simulated study mostly ends within seconds, and its progress names the budget.
        const isSlow = confirm !== undefined || isVerbose() || !isDeterministic(runnable.study.base);
        if (session.shard === undefined && isSlow) opening = openingOf(runnable.study, runnable.budget);
        if (confirm !== undefined) opening += `\n${forecastOf(runnable, confirm, session)}`;
        return runnable;
      };
      // A study has no directory until it ends, and its reports are to link to its page.
      holdReports();
      const campaign = runCampaign(tunings, { ...session, notify }, settings, { budget });
      if (confirm === undefined) return finishing(campaign, finishTuning);
      let conclusion: Conclusion | undefined;
      // The study's own result is printed even if the real nodes fail or are interrupted.
      try {
        await finishing(campaign, (outcome) => {
          conclusion = outcome;
        });
        if (conclusion === undefined) return;
        stderr.write(`Running the best two configurations on ${confirm}, in real time.\n`);
        conclusion = await confirmed(conclusion, confirm, session, budget);
      } finally {
        if (conclusion !== undefined) await finishing(Promise.resolve(conclusion), finishTuning);
      }
    });
}

/** Prints the conclusion, which a shard lacks, and sets the exit code. */
export function finishTuning(conclusion: Conclusion | undefined): void {
  // `compare` reads this output.
  printJson(conclusion && numbered(Conclusion, conclusion));
  if (conclusion !== undefined) printSummary(summaryOfTuning(conclusion), conclusion);
}
