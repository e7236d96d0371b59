/** `faultline tune`: compares configurations under the same seeds, and recommends one. */

import { stdout } from "node:process";
import { Command, Option } from "commander";
import pc from "picocolors";
import { runCampaign } from "../../../campaign/lifecycle.ts";
import {
  CONFIRMING_RUNS,
  confirmations,
  requireConfirmable,
  type TuneSettings,
  tuneSettings,
  tunings,
} from "../../../campaign/tune/campaign.ts";
import type { Conclusion } from "../../../campaign/tune/conclusion.ts";
import { summaryOfTuning } from "../../../campaign/tune/output.ts";
import { requireNetworksKept } from "../../../campaign/tune/overrides.ts";
import { violationIn } from "../../../campaign/tune/rating.ts";
import { named } from "../../../campaign/tune/words.ts";
import { listStudies } from "../../../catalogue.ts";
import { overridesOf, studyWith } from "../../../flags/overrides.ts";
import { builtins } from "../../../registry.ts";
import { seconds } from "../../../settings/spellings.ts";
import { allowOption, storeOption, systemOption, warnOfAll } from "../../options/options.ts";
import { addOlderRange, addTrialOptions, rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { addJsonOption, addVerboseOption, printJson } from "../../output/output.ts";
import { addPageOptions } from "../../output/page.ts";
import { printLines, printSummary } from "../../output/summary.ts";
import { context, project } from "../../project.ts";
import { printItems } from "../project/list.ts";
import {
  addQueueOptions,
  addShardOptions,
  type CampaignFlags,
  campaignFlags,
  finishing,
  sessionOf,
} from "./campaign.ts";
import { defaultFile } from "./default-file.ts";

interface TuneFlags extends CampaignFlags, TrialFlags {
  readonly margin?: string;
  readonly confirm?: string;
  readonly system?: string;
}

const EXAMPLES = `
Examples:
  npx faultline tune                                  the project's tuning.yaml
  npx faultline list studies                          list the built-in studies
  npx faultline tune elections                        timeouts for slow networks
  npx faultline tune my-study.yaml --trials 30        your own study: see docs/guides/tuning.md
  npx faultline tune elections --confirm processes    rerun the best two on real processes

Exit codes: 0 finished (also if undecided), 2 no configuration is within the limits,
or a varied setting had no effect.`;

export function tuneCommand(): Command {
  const command = new Command("tune")
    .description("compare configurations under the same seeds, and recommend one")
    .argument("[study]", "a YAML or JSON file, or the name of a built-in study (default: tuning.yaml)")
    .option("--margin <percent>", "a smaller difference counts as equivalent; overrides the study")
    .option("--jobs <count>", "worker threads (default: one per core)")
    .addOption(
      new Option("--confirm <place>", "rerun the best two on a real backend").choices(
        builtins.backends
          .filter(({ deterministic, isShared }) => !deterministic && !isShared)
          .map(({ name }) => name),
      ),
    );
  addTrialOptions(command, {
    seed: "overrides the study",
    trials: "of each configuration in each network; overrides the study",
    budget: "default: 10m",
    set: "",
    place: "",
  });
  addOlderRange(command);
  return addShardOptions(addQueueOptions(addPageOptions(addJsonOption(addVerboseOption(command)))))
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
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
      const settings = (): TuneSettings => {
        const chosen = tuneSettings(name ?? "", { system, ...range, margin, budget }, project());
        if (confirm !== undefined) requireConfirmable(chosen.study, session);
        const overrides = overridesOf(flags, chosen.study.base.system, context());
        if (Object.keys(overrides).length === 0) return chosen;
        requireNetworksKept(chosen.study, overrides);
        return { ...chosen, study: studyWith(chosen.study, flags, context()), overrides };
      };
      const campaign = runCampaign(tunings, session, settings, { budget });
      await finishing(campaign, finishTuning);
      const conclusion = await campaign;
      if (conclusion === undefined || confirm === undefined) return;
      let heading = `\n${pc.bold(`On ${confirm}, without simulated latency or loss, ${CONFIRMING_RUNS} runs each:`)}\n`;
      for await (const rated of confirmations(conclusion, confirm, session)) {
        const measured = conclusion.study.metrics.filter((metric) => metric in rated.figures);
        const figures = measured.map((metric) => named(metric, rated));
        stdout.write(`${heading}${rated.setting}  ${figures.join("  ")}\n`);
        if (violationIn(rated)) printLines([`  ${rated.reason}`]);
        if (rated.stored) printLines([`  report: ${rated.stored.report}`]);
        heading = "";
      }
    });
}

/** Prints the conclusion, which a shard lacks, and sets the exit code. */
export function finishTuning(conclusion: Conclusion | undefined): void {
  printJson(conclusion);
  if (conclusion !== undefined) printSummary(summaryOfTuning(conclusion), conclusion);
}
