/** `faultline export RUN`: a history in the format of other tools. */

import { stdout } from "node:process";
import { Command, Option } from "commander";
import { type ExportFlags, exportHistory, printers } from "../../../check/export.ts";
import { guardingHeap } from "../../heap-guard.ts";
import { requestOf, withReadFlags } from "../../options/history-flags.ts";
import { removingEarlier } from "../../output/earlier-output.ts";
import { writeAsItIs } from "../../output/secrets.ts";
import { context } from "../../project.ts";

/** The history is masked already, in a way that keeps its verdict. */
function show(text: string): void {
  writeAsItIs(() => stdout.write(text));
}

export function exportCommand(): Command {
  const command = new Command("export")
    .description("convert a history to EDN for Jepsen, Knossos and Elle, or to JSON lines")
    .argument("[run]", "run directory, or any history that check reads", "store/latest")
    .addOption(
      new Option("--format <name>", "edn: operations as Jepsen, Knossos and Elle read them; jsonl: a journal")
        .choices(Object.keys(printers))
        .default("edn"),
    )
    .option("-o, --output <file>", "output file (default: stdout)");
  return removingEarlier(withReadFlags(command), "output", "export").action(
    guardingHeap((path, flags: ExportFlags) =>
      exportHistory(
        path,
        requestOf(flags, async () => context()),
        show,
      ),
    ),
  );
}
