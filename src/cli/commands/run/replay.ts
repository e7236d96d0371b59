/**
 * `faultline replay`: runs a simulated run again and compares it byte for byte with its directory or its report, or,
 * given the flags of a run, runs it twice.
 */

import { stdout } from "node:process";
import { styleText } from "node:util";
import { Command } from "commander";
import { exitCode } from "../../../../core/result.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { accountLines, lesserSteps } from "../../../../reports/account/text.ts";
import { summaryOf } from "../../../../reports/scope/guarantees.ts";
import { indented } from "../../../campaign/output/layout.ts";
import { shortAccount } from "../../../campaign/output/steps.ts";
import type { ExecFlags } from "../../../flags/exec.ts";
import type { InspectFlags } from "../../../flags/inspect.ts";
import { type PlanFlags, planInput } from "../../../flags/plan.ts";
import { isDeterministic } from "../../../registry.ts";
import { bestEffort } from "../../../run/best-effort.ts";
import {
  differenceOfTwoRuns,
  newRun,
  type Replay,
  type Replayable,
  storedRun,
  storyOfReplay,
} from "../../../run/replay.ts";
import { withDefaults } from "../../../run/resolve.ts";
import { givenOptions } from "../../options/options.ts";
import { addPlanOptions, OF_ONE_RUN } from "../../options/plan-options.ts";
import { addTrialOptions } from "../../options/trial-flags.ts";
import { printAnswer, verdictOfRun } from "../../output/lines.ts";
import { addJsonOption, addVerboseOption, isVerbose, printJson } from "../../output/output.ts";
import { scopeOf } from "../../output/print.ts";
import { printable } from "../../output/terminal.ts";
import { context, gate, project } from "../../project.ts";
import { addInspectOptions, coverageOption, inspected, printCoverage, wantsDebugger } from "./debugging.ts";
import { addExecOptions, execute } from "./exec.ts";

const EXAMPLES = `
Examples:
  npx faultline replay                                        the newest run
  npx faultline replay store/register/2030-01-31-020000-seed7 a given run
  npx faultline replay report.html                            the run of a report that somebody sent
  npx faultline replay --inspect --step 2                     debug a step of the finding
  npx faultline replay --at 7.9s --on db --exec 'ls -l'       run a command at that moment
  npx faultline replay --workload kv --nodes 3 --seed 7       run this plan twice, and compare`;

type Flags = PlanFlags & InspectFlags & ExecFlags & { readonly coverage?: boolean };

const ONE_NODE = "Simulated programs and clients run on Node's own modules: use that version to repeat it.";
const ONE_BUILD =
  "A seed gives the same run only in the same build: install that one to repeat it, or use check and report, which need no replay.";
const ONE_PLATFORM = "Linux programs repeat only with the same files, on the same model of processor.";

export function replayCommand(): Command {
  const command = new Command("replay")
    .description("repeat a simulated run, and verify that every event is the same")
    .argument(
      "[run]",
      "run directory or report; store/latest unless flags describe a run, which is then run twice",
    )
    .addHelpText("after", EXAMPLES);
  addDebuggingOptions(command);
  const ofPlans = addPlanOptions(addTrialOptions(new Command(), OF_ONE_RUN)).options;
  // `--system` and `--allow` are also for a stored run.
  const describing = ofPlans
    .map((each) => each.attributeName())
    .filter((name) => !/^(system|allow)$/.test(name));
  for (const option of ofPlans) command.addOption(option);
  return addJsonOption(addVerboseOption(command)).action(async (path: string | undefined, flags: Flags) => {
    // A stored run needs nothing of the project's own system, which may not be built yet.
    const described = givenOptions(command).some((option) => describing.includes(option.attributeName()));
    const input = described ? planInput(flags, context()) : {};
    if (path !== undefined && described)
      throw new UsageError(`${path}: a stored run has its own plan; leave the other flags out`);
    const { place } = described ? withDefaults(input, project()) : input;
    if (!isDeterministic({ place }))
      throw new UsageError(
        `--place ${place}: only simulated runs repeat byte for byte; use faultline run for a real cluster`,
      );
    const run = described ? newRun(input, project()) : storedRun(path ?? "store/latest", project(), gate());
    await printReplay(run, flags, !described);
  });
}

