/** `faultline shrink`: makes a failing run as small as possible while it still fails in the same way. */

import { dirname } from "node:path";
import { stdout, uptime } from "node:process";
import { styleText } from "node:util";
import { Command, Option } from "commander";
import type { Plan, PlanInput } from "../../../../core/plan.ts";
import { failuresOf, symptomsAmong } from "../../../../core/result/failure.ts";
import { exitCode } from "../../../../core/result.ts";
import { describeCause, describeCrossCheck } from "../../../../reports/explain/cause.ts";
import { counted } from "../../../../reports/html/format.ts";
import { ranked, scriptBlocks } from "../../../campaign/output/half-screen.ts";
import { isDeterministic } from "../../../registry.ts";
import { admittedPlan } from "../../../run/gate/stored-plan.ts";
import { holdReports } from "../../../run/held-reports.ts";
import { quote, storedRunLine } from "../../../run/repeat-line.ts";
import { RERUN_BUDGET, rerunAndStore } from "../../../run/rerun.ts";
import type { RunLocation } from "../../../run/run-report.ts";
import { storedStory } from "../../../run/run-report.ts";
import { type CrossChecked, crossCheck, isCrossCheckable } from "../../../run/shrinking/cross-check.ts";
import {
  extent,
  IF_SLOW,
  isShrinkable,
  SHOWN_CALLS,
  SHRINK_BUDGET,
  type ShrunkRun,
  shrinkAndStore,
  usualShrinkBudget,
} from "../../../run/shrunk-run.ts";
import type { StoredRun } from "../../../run/stored-run.ts";
import { callsOf } from "../../../search/shrink/shrinking.ts";
import { seconds } from "../../../settings/spellings.ts";
import { fromHere } from "../../../store/local-paths.ts";
import { RunDirectory } from "../../../store/run-directory.ts";
import { deferSignals, hasBeenInterrupted } from "../../interrupt.ts";
import { AliasOption, allowOption, storeOption, systemOption } from "../../options/options.ts";
import { addJsonOption, addVerboseOption, isVerbose, printJson } from "../../output/output.ts";
import { addPageOptions, printReport } from "../../output/page.ts";
import { explanationOf, headlineOf, repeatLabel, runJson, scriptOf } from "../../output/print.ts";
import { Status } from "../../output/status.ts";
import { printable } from "../../output/terminal.ts";
import { indented, printFitted } from "../../output/verdict.ts";
import { gate, project } from "../../project.ts";
import { addAttachOptions, confirmFaults } from "./attach.ts";

const EXAMPLES = `
Examples:
  npx faultline shrink                                        the newest run
  npx faultline shrink store/register/2030-01-31-020000-seed7 a given run
  npx faultline shrink --budget 5m                            for up to five CPU-minutes

A run of a real cluster is shrunk in the simulator, and the result is confirmed on real nodes.
If that fails, it is shrunk by running it again. Its budget is real time (default: ${RERUN_BUDGET} seconds).`;

/** The rows of the run's own verdict, and of the line that says how far it has shrunk. */
const ROWS_BEFORE_SCRIPT = 4;

/** The simulator's share of the budget for a real run. Real runs need the rest. */
const SIMULATOR_SHARE = 1 / 4;

/** The smallest run of a failure. A failure on real nodes may also have what the simulator has shown. */
interface Reduced extends Partial<CrossChecked> {
  readonly shrunk?: StoredRun | undefined;
}

export interface ShrinkFlags {
  readonly store: string;
  readonly shrinkBudget?: string;
}

/** How long a failing run is shrunk. */
export function shrinkOption(): Option {
  return new Option(
    "--shrink-budget <seconds>",
    `CPU-seconds for reducing a failing run to the few steps that matter; 0 to skip (default: ${SHRINK_BUDGET.usual}; ${SHRINK_BUDGET.guests} for Node programs, ${SHRINK_BUDGET.services} for services, ${SHRINK_BUDGET.services * IF_SLOW} if they boot slowly)`,
  ).argParser((shrinkBudget) => {
    // A bad budget is refused before the run, not after it has failed.
    budgetOf({ shrinkBudget });
    return shrinkBudget;
  });
}

export function shrinkCommand(): Command {
  return addPageOptions(addJsonOption(addVerboseOption(addAttachOptions(new Command("shrink")))))
    .description("minimize a failing run, and find out which faults it needs")
    .argument("[run]", "run directory", "store/latest")
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(shrinkOption())
    .addOption(new AliasOption("--budget <time>", "--shrink-budget"))
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (path: string, flags: ShrinkFlags) => {
      const named = RunDirectory.open(path);
      const plan = admittedPlan(named, gate());
      // The path may be store/latest, which is going to point at the shrunk run.
      const directory = RunDirectory.open(dirname(fromHere(named.file("plan"))));
      RunDirectory.requireWritable(flags.store);
      await confirmFaults([plan], project());
      holdReports();
      const reduced: Reduced = isDeterministic(plan)
        ? { shrunk: await shrinkAndKeep(plan, flags, { report: directory.file("report") }) }
        : await shrinkReal(plan, directory, flags);
      const { shrunk } = reduced;
      if (shrunk !== undefined) await printReport(shrunk);
      printJson({ ...(shrunk ? runJson(shrunk) : { validity: "unknown" }), ...crossCheckJson(reduced) });
      process.exitCode = exitCode(shrunk?.result ?? { validity: "unknown", vacuous: false });
    });
}

