/** `faultline merge`: the verdict of a hunt, sweep or suite from its shards. */

import { Command } from "commander";
import { fingerprintOf } from "../project/fingerprint.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { findShards } from "../store/shards.ts";
import { allowOption } from "./gate.ts";
import type { OutputFlags } from "./hunt-blind.ts";
import { mergeHunt } from "./hunt-merge.ts";
import { warnIfGiven } from "./idle-flags.ts";
import { addVerboseOption } from "./output.ts";
import { storeOption } from "./plan-options.ts";
import { project, systemOption } from "./project.ts";
import { shrinkOption } from "./shrink.ts";
import { mergeSuite } from "./suite-merge.ts";
import { mergeSweep } from "./sweep.ts";
import { warn } from "./terminal.ts";
import { requireWritable } from "./zoo.ts";

const EXAMPLES = `
Examples:
  npx faultline suite nightly --shard 1/2 --store shards/1
  npx faultline suite nightly --shard 2/2 --store shards/2
  npx faultline merge shards

It exits as the command would have without --shard, or with 254 if a shard is missing, unfinished, duplicated or from another campaign.`;

const mergers = { hunt: mergeHunt, sweep: mergeSweep, suite: mergeSuite };

export function mergeCommand(): Command {
  return addVerboseOption(new Command("merge"))
    .description("join the shards of a hunt, sweep or suite into one verdict")
    .argument("<directories...>", "the stores of the shards, or a directory that holds them")
    .option("--json <file>", "write the findings and coverage of a hunt as JSON")
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(shrinkOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (paths: readonly string[], flags: OutputFlags & { readonly json?: string }) => {
      const here = fingerprintOf(project());
      const shards = findShards(paths, here);
      RunDirectory.requireWritable(flags.store);
      const { command, fingerprint } = shards[0].campaign;
      if (fingerprint.build !== here.build)
        warn(
          `the shards were made by another build, ${fingerprint.build}; their seeds may give other runs here`,
        );
      if (command === "hunt") requireWritable("json", flags.json);
      else warnIfGiven({ "--json": flags.json }, `these are shards of a ${command}`);
      await mergers[command](shards, flags);
    });
}
