/** The flags of `maelstrom test`, as a plan. */

import { type Command, Option } from "commander";
import { join as shellWords } from "shlex";
import { consistencyModels, consistencyName } from "../../checkers/transactions/bounded-models.ts";
import type { Json } from "../../core/history/op.ts";
import type { PlanInput } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { DISTRIBUTIONS, NAME } from "../../systems/maelstrom/options.ts";
import { TOPOLOGIES } from "../../systems/maelstrom/topology.ts";
import { parsePlan } from "../../systems/plan.ts";
import { maelstromWorkloads } from "../../workloads/maelstrom/index.ts";
import { MAELSTROM_PREFIX } from "../project/load.ts";
import { lookUp } from "../registry.ts";
import { faultList, planOf, seconds, threads } from "../settings/spellings.ts";
import { parseSettings } from "../settings/text.ts";
import { complete, natural, number } from "./plan-options.ts";
import { warn } from "./terminal.ts";

export interface MaelstromFlags {
  readonly bin: string;
  readonly workload: string;
  readonly nodeCount?: string;
  readonly nodes?: string;
  readonly timeLimit: string;
  readonly rate: string;
  readonly concurrency: string;
  readonly latency: string;
  readonly latencyDist?: string;
  readonly nemesis?: string;
  readonly nemesisInterval: string;
  readonly availability?: string;
  readonly topology?: string;
  readonly consistencyModels?: string;
  readonly keyCount?: string;
  readonly maxTxnLength?: string;
  readonly maxWritesPerKey?: string;
  readonly logStderr?: boolean;
  readonly logNetSend?: boolean;
  readonly logNetRecv?: boolean;
  readonly maxMsgsPerOp?: string;
  readonly maxMedianLatency?: string;
  readonly maxLatency?: string;
  readonly converge?: boolean;
  readonly place?: string;
  readonly seed?: string;
  readonly set?: readonly string[];
}

const NODES = ["n1", "n2", "n3", "n4", "n5"];
/** The rate that stands for Maelstrom's 0: after the first request, none is due for days. */
const IDLE = 1e-6;
/** Hyphens and dashes that editors and web pages put in the place of "-". */
const DASHES = /[\u2010-\u2015\u2212]/;

export function addMaelstromOptions(command: Command): Command {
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
    )
    .option("-s, --seed <number>", "random seed; in virtual time the same seed repeats the same run")
    .option(
      "--set <path=value>",
      "any other setting of the plan, such as timeout=2",
      (value: string, earlier: readonly string[] = []) => [...earlier, value],
    );
}

/** What `--system` says for a program. */
export function programOf(bin: string, args: readonly string[]): string {
  return MAELSTROM_PREFIX + shellWords([bin, ...args]);
}

/** Such a word would be passed to the program, and the test would run without the flag. Throws UsageError. */
export function refuseDashes(words: readonly string[]): void {
  const end = words.indexOf("--");
  const wrong = words
    .slice(0, end < 0 ? undefined : end)
    .find(
      (word) =>
        DASHES.test(word[0] ?? "") || (word.startsWith("-") && DASHES.test(word.split("=")[0] as string)),
    );
  if (wrong === undefined) return;
  const name = wrong.split(DASHES).join("-").replace(/^-+/, "");
  const dash = wrong.includes("\u2013") ? "an en dash" : "a typographic dash";
  throw new UsageError(
    `${wrong} has ${dash} in it, and is not a flag; type ${name.length === 1 ? "-" : "--"}${name}`,
  );
}

