/** The flags of `maelstrom test`. */

import { type Command, Option } from "commander";
import { DISTRIBUTIONS } from "../../../systems/maelstrom/options.ts";
import { TOPOLOGIES } from "../../../systems/maelstrom/topology.ts";
import { maelstromWorkloads } from "../../../workloads/maelstrom/index.ts";
import { AliasOption } from "./options.ts";
import { addTrialOptions } from "./trial-flags.ts";

export function addMaelstromOptions(command: Command): Command {
  addTrialOptions(command, {
    seed: "default: random; with --trials, 0",
    trials: "until one fails; default: 1",
    budget: "--trials then has no default",
    set: "",
  });
  return command
    .requiredOption("--bin <file>", "the program of a node")
    .option("-w, --workload <name>", maelstromWorkloads.map(({ name }) => name).join(", "), "lin-kv")
    .option("--node-count <count>", "number of nodes, named n0, n1, …")
    .option("--nodes <names>", "names of the nodes instead, separated by commas (default: n1 to n5)")
    .option("--time-limit <seconds>", "how long the workload runs", "60")
    .option("--rate <count>", "requests per second of all clients together", "5")
    .option("--concurrency <count>", "clients, such as 10, or 2n for two per node", "1n")
    .option("--latency <ms>", "mean latency between nodes, and to services", "0")
    .addOption(
      new Option("--latency-dist <name>", "its distribution (default: constant)").choices(DISTRIBUTIONS),
    )
    .option(
      "--nemesis <names>",
      "faults, separated by commas: partition, one-way, kill, pause, loss, delay, …",
    )
    .option("--nemesis-interval <seconds>", "mean length of a fault, and of the pause between two", "10")
    .addOption(new AliasOption("-d, --duration <time>", "--time-limit"))
    .addOption(new AliasOption("-f, --faults <names>", "--nemesis"))
    .option("--availability <share>", "the share of the operations that must succeed: 0 to 1, or total")
    .addOption(
      new Option("--topology <name>", "the topology that broadcast sends to nodes (default: grid)").choices(
        TOPOLOGIES,
      ),
    )
    .option(
      "--consistency-models <names>",
      "models that transactions must satisfy (default: strict-serializable)",
    )
    .option("--key-count <count>", "keys in use at a time")
    .option("--max-txn-length <count>", "maximum micro-operations in a transaction (default: 4)")
    .option("--max-writes-per-key <count>", "writes before a key is replaced (default: 16)")
    .option("--log-stderr", "print what nodes log")
    .option("--log-net-send", "print each message when it is sent")
    .option("--log-net-recv", "print each message when it arrives")
    .option("--max-msgs-per-op <count>", "limit on the messages between servers per operation")
    .option("--max-median-latency <ms>", "limit on the median stable latency")
    .option("--max-latency <ms>", "limit on the greatest stable latency")
    .option("--converge", "after transactions, all nodes must hold the same data")
    .addOption(
      new Option(
        "--place <name>",
        "simulated (virtual time; the default for Node programs) or processes (real time)",
      ).choices(["simulated", "processes"]),
    );
}
