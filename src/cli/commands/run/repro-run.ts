/** `faultline repro store/latest`: repeats a stored run or a report. Its plan is data, so it passes the gate. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { exitCode } from "../../../../core/result.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { type PlanFlags, planInput } from "../../../flags/plan.ts";
import { isDeterministic } from "../../../registry.ts";
import { storedRun } from "../../../run/replay.ts";
import { planOfStored } from "../../../store/open-run.ts";
import { locateReport, readPage } from "../../../store/report-file.ts";
import { RunDirectory } from "../../../store/run-directory.ts";
import { execute } from "../../execute.ts";
import { givenOptions, warnIfGiven } from "../../options/options.ts";
import { printJson } from "../../output/output.ts";
import { printPage, printReport } from "../../output/page.ts";
import { printResult, runJson } from "../../output/print.ts";
import { printLines } from "../../output/summary.ts";
import { context, gate, openProject, project } from "../../project.ts";
import { confirmFaults } from "./attach.ts";
import { debuggingFlagOf, printReplay } from "./replay.ts";

/** The flags with which a run is no longer the stored one. */
const CHANGING = ["seed", "set", "place", "hosts", "hostsFile", "endpoints", "attach"];

/** The path of the run that `name` stands for. Whatever resembles a run counts, since a scenario would be trusted. */
export function runNamed(name: string, store: string): string | undefined {
  if (name === "latest" && !existsSync(name)) return join(store, name);
  const isReport = /\.html?$/i.test(name) || readPage(name) !== undefined;
  const directory = RunDirectory.find(name);
  const hasRecords = (["history", "build", "result", "report"] as const).some(
    (file) => directory && existsSync(directory.file(file)),
  );
  return isReport || hasRecords || RunDirectory.isStoredPlan(name) ? name : undefined;
}

/** Replays a simulated run. Any other is made anew from its plan. Rejects with UsageError. */
export async function reproduceRun(path: string, command: Command): Promise<void> {
  await openProject(command);
  const { trials, only, jobs, store } = command.opts();
  warnIfGiven({ "--trials": trials, "--only": only, "--jobs": jobs }, "a run is repeated once");
  const stored = planOfStored(path);
  const isChanged = givenOptions(command).some((option) => CHANGING.includes(option.attributeName()));
  if (isDeterministic(stored) && !isChanged) return replay(path, command);
  refuseDebugging(command);
  const input = planInput({ ...command.opts<PlanFlags>(), plan: path }, context(), stored);
  await confirmFaults([input], project());
  const run = await execute(input, store, printResult);
  await printReport(run);
  printJson(runJson(run));
  process.exitCode = exitCode(run.result);
}

async function replay(path: string, command: Command): Promise<void> {
  const run = storedRun(path, project(), gate());
  const { difference, result } = (await printReplay(run, command.opts())) ?? {};
  const report = run.directory?.file("report") ?? locateReport(path);
  if (existsSync(report)) printPage(() => readFileSync(report, "utf8"), report);
  if (difference === undefined) return;
  const fails = result?.validity === "invalid";
  printLines([
    fails ? `It fails: ${result.summary}` : "It shows no violation, but one run cannot prove a fix.",
  ]);
  process.exitCode = fails ? 1 : 2;
}

/** Throws UsageError if a flag needs a replay. */
export function refuseDebugging(command: Command): void {
  const flag = debuggingFlagOf(command);
  if (flag !== undefined)
    throw new UsageError(
      `${flag} needs a simulated run as it was stored; name one, such as store/latest, without --seed, --set or --place`,
    );
}
