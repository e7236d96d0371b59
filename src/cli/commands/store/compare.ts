/** `faultline compare A B`: two runs, suites or tunings side by side, and whether the second is worse. */

import { Command } from "commander";
import { pageOfComparison } from "../../../compare/output.ts";
import { compare } from "../../../compare/stored.ts";
import { addJsonOption, addVerboseOption, printJson } from "../../output/output.ts";
import { addPageOptions } from "../../output/page.ts";
import { printSummary } from "../../output/summary.ts";

const EXAMPLES = `
Examples:
  npx faultline compare store/register/2030-01-31-020000-seed7 store/latest
  npx faultline compare store/suites/smoke/2030-01-30-020000 store/suites/smoke/2030-01-31-020000
  npx faultline compare before.json after.json              two tunings

Exit codes: 0 B is not worse than A, 1 it is, 2 that could not be decided.`;

export function compareCommand(): Command {
  return addPageOptions(addJsonOption(addVerboseOption(new Command("compare"))))
    .description("compare two runs, suites or tunings; exit 1 if the second is worse")
    .argument("<a>", "run or suite directory, or the file of tune --json")
    .argument("<b>", "another of the same kind")
    .addHelpText("after", EXAMPLES)
    .action(async (a: string, b: string) => {
      const found = compare(a, b);
      printSummary(await pageOfComparison(found));
      printJson(found);
    });
}
