/**
 * A plan: one run as a value. Everything that decides what happens is in it; in the simulator, running the same
 * plan twice gives the same bytes.
 */

import { z } from "zod";
import { STEPS } from "./checker.ts";
import { effectOf, type Fault, takesShape } from "./fault.ts";
import { faultCall } from "./history/fault-call.ts";
import { fields } from "./history/fault-spans.ts";
import { groupBy } from "./history/group.ts";
import { isObject } from "./history/json.ts";
import type { Json } from "./history/op.ts";
import { between, int, positive, share } from "./plan/bounds.ts";
import { Case } from "./plan/case.ts";
import { declaredFields, type Facts, marks, ROLES, seconds, setting, spelled } from "./plan/facts.ts";
import { inert } from "./plan/inert.ts";
import { suggestion } from "./plan/names.ts";
import { markOption } from "./plan/option-marks.ts";
import { BANDWIDTH, CPU_SHARE, DATA_SIZE, VALUE_SIZE } from "./plan/quantities.ts";
import { RegionOptions } from "./plan/regions.ts";
import { Target } from "./plan/target.ts";
import { MALFUNCTIONS } from "./result/error-kinds.ts";
import { isCondition, Step, valueOfFault } from "./script/steps.ts";
import { InvalidSetting, UsageError } from "./usage-error.ts";

const json: z.ZodType<Json> = z.json() as z.ZodType<Json>;

export const NetworkOptions = z.strictObject({
  latencyMs: between(0, 10_000).default(1).describe("mean one-way latency between two nodes"),
  steady: z
    .boolean()
    .optional()
    .describe(
      "every link has the latency `latencyMs`, with 1% jitter; otherwise links differ, and a few messages are very late",
    ),
  loss: share.default(0).describe("probability that a packet is lost"),
  duplicate: share.default(0).describe("probability that a packet is duplicated"),
  codec: inert(z.boolean()).default(false).describe("send every message through its wire format"),
  window: int(1)
    .default(64)
    .describe("messages in flight per connection and direction; a small window makes clients slow"),
  split: share
    .optional()
    .describe("probability that a guest's write to a socket arrives in two pieces; 0.01 if left out"),
});
const DiskOptions = z.strictObject({
  syncMs: between(0, 10_000).default(1).describe("mean time of an fsync"),
  steady: z
    .boolean()
    .optional()
    .describe("every fsync takes `syncMs`, with 1% jitter; otherwise fsyncs differ, and a few of them stall"),
});
const ClockOptions = z.strictObject({
  start: inert(z.iso.datetime("expected a time in UTC, such as 2024-03-30T12:00:00Z"))
    .refine((time) => time >= "2023-11-15" && time < "2100", "expected a time from 2023-11-15 to 2099")
    .optional()
    .describe("the time in UTC at which a simulated run begins; 2023-11-14T22:13:20Z if left out"),
  readMs: between(0, 1_000)
    .optional()
    .describe(
      "for Node.js programs in the simulator: how many milliseconds pass between two readings of a clock within one callback",
    ),
});
const ProcessorOptions = z.strictObject({
  requestMs: between(0, 10_000)
    .default(0)
    .describe("the CPU time that a node spends on one client request, while other requests wait in a queue"),
});

/** How containers are created on the backend `docker`. */
const DockerOptions = z.strictObject({
  baseImage: z
    .string()
    .min(1)
    .optional()
    .describe(
      "the base image of the nodes. It needs Node.js 26 or newer. It also needs `nft` and `ss`, which Faultline installs if the image has `apt-get` or `apk`. The default is `node:26-slim`; if that is unavailable, Faultline builds an image from this machine's programs",
    ),
});

/** The machines of the backend `ssh`. Nothing of it is inert: a plan from data never chooses a host or a command. */
export const SshOptions = z.strictObject({
  hosts: spelled("list", z.array(z.string()).max(500)).optional().describe("the machines that nodes run on"),
  user: z.string().min(1).optional().describe("the user to log in as"),
  command: z
    .string()
    .min(1)
    .optional()
    .describe("the command that reaches a host in place of `ssh`, such as `docker exec -i`"),
  copy: spelled("list", z.array(z.string().min(1)))
    .optional()
    .describe("files and directories to copy to the hosts, besides those that commands name"),
  udpPort: int(1, 65_535)
    .meta({ inert: false })
    .optional()
    .describe("the port on which hosts exchange their nodes' packets; 14789 if left out"),
});
export type SshOptions = z.infer<typeof SshOptions>;

