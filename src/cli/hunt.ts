/** `faultline hunt`: any violation in any system, or a planted bug where its table says that it can show. */

import { stdout } from "node:process";
import { Command, Option } from "commander";
import pc from "picocolors";
import { UsageError } from "../../core/usage-error.ts";
import { plantedBugs } from "../../systems/raftkv/bugs/catalogue.ts";
import { huntingPlan } from "../campaign/zoo/hunt.ts";
import { builtins, lookUp, systemOf } from "../registry.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { addCampaignOptions, resumeCampaign } from "./campaign.ts";
import { type BlindFlags, huntBlind, resumeHunt } from "./hunt-blind.ts";
import { addJsonOption, addVerboseOption, printJson } from "./output.ts";
import { addPlanOptions, natural, storeOption } from "./plan-options.ts";
import { openProject } from "./project.ts";
import { shrinkOption } from "./shrink.ts";
import { jobsOf, sweepAndConclude } from "./sweep.ts";

interface HuntFlags extends BlindFlags {
  readonly all?: boolean;
  readonly seeds?: string;
  readonly first?: string;
}

/** The flags of a hunt that is aimed at a planted bug. Any other makes it blind. */
const AIMED = [
  "allow",
  "bug",
  "all",
  "seeds",
  "first",
  "jobs",
  "queue",
  "queueTimeout",
  "shard",
  "shrinkBudget",
  "store",
  "verbose",
];
/** Flags of plans that a hunt has no use for, or uses otherwise. */
const REPLACED = ["budget", "swarm", "seed", "bug"];

/** The exit code of a run that violated a guarantee. */
const FOUND = 1;

const EXAMPLES = `
Each trial picks a random workload, options, cluster size and faults, among those that the system declares it
survives. Flags fix them; --faults lists the faults to pick from.

Examples:
  npx faultline hunt --budget 10m                 any violation in the project's system, or the built-in store
  npx faultline hunt --system etcd --place processes --keep-going
  npx faultline hunt --system ./my-system.ts -w set --faults kill,partition
  npx faultline hunt vote-twice --blind           the same search, with a planted bug switched on
  npx faultline hunt vote-twice                   aimed: only the workload and faults known to expose it
  npx faultline hunt --all                        aimed at every planted bug in turn

Exit codes: 0 nothing found, 1 a finding, 2 too little was checked, 255 internal error in a trial.`;

export function huntCommand(): Command {
  const command = new Command("hunt")
    .description("search for any violation: random workloads, settings and faults, guided by coverage")
    .argument("[bug]", "planted bug to aim at (faultline list bugs)")
    .option("--budget <time>", "start no trial after this time (default: 1m; 10m on real clusters)")
    .option("--trials <count>", "stop after this many trials")
    .option("--keep-going", "do not stop at the first finding")
    .option("--jobs <count>", "parallel trials (default: one per core; more on real clusters)")
    .option("-s, --seed <number>", "random seed of the hunt")
    .option("--no-corpus", "neither read nor write the corpus in the store");
  addJsonOption(
    addVerboseOption(command),
    new Option("--json [file]", "write findings and coverage as JSON to the file, or to stdout"),
  );
  for (const option of addPlanOptions(new Command()).options)
    if (!REPLACED.includes(option.attributeName())) command.addOption(option);
  return addCampaignOptions(command, "resume a hunt that had --queue or --shard")
    .option("--bug <name>", "same as the argument")
    .option(
      "--blind",
      "switch the bug on, but do not aim at it; implied by --budget and the other flags above",
    )
    .option("--all", "aim at every planted bug in turn")
    .option("--seeds <count>", "number of seeds of an aimed hunt (default: 1000)")
    .option("--first <seed>", "the first seed of an aimed hunt (default: 0)")
    .addOption(shrinkOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (name: string | undefined, flags: HuntFlags) => {
      if (flags.resume !== undefined) {
        if (name !== undefined)
          throw new UsageError(`${name}: a hunt that is resumed keeps its bug; leave it out`);
        await openProject(command);
        return resumeHunt(await resumeCampaign(command, flags.resume, ["budget", "trials"]), flags);
      }
      const ways = [name, flags.bug, flags.all].filter((way) => way !== undefined).length;
      if (ways > 1) throw new UsageError("hunt: name one planted bug (faultline list bugs), or give --all");
      const given = command.options.filter(
        (each) => command.getOptionValueSource(each.attributeName()) === "cli",
      );
      // Only a blind hunt writes a file.
      const aimed = flags.json === true ? [...AIMED, "json"] : AIMED;
      const blinding = given.find((option) => !aimed.includes(option.attributeName()));
      const bug = name ?? flags.bug;
      if (ways === 1 && blinding === undefined) {
        if (flags.all && flags.shard !== undefined)
          throw new UsageError("--shard: --all runs a separate hunt for each bug; name one bug instead");
        // Workers and merges load the project that they are started in.
        if (isSpread(flags)) await openProject(command);
        return huntAimed(bug, flags);
      }
      if (flags.all)
        throw new UsageError(
          `${blinding?.long}: --all aims at each planted bug; to hunt them all blind, use faultline zoo --blind`,
        );
      if (flags.seeds !== undefined || flags.first !== undefined)
        throw new UsageError(
          "--seeds and --first are for a hunt that is aimed at a bug; use --trials and --seed",
        );
      await openProject(command);
      await huntBlind({ ...command.opts<HuntFlags>(), ...(bug !== undefined && { bug }) });
    });
}

const isSpread = ({ queue, shard }: HuntFlags): boolean => queue !== undefined || shard !== undefined;

/** At one bug, or at all. */
async function huntAimed(name: string | undefined, flags: HuntFlags): Promise<void> {
  const bugs = name === undefined ? plantedBugs : [lookUp("bug", name, plantedBugs)];
  const first = natural("--first", flags.first ?? "0", 0);
  const count = natural("--seeds", flags.seeds ?? "1000", 1);
  RunDirectory.requireWritable(flags.store);
  const seeds = { first, count, jobs: jobsOf(flags), stopsAt: ["invalid"] } as const;
  const system = isSpread(flags) ? { system: systemOf({}, builtins).name } : {};
  const missed: string[] = [];
  const sweeps: object[] = [];
  for (const bug of bugs) {
    if (flags.all) stdout.write(`\n${pc.bold(bug.name)}: ${bug.mutation}\n`);
    const { seed: _, ...input } = huntingPlan(bug, first);
    sweeps.push({ bug: bug.name, ...(await sweepAndConclude({ ...input, ...system }, seeds, flags)) });
    if (process.exitCode !== FOUND) missed.push(bug.name);
  }
  printJson(flags.all ? sweeps : sweeps[0]);
  if (!flags.all) return;
  const rest = missed.length === 0 ? "" : `; not ${missed.join(", ")}`;
  stdout.write(`\n${bugs.length - missed.length} of ${bugs.length} bugs found${rest}\n`);
  if (missed.length < bugs.length) process.exitCode = FOUND;
}
