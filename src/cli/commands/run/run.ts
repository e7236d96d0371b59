/** `faultline run`: one plan, from boot to report. */

import { randomInt } from "node:crypto";
import { Command } from "commander";
import { exitCode } from "../../../../core/result.ts";
import { saveCommandOf } from "../../../findings/of-run.ts";
import { type PlanFlags, planInput } from "../../../flags/plan.ts";
import { withDefaults } from "../../../run/resolve.ts";
import type { StoredRun } from "../../../run/stored-run.ts";
import { execute } from "../../execute.ts";
import { refusedOption, storeOption } from "../../options/options.ts";
import { addPlanOptions, OF_ONE_RUN } from "../../options/plan-options.ts";
import { addTrialOptions } from "../../options/trial-flags.ts";
import { addJsonOption, addVerboseOption, printJson } from "../../output/output.ts";
import { addPageOptions, printReport } from "../../output/page.ts";
import { type Additions, printResult, runJson } from "../../output/print.ts";
import { context, project } from "../../project.ts";
import { addAttachOptions, confirmFaults } from "./attach.ts";
import { coverageOption, printCoverage } from "./debugging.ts";
import { addKeepOption, keeperOf } from "./keep.ts";
import {
  announceFailure,
  budgetOf,
  crossCheckJson,
  reduceFailure,
  type ShrinkFlags,
  shrinkOption,
  willShrink,
} from "./shrink.ts";

const EXAMPLES = `
Examples:
  npx faultline run                    test your system, or else the built-in Raft key-value store
  npx faultline run --place docker     run the nodes in containers instead of the simulator
  npx faultline run -w kv -f partition,kill -n 3 -d 5m
                                       partition and kill three nodes for five simulated minutes
  npx faultline run --plan p.yaml --set raftkv.preVote=false
                                       take the settings from p.yaml, and change one of them

Exit codes: 0 no guarantee was violated, 1 a guarantee was violated, 2 too little was tested.`;

export function runCommand(): Command {
  const command = new Command("run");
  addAttachOptions(addPlanOptions(addTrialOptions(command, OF_ONE_RUN)));
  return addPageOptions(addKeepOption(addJsonOption(addVerboseOption(command))))
    .addOption(
      refusedOption(
        "--trials <count>",
        "this command makes one run; use faultline sweep --no-swarm --trials",
      ),
    )
    .addHelpText("after", EXAMPLES)
    .addOption(shrinkOption())
    .addOption(coverageOption())
    .addOption(storeOption())
    .action(async (flags: PlanFlags & ShrinkFlags & { readonly coverage?: boolean }) => {
      const asked = planInput(flags, context());
      const input = { ...asked, seed: withDefaults(asked, project()).seed ?? randomInt(1_000_000_000) };
      const keep = keeperOf(command, input);
      await confirmFaults([input], project());
      // A kept cluster would go on changing while the failure is shrunk.
      const isShrunk = (run: StoredRun): boolean => !keep && willShrink(run, flags);
      const print = (run: StoredRun, additions: Additions = {}): void => {
        const save = saveCommandOf(additions.shrunk?.run ?? run, flags.store, project());
        printResult(run, { ...additions, commands: [["Keep", save]] });
      };
      const announce = (run: StoredRun): void => (isShrunk(run) ? announceFailure(run) : print(run));
      const executed = await execute(input, flags.store, announce, { shrinks: budgetOf(flags) > 0, keep });
      if (flags.coverage) printCoverage(executed.coverage, executed.result);
      const reduced = isShrunk(executed)
        ? await reduceFailure(executed, flags, (each) => print(executed, each))
        : {};
      const { shrunk } = reduced;
      await printReport(shrunk ?? executed);
      printJson({ ...runJson(executed), shrunk: shrunk && runJson(shrunk), ...crossCheckJson(reduced) });
      process.exitCode = exitCode(executed.result);
    });
}
