/** `faultline report RUN`: the report of a stored run, rendered anew. */

import { writeFileSync } from "node:fs";
import { stdout } from "node:process";
import { Command } from "commander";
import { UsageError } from "../../core/plan.ts";
import { renderReport } from "../../reports/pages/run.ts";
import { explainerOf } from "../registry.ts";
import { repeatLine } from "../run/repeat-line.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { seconds } from "./plan-options.ts";
import { project } from "./project.ts";

export function reportCommand(): Command {
  return new Command("report")
    .description("render the report of a stored run")
    .argument("[run]", "run directory", "store/latest")
    .option("-o, --output <file>", "where to write it; into the run directory unless given")
    .option("--around <time>", "of a run too long for one file, show the operations around this moment: 95s")
    .action(async (path: string, options: { readonly output?: string; readonly around?: string }) => {
      const around = seconds("--around", options.around);
      const directory = RunDirectory.open(path);
      const html = await renderReport(directory.read(), {
        repeat: repeatLine(directory.plan(), directory, project()),
        explainer: explainerOf(directory.plan(), project()),
        ...(around === undefined ? {} : { around: around * 1e9 }),
      });
      const output = options.output ?? directory.file("report");
      try {
        writeFileSync(output, html);
      } catch (error) {
        const reason = (error as NodeJS.ErrnoException).code ?? String(error);
        throw new UsageError(`${output}: cannot be written (${reason}); name another file with --output`);
      }
      stdout.write(`${output}\n`);
    });
}
