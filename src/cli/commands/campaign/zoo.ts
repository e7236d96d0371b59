/** `faultline zoo`: every planted bug hunted from several starts, and a score that says how far the tester can be trusted. */

import { Command } from "commander";
import { runCampaign } from "../../../campaign/lifecycle.ts";
import { span, type Text, titleOf } from "../../../campaign/output/summary.ts";
import { plain } from "../../../campaign/output/table.ts";
import { type ZooEvent, zooSettings, zoos } from "../../../campaign/zoo/campaign.ts";
import { blindPlan } from "../../../campaign/zoo/hunt.ts";
import type { Zoo } from "../../../campaign/zoo/matrix.ts";
import { bugRow, COLUMNS, controlRow, summaryOfZoo } from "../../../campaign/zoo/output.ts";
import { timeBudget } from "../../../flags/limits.ts";
import { overridesOf, warnIfIdle } from "../../../flags/overrides.ts";
import { repeatLine } from "../../../run/repeat-line.ts";
import { natural, seconds } from "../../../settings/numbers.ts";
import { storeOption, systemOption } from "../../options/options.ts";
import { addTrialOptions, rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { addJsonOption, addVerboseOption, printJson } from "../../output/output.ts";
import { addPageOptions } from "../../output/page.ts";
import { printLines, printSummary } from "../../output/summary.ts";
import { context, project } from "../../project.ts";
import { addShardOptions, type CampaignFlags, campaignFlags, sessionOf } from "./campaign.ts";

interface ZooFlags extends CampaignFlags, TrialFlags {
  readonly system?: string;
  readonly blind?: boolean;
  readonly require: string;
  readonly control: string;
}

/** Rows are printed as they come, so their widths are fixed. */
const WIDTHS = [30, 5, 7, 18, 7, 16];

const EXAMPLES = `
Examples:
  npx faultline zoo --blind                           every planted bug, as if it were unknown
  npx faultline zoo                                   aimed at each, from ten starts
  npx faultline zoo vote-twice lock-skips-queue       two of them
  npx faultline zoo --trials 1 --require 95           a quick gate: exit 1 unless 95 % are found`;

export function zooCommand(): Command {
  const command = new Command("zoo")
    .description("mutation testing: measure how many planted bugs Faultline finds")
    .argument("[bugs...]", "planted bugs (faultline list bugs); default: all")
    .option("--blind", "hunt as faultline hunt does, knowing nothing of a bug's workload and faults")
    .option(
      "--shrink-budget <seconds>",
      "CPU-seconds for shrinking what the first start found; 0 for none (default: 60; blind, 0)",
    )
    .option("--jobs <count>", "processes (default: one per core)")
    .option("--require <percent>", "exit 1 unless this share of the bugs are found by most starts", "0")
    .option("--control <seconds>", "CPU-seconds for each plan without a bug; 0 for no controls", "20");
  addTrialOptions(command, {
    seed: "default: 0",
    trials: "starts for each bug; default: 10; blind, 1",
    budget: "CPU time for each start; default: 1m",
    set: "",
    place: "",
  });
  return addShardOptions(
    addPageOptions(addJsonOption(addVerboseOption(command), { isGreedy: true })),
    "resume a shard",
  )
    .addOption(systemOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (bugs: readonly string[], flags: ZooFlags) => {
      const { system, blind } = flags;
      const session = sessionOf(campaignFlags(command), showZoo);
      const { first: seed, seeds: starts } = rangeOf(command);
      const numbers = {
        seed,
        starts,
        budget: timeBudget(flags).budget,
        shrinkBudget: seconds("--shrink-budget", flags.shrinkBudget),
        control: seconds("--control", flags.control),
        require: natural("--require", flags.require, 0),
      };
      const settings = (): ReturnType<typeof zooSettings> => {
        const chosen = zooSettings({ system, bugs, blind, ...numbers }, project());
        const overrides = overridesOf(flags, chosen.system, context());
        warnIfIdle(overrides, [blindPlan({ ...chosen, name: "", overrides })], context());
        return Object.keys(overrides).length === 0 ? chosen : { ...chosen, overrides };
      };
      finishZoo(await runCampaign(zoos, session, settings));
    });
}

export function showZoo(event: ZooEvent): void {
  if (event.kind === "control") return void printLines([line(controlRow(event.control))]);
  printLines([
    ...(event.position === 0 ? [line(COLUMNS.map((column) => span("strong", titleOf(column))))] : []),
    line(bugRow(event.row, event.isBlind)),
    ...event.falseAlarms.map((plan) => [
      span("invalid", "  fails without the bug too"),
      `: ${repeatLine(plan, { path: "" }, project())}`,
    ]),
  ]);
}

function line(cells: readonly Text[]): Text {
  return cells.map((cell, i) => [cell, " ".repeat(1 + Math.max(0, (WIDTHS[i] ?? 0) - plain(cell).length))]);
}

/** Prints the score, which a shard lacks, and sets the exit code. */
export function finishZoo(zoo: Zoo | undefined): void {
  printJson(zoo);
  if (zoo === undefined) return;
  printLines([""]);
  printSummary(summaryOfZoo(zoo, project()));
}
