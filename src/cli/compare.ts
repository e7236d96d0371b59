/** `faultline compare A B`: two runs, suites or tunings side by side, and whether the second is worse. */

import { existsSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { stdout } from "node:process";
import { Command } from "commander";
import pc from "picocolors";
import { UsageError } from "../../core/usage-error.ts";
import { type Comparison, comparison, conclusion } from "../compare/comparison.ts";
import { renderComparison, told, WORDS } from "../compare/page.ts";
import { compareRuns } from "../compare/runs.ts";
import { compareSuites, type FinishedSuite } from "../compare/suites.ts";
import { compareTunings, parseTuning } from "../compare/tunings.ts";
import { bestEffort } from "../run/best-effort.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { readJson } from "../store/stored-json.ts";
import { SuiteDirectory } from "../store/suite-directory.ts";

const EXAMPLES = `
Examples:
  npx faultline compare store/register/2030-01-31-020000-seed7 store/latest
  npx faultline compare store/suites/nightly/2030-01-30-020000 store/suites/nightly/2030-01-31-020000
  npx faultline compare before.json after.json              two tunings

Exit codes: 0 B is not worse than A, 1 it is.`;

interface CompareFlags {
  readonly json?: string;
  readonly page?: string;
}

export function compareCommand(): Command {
  return new Command("compare")
    .description("compare two runs, suites or tunings; exit 1 if the second is worse")
    .argument("<a>", "run or suite directory, or the file of tune --json")
    .argument("<b>", "another of the same kind")
    .option("--json <file>", "write the comparison as JSON")
    .option("--page <file>", "write it as an HTML page")
    .addHelpText("after", EXAMPLES)
    .action((a: string, b: string, flags: CompareFlags) => {
      const found = compare(a, b);
      if (flags.json !== undefined) write("--json", flags.json, `${JSON.stringify(found, null, 2)}\n`);
      bestEffort(
        "the page",
        () => flags.page !== undefined && write("--page", flags.page, renderComparison(found)),
      );
      print(found);
      process.exitCode = found.worse ? 1 : 0;
    });
}

function compare(a: string, b: string): Comparison {
  const [kind, other] = [kindOf(a), kindOf(b)];
  if (kind !== other)
    throw new UsageError(`${a} and ${b}: ${kind} and ${other} cannot be compared; name two of a kind`);
  switch (kind) {
    case "suites":
      return comparison(kind, a, b, compareSuites(suiteOf(a), suiteOf(b)));
    case "tunings":
      return comparison(kind, a, b, compareTunings(tuningOf(a), tuningOf(b)));
    case "runs":
      return comparison(kind, a, b, compareRuns(RunDirectory.open(a).read(), RunDirectory.open(b).read()));
  }
}

function kindOf(path: string): Comparison["kind"] {
  if (SuiteDirectory.isAt(path)) return "suites";
  // Of a run, any file will do.
  const isFile = existsSync(path) && statSync(path).isFile();
  return isFile && RunDirectory.find(dirname(path)) === undefined ? "tunings" : "runs";
}

function suiteOf(path: string): FinishedSuite {
  const directory = SuiteDirectory.open(path);
  const summary = directory.summary();
  if (summary === undefined)
    throw new UsageError(
      `${path}: the suite is unfinished; resume it with npx faultline suite --resume ${path}`,
    );
  return { summary, trials: directory.trials() };
}

function tuningOf(path: string) {
  return parseTuning(readJson(path), `${path}: expected what npx faultline tune --json wrote`);
}

function write(flag: string, path: string, text: string): void {
  try {
    writeFileSync(path, text);
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? String(error);
    throw new UsageError(`${flag}: ${path} cannot be written (${reason}); name another file`);
  }
}

const colours = { same: pc.dim, other: pc.yellow, better: pc.green, worse: pc.red } as const;
/** Columns that what is compared may take; the page has all of it. */
const MOST = 60;

function print(found: Comparison): void {
  const cut = (text: string): string => (text.length > MOST ? `${text.slice(0, MOST - 1)}…` : text);
  stdout.write(
    `${found.worse ? pc.red(pc.bold("WORSE")) : pc.green(pc.bold("NOT WORSE"))}  ${conclusion(found)}\n`,
  );
  for (const { title, differences } of found.sections) {
    stdout.write(`\n${pc.bold(title)}\n`);
    const rows = differences.map(({ name, a, b }) => [name, told(a) || "-", told(b) || "-"].map(cut));
    const widths = [0, 1, 2].map((column) => Math.max(...rows.map((row) => (row[column] as string).length)));
    rows.forEach((row, i) => {
      const { standing } = differences[i] as (typeof differences)[number];
      const cells = row.map((text, column) => text.padEnd(widths[column] as number)).join("  ");
      stdout.write(`  ${cells}  ${colours[standing](WORDS[standing])}`.trimEnd().concat("\n"));
    });
  }
}
