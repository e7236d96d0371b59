/** The flags that describe a run. */

import { type Command, Option } from "commander";
import { addHostOptions } from "./host-flags.ts";
import { allowOption, collect, stepsOption, systemOption } from "./options.ts";

/** What the flags of trials mean for a single run. */
export const OF_ONE_RUN = {
  seed: { help: "the random seed; a simulated run with the same seed repeats exactly" },
  budget: { help: "how long checking the history may take before the verdict is unknown" },
  set: "",
  place: "",
};

/** Adds the flags that describe a run, except those of `addTrialOptions`. */
export function addPlanOptions(command: Command): Command {
  command
    .option(
      "--plan <file>",
      "read the test's settings from a YAML or JSON file, or from the report of a run; flags override them",
    )
    .option(
      "-w, --workload <name>",
      "what the clients do, and what is checked (see faultline list workloads)",
    )
    .option(
      "-f, --faults <names>",
      "the faults to inject, such as partition,kill, or none (see faultline list faults)",
    )
    .option("--fault-interval <time>", "mean time between two faults, such as 10s")
    .option("--target <name>", "which nodes faults hit: one, minority, majority, leaders, all, …")
    .addOption(systemOption())
    .option("-n, --nodes <count>", "number of nodes, 1 to 9")
    .option("--concurrency <count>", "client threads, such as 10, or 2n for two per node")
    .option("--rate <count>", "operations per second over all clients; 0 for no limit")
    .option("-d, --duration <time>", "how long the workload and the faults run: 60s, 5m, 1h")
    .option("--timeout <time>", "client request timeout")
    .option(
      "--bug <name>",
      "switch on a bug that was planted in the system on purpose, to see how Faultline finds it (see faultline list bugs)",
    )
    .addOption(stepsOption())
    .option("--fail-fast", "stop soon after the first violation")
    .option("--node-version <node=version>", "a binary or image for one node, such as n2=/opt/etcd", collect)
    .option("--upgrade-to <version>", "add the fault upgrade: replace the nodes by this binary or image")
    .option("--rollback", "after the upgrade of --upgrade-to, return the nodes to their old version")
    .addOption(new Option("--swarm", "pick sizes, settings and faults at random from the seed"))
    .addOption(allowOption());
  return addHostOptions(command);
}
