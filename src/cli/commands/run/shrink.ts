/** `faultline shrink`: makes a failing run as small as possible while it still fails in the same way. */

import { dirname } from "node:path";
import { uptime } from "node:process";
import { Command, Option } from "commander";
import type { Plan, PlanInput } from "../../../../core/plan.ts";
import { failuresOf, symptomsAmong } from "../../../../core/result/failure.ts";
import { exitCode } from "../../../../core/result.ts";
import { describeCause, describeCrossCheck } from "../../../../reports/explain/cause.ts";
import { nameOf } from "../../../../reports/explain/name.ts";
import { counted } from "../../../../reports/html/format.ts";
import { type Field, fieldsOf, verdictLine } from "../../../campaign/output/layout.ts";
import { span } from "../../../campaign/output/summary.ts";
import { isDeterministic } from "../../../registry.ts";
import { admittedPlan } from "../../../run/gate/stored-plan.ts";
import { holdReports } from "../../../run/held-reports.ts";
import { quote, storedRunLine } from "../../../run/repeat-line.ts";
import { RERUN_BUDGET, rerunAndStore } from "../../../run/rerun.ts";
import type { RunLocation } from "../../../run/run-report.ts";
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
import type { RunSummary, StoredRun } from "../../../run/stored-run.ts";
import { callsOf } from "../../../search/shrink/shrinking.ts";
import { seconds } from "../../../settings/numbers.ts";
import { fromHere } from "../../../store/local-paths.ts";
import { RunDirectory } from "../../../store/run-directory.ts";
import { deferSignals, hasBeenInterrupted } from "../../interrupt.ts";
import { AliasOption, allowOption, storeOption, systemOption } from "../../options/options.ts";
import { printAnswer, printNotice } from "../../output/lines.ts";
import { addJsonOption, addVerboseOption, isVerbose, printJson } from "../../output/output.ts";
import { addPageOptions, printReport } from "../../output/page.ts";
import { type Additions, headlineOf, printResult, runJson, stepsOf } from "../../output/print.ts";
import { Status } from "../../output/status.ts";
import { gate, project } from "../../project.ts";
import { addAttachOptions, confirmFaults } from "./attach.ts";

const EXAMPLES = `
Examples:
  npx faultline shrink                                        the newest run
  npx faultline shrink store/register/2030-01-31-020000-seed7 a given run
  npx faultline shrink --budget 5m                            for up to five CPU-minutes

A run of a real cluster is shrunk in the simulator, and the result is confirmed on real nodes.
If that fails, it is shrunk by running it again. Its budget is real time (default: ${RERUN_BUDGET} seconds).`;

/** The simulator's share of the budget for a real run. Real runs need the rest. */
const SIMULATOR_SHARE = 1 / 4;

/** The smallest run of a failure. A failure on real nodes may also have what the simulator has shown. */
interface Reduced extends Partial<CrossChecked> {
  readonly shrunk?: (StoredRun & Partial<Pick<ShrunkRun, "byRoles" | "isCutShort">>) | undefined;
  /** Such as "25 runs". */
  readonly effort?: string;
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
        ? await shrinkAndKeep(plan, flags, { report: directory.file("report") })
        : await shrinkReal(plan, directory, flags);
      const { shrunk } = reduced;
      const { fields = [], ...additions } = additionsOf(reduced);
      if (shrunk === undefined) {
        const why = reduced.effort ? `: it did not fail again in ${reduced.effort}` : "";
        printAnswer({ verdict: verdictLine("unknown", `Not shrunk${why}`), fields });
      } else {
        printResult(shrunk, { ...additions, fields, commands: [["Further", furtherShrinking(shrunk)]] });
        await printReport(shrunk);
      }
      printJson({ ...(shrunk ? runJson(shrunk) : { validity: "unknown" }), ...crossCheckJson(reduced) });
      process.exitCode = exitCode(shrunk?.result ?? { validity: "unknown", vacuous: false });
    });
}

/** Whether `reduceFailure` is going to search. A script is not shrunk, since its author has chosen its size. */
export function willShrink(
  { plan, result }: Pick<StoredRun, "plan" | "result">,
  flags: ShrinkFlags,
): boolean {
  const isReal =
    isCrossCheckable(plan, project()) && result.validity === "invalid" && plan.script === undefined;
  return (isReal || isShrinkable({ plan, result })) && budgetOf(flags) > 0;
}

/** Shrinking takes a while, so the violation is named at once. Its headline will be that of the shrunk run. */
export function announceFailure(run: RunSummary): void {
  const name = nameOf({ signature: run.result.summary, headline: headlineOf(run) });
  printNotice(["found a violation: ", span("invalid", name), `  ${run.report}`]);
}

/** Shrinks a plan, and runs what is left with everything kept. A signal ends the search, as the budget does. */
async function shrinkAndKeep(
  plan: Plan,
  flags: ShrinkFlags,
  original: RunLocation,
  failed?: StoredRun,
): Promise<Reduced> {
  const budget = budgetOf(flags, [plan]);
  const status = new Status();
  const { signal } = deferSignals();
  const shrunk = await shrinkAndStore(
    plan,
    project(),
    { store: flags.store, budget, isUsual: flags.shrinkBudget === undefined, original, failed, signal },
    (best, spent, limit) => status.update(() => shrinkingLine(best, spent, limit)),
  ).finally(() => status.clear());
  return { shrunk, effort: counted(shrunk.runs, "run") };
}

