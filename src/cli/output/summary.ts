/** The summary of a campaign, wherever a command gives it. */
import { appendFileSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { env, stdout } from "node:process";
import { pageAt } from "../../campaign/output/files.ts";
import { type Answer, answerLines, WIDTH } from "../../campaign/output/layout.ts";
import { exitCodeOf, type Summary, type Text } from "../../campaign/output/summary.ts";
import { terminalLines } from "../../campaign/output/terminal.ts";
import { quote } from "../../run/repeat-line.ts";
import { isVerbose, VERBOSE } from "./output.ts";
import { printPage } from "./page.ts";
import { painted, warn } from "./terminal.ts";
import { wrapped } from "./wrap.ts";

/** The files that the campaign has written, and what a further page shows. */
interface Written {
  readonly page?: string | undefined;
  readonly markdown?: string | undefined;
  /** The summary for a page, if the printed one leaves out what was printed earlier. */
  readonly whole?: () => Summary;
}

/** Prints it, writes the page of `--page` and the summary of a GitHub job, and sets the exit code. */
export function printSummary(
  summary: Summary,
  { page, markdown, whole = () => summary }: Written = {},
): void {
  const rest = page === undefined ? VERBOSE : "the page";
  printLines(terminalLines(summary, { isVerbose: isVerbose(), isRemote: Boolean(env.CI), rest }));
  if (page !== undefined) printLines([`page: ${page}`]);
  // The log of a failing CI job needs its rows for the finding, and has told its reader to download the store.
  const isFailingJob = Boolean(env.CI) && summary.findings?.some(({ fails }) => fails) === true;
  if (markdown !== undefined && !isFailingJob)
    printLines([`to share it as one file: npx faultline report ${quote(dirname(markdown))}`]);
  printPage((file) => pageAt(file, whole()), page);
  if (markdown !== undefined) appendStepSummary(markdown);
  process.exitCode = summary.exitCode ?? exitCodeOf(summary.verdict);
}

export function printAnswer(answer: Answer): void {
  printLines(answerLines(answer));
}

/** The variable COLUMNS sets another width, as for a log whose sentences should stay whole. */
export function printLines(lines: readonly Text[]): void {
  const width = Math.min(stdout.columns || Infinity, Number(env.COLUMNS) || WIDTH);
  stdout.write(
    lines.flatMap((line) => wrapped(painted(line).trimEnd(), width).map((row) => `${row}\n`)).join(""),
  );
}

/** The summary of a job is optional, so failing to write it must not cost the verdict. */
function appendStepSummary(markdown: string): void {
  const file = env.GITHUB_STEP_SUMMARY;
  if (file === undefined || file === "") return;
  try {
    appendFileSync(file, readFileSync(markdown));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    warn(`GITHUB_STEP_SUMMARY: ${file} cannot be written: ${code}; the summary is in ${markdown}`);
  }
}
