/** `faultline check FILE`: checks a history, from a run of Faultline or from elsewhere. */

import { Command } from "commander";
import type { Verdict } from "../../../../core/checker.ts";
import { withFaultNames } from "../../../../core/history/formats/jepsen-faults.ts";
import { withClientNames } from "../../../../core/history/formats/origin.ts";
import { exitCode } from "../../../../core/result.ts";
import { asTask } from "../../../../core/runner/tasks.ts";
import { declareSecret } from "../../../../core/secrets/declared.ts";
import { fieldLines } from "../../../campaign/output/layout.ts";
import { type Case, caseOf, prepared } from "../../../check/case.ts";
import { type HistoryInput, openHistory } from "../../../check/input.ts";
import { requireOtherFile, writePage } from "../../../check/page-file.ts";
import type { CheckFlags, CheckRequest, OpenProject } from "../../../check/request.ts";
import { checkCase, limitsOf } from "../../../check/verdicts.ts";
import { bestEffort } from "../../../run/best-effort.ts";
import { guardingHeap, settle } from "../../heap-guard.ts";
import { requestOf, withCheckFlags } from "../../options/history-flags.ts";
import { configOption } from "../../options/options.ts";
import { printChecked, printVerdicts } from "../../output/checked.ts";
import { printLines } from "../../output/lines.ts";
import { addJsonOption, addVerboseOption, printJson } from "../../output/output.ts";
import { addPageOptions, notePage, pageFile } from "../../output/page.ts";

const EXAMPLES = `
Examples:
  npx faultline check store/latest                       a store of Faultline, Jepsen or Maelstrom
  npx faultline check history.edn --model cas-register   a history that Jepsen recorded
  npx faultline check history.edn --model ./pool.ts      by a model of your own
  npx faultline check ops.csv --page ops.html            by an inferred model, with a page
  npx faultline check history.jsonl --workload register  a journal, by the checkers of a workload`;

interface Flags extends CheckFlags {
  readonly json?: string | true;
  readonly page?: string;
}

/** A mistake in one of these flags is reported even if the check needs no project. */
const OF_PROJECT = ["system", "config", "allow"];

export function checkCommand(): Command {
  const command = new Command("check")
    .description("check a stored run again, or a history of any origin")
    .argument(
      "<file>",
      "run directory, store, history in JSON, EDN or CSV, or Jepsen's log; - for standard input",
    )
    .addHelpText("after", EXAMPLES);
  return addPageOptions(addJsonOption(addVerboseOption(withCheckFlags(command))), {
    checksFile: true,
  })
    .addOption(configOption())
    .action(guardingHeap(check));
}

async function check(path: string, asked: Flags, command: Command): Promise<void> {
  let opening: Promise<OpenProject> | undefined;
  const openProject = (): Promise<OpenProject> => (opening ??= projectOf(command));
  if (OF_PROJECT.some((flag) => command.getOptionValueSource(flag) === "cli")) await openProject();
  const flags = await prepared(requestOf(asked, openProject));
  const input = await openHistory(path, flags);
  const report = pageFile();
  if (report !== undefined) requireOtherFile(report, "--page", input.name);
  if (typeof flags.json === "string") requireOtherFile(flags.json, "--json", input.name);
  const given = await asTask("reading the history", () => caseOf(input, flags));
  const isPrinted = flags.json !== true;
  if (isPrinted) printLines(given.about);
  for (const secret of input.run?.masks()?.texts ?? []) declareSecret(secret);
  const checked = await asTask("checking the history", () => checkCase(given, limitsOf(flags), flags));
  const { validity, verdicts, scope, hints } = checked;
  printJson({ validity, about: [...given.about, ...hints], verdicts, scope });
  const { vacuous = false, outOfMemory, cutShort } = given.run?.result ?? {};
  const isVacuous = vacuous || (outOfMemory ?? cutShort) !== undefined;
  const answer = { ...checked, vacuous: isVacuous };
  if (isPrinted) printVerdicts(answer);
  settle(exitCode(answer));
  if (isPrinted)
    printChecked(
      answer,
      validity === "invalid" ? await headlineOf(input, given, verdicts, flags) : undefined,
      hints,
    );
  if (report === undefined) return;
  await asTask("writing the report", () =>
    bestEffort("the report", async () => {
      const isOwn = input.run !== undefined && (flags.model ?? flags.workload) === undefined;
      const [{ runReport }, { historyPage }] = await Promise.all([
        import("../../../run/run-report.ts"),
        import("../../../check/page.ts"),
      ]);
      const page = isOwn
        ? await runReport(input.run, (await openProject()).project, { file: report })
        : await historyPage(path, given, checked, flags);
      writePage(report, page, "--page", input.name);
      notePage(report);
      if (isPrinted) printLines(fieldLines([["Report", report]]));
    }),
  );
}

async function projectOf(command: Command): Promise<OpenProject> {
  const { context, openProject } = await import("../../project.ts");
  await openProject(command);
  return context();
}

/** For a stored run, the headline uses all that its report knows, such as which node was leader. */
async function headlineOf(
  input: HistoryInput,
  { history, run, origin = {} }: Case,
  verdicts: readonly Verdict[],
  { openProject }: CheckRequest,
): Promise<string | undefined> {
  if (input.run !== undefined && run?.result !== undefined) {
    const { storedStory } = await import("../../../run/run-report.ts");
    return storedStory(input.run.path, (await openProject()).project, { history }, (stored) => ({
      ...stored,
      result: stored.result && { ...stored.result, verdicts },
    }))?.headline;
  }
  const { storyOfHistory } = await import("../../../../reports/explain/story.ts");
  const headline = bestEffort(
    "the headline",
    () => storyOfHistory(withFaultNames(history), verdicts)?.headline,
  );
  return headline && withClientNames(headline, origin);
}
