/** `faultline repro store/latest`: repeats a stored run or a report. Its plan is data, so it passes the gate. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { History } from "../../../../core/history/history.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { failureOf } from "../../../../core/result/failure.ts";
import { exitCode } from "../../../../core/result.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { counted, listed } from "../../../../reports/html/format.ts";
import { type Allowance, exitCodeOf, isGone } from "../../../findings/gone.ts";
import { huntJson } from "../../../findings/gone-words.ts";
import { evidenceOf } from "../../../findings/presence.ts";
import type { Rechecked } from "../../../findings/recheck.ts";
import { defaultSettings, settingsOf, withoutSettings } from "../../../findings/settings.ts";
import { signatureOf } from "../../../findings/violation.ts";
import { type PlanFlags, planInput } from "../../../flags/plan.ts";
import { isDeterministic } from "../../../registry.ts";
import { quote } from "../../../run/repeat-line.ts";
import { storedRun } from "../../../run/replay.ts";
import { resolve } from "../../../run/resolve.ts";
import { runRegression } from "../../../scenarios/runner.ts";
import { openRun, planOfStored } from "../../../store/open-run.ts";
import { fileOfReport, locateReport, PACKED_RUN, readPage } from "../../../store/report-file.ts";
import { RunDirectory } from "../../../store/run-directory.ts";
import { execute, executeAgain, executeInMemory } from "../../execute.ts";
import { givenOptions, warnIfGiven } from "../../options/options.ts";
import { printJson } from "../../output/output.ts";
import { printPage, printReport } from "../../output/page.ts";
import { headlineOf, printResult, runJson } from "../../output/print.ts";
import { Status } from "../../output/status.ts";
import { printLines } from "../../output/summary.ts";
import { context, gate, openProject, project } from "../../project.ts";
import { confirmFaults } from "./attach.ts";
import { keeperOf } from "./keep.ts";
import { debuggingFlagOf, printReplay } from "./replay.ts";
import { allowanceOf, printFixTest, questionOfPlan, reproSession, whyNoHunt } from "./repro-gone.ts";

/** The flags with which a run is no longer the stored one. */
const CHANGING = ["seed", "set", "place", "hosts", "hostsFile", "endpoints", "attach"];

/** The path of the run that `name` stands for. Whatever resembles a run counts, since a scenario would be trusted. */
export function runNamed(name: string, store: string): string | undefined {
  if (name === "latest" && !existsSync(name)) return join(store, name);
  const isReport = /\.html?$/i.test(name) || PACKED_RUN.test(name) || readPage(name) !== undefined;
  const directory = RunDirectory.find(name);
  const hasRecords = (["history", "build", "result", "report"] as const).some(
    (file) => directory && existsSync(directory.file(file)),
  );
  return isReport || hasRecords || RunDirectory.isStoredPlan(name) ? name : undefined;
}

/** The violation of a stored run. */
interface Failed {
  readonly summary: string;
  /** A report may name none. */
  readonly signatures: readonly string[];
}

/**
 * Replays a simulated run. Any other is made anew from its plan. If a simulated run that had failed passes now, the rule
 * of findings decides whether its bug is gone. Rejects with UsageError.
 */
export async function reproduceRun(path: string, command: Command): Promise<void> {
  await openProject(command);
  const { trials, budget, only, jobs, seed, store } = command.opts();
  const stored = planOfStored(path);
  const keep = keeperOf(command, stored);
  const isQuestion = isDeterministic(stored) && seed === undefined && debuggingFlagOf(command) === undefined;
  const failed = isQuestion ? failureIn(path) : undefined;
  const limits = failed ? {} : { "--trials": trials, "--budget": budget, "--jobs": jobs };
  warnIfGiven({ ...limits, "--only": only }, "a run is repeated once");
  const isChanged = givenOptions(command).some((option) => CHANGING.includes(option.attributeName()));
  if (isDeterministic(stored) && !isChanged) return replay(path, failed, command);
  refuseDebugging(command);
  const { budget: _, ...flags } = command.opts<PlanFlags>();
  const input = planInput({ ...flags, plan: path }, context(), stored);
  await confirmFaults([input], project());
  const run = await execute(input, store, printResult, { keep });
  process.exitCode = exitCode(run.result);
  const mayBeFixed = failed !== undefined && isDeterministic(run.plan) && run.result.validity === "valid";
  await printReport(run);
  printJson({ ...runJson(run), ...(mayBeFixed && (await testFix(input, failed, command))) });
}