/** How clients retry requests that are safe to repeat, within their `timeout`. */
const RetryOptions = z.strictObject({
  after: seconds(positive(3_600))
    .optional()
    .describe(
      "seconds until a read is retried at the same node, within `timeout`; only for clients of etcd's API, which never retry writes",
    ),
  backoff: between(1, 100).default(1).describe("factor by which each wait grows"),
});

/** Limits on how long a system may be unavailable. */
const AvailabilityOptions = z.strictObject({
  outage: seconds(between(0, 1_000_000))
    .optional()
    .describe(
      "the longest time, in seconds, for which no node may serve a probe's write, or its read; checked only if set",
    ),
  recovery: seconds(between(0, 1_000_000))
    .optional()
    .describe(
      "the longest time, in seconds, that may pass from the end of a fault until every node serves its probes; checked only if set",
    ),
  awaits: inert(z.enum(["outage", "recovery"]))
    .optional()
    .describe(
      "turns the probes on, and keeps the load running for up to a minute after `duration`, until the last outage or recovery has ended. Studies set this field. Values",
    ),
  minority: spelled(
    "seconds",
    inert(z.union([positive(3_600), z.literal(false)], "expected seconds, or false")),
  )
    .optional()
    .describe(
      "how many seconds the system gets to serve and catch up in the minority test, which keeps a minority of a store's nodes broken. By default, services get 60, and a store that is tested alone gets its time limit for recovery. `false` skips that test. A script's steps always have a time limit, which a number here can raise but not lower",
    ),
});

/** A version of the system: a binary, an image or whatever else its options take for one, or a map of its options. */
export const Version = z.union(
  [z.string().min(1), z.number(), z.record(z.string(), json)],
  "expected a version: a binary, an image, or a map of the system's options",
);
export type Version = z.infer<typeof Version>;

/** What the fault `upgrade` does. */
const UpgradeOptions = z.strictObject({
  to: Version.describe("the version that the fault `upgrade` installs"),
  service: inert(z.string())
    .optional()
    .describe("in a system of services, the one to upgrade; by default the only one that has `versions`"),
  rollback: inert(z.boolean()).default(false).describe("nodes go back to their first version afterwards"),
});

/** The nemesis's call with which a script ends as other runs do: with recovery, and the workload's final reads. */
export const CONCLUDE = "conclude";

/** One invocation of a scripted run. */
export const ScriptedCall = z.strictObject({
  at: between(0, 1_000_000).describe("seconds since the start; a call waits while its thread is busy"),
  thread: int(0, 9_999)
    .optional()
    .describe(
      "the number of the client thread that makes the call; leave it out for a call of the nemesis, such as the start of a fault",
    ),
  f: z.string().describe("the function"),
  key: z.string().optional().describe("the key, if the workload has keys"),
  value: json.default(null).describe("the argument"),
  expect: json.optional().describe("the result that the call must return"),
  optional: z.boolean().optional().describe("lets the run pass even if this call does not happen"),
});
export type ScriptedCall = z.infer<typeof ScriptedCall>;

/** One fault of a plan's `faultSchedule`. It is a step of a script that is played beside the load. */
export const ScheduledFault = z.strictObject({
  at: seconds(between(0, 1_000_000)).describe("seconds since the start of the load"),
  fault: z.string().describe("the fault"),
  duration: seconds(between(0, 1_000_000))
    .optional()
    .describe(
      "seconds until the fault is healed; the default is the plan's `faultDuration`, and without that the fault lasts until the load ends",
    ),
  target: Target.optional().describe(
    "the nodes that the fault hits, or the sides of a partition; the default is the plan's `target`",
  ),
  value: json
    .optional()
    .describe("the fault's parameters, as in a script; Faultline picks them at random if left out"),
  optional: z.boolean().optional().describe("lets the run pass even if this fault has no effect"),
});
export type ScheduledFault = z.infer<typeof ScheduledFault>;