export function shrinkingLine(best: Plan, cpuSeconds: number, budget: number): string {
  return `shrinking, ${cpuSeconds.toFixed(0)} of ${budget} CPU-seconds: ${extent(best)}`;
}

/** Shrinks a failure on any backend. The shrunk run is on the same backend. If that ends in an error, `print` still gets the failure. */
export async function reduceFailure(
  found: StoredRun,
  flags: ShrinkFlags,
  print: (additions: Additions) => void,
): Promise<Reduced> {
  const { plan, result } = found;
  let reduced: Reduced = {};
  try {
    if (await hasBeenInterrupted()) return reduced;
    const real = { ...found, failures: symptomsAmong(failuresOf(result)) };
    reduced = await (isDeterministic(plan)
      ? shrinkAndKeep(plan, flags, found, found)
      : shrinkInSimulator(real, flags.store, budgetOf(flags, [plan])));
    return reduced;
  } finally {
    print(additionsOf(reduced));
  }
}

export function crossCheckJson({ crossCheck: outcome, simulated }: Reduced): object {
  return { crossCheck: outcome, simulated: simulated && runJson(simulated) };
}

/** No real run starts after the `deadline`, which is an uptime. */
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
    onShrunk: () => status.clear(),
  }).finally(() => status.clear());
  return { ...checked, shrunk: checked.confirmed };
}

async function shrinkReal(plan: Plan, directory: RunDirectory, flags: ShrinkFlags): Promise<Reduced> {
  const budget = seconds("--shrink-budget", flags.shrinkBudget) ?? RERUN_BUDGET;
  const result = directory.result();
  if (result?.validity !== "invalid" || budget === 0 || !isCrossCheckable(plan, project()))
    return rerun(plan, directory, flags.store, budget);
  const deadline = uptime() + budget;
  const real = { plan, directory, failures: symptomsAmong(failuresOf(result)) };
  const reduced = await shrinkInSimulator(real, flags.store, budget * SIMULATOR_SHARE, deadline);
  reduced.shrunk?.directory.pointLatest(flags.store);
  const left = Math.max(0, Math.ceil(deadline - uptime()));
  // Too little time for reruns is a usage error only if nothing has been shrunk.
  const isSpent = reduced.simulated !== undefined && left < 2 * plan.duration;
  if (reduced.shrunk || isSpent || (await hasBeenInterrupted())) return reduced;
  return { ...reduced, ...(await rerun(plan, directory, flags.store, left)) };
}

/** Shrinks a run of a real cluster by real runs. There is no shrunk run if it did not fail again. */
async function rerun(plan: Plan, directory: RunDirectory, store: string, budget: number): Promise<Reduced> {
  const status = new Status();
  const found = await rerunAndStore(
    plan,
    directory,
    project(),
    { store, budget, cutoff: deferSignals() },
    (tried, spent) =>
      status.update(() => `shrinking, ${spent.toFixed(0)} of ${budget} seconds: trying ${extent(tried)}`),
  ).finally(() => status.clear());
  return { shrunk: found.shrunk, effort: counted(found.runs, "run") };
}

function additionsOf({ shrunk, effort, crossCheck: outcome, simulated }: Reduced): Additions {
  const fields: Field[] = [
    ["Backend", outcome && describeCrossCheck(outcome)],
    ["Simulated", simulated?.report],
  ];
  if (shrunk === undefined) return { fields };
  const { plan, result } = shrunk;
  const title = `Shrunk ${plan.script === undefined ? "no further than" : "to"} ${extent(plan)}${effort ? ` in ${effort}` : ""}`;
  const causes = result.cause ? describeCause(result.cause, isVerbose()) : [];
  const needs = causes.filter((line) => isVerbose() || !line.startsWith("Does not need"));
  return {
    shrunk: { run: shrunk, steps: [span("strong", title), ...stepsOf(shrunk)] },
    fields: [...fieldsOf("Cause", needs), ...fields],
  };
}

/** The command that goes on with a script which is still long. */
function furtherShrinking({
  plan,
  directory,
  isCutShort,
}: NonNullable<Reduced["shrunk"]>): string | undefined {
  if (!isDeterministic(plan) || (callsOf(plan) <= SHOWN_CALLS && !(isCutShort && plan.services)))
    return undefined;
  const store = dirname(dirname(directory.path));
  const where = store === "store" ? "" : ` --store ${quote(store)}`;
  return storedRunLine(`shrink ${quote(directory.path)} --budget 10m${where}`, plan, directory, project());
}

/** Throws UsageError. */
export function budgetOf(
  { shrinkBudget }: Pick<ShrinkFlags, "shrinkBudget">,
  plans: readonly PlanInput[] = [],
): number {
  return seconds("--shrink-budget", shrinkBudget) ?? usualShrinkBudget(plans, project());
}