/** Adds the flags that look into a replay. */
export function addDebuggingOptions(command: Command): Command {
  return addExecOptions(addInspectOptions(command))
    .addOption(coverageOption().conflicts(["inspect", "step", "at", "on", "inspectPort"]))
    .hook("preAction", () => {
      const flags = command.opts<Flags>();
      if (flags.execTimeout !== undefined && flags.exec === undefined)
        throw new UsageError("--exec-timeout needs a command; add --exec");
    });
}

/** The first of those flags that was given. */
export function debuggingFlagOf(command: Command): string | undefined {
  const flags = addDebuggingOptions(new Command()).options.map(({ long }) => long);
  return givenOptions(command).find(({ long }) => flags.includes(long))?.long;
}

/** Replays, prints the comparison and sets the exit code. With `--exec` there is no comparison. `json` gets it as data. */
export async function printReplay(
  run: Replayable,
  flags: Flags,
  isStored = true,
  json: (comparison: object) => void = printJson,
): Promise<Pick<Replay, "difference" | "result"> | undefined> {
  if (flags.exec !== undefined) return void (await execute(run, flags));
  const { otherBuild, otherNode } = run;
  const isInspected = wantsDebugger(flags);
  const { plan, difference, events, result, coverage, otherPlatform } = await (isInspected
    ? inspected(run, flags)
    : run.replay());
  if (flags.coverage) printCoverage(coverage, result);
  const scope = result?.scope;
  json({
    identical: difference === undefined,
    events,
    difference,
    result,
    scope,
    otherBuild,
    otherNode,
    otherPlatform,
  });
  if (difference !== undefined) {
    const reasons = [
      ...(otherBuild === undefined ? [] : [`${otherBuild} ${ONE_BUILD}`]),
      ...(otherNode === undefined ? [] : [`${otherNode} ${ONE_NODE}`]),
      ...(otherPlatform === undefined ? [] : [`${printable(otherPlatform)} ${ONE_PLATFORM}`]),
    ];
    const reason = reasons.join("\n") || (await differenceOfTwoRuns(plan, project(), isStored));
    const lines = difference.split("\n").map(printable).join("\n");
    stdout.write(`${styleText(["red", "bold"], "DIFFERENT")}  ${lines}\n${reason}\n`);
    process.exitCode = 1;
    return { difference, result };
  }
  const identical = `${styleText(["green", "bold"], "IDENTICAL")}  the run repeated exactly: ${events} events`;
  stdout.write(`${identical}, ${result ? `trace ${result.traceHash}` : "as far as the stored run went"}\n`);
  if (result !== undefined) {
    // Without a directory, explaining takes another run, in which a debugger would stop again.
    const isExplained = result.validity === "invalid" && (run.directory !== undefined || !isInspected);
    const story = isExplained
      ? await bestEffort("the explanation", () => storyOfReplay(run, project()))
      : undefined;
    const account = story && !isInspected ? accountLines(story) : undefined;
    const [verdict, vacuity] = verdictOfRun(result, story?.headline ?? summaryOf(result));
    printAnswer({
      details: indented(shortAccount(account ?? [], story && !isVerbose() ? lesserSteps(story) : [])),
      verdict,
      fields: [vacuity, ...scopeOf(result, result.validity === "valid")],
    });
  }
  for (const note of [otherBuild, otherNode, otherPlatform])
    if (note !== undefined) stdout.write(`${printable(note)}\n`);
  process.exitCode = exitCode(result ?? { validity: "unknown", vacuous: false });
  return { difference, result };
}