type Scripts = Pick<Plan, "script" | "scriptSteps" | "faultSchedule">;

/** The steps that a plan plays, each with the path at which its user wrote it. */
export function statedSteps({
  script,
  scriptSteps = [],
  faultSchedule = [],
}: Scripts): { path: string; step: Step }[] {
  const [field, all] = script === undefined ? ["faultSchedule", faultSchedule] : ["script", scriptSteps];
  return all.map((step, i) => ({ path: `${field}.${i}`, step }));
}

/** The starts and heals that a plan spells out, each with its path. Any nodes stand in for a target, which is not known yet. */
export function statedFaultCalls(
  plan: Scripts,
  faults: readonly Fault[] = [],
): { path: string; f: string; value: Json }[] {
  const ofSteps = statedSteps(plan).flatMap(({ path, step }) => {
    const [{ fault, target }, value] = [step, valueOfFault(step)];
    if (fault === undefined || value === undefined) return [];
    const aim = takesShape(effectOf(fault, faults)) ? { shape: "halves" } : { target: "all" };
    return { path, f: `start-${fault}`, value: target && isObject(value) ? { ...value, ...aim } : value };
  });
  const calls = (plan.script ?? []).flatMap(({ thread, f, value }, i) =>
    thread === undefined ? { path: `script.${i}`, f, value } : [],
  );
  return [...ofSteps, ...calls];
}

/** The events of nodes that a plan waits for, each with its path. It is undefined where the plan names none by mistake. */
export function awaitedEvents(plan: Scripts): { path: string; event: Json | undefined }[] {
  const ofFaults = statedFaultCalls(plan).flatMap(({ path, f, value }) => {
    const { after } = fields(value);
    const waits = faultCall(f).verb === "start" && after !== undefined;
    return waits ? { path: `${path}.value.after`, event: fields(after).event } : [];
  });
  const ofSteps = statedSteps(plan).flatMap(({ path, step: { until } }) =>
    until === undefined || isCondition(until) ? [] : { path: `${path}.until`, event: until },
  );
  return [...ofFaults, ...ofSteps];
}

export function concludes(script: readonly ScriptedCall[]): boolean {
  return script.some(({ thread, f }) => thread === undefined && f === CONCLUDE);
}

const Reseed = z.strictObject({
  at: seconds(between(0, 1_000_000)).describe(
    "the time, in seconds, at which the simulator switches to another random seed; give that `seed` in the same group",
  ),
  seed: int(0, Number.MAX_SAFE_INTEGER).describe(
    "the random seed that the simulator uses from the time `at` on",
  ),
});
type Reseed = z.infer<typeof Reseed>;

/** A future replaces all that follows it, and so also the later branches. */
export function reseedsOf({ branches = [], future }: Pick<Plan, "branches" | "future">): readonly Reseed[] {
  return future === undefined ? branches : [...branches.filter(({ at }) => at < future.at), future];
}

