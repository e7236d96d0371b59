/**
 * A system under test, as far as every backend needs it. How its nodes run, and how its failures are explained, is
 * declared by the part that uses it; `systems/define.ts` puts all parts together.
 */
import { z } from "zod";
import type { Endpoint } from "./endpoint.ts";
import type { Nanos, NodeId, Process } from "./history/op.ts";
import { type Plan, PlanFields, type PlanInput, parse } from "./plan.ts";
import type { Network, Runtime } from "./runtime/runtime.ts";
import type { ServiceAddresses } from "./services.ts";

/** What a client needs to reach exactly one node. */
export interface ClientContext<Options = unknown> {
  readonly node: NodeId;
  readonly nodes: readonly NodeId[];
  /** The host to connect to: an IP address, or in the simulator the node's name. */
  readonly address: string;
  /** The same for any node, for clients that follow a redirect. */
  addressOf(node: NodeId): string;
  /** How long a request may take. */
  readonly timeout: Nanos;
  readonly timeoutMs: number;
  readonly options: Options;
  readonly plan: Plan;
  /** The process of the history that the client is for; undefined for probes and setup. */
  readonly process: Process | undefined;
  readonly runtime: Runtime;
  /** The simulator's network; undefined on real backends. */
  readonly network: Network | undefined;
  /**
   * A client that follows a redirect or a failover names the node that its requests go to from now on. Completions in
   * the history then have that node, and reports draw the operations on it.
   */
  servedBy?(node: NodeId): void;
  /** On real backends: reports one of the system's `clientEvents`, as an event of this node or of the leader. */
  report?(event: string, at?: "leader"): void;
  /** On the backend `attached`: how to reach the node and log in, and the run's namespace. */
  readonly endpoint?: Endpoint;
  /** The same for all of `nodes`. */
  readonly endpoints?: readonly Endpoint[];
}

/** The same, and where the services of the system are. `nodes` are those of the node's service. */
export interface ServiceContext<Options = unknown, Name extends string = string>
  extends ClientContext<Options> {
  /** The name of the node's service; of the system, if it has no services. */
  readonly service: string;
  /** The first port of that service; 0 if it has none. */
  readonly port: number;
  readonly services: ServiceAddresses<Name>;
}

/** A planted bug, which `--bug` switches on: `plan.bug` is then its name. */
export interface Bug {
  readonly name: string;
  readonly summary: string;
  /** The workload that exposes it. With this or `plan`, `hunt BUG` and `zoo` aim at it; without, they hunt it blind. */
  readonly workload?: string;
  /** What else a plan needs for it to show: faults, nodes, options. */
  readonly plan?: PlanInput;
}

export interface SystemBase<Options = unknown> {
  /** Also the plan's field for its options: `--set NAME.option=value`. */
  readonly name: string;
  /** One sentence for `faultline list systems`. */
  readonly summary?: string;
  /** A `z.object` whose fields all have defaults, or are optional. */
  readonly options?: z.ZodType<Options>;
  /** What a plan has unless it says otherwise: workload, faults, nodes, duration, … */
  readonly defaults?: PlanInput;
  /** Defaults of a workload's options that follow from the system's: the consistency model of an isolation level, say. */
  workloadDefaults?(workload: string, options: Options): Plan["workloadOptions"];
  readonly bugs?: readonly Bug[];
  /** Throws UsageError if the plan asks for what the system cannot do, on any backend. */
  check?(plan: Plan, options: Options): void;
  /** Resolves if the node serves clients, else rejects. By default, a read through the workload's client. */
  ready?(context: ClientContext<Options>): Promise<unknown>;
  /** Runs once, against the first node, when all nodes are up: a schema, say. Tried again if it rejects. */
  setup?(context: ClientContext<Options>): Promise<unknown>;
  /** Whether the node believes that it leads, or in which term. Left out by a system without a leader. */
  leads?(context: ClientContext<Options>): Promise<boolean | number | undefined>;
}

/** The options of `system` in a plan, with their defaults. Throws UsageError. */
export function optionsOf<Options>(system: SystemBase<Options>, plan: PlanInput, source = "plan"): Options {
  const given = (plan as { readonly [field: string]: unknown })[system.name] ?? {};
  return parseOptions(system.name, system.options, given, source) as Options;
}

const NO_OPTIONS = z.object({});
/** A cache by schema and name. zod compiles each new schema, which costs more than a short run. */
const fieldSchemas = new WeakMap<z.ZodType, Map<string, z.ZodType<{ readonly [name: string]: unknown }>>>();

/** Parses `given` strictly, as the field `name` of `source`. Throws UsageError. */
export function parseOptions(
  name: string,
  options: z.ZodType | undefined = NO_OPTIONS,
  given: unknown,
  source: string,
): unknown {
  const byName = fieldSchemas.get(options) ?? new Map();
  const schema = byName.get(name) ?? z.object({ [name]: strictly(options) });
  fieldSchemas.set(options, byName.set(name, schema));
  return parse<{ readonly [name: string]: unknown }>(schema, { [name]: given }, source)[name];
}

/** Makes a schema reject unknown fields, so that a misspelt option is not silently replaced by its default. */
function strictly(options: z.ZodType): z.ZodType {
  return options instanceof z.ZodObject && options.def.catchall === undefined ? options.strict() : options;
}

const LooseFields = PlanFields.loose();

/** Fills in every default of an input that was validated before. Throws UsageError. */
export function completePlan(input: PlanInput, system: SystemBase): Plan {
  const fields = parse(LooseFields, { ...input, system: system.name }, "plan");
  return { ...fields, [system.name]: optionsOf(system, input) } as unknown as Plan;
}
