/**
 * A plan: one run as a value. Everything that decides what happens is in it; in the simulator, running the same
 * plan twice gives the same bytes.
 */

import { z } from "zod";
import type { Json } from "./history/op.ts";
import { inert } from "./inert.ts";
import { RegionOptions } from "./regions.ts";
import { UsageError } from "./usage-error.ts";

const probability = z.number().min(0).max(1);
const json: z.ZodType<Json> = z.json() as z.ZodType<Json>;

export const NetworkOptions = z.strictObject({
  /** Mean one-way latency between two nodes. */
  latencyMs: z.number().min(0).max(10_000).default(1),
  loss: probability.default(0),
  duplicate: probability.default(0),
  /** Send every message through its wire format. */
  codec: inert(z.boolean()).default(false),
  /** Messages on the wire per connection and direction; more count as buffered at the sender. */
  window: z.number().int().min(1).default(64),
  /** That a guest's write to a socket arrives in two pieces; 0.01 if left out. */
  split: probability.optional(),
});
export const DiskOptions = z.strictObject({
  /** Mean time of an fsync. */
  syncMs: z.number().min(0).max(10_000).default(1),
});
export const ProcessorOptions = z.strictObject({
  /** What a request of a client takes; others wait meanwhile. */
  requestMs: z.number().min(0).max(10_000).default(0),
});

/** How containers are made, where members are containers. */
export const DockerOptions = z.strictObject({
  /**
   * The image that those of members are built on. It needs Node, and nft and ss or else apt-get. By default
   * node:22-slim, or where that can neither be found nor pulled, one made of this machine's own programs.
   */
  baseImage: z.string().min(1).optional(),
});

/** The machines of the backend `ssh`. Nothing of it is inert: a plan from data never chooses a host or a command. */
export const SshOptions = z.strictObject({
  hosts: z.array(z.string()).max(500).optional(),
  /** Whom `ssh` logs in as. */
  user: z.string().min(1).optional(),
  /** What carries standard input and output to a host, in place of `ssh`: "docker exec -i". */
  command: z.string().min(1).optional(),
  /** Files and directories that go to the hosts, besides those that the nodes' commands name. */
  copy: z.array(z.string().min(1)).optional(),
  /** Where hosts exchange the packets of their nodes. */
  udpPort: z.number().int().min(1).max(65_535).meta({ inert: false }).optional(),
});
export type SshOptions = z.infer<typeof SshOptions>;

/** How clients ask again, within their `timeout`, what can be asked twice without harm. */
export const RetryOptions = z.strictObject({
  /** Seconds without an answer until the first time; never if left out. */
  after: z.number().positive().max(3_600).optional(),
  /** By what each wait is longer than the one before. */
  backoff: z.number().min(1).max(100).default(1),
});
export type RetryOptions = z.infer<typeof RetryOptions>;

/** Bounds on how long a system may fail to serve; what has none is not checked. */
export const AvailabilityOptions = z.strictObject({
  /** Seconds without any service while load and faults go on. */
  outage: z.number().min(0).max(1_000_000).optional(),
  /** Seconds after the end of a fault, from when on everything must be served until the next. */
  recovery: z.number().min(0).max(1_000_000).optional(),
});

/** A version of the system: a binary, an image or whatever else its options take for one, or a map of its options. */
export const Version = z.union(
  [z.string().min(1), z.number(), z.record(z.string(), json)],
  "expected a version: a binary, an image, or a map of the system's options",
);
export type Version = z.infer<typeof Version>;

/** What the fault `upgrade` does. */
export const UpgradeOptions = z.strictObject({
  to: Version,
  /** Nodes go back to their first version afterwards. */
  rollback: inert(z.boolean()).default(false),
});

/** The nemesis's call with which a script ends as other runs do: with recovery, and the workload's final reads. */
export const CONCLUDE = "conclude";