/** What every plan has. The options of its system stand beside these fields, under the name of that system. */
export const PlanFields = declaredFields({
  version: setting("course")(z.literal(1).default(1), "format of the plan"),
  system: setting("name")(
    inert(z.string()),
    "the system under test; in a project, the default is the project's first system",
  ),
  place: setting("name")(
    inert(z.string()).default("simulated"),
    "the backend: `simulated`, `processes`, `docker`, `ssh` or `attached`",
  ),
  workload: setting("name")(inert(z.string()).default("register"), "the workload"),
  client: setting("system")(
    inert(z.string()).optional(),
    "which of the system's clients the workload uses; by default the first that fits",
  ),
  workloadOptions: setting("condition")(z.record(z.string(), json).default({}), "options of the workload"),
  valueSize: setting("condition")(
    VALUE_SIZE.schema.optional(),
    "the size to which a workload for key-value stores pads each value, such as `100kB`",
  ),
  initialData: setting("condition")(
    DATA_SIZE.schema.optional(),
    "how much data is written before the load, and read back at the end, such as `20MB`",
  ),
  initialKeys: setting("condition")(
    int(0, 1_000_000).optional(),
    "how many keys that data has; by default as many as values of `valueSize`, or of 10 kB, need",
  ),
  faults: setting("control")(
    spelled("faults", inert(z.array(z.string()))).default(["partition", "kill", "pause", "clock"]),
    "the faults to inject; `[]` for none",
  ),
  faultInterval: setting("size", { decides: "faultTimes", needs: "ownRule" })(
    seconds(positive(86_400)).default(10),
    "mean seconds between the starts of two faults of any kind",
  ),
  faultDuration: setting("size", { decides: "faultTimes", needs: "ownRule" })(
    seconds(positive(1_000_000)).optional(),
    "the minimum length of each fault, in seconds, unless the load ends first; hunts set this field",
  ),
  maxFaultDuration: setting("size", { limitsHunt: "always", decides: "faultEnds", needs: "ownRule" })(
    seconds(positive(1_000_000)).optional(),
    "the maximum length of each fault, in seconds; for a fixed length, give `faultDuration` the same value",
  ),
  essentialNodes: setting("condition", { needs: "ownRule" })(
    inert(z.array(z.string()).max(500)).optional(),
    "the nodes that the store cannot serve without, such as its only controller; hunts detect these nodes",
  ),
  outageWait: setting("condition", { decides: "stepTimes" })(
    seconds(positive(1_000_000)).optional(),
    "how many seconds a step of a script waits while the store is not required to serve, before the script goes on; hunts set this field",
  ),
  faultSchedule: setting("course", { isRecorded: false })(
    spelled(ScheduledFault, inert(z.array(ScheduledFault).max(10_000))).optional(),
    "a list of faults that start at fixed times during the load, instead of at random times",
  ),
  target: setting("condition", { limitsHunt: "always", decides: "targets", needs: "ownRule" })(
    inert(Target).optional(),
    "which nodes faults hit; random by default",
  ),
  bandwidthLimit: setting("condition", { needs: "ownRule" })(
    BANDWIDTH.schema.optional(),
    "what the fault `bandwidth` leaves of a link, such as `10Mbit/s` or `500kB/s`; random by default",
  ),
  cpuLimit: setting("condition", { needs: "ownRule" })(
    CPU_SHARE.schema.optional(),
    "the share of one core that the fault `cpu-slow` leaves to a node, such as `5%` or `50m`; random by default",
  ),
  nodes: setting("name", { limitsHunt: "always" })(
    spelled("number", int(1, 500)).default(5),
    "number of nodes; at most 9, except for services and Maelstrom nodes",
  ),
  services: setting("system")(
    z.record(z.string(), z.object({ replicas: int(1, 64).optional() }).catchall(json)).optional(),
    "a map from a service's name to its number of `replicas` and its other options",
  ),
  concurrency: setting("size")(
    spelled("threads", int(1, 10_000)).default(10),
    "client threads; thread i talks to node i modulo `nodes`",
  ),
  rate: setting("size", { decides: "pace" })(
    spelled("number", between(0, 1_000_000)).default(50),
    "operations per second of all clients together; 0 for no limit",
  ),
  duration: setting("size", { decides: "length" })(
    seconds(positive(1_000_000)).default(60),
    "how many seconds the load and the faults last; the recovery and the final reads take additional time",
  ),
  arrivalProcess: setting("condition", { isRecorded: false, decides: "arrivals", needs: "pacing" })(
    inert(z.enum(["random", "steady"])).optional(),
    "how requests are spaced. With `random`, the default, the gaps vary, and the rate drops while all clients are busy. With `steady`, which studies use, requests are due at even intervals, and wait in a queue while all clients are busy. Values",
  ),
  clientFailover: setting("condition", { isRecorded: false, needs: "ownRule" })(
    inert(z.boolean()).optional(),
    "whether clients leave a node that is down or hangs: a request of a steady load is attempted again at another node, and holders of leases and watchers of etcd's API move there. Studies turn this on; `false` pins each client to its node",
  ),
  burstSize: setting("size", { isRecorded: false, decides: "pace", needs: "pacing" })(
    int(1, 10_000).optional(),
    "how many operations start together in one burst; the mean `rate` stays the same",
  ),
  maxOvertime: setting("control", { isRecorded: false, decides: "length", needs: "ownRule" })(
    seconds(between(0, 1_000_000)).optional(),
    "how many seconds the load may go on after `duration` while a random fault has not counted; by default as long as `duration`, but from 10 to 60",
  ),
  roundsPerBoot: setting("size", { isRecorded: false, decides: "length" })(
    int(1, 1_000).optional(),
    "how many rounds run after the system has booted once. Each round has its own load, recovery, final reads and check, and injects the next two kinds of fault",
  ),
  timeout: setting("condition")(
    seconds(positive(3_600)).default(5),
    "seconds until the outcome of a request counts as unknown",
  ),
  seed: setting("course")(
    spelled("number", int(0, Number.MAX_SAFE_INTEGER)).default(0),
    "random seed; `faultline run` picks a new one unless it is set",
  ),
  bootSeed: setting("course")(
    int(0, Number.MAX_SAFE_INTEGER).optional(),
    "in the simulator, a separate random seed for booting the system and for the workload's `setup`; the rest of the run uses `seed`",
  ),
  bug: setting("name")(
    markOption(
      {
        givesUp: (bug) =>
          bug !== "" && { guarantee: "correctness", risk: `the planted bug ${bug} is switched on` },
      },
      inert(z.string()).default(""),
    ),
    "a planted bug to switch on",
  ),
  budget: setting("size")(
    spelled("number", z.number().int().positive().max(Number.MAX_SAFE_INTEGER)).default(STEPS),
    "steps each checker may take before its verdict is unknown",
  ),
  failFast: setting("course")(
    inert(z.boolean()).default(false),
    "stop soon after the first violation, without recovery and final reads",
  ),
  measuredLoad: setting("course", { isRecorded: false })(
    inert(z.boolean()).optional(),
    "whether the run's latencies and outages are used, so that the simulator must not slow down fast loops during the load; suites and studies set this field",
  ),
  probeInterval: setting("size", { isRecorded: false })(
    seconds(between(0.001, 3_600)).optional(),
    "turns on the probes that measure outages, and gives the seconds between two probes of a node. With `availability`, and in studies of outages, the default is 0.1, or a tenth of `timeout` for a SQL database",
  ),
  networkFaults: setting("control", { isRecorded: false })(
    inert(z.array(z.string())).optional(),
    "the faults that count as conditions of the network, and so begin no outage and excuse no election; studies set this field",
  ),
  failOn: setting("control", { needs: "ownRule" })(
    inert(z.array(z.enum(MALFUNCTIONS))).optional(),
    "the kinds of error that count as a violation if they occur before the first fault: a list of `5xx`, `connection` and `timeout`; hunts set this field",
  ),
  swarm: setting("course")(
    inert(z.boolean()).default(false),
    "use the seed to pick random values for settings that the plan leaves out, and to leave out some of its faults",
  ),
  simulatedClock: setting("condition", { needs: "simulator" })(
    ClockOptions.optional(),
    "the simulator's date, and the time that code takes",
  ),
  future: setting("course")(Reseed.optional(), "reseeds the simulator in mid-run"),
  branches: setting("course")(
    z.array(Reseed).max(1_000).optional(),
    "the moments at which the simulator switches to another random seed; each entry has `at` and `seed`, like `future`",
  ),
  script: setting("course")(
    spelled(Step, inert(z.array(ScriptedCall))).optional(),
    "a list of steps, or of calls at fixed times, that replaces the random load and the random faults",
  ),
  scriptSteps: setting("course", { isRecorded: false, needs: "ownRule" })(
    inert(z.array(Step).max(10_000)).optional(),
    "in a stored plan, the steps that you wrote under `script`; Faultline moves them here, and leaves only the call `conclude` in `script`",
  ),
  scriptTiming: setting("control", { decides: "stepTimes" })(
    z.enum(["varied", "exact"]).optional(),
    "`varied`, the default for a script by roles that you write, lets the seed add pauses before and between the steps; `exact` adds none",
  ),
  exploredCase: setting("course")(
    inert(Case).optional(),
    "a case of `faultline explore`; its `script` is empty",
  ),
  modules: setting("system", { needs: "programs" })(
    z.record(z.string(), z.string().min(1)).optional(),
    "for Node.js programs in the simulator: a map from a module's name to the file or package to load instead",
  ),
  addons: setting("system", { limitsHunt: "always", needs: "programs" })(
    spelled("list", z.array(z.string().min(1))).optional(),
    "for Node.js programs in the simulator: the packages or files whose native addons may be loaded",
  ),
  linuxPrograms: setting("system", { limitsHunt: "always", needs: "programs" })(
    spelled("list", z.array(inert(z.string().min(1)))).optional(),
    "the services that the simulator must run as unmodified Linux executables, even if it has another way to run them",
  ),
  nodeVersions: setting("system")(
    z.record(z.string(), Version).optional(),
    "a map from a node's name to the version that the node starts with; a version is a binary, an image, or a map of the system's options",
  ),
  upgrade: setting("condition", { needs: "ownRule" })(
    UpgradeOptions.optional(),
    "what the fault `upgrade` does",
  ),
  regions: setting("system")(
    inert(RegionOptions).optional(),
    "where nodes and clients are, and the round trips between them",
  ),
  retry: setting("condition")(RetryOptions.prefault({}), "how clients retry reads"),
  availability: setting("size")(AvailabilityOptions.prefault({}), "bounds on outages"),
  docker: setting("course", { listed: "first", needs: "ownRule" })(
    DockerOptions.prefault({}),
    "settings of the backend `docker`",
  ),
  ssh: setting("course", { listed: "first", needs: "ownRule" })(
    SshOptions.optional(),
    "settings of the backend `ssh`",
  ),
  network: setting("condition")(NetworkOptions.prefault({}), "the simulated network"),
  disk: setting("condition")(DiskOptions.prefault({}), "the simulated disks"),
  processor: setting("condition")(ProcessorOptions.prefault({}), "the simulated CPUs"),
});

