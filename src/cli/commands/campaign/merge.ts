/** `faultline merge`: the verdict of a campaign from its shards. */

import { Command } from "commander";
import { mergeShards, type OwnEvent } from "../../../campaign/merge.ts";
import { allowOption, storeOption, systemOption } from "../../options/options.ts";
import { addJsonOption, addVerboseOption, printJson } from "../../output/output.ts";
import { addPageOptions } from "../../output/page.ts";
import { shrinkOption } from "../run/shrink.ts";
import { type CampaignFlags, sessionOf } from "./campaign.ts";
import { finishHunt, showHunt } from "./hunt.ts";
import { finishSuite } from "./suite.ts";
import { finishSweep, showSweep } from "./sweep.ts";
import { finishTuning } from "./tune.ts";
import { finishZoo, showZoo } from "./zoo.ts";

const EXAMPLES = `
Examples:
  npx faultline suite nightly --shard 1/2 --store shards/1
  npx faultline suite nightly --shard 2/2 --store shards/2
  npx faultline merge shards

It exits as the command would have without --shard, or with 254 if a shard is missing, unfinished,
duplicated or from another campaign.`;

export function mergeCommand(): Command {
  return addPageOptions(addJsonOption(addVerboseOption(new Command("merge"))))
    .description("join the shards of a hunt, sweep, suite, tuning or zoo into one verdict")
    .argument("<directories...>", "the stores of the shards, or a directory that holds them")
    .option("--build <command>", "builds the commit to which the limits of a suite refer")
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(shrinkOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (paths: readonly string[], flags: CampaignFlags) => {
      const { command, outcome } = await mergeShards(paths, {
        ...sessionOf(flags, show),
        checkouts: flags,
      });
      if (command === "hunt") printJson(finishHunt(outcome));
      else if (command === "sweep") printJson(finishSweep(outcome));
      else if (command === "suite") finishSuite(outcome);
      else if (command === "tune") finishTuning(outcome);
      else finishZoo(outcome);
    });
}

function show(event: OwnEvent): void {
  if (event.kind === "swept" || event.kind === "kept") showSweep(event);
  else if (event.kind === "row" || event.kind === "control") showZoo(event);
  else if (event.kind !== "cells" && event.kind !== "cell") showHunt(event);
}