/** One invocation of a scripted run. */
export const ScriptedCall = z.strictObject({
  /** Seconds since the start, to the nanosecond. It waits for its thread if that is busy. */
  at: z.number().min(0).max(1_000_000),
  /** A client thread; the nemesis if left out. */
  thread: z.number().int().min(0).max(9_999).optional(),
  f: z.string(),
  key: z.string().optional(),
  value: json.default(null),
});
export type ScriptedCall = z.infer<typeof ScriptedCall>;

export function concludes(script: readonly ScriptedCall[]): boolean {
  return script.some(({ thread, f }) => thread === undefined && f === CONCLUDE);
}

/** What every plan has. The options of its system stand beside these fields, under the name of that system. */
export const PlanFields = z.strictObject({
  version: z.literal(1).default(1),
  system: inert(z.string()),
  place: inert(z.string()).default("simulated"),
  workload: inert(z.string()).default("register"),
  /** Which of the system's clients the workload uses; the first that fits if left out. */
  client: inert(z.string()).optional(),
  workloadOptions: z.record(z.string(), json).default({}),
  faults: inert(z.array(z.string())).default(["partition", "kill", "pause", "clock"]),
  /** Mean seconds between the starts of two faults. */
  faultInterval: z.number().positive().max(86_400).default(10),
  /** Restricts the victims of every fault. */
  target: inert(z.string()).optional(),
  /** Most systems allow fewer: see `parsePlan`. */
  nodes: z.number().int().min(1).max(500).default(5),
  /** For a system of services, by name: the number of its `replicas`, and its own options. `nodes` is their sum. */
  services: z
    .record(z.string(), z.object({ replicas: z.number().int().min(1).max(64).optional() }).catchall(json))
    .optional(),
  concurrency: z.number().int().min(1).max(10_000).default(10),
  /** Operations per second of all clients together; 0 for as fast as answers come. */
  rate: z.number().min(0).max(1_000_000).default(50),
  /** Seconds of load and faults; recovery and final reads come on top. */
  duration: z.number().positive().max(1_000_000).default(60),
  /** Seconds a client waits for an answer before the outcome counts as unknown. */
  timeout: z.number().positive().max(3_600).default(5),
  seed: z.number().int().min(0).max(Number.MAX_SAFE_INTEGER).default(0),
  /** A planted bug to switch on; "" for none. */
  bug: inert(z.string()).default(""),
  /** Steps each checker may take. */
  budget: z.number().int().positive().max(Number.MAX_SAFE_INTEGER).default(20_000_000),
  /** End the load soon after a guarantee is violated, and skip recovery and final reads. */
  failFast: inert(z.boolean()).default(false),
  /** Draw sizes, settings, network, disk and fault classes from the seed; what is set stays. */
  swarm: inert(z.boolean()).default(false),
  /** From this moment on, in seconds, all randomness is drawn from another seed; until then the run is that of `seed`. */
  future: z
    .strictObject({
      at: z.number().min(0).max(1_000_000),
      seed: z.number().int().min(0).max(Number.MAX_SAFE_INTEGER),
    })
    .optional(),
  /** Exactly these invocations, instead of what the workload and the faults would draw. */
  script: inert(z.array(ScriptedCall)).optional(),
  /** For guests: by the name of a module, the file or package that is loaded in its place. */
  modules: z.record(z.string(), z.string().min(1)).optional(),
  /** For guests: the packages or files whose native addons only compute, and so may be loaded. */
  addons: z.array(z.string().min(1)).optional(),
  /** By node, the version that it starts with, where that is not what the system's options say. */
  nodeVersions: z.record(z.string(), Version).optional(),
  upgrade: UpgradeOptions.optional(),
  /** Where nodes and clients are, and the round trips in between. */
  regions: inert(RegionOptions).optional(),
  retry: RetryOptions.prefault({}),
  availability: AvailabilityOptions.prefault({}),
  docker: DockerOptions.prefault({}),
  ssh: SshOptions.optional(),
  network: NetworkOptions.prefault({}),
  disk: DiskOptions.prefault({}),
  processor: ProcessorOptions.prefault({}),
});

