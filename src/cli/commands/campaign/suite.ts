import { relative } from "node:path";
import { env, stdout } from "node:process";
import { Command } from "commander";
import { slashed } from "../../../../cluster/files.ts";
import { merged } from "../../../../core/plan/layers.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { counted } from "../../../../reports/html/format.ts";
import { afterBuild } from "../../../campaign/suite/build/fresh-build.ts";
import { builtinSuites } from "../../../campaign/suite/builtin.ts";
import { runSuite } from "../../../campaign/suite/campaign.ts";
import { AS_MEASURING, AS_SIDE } from "../../../campaign/suite/commits/side.ts";
import type { SuiteOutcome } from "../../../campaign/suite/conclusion.ts";
import { checkOptionalTests, idleInSuite } from "../../../campaign/suite/idle.ts";
import { isSuiteFile, suiteOf } from "../../../campaign/suite/named.ts";
import { summaryOfSuite } from "../../../campaign/suite/output.ts";
import { overrideFlags } from "../../../campaign/suite/overrides.ts";
import type { SuiteSession } from "../../../campaign/suite/session.ts";
import { type Matrix, parseSuite, type Suite } from "../../../campaign/suite/suite.ts";
import { type AttachFlags, placeOf } from "../../../flags/attached.ts";
import { type HostFlags, hostSettings } from "../../../flags/hosts.ts";
import { overridesOf, suiteWith } from "../../../flags/overrides.ts";
import { assignment } from "../../../flags/plan.ts";
import { findConfig } from "../../../project/load.ts";
import { seconds } from "../../../settings/numbers.ts";
import { addHostOptions } from "../../options/host-flags.ts";
import { allowOption, storeOption, systemOption } from "../../options/options.ts";
import { addTrialOptions, rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { printNotice } from "../../output/lines.ts";
import { addJsonOption, addVerboseOption, printJson } from "../../output/output.ts";
import { addPageOptions } from "../../output/page.ts";
import { printSummary } from "../../output/summary.ts";
import { warn } from "../../output/terminal.ts";
import { context, project, sources } from "../../project.ts";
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
import { defaultFile, takingSystemFrom } from "./default-file.ts";
import { suiteAgainst } from "./suite-against.ts";

interface SuiteFlags extends CampaignFlags, HostFlags, AttachFlags, TrialFlags {
  readonly system?: string;
  readonly against?: string;
}

const BUILTIN_NAMES = builtinSuites.map(({ name }) => name).join(", ");

const EXAMPLES = `
A suite file lists groups of tests, called matrices. Each test runs once for each of its random
seeds. Failures are grouped by bug into findings, such as F-3fa9c1.

Examples:
  npx faultline suite                       run suite.yaml, which faultline init writes
  npx faultline suite my.yaml --budget 2h   run my.yaml, and stop after two hours at the latest
  npx faultline suite --against main        is the working tree worse than the branch main?
  npx faultline suite smoke                 built in: try every important workload, in minutes
  npx faultline suite isolation             built in: test PostgreSQL's and MariaDB's isolation
  npx faultline suite --resume store/suites/nightly/2030-01-31-020000

Exit codes: 0 the suite passed; 1 it found a bug that you have not accepted or listed as known, or
a slowdown beyond its maxSlowdown; 2 a test was inconclusive or did not run; 255 internal error.
With --against: 0 the working tree is not worse; 1 it is worse; 2 that could not be decided.`;

export function suiteCommand(): Command {
  const command = addVerboseOption(new Command("suite"))
    .argument("[suite]", `a YAML file, or a built-in suite: ${BUILTIN_NAMES} (default: suite.yaml)`)
    .option(
      "--against <revision>",
      "run the suite on this commit too, and report only new bugs and slowdowns",
    )
    .option(
      "--build <command>",
      "builds the project, and the commit of --against or of the reference (default: the system's build, or the script build of package.json)",
    )
    .option(
      "--save-reference <file>",
      "write the figures of this night to a .json file, which the suite can name as its reference",
    )
    .option("--jobs <count>", "how many runs are made at once (default: one per core)");
  addTrialOptions(command, {
    seed: { help: "add this number to every test's seeds, so that each night tries new runs" },
    trials: { help: "how many seeds each test runs; replaces the file's seeds and untilBudget" },
    budget: {
      help: "stop after this time, such as 30m; tests with untilBudget go on with new seeds until then (default: no limit)",
    },
    set: { help: "change one setting in every test, such as raftkv.preVote=false" },
    place: "a matrix that sets place keeps it",
  });
  addAttachOptions(command);
  return addShardOptions(
    addQueueOptions(addPageOptions(addJsonOption(addHostOptions(command)))),
    "continue an interrupted suite, and repeat the runs that hit an internal error",
  )
    .addOption(shrinkOption())
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .hook("preAction", takingSystemFrom("suite"))
    .action(async (given: string | undefined, flags: SuiteFlags) => {
      const name = given ?? (flags.resume === undefined ? defaultFile("suite") : undefined);
      const suite = (): Suite => {
        if (name === undefined)
          throw new UsageError(
            `suite: this folder has no suite.yaml; name a file or a built-in suite (${BUILTIN_NAMES}), or run npx faultline init to write one`,
          );
        return chosenSuite(name, command);
      };
      if (flags.against !== undefined)
        return suiteAgainst(command, () => ({
          suite: suite(),
          file: name !== undefined && isSuiteFile(name) ? name : undefined,
          read: (file) => chosenSuite(file, command, true),
        }));
      const chosen = campaignFlags(command, ["budget", "build", "saveReference"]);
      const session: SuiteSession = {
        ...sessionOf(chosen),
        checkouts: chosen,
        saveReference: chosen.saveReference,
        storesNoPass: AS_SIDE in env,
        onlyMeasures: AS_MEASURING in env,
      };
      await finishing(
        runSuite(
          session,
          () => afterBuild(session, suite),
          seconds("--budget", flags.budget),
          overridesIn(flags),
          name,
        ),
        finishSuite,
      );
    });
}

/** The suite as the flags change it. Throws UsageError. */
function chosenSuite(name: string, command: Command, isOfOtherCommit = false): Suite {
  const flags = command.opts<SuiteFlags>();
  const { first, seeds } = rangeOf(command);
  const place = placeOf(flags);
  const settings = { ...hostSettings(flags), ...(place && { place }) };
  const suite = suiteWith(
    suiteOf(name, { system: flags.system, settings, first }, project(), isOfOtherCommit),
    flags,
    context(),
  );
  if (!isOfOtherCommit && !(AS_SIDE in env)) checkOptionalTests(suite, project());
  const setIn = ({ base }: Matrix): Suite["base"] =>
    overridesOf({ set: flags.set }, base.system ?? suite.base.system, context());
  for (const warning of isOfOtherCommit ? [] : idleInSuite(suite, project(), setIn)) warn(warning);
  const elsewhere = suite.matrices.filter(({ base, vary }) => (vary.place ?? base.place ?? place) !== place);
  if (!isOfOtherCommit && flags.place !== undefined && elsewhere.length > 0)
    warn(
      `--place has no effect on ${elsewhere.map((each) => each.name).join(", ")}: a matrix keeps its own backend, unless you give --set place=${place}`,
    );
  if (seeds === undefined) return suite;
  const endless = suite.matrices.filter(({ untilBudget }) => untilBudget).map((each) => each.name);
  if (!isOfOtherCommit && flags.budget !== undefined && endless.length > 0)
    warn(
      `--trials ends each test of ${endless.join(", ")} after ${counted(seeds, "seed")}, in spite of untilBudget; leave it out to use the whole --budget`,
    );
  const matrices = suite.matrices.map(({ untilBudget: _, ...matrix }) => ({ ...matrix, seeds }));
  return parseSuite({ ...suite, matrices }, "--trials");
}

/** Hosts and endpoints count only as their backend, since they may differ from night to night. Throws UsageError. */
function overridesIn(flags: SuiteFlags): readonly string[] {
  const { configFile, systemFile } = sources();
  return overrideFlags({
    config: configFile === findConfig(".") ? undefined : configFile,
    system: systemFile === undefined ? flags.system : slashed(relative(".", systemFile)),
    place: placeOf(flags) ?? ((flags.hosts ?? flags.hostsFile) && "ssh"),
    settings: (flags.set ?? [])
      .map((text) => Object.fromEntries([assignment(text, undefined)]))
      .reduce(merged, {}),
  });
}

/** Prints the outcome and sets the exit code. */
export function finishSuite(outcome: SuiteOutcome): void {
  printJson(outcome);
  if (outcome.cells.length === 0) stdout.write("this shard has no runs\n");
  else {
    // It sets the answer apart from the lines of the tests.
    printNotice("");
    printSummary(summaryOfSuite(outcome, outcome.resume), outcome);
  }
}
