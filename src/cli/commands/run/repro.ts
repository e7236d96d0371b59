/** `faultline repro`: repeats a finding, a scenario or a folder of them, a stored run or a report. */

import { existsSync } from "node:fs";
import { basename } from "node:path";
import { stderr } from "node:process";
import { isDeepStrictEqual } from "node:util";
import { Argument, Command, Option } from "commander";
import { lookUp } from "../../../../core/plan/names.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import type { Run } from "../../../../core/runner/run.ts";
import { mergeScopes } from "../../../../core/scope.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { counted } from "../../../../reports/html/format.ts";
import { ATTACHED } from "../../../attached/backend.ts";
import { verdictLine } from "../../../campaign/output/layout.ts";
import type { Text } from "../../../campaign/output/summary.ts";
import { type Allowance, exitCodeOf, isGone } from "../../../findings/gone.ts";
import type { Presence } from "../../../findings/presence.ts";
import type { Question } from "../../../findings/question.ts";
import { type AttachFlags, placeOf } from "../../../flags/attached.ts";
import { type HostFlags, hostSettings } from "../../../flags/hosts.ts";
import { overridesOf } from "../../../flags/overrides.ts";
import { isFile } from "../../../project/load.ts";
import { isDeterministic } from "../../../registry.ts";
import { bestEffort } from "../../../run/best-effort.ts";
import { idleSettings, layerOfSet } from "../../../run/idle-settings.ts";
import { setFlags } from "../../../run/repeat-line.ts";
import { placeIn, requireRunnable } from "../../../run/resolve.ts";
import type { StoredRun } from "../../../run/stored-run.ts";
import { namedScenarios, parseBuiltin } from "../../../scenarios/builtin/index.ts";
import { attemptsOf, departure, type Outcome, runForm, shownBy } from "../../../scenarios/runner.ts";
import {
  FORMS,
  type FormName,
  formsOf,
  hasOwnTimings,
  parseScenario,
  planOf,
  type Scenario,
  varied,
} from "../../../scenarios/scenario.ts";
import { statedIn } from "../../../scenarios/stated.ts";
import { withOverrides } from "../../../settings/spellings.ts";
import { readScenarioFile, scenarioFiles } from "../../../store/scenario-files.ts";
import { execute, executeAgain, executeInMemory } from "../../execute.ts";
import { addHostOptions } from "../../options/host-flags.ts";
import {
  allowOption,
  configOption,
  storeOption,
  systemOption,
  warnIfGiven,
  warnOfAll,
} from "../../options/options.ts";
import { addTrialOptions, rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { printLines } from "../../output/lines.ts";
import { addJsonOption, addVerboseOption, isVerbose, printJson } from "../../output/output.ts";
import { addPageOptions, printReport } from "../../output/page.ts";
import { Status } from "../../output/status.ts";
import { printable } from "../../output/terminal.ts";
import { context, openProject, project } from "../../project.ts";
import { printItems } from "../project/list.ts";
import { addAttachOptions, confirmFaults } from "./attach.ts";
import { addKeepOption, keepAgain, keeperOf } from "./keep.ts";
import { addDebuggingOptions } from "./replay.ts";
import { forAttachedCluster, refusalOfBuiltin } from "./repro-attached.ts";
import { isFindingId, reproduceFinding } from "./repro-finding.ts";
import { allowanceOf, OWN_TIMINGS, questionOfPlan, reproSession, whyNoHunt } from "./repro-gone.ts";
import {
  type Attempt,
  attemptLine,
  formLines,
  headingLines,
  type Shown,
  scenarioJson,
} from "./repro-output.ts";
import { refuseDebugging, reproduceRun, runNamed } from "./repro-run.ts";
import { saveBuiltin, saveFinding, saveRun } from "./repro-save.ts";

interface ReproFlags extends TrialFlags, HostFlags, AttachFlags {
  readonly only?: FormName;
  readonly save?: string;
  readonly system?: string;
  readonly config?: string;
  readonly store: string;
}

interface Result {
  readonly name: string;
  readonly code: number;
  readonly lines: readonly Text[];
  readonly json: ReturnType<typeof scenarioJson>;
}

const EXAMPLES = `
A finding is a bug that suite or hunt has found. A scenario is a failure that is built in or saved
as a file. A built-in scenario runs twice: with the bug, and with the fix.

Examples:
  npx faultline repro                 list the built-in scenarios
  npx faultline repro split-brain     show split brain, and then the same test with its fix
  npx faultline repro latest          repeat the newest run
  npx faultline repro report.html     repeat the run in a report that somebody sent you
  npx faultline repro F-3fa9c1        test whether this finding is still in your code
  npx faultline repro scenarios       run every scenario file in the folder scenarios

A bug is NOT REPRODUCED if its script passes, and a hunt of about 90 CPU-seconds finds no
violation. A partial fix can pass that check; --budget 30m searches for longer.
Exit codes: 0 all went as expected, or the bug is not reproduced; 1 an unexpected violation, or the
bug is there; 2 Faultline cannot tell, or a scenario's bug did not show. Repeating a stored run
exits as that run would.`;

export function reproCommand(): Command {
  const command = addTrialOptions(new Command("repro"), {
    seed: { help: "the first random seed (default: the scenario's own)" },
    trials: {
      help: "make at most this many runs (default: as many as the answer needs; a built-in scenario gets 1 attempt, or 3 on real clusters)",
    },
    budget: { help: "test a fix for this long, or until the bug shows" },
    set: "",
    place: "",
  });
  addKeepOption(addDebuggingOptions(addVerboseOption(command)));
  return addAttachOptions(addPageOptions(addJsonOption(addHostOptions(command))))
    .addArgument(
      new Argument(
        "[what]",
        "a finding's id; a scenario's name, file or folder; a run's folder; or a report",
      ),
    )
    .addOption(
      new Option("--only <which>", "run a scenario only with its bug, or only with its fix").choices([
        ...FORMS,
      ]),
    )
    .option(
      "--save <file>",
      "write the finding, run or built-in scenario as a scenario file that you can edit",
    )
    .option("--no-hunt", "only repeat the steps that showed the bug; this can miss a partial fix")
    .option("--jobs <count>", "worker threads for the hunt (default: one per core)")
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(storeOption())
    .addOption(configOption())
    .addHelpText("after", EXAMPLES)
    .action(async (name: string | undefined, { save, store }: ReproFlags) => {
      const run =
        name === undefined || isBuiltin(name) || isFindingId(name) ? undefined : runNamed(name, store);
      if (run !== undefined && save === undefined) return reproduceRun(run, command);
      refuseDebugging(command);
      if (run !== undefined && save !== undefined) return saveRun(run, save, command);
      const builtin = namedScenarios.find((each) => each.name === name);
      if (save !== undefined && builtin !== undefined) return saveBuiltin(builtin, save, command);
      if (save !== undefined && !isFindingId(name ?? ""))
        throw new UsageError(
          "--save: name a finding, a run or a built-in scenario, as in npx faultline repro F-3fa9c1 --save FILE",
        );
      if (name === undefined) {
        warnOfAll(command, "no scenario is named");
        return printItems(namedScenarios);
      }
      if (save !== undefined) return saveFinding(name, save, command);
      process.exitCode = await (isFindingId(name) ? reproduceFinding : reproduce)(name, command);
    });
}

function isBuiltin(name: string): boolean {
  return namedScenarios.some((each) => each.name === name);
}

/** A built-in name comes before a file of that name. */
function isPath(name: string): boolean {
  return !isBuiltin(name) && (/[./\\]/.test(name) || existsSync(name));
}

function scenariosNamed(name: string): readonly Scenario[] {
  if (isPath(name)) return scenarioFiles(name).map((file) => parseScenario(readScenarioFile(file), file));
  return [parseBuiltin(lookUp("scenario", name, namedScenarios))];
}

/** Resolves to the exit code of the form that is furthest from what is expected. */
async function reproduce(name: string, command: Command): Promise<number> {
  const { store, only, budget, config, system = "", endpoints, attach } = command.opts<ReproFlags>();
  // A built-in scenario is about a built-in system, unless a flag asks for the project.
  if (isPath(name) || isFile(system) || (config ?? endpoints ?? attach) !== undefined)
    await openProject(command);
  const isFitted = placeOf(command.opts<ReproFlags>()) === ATTACHED && only !== "broken";
  const warnings: string[] = [];
  const named = scenariosNamed(name).map((scenario) =>
    isFitted ? forAttachedCluster(scenario, command.opts<ReproFlags>().system, warnings) : scenario,
  );
  const isFolder = named[0]?.name !== name;
  const having = named.filter((each) => only === undefined || formsOf(each).includes(only));
  // All are checked before the first one runs.
  const all = (having.length > 0 ? having : named).map((scenario) => prepared(scenario, command));
  for (const { plan } of all.flatMap(({ plans }) => plans)) keeperOf(command, plan);
  for (const warning of warnings) context().warn(warning);
  await confirmFaults(
    all.flatMap(({ plans }) => plans.map(({ plan }) => plan)),
    project(),
  );
  if (!isPath(name)) warnIfGiven({ "--budget": budget }, "a built-in scenario always runs to its end");
  const allowance = allowanceOf(command);
  const results: Result[] = [];
  let example: Shown | undefined;
  for (const { scenario, plans, changes } of all) {
    const heading = headingLines(scenario, changes);
    if (!isFolder) printLines(heading);
    const shown: Shown[] = [];
    const bugs = { all: all.length, left: all.length - results.length };
    try {
      for (const { form, plan } of plans)
        shown.push(await runAndKeep(scenario, form, plan, { ...allowance, bugs }, command));
    } catch (error) {
      // An interruption must not hide that an earlier scenario has failed.
      if (results.some(({ code }) => code === 1)) printFolder(results);
      throw error;
    }
    for (const { run } of shown) noteFix(scenario, run);
    const forms = formLines(scenario, shown, changes);
    if (!isFolder) printLines(forms);
    results.push({
      name: scenario.name,
      lines: [...heading, ...forms, ""],
      code: worstOf(shown),
      json: scenarioJson(scenario, shown),
    });
    for (const each of shown)
      if (example === undefined || interestOf(each) > interestOf(example)) example = each;
  }
  const { run, plan } = example as Shown;
  if (run.result.validity === "invalid") keepAgain(plan);
  run.directory.pointLatest(store);
  if (isFolder) printFolder(results);
  await printReport(run);
  const scenarios = results.map(({ json }) => json);
  printJson(isFolder ? { scenarios, scope: mergeScopes(scenarios.map(({ scope }) => scope)) } : scenarios[0]);
  return worstOf(results);
}

/** The plans of a scenario's forms as the flags change them. Throws UsageError. */
function prepared(scenario: Scenario, command: Command) {
  const flags = command.opts<ReproFlags>();
  const { system, only } = flags;
  const chosen = { system, place: placeOf(flags), seed: rangeOf(command).first };
  const overrides = overridesOf({ set: flags.set }, system ?? scenario.settings.system, context());
  // Whoever chooses random faults for a built-in scenario wants them in place of its schedule.
  const isRandom = scenario.isDemonstration && ("faults" in overrides || "faultInterval" in overrides);
  const { faultSchedule: _, ...unscheduled } = scenario.settings;
  const source = isRandom ? { ...scenario, settings: unscheduled } : scenario;
  const plans = (only === undefined ? formsOf(scenario) : [only]).map((form) => {
    const own = varied(planOf(source, form, project()), chosen);
    const plan = withOverrides(own, { ...hostSettings(flags), ...overrides });
    try {
      requireRunnable(plan, project());
    } catch (error) {
      if (scenario.isDemonstration && chosen.place === ATTACHED)
        throw refusalOfBuiltin(scenario, system) ?? error;
      const isOfFile = error instanceof UsageError && isPath(scenario.name);
      throw isOfFile ? new UsageError(`${scenario.name}: ${error.message}`) : error;
    }
    const isChanged = !isDeepStrictEqual(plan, withOverrides(own, hostSettings(flags)));
    return { form, plan: { ...plan, place: placeIn(plan, project()) }, isChanged };
  });
  const stated = plans.map(({ form, plan }) => ({
    plan,
    layers: [statedIn(scenario, form), layerOfSet(overrides)],
  }));
  for (const warning of idleSettings(stated, project())) context().warn(warning);
  const changes = plans.some(({ isChanged }) => isChanged) ? setFlags(overrides) : [];
  return { scenario, plans, changes: printable(changes.join(" ")) };
}

/** What the hunt has to answer after the right form has passed, or why none follows. Only a saved bug has one. */
function questionFor(scenario: Scenario, plan: PlanInput, command: Command): Question | string {
  const { name, anomalies, rate, foundBy, settings } = scenario;
  if (foundBy === undefined && (hasOwnTimings(scenario, plan) || !rate || anomalies.length === 0))
    return OWN_TIMINGS;
  return (
    whyNoHunt(plan, String(settings.place ?? "simulated"), command) ??
    questionOfPlan(name, plan, anomalies, foundBy, command)
  );
}

/** Of many simulated runs, only the one that is shown is stored. */
async function runAndKeep(
  scenario: Scenario,
  form: FormName,
  plan: PlanInput,
  allowance: Allowance,
  command: Command,
): Promise<Shown> {
  const { store } = command.opts<ReproFlags>();
  const storesAll = scenario.isDemonstration || !isDeterministic(plan);
  const status = new Status();
  const session = reproSession(command, status);
  const limit = scenario.isDemonstration ? attemptsOf(plan, allowance.trials) : undefined;
  const attempts: Attempt[] = [];
  const run = async (each: PlanInput, earlier: number): Promise<Run> => {
    const attempt = (): string => attemptLine(scenario, form, earlier + 1, limit, attempts.at(-1));
    if (isDeterministic(plan)) status.update(attempt);
    else stderr.write(`${attempt()}\n`);
    if (!storesAll) return executeInMemory(each, store);
    const unplanted = scenario.isUnplanted && basename(scenario.name);
    const stored = await execute(each, store, undefined, { unplanted });
    attempts.push({ number: earlier + 1, run: stored, code: departure(scenario, form, stored) });
    return stored;
  };
  let own: Outcome<Run> | undefined;
  const script = async ({ trials: most, secondsLeft }: Allowance): Promise<Outcome<Run>> => {
    own = await runForm(scenario, form, plan, { run, most, secondsLeft }).finally(() => status.clear());
    return own;
  };
  const shownOf = async (outcome: Outcome<Run>): Promise<Shown> => ({
    ...outcome,
    form,
    attempts,
    run: storesAll ? (outcome.run as StoredRun) : await executeAgain(outcome.plan, store),
  });
  const question = form === "right" && !scenario.isDemonstration && questionFor(scenario, plan, command);
  if (!question || question === OWN_TIMINGS) return shownOf(await script(allowance));
  const passes = async (limits: Allowance) => (await script(limits)).presence as Presence;
  const answer = await isGone(question, passes, allowance, session).finally(() => status.clear());
  const code = exitCodeOf(answer);
  if (own !== undefined && (answer.foundIn ?? answer.newFailure) === undefined)
    return { ...(await shownOf(own)), code, presence: answer, answer };
  const failed = answer.shrunk ?? (await executeAgain(answer.failing as PlanInput, store));
  return { code, form, attempts, run: failed, plan: failed.plan, presence: answer, answer };
}

/** The report gives the fix wherever the terminal gives it. Reports are rendered after the command's output. */
function noteFix(scenario: Scenario, run: StoredRun): void {
  const { name, remedy: fix, broken } = scenario;
  if (fix !== undefined && (broken !== undefined || shownBy(scenario, run)))
    bestEffort("the fix in the report", () => run.directory.writeScenario({ name: basename(name), fix }));
}

/** The run to look at, and to send on, is one that failed; best of all, one that should not have. */
function interestOf({ code, run }: Shown): number {
  return Number(run.result.validity === "invalid") + Number(code === 1);
}

function worstOf(all: readonly { readonly code: number }[]): number {
  return all.some(({ code }) => code === 1) ? 1 : Math.max(...all.map(({ code }) => code));
}

/** The worst scenario is printed whole, and the others take a line each. */
function printFolder(results: readonly Result[]): void {
  const parts = ["passed", "failed", "could not tell"].flatMap((verb, code) => {
    const { length } = results.filter((each) => each.code === code);
    return length > 0 ? `${length} ${verb}` : [];
  });
  const line = (code: number, text: string): Text =>
    verdictLine((["valid", "invalid"] as const)[code] ?? "unknown", text);
  const code = worstOf(results);
  const whole = isVerbose() ? results : results.filter((each) => each.code === code).slice(0, 1);
  const others = results.filter((each) => !whole.includes(each));
  printLines([
    ...others.toSorted((a, b) => a.code - b.code).map((each) => ["  ", line(each.code, each.name)]),
    ...(others.length > 0 ? [""] : []),
    ...whole.flatMap(({ lines }) => lines),
    line(code, `${counted(results.length, "scenario")}: ${parts.join(", ")}`),
  ]);
}
