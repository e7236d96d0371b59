/** The page of a stored run, rendered anew, or of a history of any origin. */
import { basename, dirname } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import { bestEffort } from "../run/best-effort.ts";
import { runReport } from "../run/run-report.ts";
import { seconds } from "../settings/numbers.ts";
import { requireReplaceable } from "../store/outputs/replaceable.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { keepOriginal } from "../store/stored-page.ts";
import { caseOf, prepared } from "./case.ts";
import { openHistory } from "./input.ts";
import { historyPage } from "./page.ts";
import { pageBeside, writePage } from "./page-file.ts";
import { type CheckFlags, type CheckRequest, warnOfUnused } from "./request.ts";
import { checkCase, limitsOf } from "./verdicts.ts";

export interface ReportFlags extends CheckFlags {
  readonly page?: string;
  readonly around?: string;
}

/** Files that stand for the run whose directory they are in. */
const OF_RUN = /^(?:(?:plan|result|build)\.json|(?:history|trace|messages)\.jsonl|report\.html)$/;

/** Gives the path of the page. Rejects with UsageError. */
export async function writeReport(path: string, asked: ReportFlags & CheckRequest): Promise<string> {
  const moment = seconds("--around", asked.around);
  const around = moment === undefined ? undefined : moment * 1e9;
  const flags = await prepared(asked);
  const inRun = OF_RUN.test(basename(path)) && RunDirectory.find(dirname(path)) !== undefined;
  const input = await openHistory(inRun ? dirname(path) : path, flags);
  const { run, name } = input;
  const output = flags.page ?? run?.file("report") ?? pageBeside(name);
  const flag = flags.page === undefined ? undefined : "--page";
  if (run !== undefined && (flags.model ?? flags.workload) === undefined) {
    warnOfUnused(
      flags,
      ["init", "consistency", "nil", "budget", "steps", "jobs"],
      "a run's report has its recorded verdicts",
    );
    const page = await runReport(run, (await flags.openProject()).project, { file: output, around });
    if (flag === undefined) bestEffort("a copy of the earlier report", () => keepOriginal(output));
    writePage(output, page, flag, name);
  } else {
    if (run !== undefined && flags.page === undefined)
      throw new UsageError("--page: name a file, so that the run keeps its own report");
    const given = await caseOf(input, flags);
    const page = await historyPage(
      path,
      given,
      await checkCase(given, limitsOf(flags), flags),
      flags,
      around,
    );
    requireReplaceable("--page", output, "page");
    writePage(output, page, flag, name);
  }
  return output;
}
