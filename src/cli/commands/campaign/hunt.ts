/** `faultline hunt`: any violation in any system, or a planted bug where it is known to show. */

import { stdout } from "node:process";
import { styleText } from "node:util";
import { Command } from "commander";
import { UsageError } from "../../../../core/usage-error.ts";
import { counted } from "../../../../reports/html/format.ts";
import { AIMED_SEEDS, aimedAt } from "../../../campaign/aimed-hunt.ts";
import { type HuntSettings, hunts } from "../../../campaign/hunt/campaign.ts";
import type { HuntEvent, HuntOutcome } from "../../../campaign/hunt/conclusion.ts";
import { forecastLine } from "../../../campaign/hunt/forecast.ts";
import { summaryOfHunt } from "../../../campaign/hunt/output.ts";
import { runCampaign } from "../../../campaign/lifecycle.ts";
import { span } from "../../../campaign/output/summary.ts";
import { huntingPlan } from "../../../campaign/zoo/hunt.ts";
import { isAimed, type Planted, plantedIn, systemWith } from "../../../campaign/zoo/targets.ts";
import { namesOf } from "../../../findings/figure.ts";
import { timeBudget } from "../../../flags/limits.ts";
import { overridesOf, warnIfIdle } from "../../../flags/overrides.ts";
import { type PlanFlags, planInput } from "../../../flags/plan.ts";
import { natural } from "../../../settings/numbers.ts";
import { givenOptions, storeOption } from "../../options/options.ts";
import { addPlanOptions } from "../../options/plan-options.ts";
import { addTrialOptions, rangeOf } from "../../options/trial-flags.ts";
import { printLines, printNotice } from "../../output/lines.ts";
import { addJsonOption, addVerboseOption, draftJson, isVerbose, printJson } from "../../output/output.ts";
import { addPageOptions } from "../../output/page.ts";
import { printSummary } from "../../output/summary.ts";
import { printable } from "../../output/terminal.ts";
import { context, project } from "../../project.ts";
import { addAttachOptions } from "../run/attach.ts";
import { shrinkOption } from "../run/shrink.ts";
import {
  addQueueOptions,
  addShardOptions,
  type CampaignFlags,
  campaignFlags,
  finishing,
  sessionOf,
} from "./campaign.ts";
import { runSweep } from "./sweep.ts";

interface HuntFlags extends PlanFlags, CampaignFlags {
  readonly trials?: string;
  readonly keepGoing?: boolean;
  readonly corpus: boolean;
  readonly aimed?: boolean;
  readonly all?: boolean;
}

/** The flags of a hunt that is aimed at a planted bug. Any other makes it blind. */
const AIMED =
  "aimed all allow bug config jobs json open queue queueTimeout seed shard shrinkBudget store verbose";
/** These make a hunt blind, unless another flag says that it is aimed. */
const OF_BOTH = "budget page place set system trials";
/** Flags of plans that a hunt has no use for, or uses otherwise. */
const REPLACED = ["swarm", "bug"];

/** The exit code of a run that violated a guarantee. */
const FOUND = 1;

const EXAMPLES = `
A hunt first runs short, systematic cases, and then makes random runs. Each such run has a
random workload, cluster size and faults, among those that the system declares it survives. A flag
such as --workload sets that choice for all runs, and --faults lists the faults to pick from.

Examples:
  npx faultline hunt --budget 10m        search your system, or else the built-in store, for bugs
  npx faultline hunt --system etcd --place processes --keep-going
                                         search real etcd processes, and go on after a bug
  npx faultline hunt vote-twice          find a planted bug, with the faults known to expose it
  npx faultline hunt vote-twice --blind  find the same bug without that knowledge

Exit codes: 0 nothing was found, 1 a bug was found that you have not accepted (see faultline
accept), 2 too little was tested.`;

export function huntCommand(): Command {
  const command = new Command("hunt")
    .argument(
      "[bug]",
      "a bug that was planted on purpose, to switch on and search for (see faultline list bugs); leave it out to search for real bugs",
    )
    .option("--keep-going", "do not stop at the first bug")
    .option("--jobs <count>", "how many runs are made at once (default: one per core; more on real clusters)")
    .option("--no-corpus", "do not start from the failing runs of earlier hunts, and do not save new ones");
  addTrialOptions(command, {
    seed: "default: random, or 0 if aimed at a bug",
    trials: `default: no limit, or ${AIMED_SEEDS} if aimed at a bug`,
    budget: "default: 1m, or 10m on real clusters",
    set: "",
    place: "",
  });
  addJsonOption(addPageOptions(addVerboseOption(command)), { isGreedy: true });
  for (const option of addAttachOptions(addPlanOptions(new Command())).options)
    if (!REPLACED.includes(option.attributeName())) command.addOption(option);
  return addShardOptions(addQueueOptions(command))
    .option("--bug <name>", "the planted bug to search for; the same as the argument")
    .option(
      "--blind",
      "switch the planted bug on, but do not aim at it with the faults known to expose it; implied by --budget, --trials, --json FILE and any flag that changes the test",
    )
    .option(
      "--aimed",
      "aim at the planted bug in spite of --trials, --budget, --set, --place, --system, --page or --json FILE",
    )
    .option("--all", "aim at every planted bug in turn")
    .addOption(shrinkOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (name: string | undefined, flags: HuntFlags) => {
      if (flags.resume !== undefined)
        return printJson(await huntBlind({ ...flags, ...campaignFlags(command, ["budget", "trials"]) }));
      const ways = [name, flags.bug, flags.all].filter((way) => way !== undefined).length;
      if (ways > 1) throw new UsageError("hunt: name one planted bug (faultline list bugs), or give --all");
      const named = [name ?? flags.bug ?? []].flat();
      const blinding = blindingFlag(command);
      if (ways === 1 && blinding === undefined)
        return huntAimed(plantedIn(systemWith(named, flags.system, project()), named), command);
      if (flags.all)
        throw new UsageError(
          `${blinding}: --all aims at each planted bug; to hunt them all blind, use faultline zoo --blind`,
        );
      if (flags.aimed)
        throw new UsageError(
          ways === 0
            ? "--aimed: name a planted bug (faultline list bugs)"
            : `${blinding} is for a blind hunt; leave it out, or else --aimed`,
        );
      printJson(await huntBlind({ ...flags, ...(named[0] !== undefined && { bug: named[0] }) }));
    });
}

