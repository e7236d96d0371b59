/** `faultline report RUN`: the page of a stored run, rendered anew, or of a history of any origin. */

import { basename, dirname } from "node:path";
import { stdout } from "node:process";
import { Command } from "commander";
import { UsageError } from "../../core/usage-error.ts";
import { caseOf, requireFlags } from "../check/case.ts";
import { openHistory } from "../check/input.ts";
import { historyPage, pageBeside, writePage } from "../check/page.ts";
import { type CheckFlags, warnOfUnused } from "../check/request.ts";
import { checkCase } from "../check/verdicts.ts";
import { runReport } from "../run/run-report.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { olderSpelling } from "./alias-option.ts";
import { guardingHeap } from "./heap-guard.ts";
import { limitsOf, requestOf, withCheckFlags } from "./history-flags.ts";
import { seconds } from "./plan-options.ts";
import { printable } from "./terminal.ts";

interface Flags extends CheckFlags {
  readonly page?: string;
  readonly around?: string;
}

/** Files that stand for the run whose directory they are in. */
const OF_RUN = /^(?:(?:plan|result|build)\.json|(?:history|trace|messages)\.jsonl|report\.html)$/;

export function reportCommand(): Command {
  const command = new Command("report")
    .description("write the HTML report of a stored run, or of any history that check reads")
    .argument("[run]", "run directory, or any history that check reads", "store/latest")
    .option("--page <file>", "where to write it (default: in the run directory, or FILE.html)")
    .addOption(olderSpelling("-o, --output <file>", "--page"))
    .option("--around <time>", "for a run too long for one page, show the operations around this time: 95s");
  return withCheckFlags(command).action(guardingHeap(report));
}

async function report(path: string, asked: Flags): Promise<void> {
  const flags = requestOf(asked);
  const moment = seconds("--around", flags.around);
  const around = moment === undefined ? undefined : moment * 1e9;
  requireFlags(flags);
  const inRun = OF_RUN.test(basename(path)) && RunDirectory.find(dirname(path)) !== undefined;
  const input = openHistory(inRun ? dirname(path) : path, flags);
  const { run, name } = input;
  const output = flags.page ?? run?.file("report") ?? pageBeside(name);
  const flag = flags.page === undefined ? undefined : "--page";
  if (run !== undefined && (flags.model ?? flags.workload) === undefined) {
    warnOfUnused(
      flags,
      ["init", "consistency", "nil", "budget", "steps", "jobs"],
      "a run's report has its recorded verdicts",
    );
    writePage(output, await runReport(run, flags.project, { file: output, around }), flag, name);
  } else {
    if (run !== undefined && flags.page === undefined)
      throw new UsageError("--page: name a file, so that the run keeps its own report");
    const given = caseOf(input, flags);
    const page = await historyPage(
      path,
      given,
      await checkCase(given, limitsOf(flags), flags),
      flags,
      around,
    );
    writePage(output, page, flag, name);
  }
  stdout.write(`${printable(output)}\n`);
}
