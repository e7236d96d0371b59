/** Translates Maelstrom's settings into a plan. */
import { consistencyModels, consistencyName } from "../../checkers/transactions/bounded-models.ts";
import type { Json } from "../../core/history/op.ts";
import { lookUp } from "../../core/plan/names.ts";
import type { PlanInput } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { NAME } from "../../systems/maelstrom/options.ts";
import { parsePlan } from "../../systems/plan.ts";
import { maelstromWorkloads } from "../../workloads/maelstrom/index.ts";
import { natural, number, seconds } from "./numbers.ts";
import { type Complete, faultList, planOf, threads } from "./spellings.ts";
import { parseSettings } from "./text.ts";

type Warn = (message: string) => void;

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

/** Throws UsageError. */
export function maelstromInput(flags: MaelstromFlags, complete: Complete, warn: Warn): PlanInput {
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
    workloadOptions: workloadOptionsOf(workload, flags, warn),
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

function workloadOptionsOf(workload: string, flags: MaelstromFlags, warn: Warn): { [option: string]: Json } {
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
    // An unsupported limit is refused, since ignoring it would look as if it had been met.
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
