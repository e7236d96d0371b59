/** The summary of a campaign, wherever a command gives it. */
import { appendFileSync, readFileSync } from "node:fs";
import { env } from "node:process";
import { pageAt } from "../../campaign/output/files.ts";
import { exitCodeOf, type Summary } from "../../campaign/output/summary.ts";
import { terminalLines } from "../../campaign/output/terminal.ts";
import { printLines } from "./lines.ts";
import { isVerbose } from "./output.ts";
import { printPage } from "./page.ts";
import { warn } from "./terminal.ts";

export { printAnswer, printLines } from "./lines.ts";

/** The files that the campaign has written, and what a further page shows. */
interface Written {
  readonly page?: string | undefined;
  readonly markdown?: string | undefined;
  /** The summary for a page, if it has more than the printed one. */
  readonly whole?: () => Summary;
}

/** Prints it, writes the page of `--page` and the summary of a GitHub job, and sets the exit code. */
export function printSummary(
  summary: Summary,
  { page, markdown, whole = () => summary }: Written = {},
): void {
  printLines(terminalLines(summary, { isVerbose: isVerbose(), isRemote: Boolean(env.CI), page }));
  printPage((file) => pageAt(file, whole()), page);
  if (markdown !== undefined) appendStepSummary(markdown);
  process.exitCode = summary.exitCode ?? exitCodeOf(summary.verdict);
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