/** A field that `PlanFields` lacks holds the options of a system. */
export function factsOf(field: string): Facts {
  const shape: z.ZodRawShape = PlanFields.shape;
  return (Object.hasOwn(shape, field) && marks.get(shape[field] as z.ZodType)?.facts) || ROLES.system;
}

/**
 * The options of the built-in systems, which only the plans of those systems have. Each system adds its own by module
 * augmentation, which needs the export.
 *
 * @public
 */
export interface BuiltinOptions extends Record<never, never> {}
/** Everything that defines a run, with all defaults filled in. */
export type Plan = z.infer<typeof PlanFields> & BuiltinOptions;
/** A {@link Plan} as users write it, in which every field is optional. */
export type PlanInput = Omit<z.input<typeof PlanFields>, "system" | "script"> & {
  system?: string | undefined;
  /** Steps by roles, or calls at fixed times, in place of the workload and the fault schedule. */
  script?: (z.input<typeof Step> & { thread?: number | undefined })[] | undefined;
} & {
  [System in keyof BuiltinOptions]?:
    | { [Name in keyof BuiltinOptions[System]]?: BuiltinOptions[System][Name] | undefined }
    | undefined;
};

/** `plan` with another value at a path such as network.latencyMs. */
export function withSetting(
  plan: { readonly [setting: string]: unknown },
  path: string,
  value: unknown,
): Record<string, unknown> {
  const [first, ...rest] = path.split(".") as [string, ...string[]];
  if (rest.length === 0) return { ...plan, [first]: value };
  const inner = plan[first];
  const group = typeof inner === "object" && inner !== null ? (inner as Record<string, unknown>) : {};
  return { ...plan, [first]: withSetting(group, rest.join("."), value) };
}

