/** `--keep` of `run` and `repro`: a failed cluster stays up once the command has given its verdict and its report. */
import { stderr } from "node:process";
import type { Command } from "commander";
import type { PlanInput } from "../../../../core/plan.ts";
import type { HeldCluster } from "../../../../core/runner/held.ts";
import type { Sink } from "../../../../core/runner/run.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { type AttachFlags, placeOf } from "../../../flags/attached.ts";
import { isDeterministic } from "../../../registry.ts";
import { placeIn } from "../../../run/resolve.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import { requireHoldable } from "../../../up/cluster.ts";
import { beforeEachCommand } from "../../command-state.ts";
import { deferSignals, hasBeenInterrupted } from "../../interrupt.ts";
import { warn } from "../../output/terminal.ts";
import { project } from "../../project.ts";

/** How often a failed plan is played again for a cluster to keep. */
const ATTEMPTS = 3;

let kept: HeldCluster | undefined;
let failed: PlanInput | undefined;

beforeEachCommand(() => {
  [kept, failed] = [undefined, undefined];
});

/** Call it before `addPageOptions`, so that `--open` does not wait for the cluster's end. */
export function addKeepOption(command: Command): Command {
  return command
    .option("--keep", "leave a failed cluster up, to examine it by hand as with faultline up")
    .hook("preAction", async () => {
      if (command.getOptionValue("keep")) await (await import("./hold.ts")).requireNoCluster();
    })
    .hook("postAction", async () => {
      if (!command.getOptionValue("keep")) return;
      if (kept === undefined && failed !== undefined) await failAgain(failed);
      if (await hasBeenInterrupted()) await kept?.close();
      else if (kept !== undefined) await (await import("./hold.ts")).hold(kept);
      else if (failed === undefined) warn("--keep: no cluster is kept, since no real cluster has failed");
    });
}

/** What takes the cluster of a failed run of this plan, if the command has `--keep`. Throws UsageError. */
export function keeperOf(command: Command, plan: Pick<PlanInput, "place" | "system">): Sink["keep"] {
  if (!command.getOptionValue("keep")) return undefined;
  requireHoldable("--keep", placeOf(command.opts<AttachFlags>()) ?? placeIn(plan, project()));
  return keep;
}

/** Names a plan that has failed. If no cluster has been kept, `--keep` plays that plan again. */
export function keepAgain(plan: PlanInput): void {
  if (!isDeterministic(plan)) failed = plan;
}

/** The report is that of the last failure. */
function keep(held: HeldCluster): void {
  kept?.close().catch(() => {});
  kept = held;
}

/**
 * A verdict may need the heal, as that of a lost write does. So a further run, which is not stored, ends while its faults
 * are in force. Whatever becomes of it, the verdict stands.
 */
async function failAgain(plan: PlanInput): Promise<void> {
  const limits = { cutoff: deferSignals(), keep, keepsFaults: true };
  try {
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      if (await hasBeenInterrupted()) return;
      stderr.write("playing the failure once more, for a cluster to keep\n");
      await runInMemory(plan, project(), undefined, limits);
      if (kept !== undefined) return;
    }
    warn(`--keep: no cluster is kept, since ${ATTEMPTS} further runs did not fail; try again`);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    warn(`--keep: no cluster is kept: ${error.message}`);
  }
}
