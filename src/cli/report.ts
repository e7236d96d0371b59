/** `faultline report RUN`: the page of a stored run, rendered anew, or of a history of any origin. */

import { olderSpelling } from "./alias-option.ts";
import { lstatSync, realpathSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { stdout } from "node:process";
import { Command } from "commander";
import { withFaultNames } from "../../core/history/formats/jepsen-faults.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { RunResult } from "../../core/result.ts";
import { UsageError } from "../../core/usage-error.ts";
import { renderReport } from "../../reports/pages/run.ts";
import { hasTimes } from "../../reports/picture/diagram.ts";
import { parsePlan } from "../../systems/plan.ts";
import { quote } from "../run/repeat-line.ts";
import { runReport } from "../run/run-report.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { writeWhole } from "../store/run-files.ts";
import { type Case, caseOf, requireFlags } from "./check-case.ts";
import { type Checked, checkCase } from "./check-verdicts.ts";
import { guardingHeap } from "./heap-guard.ts";
import { type CheckFlags, warnOfUnused, withCheckFlags } from "./history-flags.ts";
import { openHistory } from "./history-input.ts";
import { seconds } from "./plan-options.ts";
import { project } from "./project.ts";
import { printable, warn } from "./terminal.ts";

interface Flags extends CheckFlags {
  readonly page?: string;
  readonly around?: string;
}

/** Flags that a verdict depends on. */
const DECISIVE = [
  "workload",
  "model",
  "init",
  "consistency",
  "nil",
  "order",
  "keys",
  "ignore",
  "budget",
  "steps",
] as const;

/** Files that stand for the run whose directory they are in. */
const OF_RUN = /^(?:(?:plan|result|build)\.json|(?:history|trace|messages)\.jsonl|report\.html)$/;

const NO_TIMES = "The history has no times. Those on this page only show the order of events.";

export function reportCommand(): Command {
  const command = new Command("report")
    .description("write the HTML report of a stored run, or of any history that check reads")
    .argument("[run]", "run directory, or any history that check reads", "store/latest")
    .option("--page <file>", "where to write it (default: in the run directory, or FILE.html)")
    .addOption(olderSpelling("-o, --output <file>", "--page"))
    .option("--around <time>", "for a run too long for one page, show the operations around this time: 95s");
  return withCheckFlags(command).action(guardingHeap(report));
}

async function report(path: string, flags: Flags): Promise<void> {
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
    writePage(output, await runPage(run, output, around), flag, name);
  } else {
    if (run !== undefined && flags.page === undefined)
      throw new UsageError("--page: name a file, so that the run keeps its own report");
    const given = caseOf(input, flags);
    const page = await historyPage(path, given, await checkCase(given, flags), flags, around);
    writePage(output, page, flag, name);
  }
  stdout.write(`${printable(output)}\n`);
}

/** The page of a stored run, which is going to be written to `output`. */
export function runPage(directory: RunDirectory, output: string, around?: Nanos): Promise<string> {
  return runReport(directory, project(), { file: output, around });
}

/** The page of a history that has no plan, no trace and no messages. */
export function historyPage(
  path: string,
  { name, history, about }: Case,
  { validity, verdicts, hints }: Checked,
  flags: CheckFlags,
  around?: Nanos,
): Promise<string> {
  const decisive = verdicts.filter((verdict) => verdict.validity === validity);
  const result: RunResult = {
    validity,
    vacuous: false,
    summary: decisive.map(({ checker, reason }) => `${checker}: ${reason}`).join("; "),
    verdicts,
    faults: [],
    nodeEnds: [],
    reached: {},
    counts: { operations: history.columns.length, events: 0, virtualSeconds: history.end / 1e9 },
    traceHash: "",
    phases: {},
    notes: [],
  };
  const given = DECISIVE.flatMap((flag) =>
    flags[flag] === undefined ? [] : [`--${flag}`, quote(flags[flag])],
  );
  // Nothing tells which processes are one client, so each has a lane of its own.
  const concurrency = history.columns.process.reduce((most, each) => Math.max(most, each), 0) + 1;
  const plan = { ...parsePlan({ faults: [] }), concurrency };
  const notes = [...about, ...hints, ...(hasTimes(history) ? [] : [NO_TIMES])];
  // The page is sent to others, who have the file somewhere else.
  const directory = path.includes("/") ? `${dirname(path)}/` : "";
  const withoutDirectory = (note: string): string =>
    note.replace(`${name}: `, "").replaceAll(` ${directory}`, " ");
  return renderReport(
    { plan, history: withFaultNames(history), torn: false, trace: [], messages: [], result },
    {
      repeat: ["npx faultline check", quote(basename(resolve(path))), ...given].join(" "),
      source: { name: basename(name), notes: notes.map(withoutDirectory) },
      onOmission: warn,
      ...(around !== undefined && { around }),
    },
  );
}

/** Throws UsageError. */
export function requireOtherFile(output: string, flag: string, history: string): void {
  if (resolve(output) === resolve(history))
    throw new UsageError(`${flag}: ${output} is the history itself; name another file`);
}

/**
 * `given` is the flag that named `output`, if one did. Only a link that the user named, and that is not beside a history
 * that may have come from anybody, is written through. Throws UsageError.
 */
export function writePage(output: string, page: string, given: string | undefined, history: string): void {
  const flag = given ?? "--page";
  requireOtherFile(output, flag, history);
  try {
    if (given === undefined || isLinkBeside(output, history)) writeWhole(output, page);
    else writeFileSync(output, page);
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? String(error);
    throw new UsageError(`${output}: cannot be written (${reason}); name another file with ${flag}`);
  }
}

function isLinkBeside(output: string, history: string): boolean {
  const found = statSync(history, { throwIfNoEntry: false });
  if (found === undefined || !lstatSync(output, { throwIfNoEntry: false })?.isSymbolicLink()) return false;
  const folder = found.isDirectory() ? history : dirname(history);
  // /dev/stdin and /dev/stdout are links beside each other.
  return folder !== "/dev" && realpathSync(folder) === realpathSync(dirname(output));
}

function pageBeside(history: string): string {
  const found = statSync(history, { throwIfNoEntry: false });
  if (found?.isDirectory()) return join(history, "report.html");
  return found?.isFile() ? `${history}.html` : "report.html";
}