export function willShrink(found: Pick<StoredRun, "plan" | "result">, flags: ShrinkFlags): boolean {
  return isShrinkable(found) && budgetOf(flags) > 0;
}

/** Shrinks what `executed` found, if it is a simulated failure, the budget allows it and it is not a script already. */
export async function shrinkFailure(found: StoredRun, flags: ShrinkFlags): Promise<StoredRun | undefined> {
  if (!willShrink(found, flags)) return undefined;
  return (await hasBeenInterrupted()) ? undefined : shrinkAndKeep(found.plan, flags, found, found);
}

/** Shrinks a plan, runs what is left with everything kept, and prints it. A signal ends the search, as the budget does. */
async function shrinkAndKeep(
  plan: Plan,
  flags: ShrinkFlags,
  original: RunLocation,
  failed?: StoredRun,
): Promise<StoredRun> {
  const budget = budgetOf(flags, [plan]);
  const status = new Status();
  const { signal } = deferSignals();
  const shrunk = await shrinkAndStore(
    plan,
    project(),
    { store: flags.store, budget, isUsual: flags.shrinkBudget === undefined, original, failed, signal },
    (best, spent, limit) => status.update(() => shrinkingLine(best, spent, limit)),
  ).finally(() => status.clear());
  printShrunk(shrunk, {}, failed === undefined);
  return shrunk;
}

export function shrinkingLine(best: Plan, cpuSeconds: number, budget: number): string {
  return `shrinking the failing run  ${cpuSeconds.toFixed(0)} of ${budget} CPU-seconds  smallest so far: ${extent(best)}`;
}

/** Like `shrinkFailure`, for a failure on any backend. The shrunk run is on the same backend. */
export async function reduceFailure(found: StoredRun, flags: ShrinkFlags): Promise<Reduced> {
  const { plan, result } = found;
  if (!isCrossCheckable(plan, project())) return { shrunk: await shrinkFailure(found, flags) };
  const budget = budgetOf(flags, [plan]);
  const isWanted = result.validity === "invalid" && plan.script === undefined && budget > 0;
  if (!isWanted || (await hasBeenInterrupted())) return {};
  return shrinkInSimulator({ ...found, failures: symptomsAmong(failuresOf(result)) }, flags.store, budget);
}

export function crossCheckJson({ crossCheck: outcome, simulated }: Reduced): object {
  return { crossCheck: outcome, simulated: simulated && runJson(simulated) };
}

/** Prints where each run took place. No real run starts after the `deadline`, which is an uptime. */
async function shrinkInSimulator(
  real: Parameters<typeof crossCheck>[0],
  store: string,
  budget: number,
  deadline = Infinity,
): Promise<Reduced> {
  const status = new Status();
  const checked = await crossCheck(real, {
    ...{ project: project(), store, budget, signal: deferSignals().signal },
    whyNoRealRun: () => (uptime() < deadline ? undefined : "the budget is used up; raise --budget"),
    progress: (best, spent, limit) => status.update(() => shrinkingLine(best, spent, limit)),
    onShrunk(run) {
      status.clear();
      printRun(
        withNames(run, real.directory),
        `${counted(run.runs, "simulated run")}, ${run.cpuSeconds.toFixed(1)} CPU-seconds`,
      );
    },
  }).finally(() => status.clear());
  const { confirmed } = checked;
  const where = confirmed
    ? [
        ...(checked.crossCheck.isUnderLoad && isVerbose() ? scriptOf(confirmed) : []),
        `report: ${confirmed.report}`,
        `${repeatLabel(confirmed.plan)}: ${confirmed.repeat}`,
      ]
    : [];
  for (const line of [describeCrossCheck(checked.crossCheck), ...indented(where)])
    stdout.write(`${printable(line)}\n`);
  return { ...checked, shrunk: confirmed };
}

async function shrinkReal(plan: Plan, directory: RunDirectory, flags: ShrinkFlags): Promise<Reduced> {
  const budget = seconds("--shrink-budget", flags.shrinkBudget) ?? RERUN_BUDGET;
  const result = directory.result();
  if (result?.validity !== "invalid" || budget === 0 || !isCrossCheckable(plan, project()))
    return { shrunk: await rerun(plan, directory, flags.store, budget) };
  const deadline = uptime() + budget;
  const real = { plan, directory, failures: symptomsAmong(failuresOf(result)) };
  const reduced = await shrinkInSimulator(real, flags.store, budget * SIMULATOR_SHARE, deadline);
  reduced.shrunk?.directory.pointLatest(flags.store);
  const left = Math.max(0, Math.ceil(deadline - uptime()));
  // Too little time for reruns is a usage error only if nothing has been shrunk.
  const isSpent = reduced.simulated !== undefined && left < 2 * plan.duration;
  if (reduced.shrunk || isSpent || (await hasBeenInterrupted())) return reduced;
  return { ...reduced, shrunk: await rerun(plan, directory, flags.store, left) };
}

