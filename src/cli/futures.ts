/** `faultline futures`: from when on a failing simulated run could not be saved any more. */

import { join } from "node:path";
import { stdout } from "node:process";
import { Command } from "commander";
import pc from "picocolors";
import { cpuClock } from "../../cluster/cpu-time.ts";
import type { Plan } from "../../core/plan.ts";
import { run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import { bounds, explore, type Futures, rate } from "../futures/futures.ts";
import { happened, renderFutures, rise, tellRise } from "../futures/page.ts";
import { assemble } from "../run/assemble.ts";
import { repeatLine } from "../run/repeat-line.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { writeWhole } from "../store/run-files.ts";
import { allowOption, simulatedPlan } from "./gate.ts";
import { number } from "./plan-options.ts";
import { project, systemOption } from "./project.ts";
import { Status } from "./status.ts";

const EXAMPLES = `
Examples:
  npx faultline futures                                        the newest run
  npx faultline futures store/register/2030-01-31-020000-seed7 a given run
  npx faultline futures --cpu-budget 300                       for up to five CPU-minutes`;

/** Happenings printed of the stretch in which the likelihood rises; the page has more. */
const SHOWN = 15;
const BAR = 30;

export function futuresCommand(): Command {
  return new Command("futures")
    .description("find the moment at which a simulated failure became inevitable")
    .argument("[run]", "run directory", "store/latest")
    .option("--cpu-budget <seconds>", "CPU-seconds to spend", "60")
    .addOption(systemOption())
    .addOption(allowOption())
    .addHelpText("after", EXAMPLES)
    .action(async (path: string, { cpuBudget }: { readonly cpuBudget: string }) => {
      const directory = RunDirectory.open(path);
      const plan = simulatedPlan(directory, "can be branched");
      const budget = number("--cpu-budget", cpuBudget) ?? 0;
      if (budget <= 0) throw new UsageError(`--cpu-budget: ${cpuBudget} must be more than 0, such as 60`);
      const futures = await explored(plan, budget);
      const finished = directory.read();
      const page = join(directory.path, "futures.html");
      writeWhole(page, await renderFutures(futures, finished, repeatLine(plan, directory, project())));
      print(futures);
      const { from, to } = rise(futures.moments);
      const happenings = happened(finished, from.at, to.at);
      stdout.write(`${pc.bold(tellRise(futures))}\n`);
      if (happenings.length > SHOWN) stdout.write(`  … ${happenings.length - SHOWN} more before\n`);
      for (const { at, who, what } of happenings.slice(-SHOWN))
        stdout.write(`  ${at.toFixed(3).padStart(9)} s  ${who.padEnd(10)}  ${what}\n`);
      stdout.write(`  page: ${page}\n`);
    });
}

async function explored(failing: Plan, budget: number): Promise<Futures> {
  const status = new Status();
  const spent = cpuClock();
  try {
    return await explore(failing, {
      run: (plan) => run(assemble(plan, project()), { record: () => {}, messages: false }),
      spent: () => spent() / budget,
      progress: (moments) => {
        const drawn = moments.reduce((sum, { futures }) => sum + futures, 0);
        status.update(
          () =>
            `${drawn} futures of ${moments.length} moments  ${spent().toFixed(0)} of ${budget} CPU-seconds`,
        );
      },
    });
  } finally {
    status.clear();
  }
}

function print({ failure, proved, moments }: Futures): void {
  stdout.write(
    `Probability of ${pc.red(`${failure.anomaly} (${failure.checker})`)}, seen at ${proved.toFixed(3)} s, if the run is reseeded at each moment\n`,
  );
  for (const moment of moments) {
    const [low, high] = bounds(moment).map((share) => Math.round(100 * share));
    const share = `${Math.round(100 * rate(moment))} %`.padStart(5);
    const interval = `[${low}..${high}]`.padEnd(9);
    const bar = "█".repeat(Math.round(BAR * rate(moment)));
    stdout.write(
      `  ${moment.at.toFixed(3).padStart(9)} s  ${share} ${pc.dim(interval)} of ${moment.futures}  ${pc.red(bar)}\n`,
    );
  }
}