/** The options of the built-in systems, which every plan has: each of them declares its own here. */
export interface BuiltinOptions extends Record<never, never> {}
export type Plan = z.infer<typeof PlanFields> & BuiltinOptions;
export type PlanInput = Omit<z.input<typeof PlanFields>, "system"> & { system?: string | undefined } & {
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

/** What `schema` makes of `value`. Throws UsageError that begins with `source`. */
export function parse<T>(schema: z.ZodType<T>, value: unknown, source: string): T {
  const parsed = schema.safeParse(value, { reportInput: true });
  if (parsed.success) return parsed.data;
  // Two checks of one field may both fail; the first says enough.
  const problems = new Map<string, string>();
  for (const issue of parsed.error.issues) {
    const where = issue.path.map(String).join(".");
    if (!problems.has(where))
      problems.set(where, (where === "" ? "" : `${where}: `) + wording(schema, issue));
  }
  throw new UsageError(`${source}: ${[...problems.values()].join("; ")}`);
}

function wording(schema: z.ZodType, issue: z.core.$ZodIssue): string {
  const given = JSON.stringify(issue.input) ?? String(issue.input);
  switch (issue.code) {
    case "invalid_type":
      return `${given} is not ${TYPES[issue.expected] ?? issue.expected}`;
    case "too_small":
      return `${given} is too small; it must be ${issue.inclusive === false ? "more than" : "at least"} ${issue.minimum}`;
    case "too_big":
      return `${given} is too big; it must be at most ${issue.maximum}`;
    case "invalid_value":
      return `${given} is not ${issue.values.map(String).join(" or ")}`;
    case "unrecognized_keys": {
      const fields = fieldsAt(schema, issue.path);
      return issue.keys
        .map((key) => `there is no ${JSON.stringify(key)}; ${suggestion(key, fields)}`)
        .join("; ");
    }
    default:
      return issue.message;
  }
}

const TYPES: { readonly [expected: string]: string } = {
  int: "a whole number",
  number: "a number",
  string: "a text",
  boolean: "true or false",
  array: "a list",
  object: "a map of settings",
  record: "a map of settings",
};

/** The names of the settings at `path`. */
function fieldsAt(schema: z.ZodType, path: readonly PropertyKey[]): readonly string[] {
  let at: unknown = schema;
  for (const name of path) {
    if (at instanceof z.ZodArray) at = bare(at.element);
    else at = at instanceof z.ZodObject ? bare(at.shape[String(name)]) : undefined;
  }
  return at instanceof z.ZodObject ? Object.keys(at.shape) : [];
}

function bare(schema: unknown): unknown {
  const wrapped =
    schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault || schema instanceof z.ZodOptional;
  return wrapped ? bare(schema.unwrap()) : schema;
}

/** What a person who wrote `name` may have meant: the names a slip or two away, or else all. */
export function suggestion(name: string, names: readonly string[]): string {
  // Two slips in a long name, one in a short; a digit is no slip: n9 is not n1.
  const slips = name.length > 3 ? 2 : 1;
  const close = names.filter((candidate) => !/\d$/.test(name) && distance(candidate, name) <= slips);
  if (close.length > 0) return `did you mean ${close.join(" or ")}?`;
  return names.length === 1 ? `there is only ${names[0]}` : `there are ${names.join(", ")}`;
}

/** Edit distance of Levenshtein, but for case. */
function distance(a: string, b: string): number {
  const [left, right] = [a.toLowerCase(), b.toLowerCase()];
  let row = Array.from({ length: right.length + 1 }, (_, j) => j);
  for (let i = 1; i <= left.length; i++) {
    const next = [i];
    for (let j = 1; j <= right.length; j++) {
      const change = (row[j - 1] as number) + (left[i - 1] === right[j - 1] ? 0 : 1);
      next.push(Math.min(change, (row[j] as number) + 1, (next[j - 1] as number) + 1));
    }
    row = next;
  }
  return row[right.length] as number;
}
