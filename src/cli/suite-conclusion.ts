/** What a suite leaves when its trials are over: pages, files for build servers, lines on the terminal, the exit code. */

import { appendFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import { env, stdout } from "node:process";
import pc from "picocolors";
import { counted } from "../../reports/html/format.ts";
import { renderJUnit, renderMarkdown } from "../campaign/suite/ci-output.ts";
import { isolationLines, type Measured } from "../campaign/suite/isolation-table.ts";
import { evidence, renderSuite, sinceWords, suiteSentence, whyInconclusive } from "../campaign/suite/page.ts";
import type { Cell } from "../campaign/suite/suite.ts";
import { type SuiteSummary, suiteExitCode, summarize } from "../campaign/suite/summary.ts";
import type { Trial } from "../campaign/suite/trial.ts";
import { bestEffort } from "../run/best-effort.ts";
import { CampaignDirectory } from "../store/campaign-directory.ts";
import type { SuiteDirectory } from "../store/suite-directory.ts";
import { resumeLine } from "./campaign.ts";
import type { QueueFlags } from "./executor.ts";
import { printJson } from "./output.ts";
import { printable, warn } from "./terminal.ts";

export function concludeSuite(
  directory: SuiteDirectory,
  cells: readonly Cell[],
  trials: readonly Trial[],
  flags: QueueFlags,
): void {
  // The neighbours of a shard are not its earlier nights.
  const earlier = CampaignDirectory.isAt(directory.path) ? [] : directory.earlier();
  const summary = summarize(directory.suite, cells, trials, directory.started, earlier);
  directory.writeSummary(summary);
  const linkTo = (run: string): string => encodeURI(relative(directory.path, resolve(run)));
  const resume = resumeLine("suite", directory.path, {});
  const page = bestEffort("the page", () =>
    directory.write("index.html", renderSuite({ summary, earlier, linkTo, resume })),
  );
  bestEffort("junit.xml", () => directory.write("junit.xml", renderJUnit(summary)));
  bestEffort("summary.md", () => {
    const markdown = renderMarkdown(summary);
    directory.write("summary.md", markdown);
    appendStepSummary(markdown);
  });
  printJson({ ...summary, page });
  if (cells.length === 0) return void stdout.write("this shard has no trials\n");
  print(summary, page, resumeLine("suite", directory.path, flags));
  process.exitCode = suiteExitCode(summary);
}

/** The page of a GitHub job is a courtesy: failing to write it must not cost the verdict. */
function appendStepSummary(markdown: string): void {
  const file = env.GITHUB_STEP_SUMMARY;
  if (file === undefined || file === "") return;
  try {
    appendFileSync(file, markdown);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    warn(`GITHUB_STEP_SUMMARY: ${file} cannot be written: ${code}; the summary is in the suite's summary.md`);
  }
}

/** Cells that were not run and are named on the terminal; the page has all. */
const NAMED = 10;

const colours = { valid: pc.green, invalid: pc.red, unknown: pc.yellow, broken: pc.red } as const;

function paint(mark: string, result: Measured): string {
  if (result === "violation") return pc.red(pc.bold(mark));
  return result === "occurs" ? pc.yellow(mark) : mark;
}

function print(summary: SuiteSummary, page: string | undefined, resume: string): void {
  const { state, findings, broken, cells, isolation } = summary;
  if (isolation !== undefined) {
    const rows = isolation.map((row) => ({ ...row, level: printable(row.level) }));
    stdout.write(`${isolationLines(rows, paint).join("\n")}\n\n`);
  }
  stdout.write(`${colours[state](pc.bold(state.toUpperCase()))}  ${suiteSentence(summary)}\n`);
  for (const finding of findings) {
    const label = finding.known ? pc.yellow("known  ") : pc.red("invalid");
    stdout.write(
      `  ${label} ${pc.bold(printable(finding.signature))}: ${counted(finding.trials, "trial")}, ${sinceWords(finding)}, ${evidence(finding)}\n`,
    );
    if (finding.example.repeat !== undefined) stdout.write(`          repeat: ${finding.example.repeat}\n`);
  }
  for (const { cell, seed, summary: reason } of broken)
    stdout.write(`  ${pc.red("broken ")} ${cell}, seed ${seed}: ${printable(reason)}\n`);
  for (const cell of cells) {
    if (cell.state === "vacuous" || cell.state === "unknown")
      stdout.write(`  ${cell.state} ${cell.id}: ${whyInconclusive(cell)}\n`);
    if (cell.impossible !== undefined)
      stdout.write(`  ${pc.yellow("left out")} ${cell.id}: ${cell.impossible}\n`);
  }
  const untried = cells.filter((cell) => cell.state === "not run");
  for (const { id } of untried.slice(0, NAMED)) stdout.write(`  not run ${id}\n`);
  if (untried.length > NAMED) stdout.write(`  not run: ${untried.length - NAMED} more cells\n`);
  if (summary.done < summary.planned || broken.length > 0) stdout.write(`  resume: ${resume}\n`);
  if (page !== undefined) stdout.write(`  page: ${page}\n`);
}
