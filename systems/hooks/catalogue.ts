/**
 * Every field that a definition can have, and for each function what it means if that function throws. The compiler
 * refuses this file if a field of the types is missing in it.
 */
import type {
  AdminOperations,
  BackupCommands,
  LogPatterns,
  MembershipOperations,
  QuotaOperations,
  Versions,
} from "../../cluster/services/program.ts";
import type { SimulationSettings } from "../../cluster/simulator/definition.ts";
import type { ShrinkingHints, SwarmHints } from "../../core/plan/hints.ts";
import { overlaid, publicMethodsOf } from "../../core/runtime/methods.ts";
import type { RaftProtocol } from "../../protocols/raft/declaration.ts";
import type { Connecting } from "../connect.ts";
import type { ServiceDefinition, SystemDefinition } from "../define.ts";
import type { SqlTenancy } from "../sql/tenancy.ts";

/**
 * What a function is for.
 *
 * - `setting`: it computes a setting. An error is a usage error.
 * - `probe`: it is called again and again, and may throw to say "not now". It has to succeed once.
 * - `request`: it asks a node to do something, which may fail under faults. It must have no defect.
 * - `check`: it reads something that a check or a fault rests on. It must have no defect, and has to succeed once.
 * - `observer`: it is shown a line or a message in the midst of a run, and must not throw at all.
 */
export type Role = "setting" | "probe" | "request" | "check" | "observer";

/** `data` is no function. The errors of an `elsewhere` are reported by the code that calls it. */
type Entry = Role | "data" | "elsewhere" | Group;
/** The entry `*` stands for any other name. */
export interface Group {
  readonly [field: string]: Entry;
}
type Fields<Of> = { readonly [Field in keyof Required<Of>]: Entry };

const ADMIN = {
  snapshot: "request",
  transfer: "request",
  add: "request",
  remove: "request",
  compact: "request",
  defragment: "request",
  progress: "check",
  state: "check",
  keys: "check",
  keptEntries: "setting",
  members: {
    list: "check",
    add: "request",
    promote: "request",
    remove: "request",
    transferLeader: "request",
  } satisfies Fields<MembershipOperations>,
  quota: { limit: "request", clear: "request" } satisfies Fields<QuotaOperations>,
  backup: { save: "setting", restore: "setting" } satisfies Fields<BackupCommands>,
} as const satisfies Fields<AdminOperations>;

/** The functions of `admin` that Faultline knows. Any other is an operator's own request. */
export const ADMIN_HOOKS: readonly string[] = Object.entries(ADMIN).flatMap(([name, entry]) =>
  typeof entry === "string" ? name : [],
);

const SHARED = {
  name: "data",
  options: "data",
  ports: "data",
  install: "data",
  quorum: "data",
  bootTimeoutMs: "data",
  syncsDirectories: "data",
  durableBoot: "data",
  program: "elsewhere",
  node: "elsewhere",
  image: "setting",
  compose: "setting",
  lockstep: "setting",
  hasPeers: "setting",
  tls: "setting",
  failoverMs: "setting",
  clientDefaults: "setting",
  check: "setting",
  remarks: "setting",
  setup: "probe",
  ready: "probe",
  leads: "probe",
  admin: { ...ADMIN, "*": "request" },
  logs: {
    fatal: "observer",
    expectedExit: "observer",
    role: "observer",
    events: { "*": "observer" },
  } satisfies Fields<LogPatterns>,
  versions: {
    options: "setting",
    command: "setting",
    isFinal: "setting",
    check: "setting",
    running: "check",
    prepare: "request",
  } satisfies Fields<Versions>,
  simulation: {
    events: "data",
    protobuf: "data",
    synchronous: "data",
    immutableMessages: "data",
    attach: "elsewhere",
    quorum: "setting",
    eventsPerSecond: "setting",
    describe: "observer",
    fields: "observer",
    correlate: "observer",
    isRequest: "observer",
  } satisfies Fields<SimulationSettings>,
} as const;

