/** The flags of `--place attached`, and the question before the first fault. */

import { stderr, stdin } from "node:process";
import { createInterface } from "node:readline/promises";
import { type Command, Option } from "commander";
import { awaitReapers } from "../../../../cluster/attached/claims.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { ATTACHED } from "../../../attached/backend.ts";
import { PASSWORD } from "../../../flags/attached.ts";
import { intentions } from "../../../flags/intentions.ts";
import { attachedIn } from "../../../project/attached.ts";
import type { Project } from "../../../project/config.ts";
import { placeIn } from "../../../run/resolve.ts";
import { collect } from "../../options/options.ts";
import { resumeProgress } from "../../output/status.ts";
import { printable } from "../../output/terminal.ts";

const HEADING = "A cluster that runs already (--place attached):";

const OPTIONS: readonly (readonly [flags: string, help: string, isRepeated?: true])[] = [
  ["--endpoints <urls>", "one URL for each node, separated by commas"],
  ["--attach <file>", "the endpoints or the StatefulSet, login and commands as YAML; flags override it"],
  ["--user <name[:password]>", "user to log in as"],
  ["--password <password>", `that user's password (or set ${PASSWORD})`],
  ["--header <name: value>", "header for every HTTP request", true],
  ["--cacert <file>", "certificate authority of the endpoints"],
  ["--cert <file>", "client certificate"],
  ["--key <file>", "the private key of the client certificate"],
  ["--insecure-skip-tls-verify", "connect although a certificate does not verify"],
  ["--command <name=line>", "how to inject or heal a fault, such as kill='docker kill {{ name }}'", true],
  ["-y, --yes", "inject the faults without asking"],
];

export function addAttachOptions(command: Command): Command {
  for (const [flags, help, isRepeated] of OPTIONS) {
    const option = new Option(flags, help).helpGroup(HEADING);
    if (isRepeated) option.argParser(collect);
    command.addOption(option);
  }
  return command;
}

/** No campaign stores these, so they are given again when it is resumed. */
export function isAttachOption({ helpGroupHeading }: Option): boolean {
  return helpGroupHeading === HEADING;
}

/** Shows what the plans will do to attached clusters, and asks. Rejects with UsageError unless the user agrees. */
export async function confirmFaults(
  plans: readonly PlanInput[],
  registry: Project,
  queue?: string,
): Promise<void> {
  if (!plans.some((plan) => placeIn(plan, registry) === ATTACHED)) {
    const [flag] = registry.flags?.[0]?.split(" ") ?? [];
    if (flag === undefined) return;
    throw new UsageError(`${flag} is for a cluster that runs already; add --endpoints or --place attached`);
  }
  if (queue !== undefined)
    throw new UsageError(
      "--queue: an attached cluster takes one run at a time, from this machine; leave it out",
    );
  process.once("exit", awaitReapers);
  const lines = intentions(plans, registry);
  if (lines.length === 0) return;
  stderr.write(lines.map((line) => `${printable(line)}\n`).join(""));
  const { attaching } = attachedIn(registry);
  if (attaching.isConfirmed) return;
  if (!(stdin.isTTY && stderr.isTTY))
    throw new UsageError("there is no terminal to ask on; add --yes to inject these faults");
  const prompt = createInterface({ input: stdin, output: stderr, terminal: false });
  const closed = new Promise<string>((done) => prompt.once("close", () => done("")));
  const answer = await Promise.race([prompt.question("Go on? [y/N] "), closed]).finally(() => prompt.close());
  resumeProgress();
  if (!/^y(?:es)?$/i.test(answer.trim())) throw new UsageError("not confirmed; nothing was done");
  attaching.isConfirmed = true;
}
