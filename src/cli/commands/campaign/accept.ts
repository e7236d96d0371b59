/** `faultline accept`: records that the project accepts a finding, and why. */

import { Command } from "commander";
import { span } from "../../../campaign/output/summary.ts";
import { accept } from "../../../findings/accept.ts";
import { ACCEPTED } from "../../../findings/accepted.ts";
import { storeOption } from "../../options/options.ts";
import { printAnswer } from "../../output/summary.ts";

const EXAMPLES = `
The finding is written to ${ACCEPTED} in the working directory; commit that file.
Hunts, sweeps and suites then show it, and pass as long as their runs show that a failure is
this bug, and no worse. To withdraw it, delete its entry.

Examples:
  npx faultline accept F-3fa9c1 --reason "fixed upstream in 3.5.18"`;

export function acceptCommand(): Command {
  return new Command("accept")
    .description("accept a finding: it is still shown, but fails nothing")
    .argument("<ids...>", "ids of findings, as a hunt, sweep or suite prints them")
    .option("--reason <text>", "why it is accepted (required)")
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action((names: readonly string[], { reason = "", store }: { reason?: string; store: string }) => {
      const entries = accept(names, reason, store);
      for (const { id, headline = "", severity: { followed = [] } = {} } of entries)
        printAnswer({
          verdict: [span("valid", "ACCEPTED"), `  ${id} ${headline}`],
          fields: [
            ["Covers", followed.length > 0 ? `also what has followed it: ${followed.join(", ")}` : ""],
            ["Commit", ACCEPTED],
          ],
        });
    });
}
