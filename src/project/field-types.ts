/** Checks the types of the fields of a system and its services, since JavaScript has no compiler to do that. */
import { z } from "zod";
import { UsageError } from "../../core/usage-error.ts";
import type { ServiceDefinition, SystemDefinition } from "../../systems/define.ts";
import { show } from "../../workloads/client-errors.ts";

type Rules<Definition> = {
  readonly [Field in keyof Definition]?: readonly [schema: z.ZodType, example: string];
};

const Callback = z.custom((value) => typeof value === "function");
/** Only its truth matters, so a word that would count as its opposite is refused. */
const Switch = z.custom((value) => typeof value !== "string" || !/^(no|never|false|off|0)$/i.test(value));
const Names = z.array(z.string());
const Pattern = z.custom((value) => typeof value === "function" || typeof Object(value).test === "function");
const Location = z.union([z.string(), z.object({ href: z.string() })]);
const some = (shape: z.ZodRawShape = {}): z.ZodType => z.object(shape).partial();
const byName = (value: z.ZodType): z.ZodType => z.object({}).catchall(value.optional());
const callbacks = (...names: string[]): z.ZodRawShape =>
  Object.fromEntries(names.map((name) => [name, Callback]));

const Image = some({
  name: z.string(),
  build: Location,
  copy: byName(Location),
  entrypoint: Names,
  dataDirectory: z.string(),
  workdir: z.string(),
  versionCommand: Names,
});

const SHARED: Rules<SystemDefinition | ServiceDefinition> = {
  program: [Callback, '() => ({ command: ["node", "api.js"] })'],
  ports: [z.array(z.int().min(0).max(65_535)), "[8080]"],
  tls: [Callback, "() => ({ ca, cert, key }), or () => ({})"],
  image: [z.union([z.string(), Callback, Image]), '"redis:7", or { build: ".", entrypoint: ["serve"] }'],
  compose: [
    z.union([
      Location,
      Callback,
      z.object({ file: Location, nodes: Names.optional(), env: some().optional() }),
    ]),
    '"compose.yaml", or { file: "compose.yaml", nodes: ["db"] }',
  ],
  logs: [
    some({ fatal: Pattern, expectedExit: Pattern, events: byName(Pattern), role: Callback }),
    "{ fatal: /panic/, events: { elected: /is leader/ } }",
  ],
  quorum: [z.enum(["all", "majority"]), '"all", or "majority"'],
  failoverMs: [Callback, "() => 5000"],
  bootTimeoutMs: [z.union([z.number().positive(), z.literal(Number.POSITIVE_INFINITY)]), "60000"],
  durableBoot: [Switch, "true"],
  clientDefaults: [Callback, "({ address }) => ({ env: { PGHOST: address } })"],
  syncsDirectories: [Switch, "true"],
  setup: [Callback, "async (context) => { … }"],
  leads: [Callback, "async (context) => true"],
  check: [Callback, "(plan, options) => { … }"],
  node: [Callback, "(runtime, context) => { … }"],
  hasPeers: [Callback, "(options, nodes) => nodes > 1"],
  lockstep: [Callback, "(options) => ({ … })"],
  simulation: [
    some({
      events: z.array(z.object({ name: z.string() })),
      ...callbacks("quorum", "describe", "fields", "correlate", "isRequest", "eventsPerSecond", "attach"),
    }),
    '{ events: [{ name: "elected" }], quorum: (nodes) => nodes }',
  ],
};

const OF_SERVICE: Rules<ServiceDefinition> = {
  ...SHARED,
  name: [z.string(), '"cache"'],
  options: [z.custom((value) => Object(value).safeParse), "z.object({ size: z.number().default(1) })"],
  settings: [some(), "{ size: 2 }"],
  dependsOn: [Names, '["db"]'],
  restart: [Switch, "true"],
  ready: [z.union([z.string().startsWith("/"), Callback]), '"/health"'],
  url: [Callback, '({ address }) => "redis://" + address'],
  lacks: [some(), '{ disks: "it is a managed service" }'],
  observesIn: [Callback, "(plan, name) => false"],
  simulatedAs: [Callback, "() => service"],
};

