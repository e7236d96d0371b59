/** `faultline compat OLD NEW`: compares the responses and the speed of two versions of etcd. */

import { Command } from "commander";
import type { PlanInput } from "../../../../core/plan.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { compareVersions } from "../../../etcd/differential/comparison.ts";
import { summaryOfVersions, verdictOf } from "../../../etcd/differential/output.ts";
import { sidesOf } from "../../../etcd/differential/sides.ts";
import { planInput } from "../../../flags/plan.ts";
import { seconds } from "../../../settings/numbers.ts";
import { collect } from "../../options/options.ts";
import { addTrialOptions, rangeOf } from "../../options/trial-flags.ts";
import { addJsonOption, addVerboseOption, printJson } from "../../output/output.ts";
import { addPageOptions } from "../../output/page.ts";
import { Status } from "../../output/status.ts";
import { printSummary } from "../../output/summary.ts";
import { context } from "../../project.ts";

const EXAMPLES = `
Examples:
  npx faultline compat --system etcd etcd /opt/etcd-3.5/etcd --page compat.html
  npx faultline compat etcd gcr.io/etcd-development/etcd:v3.5.17   an image, in Docker
  npx faultline compat etcd raftkv                                 the built-in server

Exit codes: 0 no difference, 1 differences, 2 none, but not everything could be compared.`;

const SEQUENCES = 40;

interface CompatFlags {
  readonly system: string;
  readonly place?: string;
  readonly duration: string;
  readonly set?: readonly string[];
}

export function compatCommand(): Command {
  const command = addTrialOptions(new Command("compat"), {
    seed: "default: 0",
    trials: `sequences of random requests; default: ${SEQUENCES}`,
  });
  return addPageOptions(addJsonOption(addVerboseOption(command)))
    .description("send the same requests to two versions of etcd, and report what differs")
    .argument("<old>", "a binary or an image of etcd, or raftkv")
    .argument("<new>", "another")
    .option("--system <name>", "the system whose API they serve", "etcd")
    .option("--place <name>", "processes or docker (default: docker if one is an image)")
    .option("-d, --duration <time>", "how long to measure latency and throughput; 0 for not at all", "15s")
    .option("--set <path=value>", "an option of etcd for both, such as etcd.authToken=jwt", collect)
    .addHelpText("after", EXAMPLES)
    .action(compat);
}

async function compat(old: string, next: string, flags: CompatFlags, command: Command): Promise<void> {
  if (!["etcd", "raftkv"].includes(flags.system))
    throw new UsageError(
      `--system: compat has requests for etcd's API only; for ${flags.system}, run a workload across both versions: npx faultline run --system ${flags.system} --upgrade-to NEW`,
    );
  const { first: seed = 0, seeds: sequences = SEQUENCES } = rangeOf(command, 0);
  const effort = { sequences, seed, seconds: seconds("--duration", flags.duration) };
  const sides = sidesOf([old, next], { ...settingsOf(flags), place: flags.place });
  const status = new Status();
  const comparison = await compareVersions(sides, effort, (phase) =>
    status.announce(`comparing ${phase}`),
  ).finally(() => status.clear());
  const summary = summaryOfVersions(comparison);
  printJson({ verdict: verdictOf(comparison), ...comparison, scope: summary.scope });
  printSummary(summary);
}

function settingsOf({ set = [] }: CompatFlags): PlanInput {
  const { system: _, etcd, docker, ...others } = planInput({ system: "etcd", set }, context());
  const [other] = Object.keys(others);
  if (other !== undefined)
    throw new UsageError(`--set ${other}: compat takes only etcd.… and docker.…; leave it out`);
  return { etcd, docker };
}
