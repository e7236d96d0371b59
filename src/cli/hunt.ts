/** `faultline hunt`: a planted bug, looked for where it can show, then explained and shrunk. */
import { stdout } from "node:process";
import { Command } from "commander";
import pc from "picocolors";
import { UsageError } from "../../core/plan.ts";
import { plantedBugs } from "../../systems/raftkv/bugs/catalogue.ts";
import { lookUp } from "../registry.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { huntingPlan } from "../zoo/hunt.ts";
import { natural, storeOption } from "./plan-options.ts";
import { type ShrinkFlags, shrinkOption } from "./shrink.ts";
import { jobsOf, sweepAndConclude } from "./sweep.ts";

interface HuntFlags extends ShrinkFlags {
  readonly bug?: string;
  readonly all?: boolean;
  readonly seeds: string;
  readonly first: string;
  readonly jobs?: string;
}

/** The exit code of a run that broke a promise. */
const FOUND = 1;

const EXAMPLES = `
Examples:
  npx faultline hunt vote-twice                 until the double vote shows, in the workload that its table names
  npx faultline hunt vote-twice --first 5000    from another start
  npx faultline hunt --all                      one after another, each with its report
  npx faultline zoo                             all of them, several starts each`;

export function huntCommand(): Command {
  return new Command("hunt")
    .description("look for a planted bug with seeds on all cores until a run fails, and shrink that")
    .argument("[bug]", "planted bug (faultline list bugs)")
    .option("--bug <name>", "the same, as run and sweep take it")
    .option("--all", "every planted bug in turn")
    .option("--seeds <count>", "seeds after which it is given up", "1000")
    .option("--first <seed>", "the first seed", "0")
    .option("--jobs <count>", "worker threads; one per core unless given")
    .addOption(shrinkOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (name: string | undefined, flags: HuntFlags) => {
      const bugs = chosen(name, flags);
      const first = natural("--first", flags.first, 0);
      const count = natural("--seeds", flags.seeds, 1);
      RunDirectory.requireWritable(flags.store);
      const seeds = { first, count, jobs: jobsOf(flags), stopsAt: ["invalid"] } as const;
      const missed: string[] = [];
      for (const bug of bugs) {
        if (flags.all) stdout.write(`\n${pc.bold(bug.name)}: ${bug.mutation}\n`);
        const { seed: _, ...input } = huntingPlan(bug, first);
        await sweepAndConclude(input, seeds, flags);
        if (process.exitCode !== FOUND) missed.push(bug.name);
      }
      if (!flags.all) return;
      const rest = missed.length === 0 ? "" : `; not ${missed.join(", ")}`;
      stdout.write(`\n${bugs.length - missed.length} of ${bugs.length} bugs found${rest}\n`);
      if (missed.length < bugs.length) process.exitCode = FOUND;
    });
}

function chosen(argument: string | undefined, { bug, all }: HuntFlags): typeof plantedBugs {
  if ([argument, bug, all].filter((way) => way !== undefined).length !== 1)
    throw new UsageError("hunt: name one planted bug (faultline list bugs), or say --all");
  const name = argument ?? bug;
  return name === undefined ? plantedBugs : [lookUp("bug", name, plantedBugs)];
}