const OF_SYSTEM: Rules<SystemDefinition> = {
  ...SHARED,
  build: [z.array(z.union([z.string(), z.number()])).min(1), '["npm", "run", "build"]'],
  durable: [Switch, "false"],
  journal: [z.literal("raft"), '"raft"'],
  summary: [z.string(), '"a shop"'],
  entry: [z.string(), '"api"'],
  defaults: [some(), "{ duration: 10 }"],
  ready: [Callback, '(node) => httpClient(node).get("/health")'],
  clients: [
    byName(Callback),
    '{ set: (context) => ({ … }) }, or { set: programClient("set", { command: […] }) }',
  ],
  bugs: [z.array(z.object({ name: z.string() })), '[{ name: "no-sync", summary: "…" }]'],
  versions: [
    some(callbacks("options", "command", "running", "isFinal", "prepare", "check")),
    "{ isFinal: () => true }",
  ],
  admin: [
    some(
      callbacks(
        "compact",
        "defragment",
        "snapshot",
        "transfer",
        "add",
        "remove",
        "state",
        "progress",
        "keptEntries",
      ),
    ),
    "{ snapshot: async (context) => … }",
  ],
  clientEvents: [Names, '["elected"]'],
  places: [byName(Callback), "{ simulated: (connect) => place }"],
  workloadDefaults: [Callback, "(workload) => ({ … })"],
  serverTerms: [Callback, '(options) => ({ version: "1.2", settings: ["--size=" + options.size] })'],
  nodeNames: [Callback, '(plan) => ["a", "b"]'],
  swarm: [
    some({
      faults: Names,
      allFaultsExcept: Names,
      workloads: Names,
      nodes: z.array(z.int()),
      replicas: byName(z.array(z.int())),
      options: byName(z.array(z.unknown())),
      draw: Callback,
      bearable: Callback,
    }),
    '{ faults: ["kill"], nodes: [3, 5], options: { size: [1, 2] } }',
  ],
  shrinking: [
    some({ tunables: Names, variants: Names, timing: Names, moments: Names, faults: Callback }),
    '{ tunables: ["size"] }',
  ],
};

/** Throws UsageError. */
export function requireFieldTypes(system: SystemDefinition): void {
  requireTypes(system, OF_SYSTEM, `system ${system.name}: `);
  for (const [name, service] of Object.entries(system.services ?? {}))
    requireTypes(service, OF_SERVICE, `system ${system.name}: services.${name}.`);
}

function requireTypes(
  definition: object,
  rules: Rules<SystemDefinition | ServiceDefinition>,
  prefix: string,
): void {
  for (const [field, [schema, example]] of Object.entries(rules)) {
    const value: unknown = Reflect.get(definition, field);
    if (value === undefined || value === null) continue;
    const partAt = (path: readonly PropertyKey[]): unknown =>
      path.reduce<unknown>((part, step) => Object(part)[step], value);
    const path = schema
      .safeParse(value)
      .error?.issues.find(({ path }) => typeof path.at(-1) === "number" || partAt(path) !== null)?.path;
    if (path === undefined) continue;
    const wrong = partAt(path);
    // An object or a list may hold secrets, such as a program's variables.
    const found = Array.isArray(wrong)
      ? "this list"
      : Object(wrong) === wrong
        ? `this ${typeof wrong}`
        : show(wrong);
    // All requests of an operator have one form, so the example can show the request that is wrong.
    const shown =
      field === "admin" ? example.replace("snapshot", (name) => String(path[0] ?? name)) : example;
    throw new UsageError(
      `${prefix}${[field, ...path].join(".")} cannot be ${found}; write ${field}: ${shown}`,
    );
  }
}
