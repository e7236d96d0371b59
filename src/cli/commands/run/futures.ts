/** `faultline futures`: finds the moment from which a simulated failure was inevitable. */

import { readFileSync } from "node:fs";
import { stdout } from "node:process";
import { styleText } from "node:util";
import { Command } from "commander";
import { bounds, rate } from "../../../../core/result/futures.ts";
import { describeRise } from "../../../../reports/explain/cause.ts";
import { timeBudget } from "../../../flags/limits.ts";
import { exploreAndStore, type StoredFutures } from "../../../run/futures.ts";
import { simulatedPlan } from "../../../run/gate/stored-plan.ts";
import { RunDirectory } from "../../../store/run-directory.ts";
import { allowOption, systemOption } from "../../options/options.ts";
import { addJsonOption, printJson } from "../../output/output.ts";
import { addPageOptions, printPage } from "../../output/page.ts";
import { Status } from "../../output/status.ts";
import { printable } from "../../output/terminal.ts";
import { gate, project } from "../../project.ts";

const EXAMPLES = `
Examples:
  npx faultline futures                                        the newest run
  npx faultline futures store/register/2030-01-31-020000-seed7 a given run
  npx faultline futures --budget 5m                            for up to five CPU-minutes`;

/** How many events are printed from the interval in which the probability rises. The page has more. */
const SHOWN = 15;
const BAR = 30;

export function futuresCommand(): Command {
  return addPageOptions(addJsonOption(new Command("futures")))
    .description("find the moment at which a simulated failure became inevitable")
    .argument("[run]", "run directory", "store/latest")
    .option("--budget <time>", "CPU time to spend (default: 1m)")
    .addOption(systemOption())
    .addOption(allowOption())
    .addHelpText("after", EXAMPLES)
    .action(async (path: string, flags: { readonly budget?: string }) => {
      const directory = RunDirectory.open(path);
      const plan = simulatedPlan(directory, gate(), "can be branched");
      const { budget = 60 } = timeBudget(flags);
      const status = new Status();
      const futures = await exploreAndStore(plan, directory, project(), budget, (moments, spent) =>
        status.update(() => {
          const drawn = moments.reduce((sum, { futures }) => sum + futures, 0);
          return `${drawn} futures of ${moments.length} moments  ${spent.toFixed(0)} of ${budget} CPU-seconds`;
        }),
      ).finally(() => status.clear());
      print(futures);
      printPage(() => readFileSync(futures.page, "utf8"), futures.page);
      printJson(futures);
    });
}

function print({ name, proved, moments, happenings, page }: StoredFutures): void {
  stdout.write(
    `Probability of ${styleText("red", printable(`"${name}"`))}, seen at ${proved.toFixed(3)} s, if the run is reseeded at each moment\n`,
  );
  for (const moment of moments) {
    const [low, high] = bounds(moment).map((share) => Math.round(100 * share));
    const share = `${Math.round(100 * rate(moment))} %`.padStart(5);
    const interval = `[${low}..${high}]`.padEnd(9);
    const bar = "█".repeat(Math.round(BAR * rate(moment)));
    stdout.write(
      `  ${moment.at.toFixed(3).padStart(9)} s  ${share} ${styleText("dim", interval)} of ${moment.futures}  ${styleText("red", bar)}\n`,
    );
  }
  stdout.write(`${styleText("bold", describeRise(moments))}\n`);
  if (happenings.length > SHOWN) stdout.write(`  … ${happenings.length - SHOWN} more before\n`);
  for (const { at, who, what } of happenings.slice(-SHOWN))
    stdout.write(`  ${at.toFixed(3).padStart(9)} s  ${printable(`${who.padEnd(10)}  ${what}`)}\n`);
  stdout.write(`  page: ${page}\n`);
}
