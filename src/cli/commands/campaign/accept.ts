/** `faultline accept`: records that the project accepts a finding, and why. */

import { stdout } from "node:process";
import { Command } from "commander";
import { accept } from "../../../findings/accept.ts";
import { ACCEPTED } from "../../../findings/accepted.ts";
import { storeOption } from "../../options/options.ts";
import { printable } from "../../output/terminal.ts";

const EXAMPLES = `
The finding is written to ${ACCEPTED} in the working directory; commit that file.
Hunts, sweeps and suites then show it, and fail for it only if it gets much larger or more
frequent. To withdraw it, delete its entry.

Examples:
  npx faultline accept F-3fa9c1 --reason "fixed upstream in 3.5.18"`;

const SECOND_BUG = "A second bug that fails in the same way, and no worse, is accepted too.";

export function acceptCommand(): Command {
  return new Command("accept")
    .description("accept a finding: it is still shown, but fails nothing")
    .argument("<ids...>", "ids of findings, as a hunt, sweep or suite prints them")
    .option("--reason <text>", "why it is accepted (required)")
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action((names: readonly string[], { reason = "", store }: { reason?: string; store: string }) => {
      const entries = accept(names, reason, store);
      for (const { id, headline = "" } of entries) stdout.write(`accepted ${id}: ${printable(headline)}\n`);
      stdout.write(`wrote ${ACCEPTED}; commit it\n${SECOND_BUG}\n`);
    });
}