/** Throws UsageError. */
export function maelstromInput(flags: MaelstromFlags): PlanInput {
  const { name: workload } = lookUp("workload", flags.workload, maelstromWorkloads);
  const names = flags.nodeCount === undefined ? (flags.nodes?.split(/\s*,\s*/) ?? NODES) : undefined;
  if (names?.length === 1 && /^\d+$/.test(`${names}`))
    throw new UsageError(
      `--nodes takes names, such as n1,n2; for a number of nodes write --node-count ${names}`,
    );
  const nodes = names?.length ?? natural("--node-count", flags.nodeCount as string, 1);
  const interval = positiveSeconds("--nemesis-interval", flags.nemesisInterval);
  const latencyMs = amount("--latency", flags.latency);
  if (flags.topology !== undefined && workload !== "broadcast")
    warn("--topology has no effect: the workload is not broadcast");
  const log = Object.entries({
    stderr: flags.logStderr,
    send: flags.logNetSend,
    recv: flags.logNetRecv,
  }).flatMap(([kind, isOn]) => (isOn ? kind : []));
  const given = defined({
    system: NAME,
    place: flags.place,
    workload,
    workloadOptions: workloadOptionsOf(workload, flags),
    nodes,
    concurrency: threads("--concurrency", flags.concurrency, nodes),
    rate: amount("--rate", flags.rate) || IDLE,
    duration: positiveSeconds("--time-limit", flags.timeLimit),
    timeout: workload === "lin-kv" ? Math.max(1, latencyMs / 100) : 5,
    faults: flags.nemesis === undefined ? [] : faultList("--nemesis", flags.nemesis),
    // Maelstrom counts starts and ends.
    faultInterval: flags.nemesis === undefined ? undefined : 2 * interval,
    seed: flags.seed === undefined ? undefined : natural("--seed", flags.seed, 0),
    network: { latencyMs },
    [NAME]: defined({
      names,
      latencyDist: flags.latencyDist,
      topology: flags.topology,
      maxMsgsPerOp: amount("--max-msgs-per-op", flags.maxMsgsPerOp),
      log: log.length === 0 ? undefined : log,
    }),
  });
  const input = planOf([given, ...(flags.set ?? []).map(assignment)], "plan", complete);
  parsePlan(input);
  return input as PlanInput;
}

function workloadOptionsOf(workload: string, flags: MaelstromFlags): { [option: string]: Json } {
  const count = (flag: string, text: string | undefined): number | undefined =>
    text === undefined ? undefined : natural(flag, text, 1);
  const asked: readonly (readonly [flag: string, option: string, value: Json | undefined])[] = [
    ["--availability", "availability", availabilityOf(flags.availability)],
    ["--consistency-models", "consistency", flags.consistencyModels?.split(/\s*,\s*/).map(modelOf)],
    ["--key-count", "keys", count("--key-count", flags.keyCount)],
    ["--max-txn-length", "maxOps", count("--max-txn-length", flags.maxTxnLength)],
    ["--max-writes-per-key", "writesPerKey", count("--max-writes-per-key", flags.maxWritesPerKey)],
    ["--max-median-latency", "maxMedianLatencyMs", amount("--max-median-latency", flags.maxMedianLatency)],
    ["--max-latency", "maxLatencyMs", amount("--max-latency", flags.maxLatency)],
    ["--converge", "converge", flags.converge],
  ];
  const options: { [option: string]: Json } = {};
  for (const [flag, option, value] of asked) {
    if (value === undefined) continue;
    const users = maelstromWorkloads.filter((each) => each.options.includes(option)).map(({ name }) => name);
    if (users.includes(workload)) options[option] = value;
    // A limit that is ignored would seem to be kept.
    else if (flag.endsWith("-latency"))
      throw new UsageError(`${flag}: only ${users.join(" and ")} measure stable latencies; leave it out`);
    else warn(`${flag} has no effect: it is for ${users.join(", ")}`);
  }
  return options;
}

function availabilityOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const share = text === "total" ? 1 : /^[\d.]+$/.test(text) ? Number(text) : Number.NaN;
  if (!(share <= 1))
    throw new UsageError(`--availability: ${text} is neither total nor a number from 0 to 1`);
  return share;
}

function modelOf(text: string): string {
  return lookUp("consistency model", consistencyName(text), consistencyModels).name;
}

function amount(flag: string, text: string): number;
function amount(flag: string, text: string | undefined): number | undefined;
function amount(flag: string, text: string | undefined): number | undefined {
  const value = number(flag, text);
  if (value !== undefined && value < 0)
    throw new UsageError(`${flag}: ${text} is less than 0; give 0 or more`);
  return value;
}

function positiveSeconds(flag: string, text: string): number {
  const value = seconds(flag, text);
  if (value === 0) throw new UsageError(`${flag}: ${text} is too short; it must be more than 0`);
  return value;
}

function assignment(setting: string): { [path: string]: unknown } {
  const [, path, text] = /^([^=]+)=(.*)$/s.exec(setting) ?? [];
  if (path === undefined || text === undefined)
    throw new UsageError(`--set: ${setting} has no value; write path=value, such as timeout=2`);
  return { [path]: parseSettings(text, `--set ${path}`, `${text} is not a value`) };
}

function defined(fields: { readonly [name: string]: unknown }): { [name: string]: unknown } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}