export const OF_SERVICE: Group = {
  ...SHARED,
  replicas: "data",
  settings: "data",
  dependsOn: "data",
  restart: "data",
  usualPort: "data",
  lacks: "data",
  standIn: "data",
  url: "setting",
  simulatedAs: "setting",
  observesIn: "setting",
} satisfies Fields<ServiceDefinition>;

export const OF_SYSTEM: Group = {
  ...SHARED,
  summary: "data",
  defaults: "data",
  bugs: "data",
  durable: "data",
  journal: "data",
  build: "data",
  entry: "data",
  clientEvents: "data",
  threadsPerNode: "data",
  attached: "data",
  services: { "*": OF_SERVICE },
  clients: "elsewhere",
  connect: "elsewhere",
  disconnect: "elsewhere",
  workloads: "elsewhere",
  places: "elsewhere",
  explain: "elsewhere",
  loadDrivers: "elsewhere",
  tenancy: {
    name: "data",
    schemes: "data",
    port: "data",
    holds: "data",
    prefixes: "data",
    clientOptions: "data",
    speaksGrpc: "data",
    setup: "probe",
    ready: "probe",
    leads: "probe",
    remove: "request",
    // The clients of the SQL systems call this function.
    connect: "elsewhere",
  } satisfies Fields<SqlTenancy>,
  workloadDefaults: "setting",
  serverTerms: "setting",
  nodeNames: "setting",
  protocol: {
    name: "data",
    proto: "data",
    membership: "data",
    // A reader may throw for a message of another kind.
    fields: { "*": "probe" },
    ignore: "probe",
  } satisfies Fields<RaftProtocol>,
  swarm: {
    faults: "data",
    allFaultsExcept: "data",
    workloads: "data",
    nodes: "data",
    replicas: "data",
    points: "data",
    onlyFor: "data",
    notFor: "data",
    options: "data",
    draw: "setting",
    bearable: "setting",
  } satisfies Fields<SwarmHints>,
  shrinking: {
    tunables: "data",
    variants: "data",
    timing: "data",
    least: "data",
    eager: "data",
    moments: "data",
    faults: "setting",
  } satisfies Fields<ShrinkingHints>,
} satisfies Fields<SystemDefinition & Connecting>;

export type Hook = (this: unknown, ...given: unknown[]) => unknown;

/** Returns what replaces a function, such as "services.db.admin.state"; undefined leaves the function as it is. */
type Replacer = (hook: Hook, path: string, role: Role) => Hook | undefined;

/** The definition with its functions replaced. A part in which nothing is replaced remains the same object. */
export function withReplacedHooks<Definition>(
  definition: Definition,
  replace: Replacer,
  group: Group = OF_SYSTEM,
  prefix = "",
): Definition {
  if (typeof definition !== "object" || definition === null) return definition;
  const others = "*" in group ? [...Object.keys(definition), ...publicMethodsOf(definition)] : [];
  const isInstance = Object.getPrototypeOf(definition) !== Object.prototype;
  const changes = [...new Set([...Object.keys(group), ...others])].flatMap((field) => {
    const value: unknown = Reflect.get(definition, field);
    const entry = entryFor(group, field, value);
    if (value === undefined || entry === undefined || entry === "data" || entry === "elsewhere") return [];
    let replaced: unknown = value;
    if (typeof entry === "object") replaced = withReplacedHooks(value, replace, entry, `${prefix}${field}.`);
    else if (typeof value === "function") {
      const hook = replace(isInstance ? value.bind(definition) : (value as Hook), prefix + field, entry);
      // The number of its parameters says which kind of `compact` it is.
      replaced = hook ? Object.defineProperty(hook, "length", { value: value.length }) : value;
    }
    return replaced === value ? [] : [[field, replaced]];
  });
  return changes.length === 0 ? definition : overlaid(definition, Object.fromEntries(changes));
}

/** Undefined if the group has no such field. A function in the place of a group, as `admin.backup` may be, has any other name. */
export function entryFor(group: Group, field: string, value: unknown): Entry | undefined {
  const own = Object.hasOwn(group, field) ? group[field] : undefined;
  return typeof own === "object" && typeof value === "function" ? group["*"] : (own ?? group["*"]);
}
