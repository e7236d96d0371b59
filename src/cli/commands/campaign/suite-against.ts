/** `faultline suite --against REF`: whether the working tree is worse than a commit. */
import { stderr } from "node:process";
import type { Command } from "commander";
import { UsageError } from "../../../../core/usage-error.ts";
import { compareWithCommit } from "../../../against/against.ts";
import { summaryOfOutcome } from "../../../against/outcome.ts";
import type { Subject } from "../../../campaign/suite/commits/sides.ts";
import { Repository } from "../../../checkout/repository.ts";
import { jobsOf } from "../../../flags/limits.ts";
import { seconds } from "../../../settings/numbers.ts";
import { deferSignals, interruption } from "../../interrupt.ts";
import { givenOptions } from "../../options/options.ts";
import { rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { printJson } from "../../output/output.ts";
import { printSummary } from "../../output/summary.ts";
import { warn } from "../../output/terminal.ts";
import { project } from "../../project.ts";
import { isAttachOption } from "../run/attach.ts";
import type { CampaignFlags } from "./campaign.ts";

interface Flags extends CampaignFlags, TrialFlags {
  readonly against: string;
}

const REFUSED = ["--resume", "--shard", "--queue", "--queue-timeout", "--save-reference"];

/** `chosen` reads the suite of the working tree. Sets the exit code. */
export async function suiteAgainst(
  command: Command,
  chosen: () => Pick<Subject, "suite" | "file" | "read">,
): Promise<void> {
  const flags = command.opts<Flags>();
  const refused = givenOptions(command).find(
    (option) => REFUSED.includes(option.long ?? "") || isAttachOption(option),
  );
  if (refused !== undefined)
    throw new UsageError(
      `${refused.long}: --against builds and starts both sides itself, in one command on this machine; leave one of the two flags out`,
    );
  const { against: revision, build, store, page, shrinkBudget, set = [], allow = [] } = flags;
  const request = {
    ...{ revision, build, store, page, shrinkBudget, set, allow, warn },
    ...chosen(),
    repository: Repository.around(".", "suite --against"),
    project: project(),
    jobs: flags.jobs === undefined ? undefined : jobsOf(flags),
    budget: seconds("--budget", flags.budget),
    isFixed: rangeOf(command).seeds !== undefined,
    onProgress: (line: string) => stderr.write(`${line}\n`),
  };
  deferSignals();
  const signal = interruption();
  try {
    const outcome = await compareWithCommit({ ...request, signal });
    printJson(outcome);
    printSummary(await summaryOfOutcome(outcome), outcome);
  } catch (error) {
    if (!signal.aborted) throw error;
    stderr.write("interrupted before anything was compared\n");
  }
  if (signal.aborted) process.exitCode = signal.reason;
}