/**
 * Every combination of the values that settings take, by path, and a name for each: "nodes=3 faults=kill,pause". The
 * last varies fastest; without any there is one, which sets nothing and has no name.
 */
export function combinations<Value extends Json>(vary: {
  readonly [path: string]: readonly Value[];
}): readonly { readonly name: string; readonly settings: Record<string, Value> }[] {
  let all: { readonly name: string; readonly settings: Record<string, Value> }[] = [
    { name: "", settings: {} },
  ];
  for (const [path, values] of Object.entries(vary))
    all = all.flatMap(({ name, settings }) =>
      values.map((value) => ({
        name: `${name} ${path}=${shown(value)}`.trimStart(),
        settings: { ...settings, [path]: value },
      })),
    );
  return all;
}

function shown(value: Json): string {
  if (Array.isArray(value)) return value.length === 0 ? "none" : value.map(shown).join(",");
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Parses `value` with `schema`. Throws a UsageError that begins with `source`. */
export function parse<T>(schema: z.ZodType<T>, value: unknown, source: string): T {
  const parsed = schema.safeParse(value, { reportInput: true });
  if (parsed.success) return parsed.data;
  // Two checks of one field may both fail, and only the first is reported.
  const problems = new Map<string, string>();
  for (const issue of parsed.error.issues) {
    const where = issue.path.map(String).join(".");
    if (!problems.has(where)) problems.set(where, problemAt(where, schema, issue));
  }
  const message = `${source}: ${[...problems.values()].join("; ")}`;
  // A custom check may look at the machine, and a missing value may come from a variable that is not set here.
  const isWrongEverywhere = parsed.error.issues.some(
    ({ code, input }) => code !== "custom" && (input ?? "") !== "",
  );
  throw isWrongEverywhere ? new InvalidSetting(message) : new UsageError(message);
}

function problemAt(where: string, schema: z.ZodType, issue: z.core.$ZodIssue): string {
  if (where === "") return wording(schema, issue);
  if (issue.input === undefined) {
    const required = `"${where}" is required`;
    if (issue.code === "invalid_type") return `${required} (${TYPES[issue.expected] ?? issue.expected})`;
    if (issue.code === "invalid_value") return `${required} (${issue.values.map(String).join(" or ")})`;
    if (issue.code === "invalid_union" && issue.message === "Invalid input") return required;
  }
  return `${where}: ${wording(schema, issue)}`;
}

function wording(schema: z.ZodType, issue: z.core.$ZodIssue): string {
  const given = JSON.stringify(issue.input) ?? String(issue.input);
  switch (issue.code) {
    case "invalid_type":
      // A schema's own message is a remedy.
      return `${given} is not ${TYPES[issue.expected] ?? issue.expected}${issue.message.startsWith("Invalid input") ? "" : `; ${issue.message}`}`;
    case "too_small":
      if (issue.origin === "array" && issue.minimum > 1)
        return `${given} is too short; it needs ${issue.minimum} items`;
      return `${given} is too small; it must be ${issue.inclusive === false ? "more than" : "at least"} ${issue.minimum}`;
    case "too_big":
      if (issue.origin === "array") return `the list is too long; it may have at most ${issue.maximum} items`;
      return `${given} is too big; it must be at most ${issue.maximum}`;
    case "invalid_value":
      return `${given} is not ${issue.values.map(String).join(" or ")}`;
    case "unrecognized_keys": {
      const fields = fieldsAt(schema, issue.path);
      // The advice may list all fields, so it is given once.
      const alike = groupBy(issue.keys, (key) => (fields.length > 0 ? suggestion(key, fields) : key));
      return [...alike]
        .map(([advice, keys]) => {
          const names = keys.map((key) => JSON.stringify(key)).join(" or ");
          return `there is no ${names}; ${fields.length > 0 ? advice : "leave it out"}`;
        })
        .join("; ");
    }
    default:
      return issue.message;
  }
}

const TYPES: { readonly [expected: string]: string } = {
  int: "a whole number",
  number: "a number",
  string: "a string",
  boolean: "true or false",
  array: "a list",
  tuple: "a list",
  object: "a map of settings",
  record: "a map of settings",
};

/** The names of the settings at `path`. */
export function fieldsAt(schema: unknown, path: readonly PropertyKey[]): readonly string[] {
  let at = bare(schema);
  for (const name of path) {
    if (at instanceof z.ZodArray) at = bare(at.element);
    else at = at instanceof z.ZodObject ? bare(at.shape[String(name)]) : undefined;
  }
  if (at instanceof z.ZodRecord && at.keyType instanceof z.ZodEnum) return at.keyType.options.map(String);
  return at instanceof z.ZodObject ? Object.keys(at.shape) : [];
}

function bare(schema: unknown): unknown {
  const wrapped =
    schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault || schema instanceof z.ZodOptional;
  return wrapped ? bare(schema.unwrap()) : schema;
}