async function replay(path: string, failed: Failed | undefined, command: Command): Promise<void> {
  const run = storedRun(path, project(), gate());
  let json: object | undefined;
  const keep = (comparison: object): void => {
    json = comparison;
  };
  const { difference, result } = (await printReplay(run, command.opts(), true, keep)) ?? {};
  const report = run.directory?.file("report") ?? fileOfReport(locateReport(path));
  if (existsSync(report)) printPage(() => readFileSync(report, "utf8"), report);
  const fails = result?.validity === "invalid";
  if (difference !== undefined && failed !== undefined && !fails)
    return printJson({ ...json, ...(await testFix(run.plan, failed, command)) });
  if (json !== undefined) printJson(json);
  if (difference === undefined) return printLines(fails ? storedOptionLines(run.plan) : []);
  printLines([
    fails ? `It fails: ${result.summary}` : "It shows no violation, but one run cannot prove a fix.",
  ]);
  process.exitCode = fails ? 1 : 2;
}

/** A replay keeps the options of its run, so it does not test a fix that has changed a default of the system. */
function storedOptionLines(plan: PlanInput): string[] {
  const stored = settingsOf(plan);
  const pathOf = (setting: string): string => setting.slice(0, setting.indexOf("=") + 1);
  const today = defaultSettings(plan, project()).filter(
    (each) => each.startsWith(`${plan.system}.`) && !stored.includes(each),
  );
  const kept = stored.filter((each) => today.some((other) => pathOf(other) === pathOf(each)));
  if (kept.length === 0) return [];
  const flags = today.flatMap((each) =>
    kept.map(pathOf).includes(pathOf(each)) ? `--set ${quote(each)}` : [],
  );
  return [`The run kept its stored ${listed(kept)}. To test the present defaults, add ${flags.join(" ")}`];
}

/** Undefined unless the stored run is invalid. */
function failureIn(path: string): Failed | undefined {
  const run = openRun(locateReport(path));
  if (!(run instanceof RunDirectory)) {
    const { validity, summary = "", checker } = run.result ?? {};
    return validity === "invalid"
      ? { summary, signatures: checker === undefined ? [] : [checker] }
      : undefined;
  }
  const { result } = run.read({ history: new History([]), trace: [], messages: [] });
  const failure = result && failureOf(result);
  return failure && { summary: result.summary, signatures: [signatureOf(failure)] };
}

/** Says whether the bug of a run is gone, and sets the exit code. Resolves to what `--json` has of that. */
async function testFix(given: PlanInput, { summary, signatures }: Failed, command: Command): Promise<object> {
  const [status, allowance, plan] = [new Status(), allowanceOf(command), resolve(given, project())];
  const session = reproSession(command, status);
  const script = async ({ trials: most, secondsLeft }: Allowance): Promise<Rechecked> => {
    const { presence } = await runRegression(
      plan,
      { anomalies: signatures },
      {
        run(each, earlier) {
          status.update(() => `with other seeds: ${counted(earlier, "run")}`);
          return executeInMemory(each, session.store);
        },
        most,
        secondsLeft,
      },
    );
    return presence;
  };
  // A stored plan spells out every default, and a hunt draws what nobody has set.
  const stated = withoutSettings(plan, {}, project());
  const question =
    whyNoHunt(plan, "simulated", command) ?? questionOfPlan(summary, stated, signatures, undefined, command);
  const answer = await isGone(question, script, allowance, session).finally(() => status.clear());
  const shown = answer.failing && (answer.shrunk ?? (await executeAgain(answer.failing, session.store)));
  printFixTest(answer, shown ? headlineOf(shown) : summary, shown);
  process.exitCode = exitCodeOf(answer);
  const { state: presence, why } = answer;
  return { presence, ...evidenceOf(answer), ...huntJson(answer), why, failingReport: shown?.report };
}

/** Throws UsageError if a flag needs a replay. */
export function refuseDebugging(command: Command): void {
  const flag = debuggingFlagOf(command);
  if (flag !== undefined)
    throw new UsageError(
      `${flag} needs a simulated run as it was stored; name one, such as store/latest, without --seed, --set or --place`,
    );
}
