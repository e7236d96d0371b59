/** `faultline save`: keeps the scripts of bugs in the repository. */

import { Command } from "commander";
import { span } from "../../../campaign/output/summary.ts";
import { recordRun } from "../../../findings/of-run.ts";
import { saveBugs } from "../../../findings/set/save.ts";
import { SAVED } from "../../../findings/set/saved.ts";
import { allowOption, configOption, storeOption, systemOption } from "../../options/options.ts";
import { printAnswer, printLines } from "../../output/summary.ts";
import { openProject } from "../../project.ts";
import { reproSession } from "../run/repro-gone.ts";
import { runNamed } from "../run/repro-run.ts";

const EXAMPLES = `
Every night runs the script of every finding. A script lives in the folder of results until you
save it into the folder ${SAVED}; commit that folder.

Examples:
  npx faultline save            save every finding that is not saved yet
  npx faultline save F-3fa9c1   save one finding
  npx faultline save latest     save the failure of the newest run`;

export function saveCommand(): Command {
  const command = new Command("save")
    .description("keep findings or failed runs in your repository, as tests that every night runs")
    .argument(
      "[what...]",
      "ids of findings, or folders of runs (default: all findings that are not saved yet)",
    );
  return command
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(storeOption())
    .addOption(configOption())
    .addHelpText("after", EXAMPLES)
    .action(async (names: readonly string[], { store }: { store: string }) => {
      const runs = names.map((name) => runNamed(name, store) ?? (/[/\\]/.test(name) ? name : undefined));
      if (runs.some(Boolean)) await openProject(command);
      const ids = names.filter((_, i) => runs[i] === undefined);
      for (const run of runs)
        if (run !== undefined)
          ids.push(
            ...(await recordRun(run, new Date().toISOString(), { ...reproSession(command), notify() {} })),
          );
      const saved = saveBugs(ids, store);
      if (saved.length === 0) printLines([`${store} has no bug that is not saved`]);
      for (const { id, headline, file } of saved)
        printAnswer({ verdict: [span("valid", "SAVED"), `  ${id} ${headline}`], fields: [["Commit", file]] });
    });
}
