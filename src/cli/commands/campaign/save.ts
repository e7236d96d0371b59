/** `faultline save`: keeps the scripts of bugs in the repository. */

import { stdout } from "node:process";
import { Command } from "commander";
import { saveBugs } from "../../../findings/set/save.ts";
import { SAVED } from "../../../findings/set/saved.ts";
import { storeOption } from "../../options/options.ts";
import { printable } from "../../output/terminal.ts";

const EXAMPLES = `
Every night runs the script of every known bug. A script lives in the store until you save it into
the folder ${SAVED}; commit that folder. To retire a bug, add "retired: true" to its file.

Examples:
  npx faultline save            save every bug that is not saved yet
  npx faultline save F-3fa9c1   save one bug`;

export function saveCommand(): Command {
  return new Command("save")
    .description("save the scripts of findings into your repository, where they survive a lost store")
    .argument("[ids...]", "ids of findings (default: all that are not saved yet)")
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action((names: readonly string[], { store }: { store: string }) => {
      const saved = saveBugs(names, store);
      for (const { id, file } of saved) stdout.write(`saved ${id} as ${printable(file)}\n`);
      stdout.write(
        saved.length > 0
          ? `commit the folder ${SAVED}\n`
          : `${printable(store)} has no bug that is not saved\n`,
      );
    });
}
