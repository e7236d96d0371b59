/** `faultline up`: starts a cluster that stays up, or passes a command to the cluster of this folder. */
import { stdout } from "node:process";
import { Command } from "commander";
import type { PlanFlags } from "../../../flags/plan.ts";
import { send } from "../../../up/socket.ts";
import { USAGE } from "../../../up/usage.ts";
import { collect, configOption, givenOptions, refusedOption, systemOption } from "../../options/options.ts";
import { addTrialOptions } from "../../options/trial-flags.ts";
import { hideProgress } from "../../output/status.ts";
import { warn } from "../../output/terminal.ts";

const HELP = `
Commands for the cluster, typed into its terminal, or given to faultline up in the same folder:
${USAGE.join("\n")}

Examples:
  npx faultline up                    start your system, or else the built-in Raft key-value store
  npx faultline up --system etcd -n 5
  npx faultline up partition leader   in another terminal: cut the leader off

Nothing is checked or stored. To keep the cluster of a failed test, add --keep to run or repro.`;

const IS_UP = "that cluster is up already; leave the flag out to start a cluster";

export function upCommand(): Command {
  const command = new Command("up")
    .description("start a cluster that stays up, and inject faults by hand")
    .argument("[command...]", "a command for the cluster that is up in this folder")
    .addOption(systemOption());
  return addTrialOptions(command, {
    place: { help: "where the nodes run: docker or processes (default: docker)" },
    set: "",
  })
    .option("-n, --nodes <count>", "number of nodes, 1 to 9")
    .option("--bug <name>", "switch on a planted bug (see faultline list bugs)")
    .option("-f, --faults <names>", "prepare the nodes for these faults of disks or power too")
    .option("--node-version <node=version>", "a binary or image for one node", collect)
    .option("--upgrade-to <version>", "the binary or image for the fault upgrade")
    .option("--follow", "with logs: print new lines until Ctrl-C")
    .addOption(configOption())
    .addOption(refusedOption("--endpoints <urls>", IS_UP))
    .addOption(refusedOption("--attach <name>", IS_UP))
    .addHelpText("after", HELP)
    .action(async (words: readonly string[], flags: PlanFlags & { readonly follow?: boolean }) => {
      for (const { long } of givenOptions(command)) {
        if (long === "--follow" && words.length === 0) warn("--follow has no effect: it belongs to logs");
        if (long !== "--follow" && words.length > 0) warn(`${long} has no effect: the cluster is up already`);
      }
      if (words.length === 0) return (await import("./hold.ts")).startAndHold(command, flags);
      hideProgress();
      // As bytes, the lines of a log are not broken at the terminal's width.
      await send([...words, ...(flags.follow ? ["--follow"] : [])], (line) =>
        stdout.write(Buffer.from(`${line}\n`)),
      );
    });
}
