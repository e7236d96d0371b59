/**
 * A system under test, as far as every backend needs it. How its nodes run, and how its failures are explained, is
 * declared by the part that uses it; `systems/define.ts` puts all parts together.
 */
import { z } from "zod";
import type { Endpoint } from "./cluster/endpoint.ts";
import type { Nanos, NodeId, Process } from "./history/op.ts";
import type { ServiceAddresses } from "./plan/services.ts";
import { type Plan, PlanFields, type PlanInput, parse } from "./plan.ts";
import type { Network, Runtime } from "./runtime/runtime.ts";
import { parsePlanWith } from "./script/play.ts";

/** What a client needs to reach exactly one node. */
export interface ClientContext<Options = unknown> {
  readonly node: NodeId;
  readonly nodes: readonly NodeId[];
  /** The host to connect to: an IP address, or in the simulator the node's name. */
  readonly address: string;
  /** Returns the host of any node, for clients that follow a redirect. */
  addressOf(node: NodeId): string;
  /** How long a request may take. */
  readonly timeout: Nanos;
  /** How long a request may take, in milliseconds. `timeout` is the same limit in nanoseconds. */
  readonly timeoutMs: number;
  readonly options: Options;
  readonly plan: Plan;
  /**
   * The number of the logical client (a "process", as in Jepsen) under which the history records this client's
   * operations. The value is undefined for calls that the history does not record, such as `ready` and `setup`.
   */
  readonly process: Process | undefined;
  readonly runtime: Runtime;
  /** The simulator's network; undefined on real backends. */
  readonly network: Network | undefined;
  /**
   * A client that follows a redirect or a failover calls this with the node that its requests now go to. The history
   * and the report then attribute its operations to that node.
   */
  servedBy?(node: NodeId): void;
  /**
   * Reports one of the system's `clientEvents`, as an event of this node or of the leader. Only real backends have it.
   */
  report?(event: string, at?: "leader"): void;
  /** How to reach the node and log in, and the run's namespace. Only the backend `attached` has it. */
  readonly endpoint?: Endpoint;
  /** The endpoints of all `nodes`. */
  readonly endpoints?: readonly Endpoint[];
}

/** How long a request of a setup may take, whatever timeout the plan gives to operations. */
export const SETUP_TIMEOUT: Nanos = 60e9;

/** The context with a timeout of at least `timeout`. */
export function withTimeout<Context extends ClientContext>(context: Context, timeout: Nanos): Context {
  return timeout > context.timeout ? { ...context, timeout, timeoutMs: Math.round(timeout / 1e6) } : context;
}

/** A {@link ClientContext} with the addresses of the system's services. Its `nodes` are those of one service. */
export interface ServiceContext<Options = unknown, Name extends string = string>
  extends ClientContext<Options> {
  /** The name of the node's service, or of the system if it has no services. */
  readonly service: string;
  /** The first port of that service; 0 if it has none. */
  readonly port: number;
  /** The {@link ServiceAddress} of each service, by name. */
  readonly services: ServiceAddresses<Name>;
}

/** A planted bug. `--bug NAME` sets `plan.bug` to its name, by which the system switches it on. */
export interface Bug {
  readonly name: string;
  readonly summary: string;
  /**
   * The workload that exposes the bug. If this field or `plan` is set, `faultline hunt BUG` and `faultline zoo` search
   * with that workload and plan. If neither is set, they vary workloads and faults as they would for an unknown bug.
   */
  readonly workload?: string;
  /** Other fields that a plan needs to expose the bug: faults, nodes, options. */
  readonly plan?: PlanInput;
}

/** The fields of a system that are the same on every backend. */
export interface SystemBase<Options = unknown> {
  /** The system's name. A plan has the system's options under it: `--set NAME.option=value`. */
  readonly name: string;
  /** One sentence for `faultline list systems`. */
  readonly summary?: string;
  /** The schema of the system's options: a `z.object` whose fields all have defaults or are optional. */
  readonly options?: z.ZodType<Options>;
  /** Defaults for the system's plans: workload, faults, nodes, duration, … */
  readonly defaults?: PlanInput;
  /**
   * Set if the `concurrency` of the defaults was written as a count per node, such as `2n`.
   *
   * @hidden
   */
  readonly threadsPerNode?: number;
  /**
   * Returns defaults for a workload's options that follow from the system's, such as the consistency model of an
   * isolation level.
   */
  workloadDefaults?(workload: string, options: Options): Plan["workloadOptions"];
  readonly bugs?: readonly Bug[];
  /**
   * False if nodes keep nothing on disk. Faults that restart a node or hit its disk are then left out, and the scope of
   * each verdict says so.
   */
  readonly durable?: boolean;
  /** Throws UsageError if the plan asks for what the system cannot do, on any backend. */
  check?(plan: Plan, options: Options): void;
  /**
   * Returns notes for the scope of every verdict, also of suites and studies. Use them to warn that these options make the system safer than
   * its usual configuration, so that a pass may not hold in production. For example, the built-in Redis notes when its
   * persistence keeps writes that a default Redis loses in a crash.
   */
  remarks?(options: Options): readonly string[];
  /**
   * Returns the server's version, and these options as its operator would write them, such as `--election-timeout=1500`.
   * The answer of a study names the version, and the settings in which its choice differs from the other configurations.
   */
  serverTerms?(
    options: Options,
    plan: Plan,
  ): { readonly version?: string | undefined; readonly settings?: readonly string[] };
  /**
   * Tests whether a node is ready: resolve if the node serves clients, and reject otherwise. Faultline repeats the call
   * while it waits for the node. Without this function, Faultline tries a read through the workload's client. In a
   * replicated store where only the leader serves reads, a follower that responds with a refusal also counts as ready.
   */
  ready?(context: ClientContext<Options>): Promise<unknown>;
  /**
   * Prepares the system, for example by creating a schema. Faultline calls this function when all nodes have started,
   * before the workload begins. The context is that of the first node that clients connect to. If the promise rejects,
   * Faultline retries until the boot times out, so the function must be safe to repeat.
   */
  setup?(context: ClientContext<Options>): Promise<unknown>;
  /**
   * Resolves to whether the node believes that it is the leader, or to its term as leader. Without it, Faultline
   * infers the leader of a replicated store from its responses and its heartbeats.
   */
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
  const fields = parsePlanWith(LooseFields, { ...input, system: system.name }, "plan");
  return { ...fields, [system.name]: optionsOf(system, input) } as unknown as Plan;
}
