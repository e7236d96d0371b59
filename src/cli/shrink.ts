/** `faultline shrink`: a failing simulated run, made as small as it gets and still failing in the same way. */

import { stdout } from "node:process";
import { Command, Option } from "commander";
import pc from "picocolors";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { exitCode } from "../../core/result.ts";
import { UsageError } from "../../core/usage-error.ts";
import {
  extent,
  isShrinkable,
  SHRINK_BUDGET,
  type ShrunkRun,
  scriptLines,
  shrinkAndStore,
  usualShrinkBudget,
} from "../run/shrunk-run.ts";
import type { StoredRun } from "../run/stored-run.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { allowOption, simulatedPlan } from "./gate.ts";
import { addJsonOption, addVerboseOption, isVerbose, printJson } from "./output.ts";
import { number, storeOption } from "./plan-options.ts";
import { headlineOf, runJson } from "./print.ts";
import { project, systemOption } from "./project.ts";
import { Status } from "./status.ts";
import { printable } from "./terminal.ts";

const EXAMPLES = `
Examples:
  npx faultline shrink                                        the newest run
  npx faultline shrink store/register/2030-01-31-020000-seed7 a given run
  npx faultline shrink --shrink-budget 300                    for up to five CPU-minutes`;

export interface ShrinkFlags {
  readonly store: string;
  readonly shrinkBudget?: string;
}

/** How long a failing run is shrunk. */
export function shrinkOption(): Option {
  return new Option(
    "--shrink-budget <seconds>",
    `CPU-seconds for shrinking a failing run; 0 to skip (default: ${SHRINK_BUDGET.usual}; ${SHRINK_BUDGET.guests} for Node programs)`,
  ).argParser((shrinkBudget) => {
    // Refused before the run, not when it has failed.
    budgetOf({ shrinkBudget });
    return shrinkBudget;
  });
}

export function shrinkCommand(): Command {
  return addJsonOption(addVerboseOption(new Command("shrink")))
    .description("minimize a failing simulated run: fewer nodes, clients, faults and operations")
    .argument("[run]", "run directory", "store/latest")
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(shrinkOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (path: string, flags: ShrinkFlags) => {
      const plan = simulatedPlan(RunDirectory.open(path), "can be shrunk");
      RunDirectory.requireWritable(flags.store);
      const shrunk = await shrinkAndKeep(plan, flags);
      printJson(runJson(shrunk));
      process.exitCode = exitCode(shrunk.result);
    });
}

/** Shrinks what `executed` found, if it is a simulated failure, the budget allows it and it is not a script already. */
export async function shrinkFailure(
  found: Pick<StoredRun, "plan" | "result">,
  flags: ShrinkFlags,
): Promise<StoredRun | undefined> {
  return isShrinkable(found) && budgetOf(flags) > 0 ? shrinkAndKeep(found.plan, flags) : undefined;
}

/** Shrinks a plan, runs what is left with everything kept, and prints it. */
export async function shrinkAndKeep(plan: Plan, flags: ShrinkFlags): Promise<StoredRun> {
  const budget = budgetOf(flags, [plan]);
  const status = new Status();
  const shrunk = await shrinkAndStore(plan, project(), { store: flags.store, budget }, (best, spent) =>
    status.update(() => shrinkingLine(best, spent, budget)),
  ).finally(() => status.clear());
  printShrunk(shrunk);
  return shrunk;
}

export function shrinkingLine(best: Plan, cpuSeconds: number, budget: number): string {
  return `shrinking  ${cpuSeconds.toFixed(0)} of ${budget} CPU-seconds  ${extent(best)}`;
}

export function printShrunk(shrunk: ShrunkRun): void {
  const { checker, anomaly } = shrunk.failure;
  stdout.write(
    `${pc.bold("Shrunk")} to ${extent(shrunk.plan)} in ${shrunk.runs} runs, ${shrunk.cpuSeconds.toFixed(1)} CPU-seconds: ${pc.red(printable(`${anomaly} (${checker})`))}\n`,
  );
  const details = isVerbose() ? [shrunk.result.summary] : [];
  for (const line of new Set([headlineOf(shrunk), ...details])) stdout.write(`  ${printable(line)}\n`);
  for (const line of scriptLines(shrunk.plan)) stdout.write(`  ${printable(line)}\n`);
  stdout.write(`  report: ${shrunk.report}\n  repeat: ${pc.bold(shrunk.repeat)}\n`);
}

/** Throws UsageError. */
export function budgetOf(
  { shrinkBudget }: Pick<ShrinkFlags, "shrinkBudget">,
  plans: readonly PlanInput[] = [],
): number {
  const budget = number("--shrink-budget", shrinkBudget) ?? usualShrinkBudget(plans, project());
  if (budget < 0)
    throw new UsageError(`--shrink-budget: ${shrinkBudget} is less than 0; give 0 to skip shrinking`);
  return budget;
}