/** Shrinks a run of a real cluster by real runs, and prints it. Undefined if it did not fail again. */
async function rerun(
  plan: Plan,
  directory: RunDirectory,
  store: string,
  budget: number,
): Promise<StoredRun | undefined> {
  const status = new Status();
  const found = await rerunAndStore(
    plan,
    directory,
    project(),
    { store, budget, cutoff: deferSignals() },
    (tried, spent) =>
      status.update(
        () => `shrinking the failing run  ${spent.toFixed(0)} of ${budget} seconds  trying ${extent(tried)}`,
      ),
  ).finally(() => status.clear());
  const effort = `${counted(found.runs, "run")}, ${found.seconds.toFixed(0)} seconds`;
  if (found.shrunk !== undefined) printRun(withNames(found.shrunk, directory), effort);
  else stdout.write(`${styleText(["yellow", "bold"], "Not shrunk")}: it did not fail again in ${effort}\n`);
  return found.shrunk;
}

/** A real failure may show another symptom in each run, and its shrunk run then has to connect the two names. */
function withNames<Shrunk extends StoredRun>(
  shrunk: Shrunk,
  original: RunDirectory | undefined,
): Shrunk & Pick<ShrunkRun, "names"> {
  const [before, after] = [original, shrunk.directory].map(
    (each) => each && storedStory(each.path, project(), {})?.title,
  );
  return { ...shrunk, names: before && after && before !== after ? [before, after] : undefined };
}

/** A campaign explains the findings of a service at its end. Only `shrink` itself `offersMore` shrinking. */
export function printShrunk(shrunk: ShrunkRun, later: Later = {}, offersMore = false): void {
  const { plan, directory, runs, isCutShort, cpuSeconds } = shrunk;
  printRun(shrunk, `${runs} runs, ${cpuSeconds.toFixed(1)} CPU-seconds`, later);
  if (!offersMore && !isVerbose()) return;
  if (callsOf(plan) <= SHOWN_CALLS && !(isCutShort && plan.services)) return;
  const store = dirname(dirname(directory.path));
  const where = store === "store" ? "" : ` --store ${quote(store)}`;
  const command = storedRunLine(
    `shrink ${quote(directory.path)} --budget 10m${where}`,
    plan,
    directory,
    project(),
  );
  stdout.write(`  to shrink it further: ${command}\n`);
}

/** What a campaign prints later with its findings: a service's account, or also the headline and the commands. */
interface Later {
  readonly isExplainedLater?: boolean;
  readonly isReviewed?: boolean;
}

function printRun(
  shrunk: StoredRun & Pick<ShrunkRun, "failure" | "names">,
  effort: string,
  { isExplainedLater, isReviewed }: Later = {},
): void {
  const { plan, result, failure, report, repeat } = shrunk;
  const name = isVerbose() ? `: ${printable(`${failure.anomaly} (${failure.checker})`)}` : "";
  const reached = plan.script === undefined ? "no further than" : "to";
  stdout.write(`${styleText("bold", "Shrunk")} ${reached} ${extent(plan)} in ${effort}${name}\n`);
  if (shrunk.names !== undefined) {
    const [before, after] = shrunk.names.map((each) => printable(each));
    stdout.write(`  This smaller run shows "${after}" in place of "${before}".\n`);
  }
  if (isReviewed && !isVerbose()) return;
  const headlines = new Set([headlineOf(shrunk), ...(isVerbose() ? [result.summary] : [])]);
  const explanation = explanationOf(shrunk);
  if (explanation !== undefined && isExplainedLater) return;
  const causes = result.cause ? describeCause(result.cause, isVerbose()).map(printable) : [];
  const steps = explanation ?? [...scriptBlocks(scriptOf(shrunk), "  "), ...ranked(1, indented(causes))];
  const heading = { lines: indented([...headlines].map(printable)) };
  const ending = {
    lines: indented([`report: ${report}`, `${repeatLabel(plan)}: ${styleText("bold", repeat)}`]),
  };
  printFitted(isReviewed ? steps : [heading, ...steps, ending], ROWS_BEFORE_SCRIPT);
}

/** Throws UsageError. */
export function budgetOf(
  { shrinkBudget }: Pick<ShrinkFlags, "shrinkBudget">,
  plans: readonly PlanInput[] = [],
): number {
  return seconds("--shrink-budget", shrinkBudget) ?? usualShrinkBudget(plans, project());
}
