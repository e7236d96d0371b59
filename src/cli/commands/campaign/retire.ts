/** `faultline retire`: ends the tests of a finding. */

import { Command } from "commander";
import { fieldsOf } from "../../../campaign/output/layout.ts";
import { span } from "../../../campaign/output/summary.ts";
import { retireBugs } from "../../../findings/set/save.ts";
import { SAVED } from "../../../findings/set/saved.ts";
import { storeOption } from "../../options/options.ts";
import { printAnswer } from "../../output/summary.ts";

const EXAMPLES = `
The finding's file in ${SAVED} gets the line "retired: true"; commit that file.
To test the bug again, remove the line.

Examples:
  npx faultline retire F-3fa9c1`;

export function retireCommand(): Command {
  return new Command("retire")
    .description("stop running the script of a finding that no longer matters")
    .argument("<ids...>", "ids of findings")
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action((names: readonly string[], { store }: { store: string }) => {
      const files = retireBugs(names, store);
      printAnswer({
        verdict: [span("valid", "RETIRED"), `  ${names.join(" ")}`],
        fields: fieldsOf("Commit", files),
      });
    });
}