/** The flag that makes a hunt for a planted bug blind, if there is one. */
function blindingFlag(command: Command): string | undefined {
  const { aimed, all, json } = command.opts();
  const isAsked = (aimed ?? all) !== undefined;
  const harmless = (isAsked ? `${AIMED} ${OF_BOTH}` : AIMED).split(" ");
  const other = givenOptions(command).find((option) => !harmless.includes(option.attributeName()));
  return other?.long ?? (!isAsked && typeof json === "string" ? "--json" : undefined);
}

async function huntBlind(flags: HuntFlags): Promise<HuntOutcome | undefined> {
  const { budget: _, keepGoing = false, corpus, ...planFlags } = flags;
  const limits = { budget: timeBudget(flags).budget, trials: natural("--trials", flags.trials, 1) };
  const settings = (): HuntSettings => {
    const { seed, ...input } = planInput(planFlags, { ...context(), isSearched: true });
    return { input, seed, ...limits, keepGoing, corpus };
  };
  return finishing(runCampaign(hunts, sessionOf(flags, showHunt), settings, limits), finishHunt);
}

/** A bug that does not say what exposes it is hunted blind, with as many trials as it would have had seeds. */
async function huntAimed(bugs: readonly Planted[], command: Command): Promise<void> {
  const flags = command.opts<HuntFlags>();
  const ofOne = givenOptions(command).find(({ long = "" }) => ["--shard", "--page", "--open"].includes(long));
  if (flags.all && ofOne !== undefined)
    throw new UsageError(`${ofOne.long}: --all runs a separate hunt for each bug; name one bug instead`);
  const { first, seeds } = rangeOf(command);
  const { budget } = timeBudget(flags);
  const overrides = overridesOf(flags, bugs[0]?.system, context());
  const plans = bugs.filter(isAimed).map((bug) => huntingPlan({ ...bug, overrides }));
  warnIfIdle(overrides, plans, context());
  const missed: string[] = [];
  const outcomes: object[] = [];
  let fails = false;
  for (const bug of bugs) {
    if (flags.all) stdout.write(`\n${styleText("bold", printable(bug.name))}: ${printable(bug.summary)}\n`);
    const unaimed = {
      ...flags,
      system: bug.system,
      bug: bug.name,
      seed: first?.toString(),
      trials: seeds?.toString(),
    };
    const outcome = isAimed(bug)
      ? await runSweep(flags, () => aimedAt({ ...bug, overrides }, { first, seeds, budget }, project()))
      : await huntBlind(unaimed as HuntFlags);
    outcomes.push({ bug: bug.name, ...outcome });
    const counts = outcome && ("seeds" in outcome ? outcome.seeds : outcome.trials);
    fails ||= process.exitCode === FOUND;
    if (!counts?.invalid) missed.push(bug.name);
  }
  printJson(flags.all ? outcomes : outcomes[0]);
  if (!flags.all) return;
  const rest = missed.length === 0 ? "" : `; not ${printable(missed.join(", "))}`;
  stdout.write(`\n${bugs.length - missed.length} of ${bugs.length} bugs found${rest}\n`);
  if (fails) process.exitCode = FOUND;
}

/** Prints the verdict and sets the exit code. */
export function finishHunt(outcome: HuntOutcome | undefined): HuntOutcome | undefined {
  process.exitCode = 0;
  if (outcome === undefined) stdout.write("this shard has no runs\n");
  else printSummary(summaryOfHunt(outcome, isVerbose(), project()), outcome);
  return outcome;
}

export function showHunt(event: HuntEvent): void {
  if (event.kind === "hunting") {
    const { system, place, bug, workloads, faults, seed, recalled } = event;
    const jobs = event.jobs === undefined ? "on a queue" : counted(event.jobs, "job");
    const planted = bug ? ` with the planted bug ${bug}` : "";
    const size = isVerbose()
      ? `${counted(workloads.length, "workload")}, ${counted(faults.length, "fault")}, `
      : "";
    const corpus = recalled > 0 ? `, ${counted(recalled, "plan")} in the corpus` : "";
    printLines([`hunting in ${system} (${place})${planted}: ${size}${jobs}, seed ${seed}${corpus}`]);
  } else if (event.kind === "estimated") printNotice(forecastLine(event));
  else if (event.kind === "found") {
    const { seconds, signatures, report = "" } = event;
    const names = span("invalid", namesOf(signatures, report, project()).join("; "));
    printLines([[`found after ${Math.round(seconds)} s: `, names, `  ${report}`]]);
  } else {
    printLines([""]);
    // Shrinking takes long, and may be interrupted.
    draftJson(event.summary);
  }
}
