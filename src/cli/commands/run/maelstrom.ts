/** `faultline maelstrom`: Maelstrom's command line, for nodes that speak its protocol. */

import { randomInt } from "node:crypto";
import { argv } from "node:process";
import { Command } from "commander";
import { fields, strings } from "../../../../core/history/fault-spans.ts";
import type { Json } from "../../../../core/history/op.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { failuresOf } from "../../../../core/result/failure.ts";
import { exitCode, type RunResult } from "../../../../core/result.ts";
import { NETWORK, PROTOCOL } from "../../../../systems/maelstrom/verdicts.ts";
import { type Field, indented } from "../../../campaign/output/layout.ts";
import type { Text } from "../../../campaign/output/summary.ts";
import { type SweepChoices, sweepSettings } from "../../../campaign/sweep/campaign.ts";
import { timeBudget } from "../../../flags/limits.ts";
import { programOf, refuseDashes } from "../../../flags/maelstrom.ts";
import { isDeterministic } from "../../../registry.ts";
import { fitting, quote } from "../../../run/repeat-line.ts";
import { withDefaults } from "../../../run/resolve.ts";
import type { StoredRun } from "../../../run/stored-run.ts";
import { type MaelstromFlags, maelstromInput } from "../../../settings/maelstrom.ts";
import { execute } from "../../execute.ts";
import { addMaelstromOptions } from "../../options/maelstrom-flags.ts";
import { AliasOption, storeOption } from "../../options/options.ts";
import { rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { addVerboseOption } from "../../output/output.ts";
import { addPageOptions, printReport } from "../../output/page.ts";
import { type Additions, printResult } from "../../output/print.ts";
import { warn } from "../../output/terminal.ts";
import { openProject, project } from "../../project.ts";
import { runSweep } from "../campaign/sweep.ts";
import { serveCommand } from "../store/serve.ts";
import { announceFailure, reduceFailure, type ShrinkFlags, shrinkOption, willShrink } from "./shrink.ts";

interface TestFlags extends MaelstromFlags, ShrinkFlags, Pick<TrialFlags, "budget"> {
  readonly jobs?: string;
}

const EXAMPLES = `
Examples:
  npx faultline maelstrom test -w echo --bin ./echo --node-count 1 --time-limit 10
  npx faultline maelstrom test -w broadcast --bin ./node.js --node-count 25 --time-limit 20 \\
      --rate 100 --latency 100 --max-msgs-per-op 30 --max-median-latency 400 --max-latency 600
  npx faultline maelstrom test -w unique-ids --bin ./node.js --nemesis kill,pause --trials 50`;

/** Checkers of figures that belong to a whole run: a smaller one would show nothing. */
const LIMITS: readonly string[] = [NETWORK, "stable-latency"];

export function maelstromCommand(): Command {
  const test = new Command("test")
    .description("run one test; a Node program runs in virtual time, any other in real time")
    .argument("[arguments...]", "passed to the program; write -- before those that begin with a dash");
  addPageOptions(addMaelstromOptions(test))
    .addOption(new AliasOption("--test-count <count>", "--trials"))
    .option("--jobs <count>", "parallel runs with --trials (default: one per core; 1 in real time)")
    .addOption(shrinkOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (args: readonly string[], flags: TestFlags) => {
      test.setOptionValue("system", programOf(flags.bin, args));
      await openProject(test);
      const input = maelstromInput(flags, (plan) => withDefaults(plan, project()), warn);
      const limits = { seeds: rangeOf(test).seeds, ...timeBudget(flags) };
      const isOne = (limits.seeds ?? 1) === 1 && limits.budget === undefined;
      await (isOne ? runOnce(input, flags) : runMany(input, limits, flags));
    });
  return new Command("maelstrom")
    .description("test a Maelstrom node, with Maelstrom's flags and workloads")
    .hook("preSubcommand", (command) => refuseDashes(command.args))
    .addCommand(addVerboseOption(test))
    .addCommand(serveCommand());
}

async function runOnce(asked: PlanInput, flags: TestFlags): Promise<void> {
  const seed = withDefaults(asked, project()).seed ?? randomInt(1_000_000_000);
  const run = await execute({ ...asked, seed }, flags.store);
  const words = argv.slice(2).toSpliced(2, 0, ...(asked.seed === undefined ? ["--seed", `${seed}`] : []));
  const broken = run.result.verdicts.find(({ checker }) => checker === PROTOCOL)?.anomalies[0];
  // The run was cut short then, so it is expected that the other checkers could not decide.
  const verdicts = run.result.verdicts.filter(
    ({ validity }) => broken === undefined || validity === "invalid",
  );
  const typed = `npx faultline ${words.map(quote).join(" ")}`;
  const repeat = fitting(typed, run.plan, run.directory, project());
  const print = ({ fields = [], ...additions }: Additions): void =>
    printResult(
      { ...run, result: { ...run.result, verdicts }, repeat },
      {
        ...additions,
        error: broken?.explanation,
        details: lastWordsOf(run),
        fields: [...figuresOf(run), ...fields],
      },
    );
  const isLimit = failuresOf(run.result).every(({ checker }) => LIMITS.includes(checker));
  const isShrunk =
    !isLimit && run.result.counts.operations > 1 && isDeterministic(run.plan) && willShrink(run, flags);
  if (isShrunk) announceFailure(run);
  else print({});
  const { shrunk } = isShrunk ? await reduceFailure(run, flags, print) : {};
  await printReport(shrunk ?? run);
  process.exitCode = exitCode(run.result);
}

async function runMany(
  { seed = 0, ...input }: PlanInput,
  limits: SweepChoices,
  flags: TestFlags,
): Promise<void> {
  const settings = sweepSettings({ swarm: false, ...input }, { first: seed, ...limits }, project());
  await runSweep(settings.keep ? { jobs: "1", ...flags } : flags, () => ({ ...settings, input }));
}

function evidenceOf(
  { verdicts }: RunResult,
  ...checkers: readonly string[]
): { readonly [field: string]: Json } {
  return fields(verdicts.find(({ checker }) => checkers.includes(checker))?.evidence ?? null);
}

/** What Maelstrom's users look for in its results, under its names, and what helps with a failure. */
function figuresOf({ result }: StoredRun): Field[] {
  const { msgsPerOp, staleSeqKv } = evidenceOf(result, NETWORK);
  const { stableLatencies = null } = evidenceOf(result, "broadcast", "set");
  const [{ servers, all }, { count, last }] = [fields(msgsPerOp ?? null), fields(staleSeqKv ?? null)];
  const quantiles = Object.entries(fields(stableLatencies)).sort(([a], [b]) => Number(a) - Number(b));
  const stale = `served ${count} requests from an old state, which is allowed. The last: ${last}. A node sees the newest state after it has written a new value. Without stale reads: --set maelstrom.staleReads=false`;
  return [
    ["msgs-per-op", msgsPerOp === undefined ? undefined : `${servers} between servers, ${all} in all`],
    ["stable-latencies", quantiles.map(([share, ms]) => `${share}: ${ms} ms`).join(", ")],
    ["seq-kv", staleSeqKv !== undefined && result.validity === "invalid" ? stale : undefined],
  ];
}

/** What the node that has broken the protocol wrote last. */
function lastWordsOf({ result, directory }: StoredRun): Text[] {
  const { node, stderr } = evidenceOf(result, PROTOCOL);
  if (typeof node !== "string") return [];
  const [logged, file] = [strings(stderr), `${directory.path}/members/${node}.log`];
  const title =
    logged.length === 0 ? `${node} wrote nothing to stderr` : `${node}'s last lines on stderr (${file}):`;
  return [title, ...indented(logged)];
}
