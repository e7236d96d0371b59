/** Defines a system under test as one value, from which each part of Faultline reads its own fields. */

import type { AttachedSystem } from "../cluster/attached/definition.ts";
import type { ContainerSystem } from "../cluster/docker/definition.ts";
import type { ServiceBase } from "../cluster/services/definition.ts";
import type {
  AdminOperations,
  OperatorRequests,
  Program,
  ServiceNodeContext,
} from "../cluster/services/program.ts";
import type { SimulatedSystem } from "../cluster/simulator/definition.ts";
import type { LockstepSystem } from "../cluster/simulator/lockstep/definition.ts";
import { isObject } from "../core/history/json.ts";
import type { Place } from "../core/place.ts";
import type { SearchableSystem } from "../core/plan/hints.ts";
import { nested } from "../core/plan/layers.ts";
import type { PlanInput } from "../core/plan.ts";
import type { ClientContext, ServiceContext } from "../core/system.ts";
import type { WorkloadFactory } from "../core/workload.ts";
import type { RequestInput } from "../nemesis/consensus/own-request.ts";
import { raftOf, withQuorum } from "../protocols/raft/declaration.ts";
import type { ExplainedSystem } from "../reports/explain/explainer.ts";
import type { Clients } from "../workloads/clients.ts";
import type { HttpContext } from "../workloads/connection.ts";
import { withComposeServices } from "./compose.ts";
import { type Connected, type Connecting, withConnections, withHttp } from "./connect.ts";
import { withNamedErrors } from "./hooks/settings.ts";

/**
 * A system under test, as {@link defineSystem} returns it.
 *
 * @property tls Returns the certificates that a client needs if the first of `ports` speaks TLS with these options, and
 * undefined otherwise. `http`, `ready` and the built-in clients then connect with TLS. Return `{}` for a server that
 * asks for no client certificate.
 */
export interface SystemDefinition<Options = unknown>
  extends SimulatedSystem<Options>,
    SearchableSystem<Options>,
    ContainerSystem<Options>,
    LockstepSystem<Options>,
    AttachedSystem<Options>,
    ExplainedSystem {
  /** The system's services, by name. A system without them is one service, whose nodes are n1, n2, … */
  readonly services?: { readonly [name: string]: ServiceDefinition<Options> };
  /** The clients through which workloads talk to the system. Each enables the built-in workloads that need it. */
  readonly clients: Clients<Options>;
  /** The system's own workloads, made by {@link defineWorkload}. The first is the default. */
  readonly workloads?: readonly WorkloadFactory<unknown>[];
  /**
   * Lets a system start its nodes with its own code. Each key is the name of a backend, such as "processes". When a
   * plan selects that backend, Faultline calls the function and uses the result instead of the built-in backend. The
   * function's argument `connect` opens the workload's client for one node.
   */
  readonly places?: {
    readonly [backend: string]: <Api>(connect: (context: ClientContext) => Api) => Place<Api>;
  };
}

/** The known functions of `admin`. The results of the requests that only make a node do something are not read. */
type KnownAdmin<Options, Context> = Omit<
  AdminOperations<Options, Context>,
  keyof OperatorRequests<Context> | "compact" | "defragment"
> &
  OperatorRequests<Context> & {
    compact?(context: Context & RequestInput, keep: number, isShared?: boolean): Promise<unknown>;
    defragment?(context: Context & RequestInput): Promise<unknown>;
  };

/** The second form gives an operator's own requests their context. An instance of a class fits only the first. */
type DeclaredAdmin<Options, Context> =
  | KnownAdmin<Options, Context>
  | (KnownAdmin<Options, Context> & {
      readonly [name: string]: ((context: Context & RequestInput) => unknown) | object | undefined;
    });

/**
 * The argument of {@link defineSystem}. Its functions get the addresses of the services, whose names are `Name`.
 *
 * @property clientDefaults A function that returns the environment variables (`env`) and the `flags` with which a
 * command-line client, such as `psql`, reaches a node. `replay --exec` applies them to the command that you give it.
 */
export interface SystemDescription<Options = unknown, Name extends string = string, Connection = unknown>
  extends Omit<SystemDefinition<Options>, "services" | "clients" | "admin">,
    Connecting<Options, NoInfer<Name>, Connection> {
  /** The system's services, by name. A system without them is one service, whose nodes are n1, n2, … */
  readonly services?: {
    readonly [name in Name]: Omit<ServiceDefinition<NoInfer<Options>, NoInfer<Name>>, "admin"> & {
      readonly admin?: DeclaredAdmin<NoInfer<Options>, HttpContext<NoInfer<Options>, NoInfer<Name>>>;
    };
  };
  /** The clients through which workloads talk to the system. Each enables the built-in workloads that need it. */
  readonly clients?: Clients<Options, HttpContext<Options, NoInfer<Name>> & Connected<NoInfer<Connection>>>;
  /**
   * The system's administrative requests. Each known one enables the faults that need it, and a function of any other
   * name, such as `rebuild`, becomes a fault of that name.
   */
  readonly admin?: DeclaredAdmin<
    Options,
    HttpContext<Options, NoInfer<Name>> & Connected<NoInfer<Connection>>
  >;
  ready?(context: HttpContext<Options, NoInfer<Name>> & Connected<NoInfer<Connection>>): Promise<unknown>;
  setup?(context: HttpContext<Options, NoInfer<Name>> & Connected<NoInfer<Connection>>): Promise<unknown>;
  leads?(
    context: HttpContext<Options, NoInfer<Name>> & Connected<NoInfer<Connection>>,
  ): Promise<boolean | number | undefined>;
}

/**
 * The fields with which a system gets the built-in clients of a protocol, such as those of {@link redisClients}. Spread
 * them into the argument of {@link defineSystem}, before the fields that replace or use them.
 */
export interface ProtocolClients<Options, Connection>
  extends Pick<SystemDefinition<Options>, "workloadDefaults" | "check" | "loadDrivers"> {
  connect(context: ServiceContext<Options>): Connection | Promise<Connection>;
  readonly clients: Clients<Options, HttpContext<Options> & Connected<Connection>>;
}

/**
 * One service of a system: how its nodes run. It has no clients. `Name` is the union of the names of the system's
 * services.
 */
export interface ServiceDefinition<Options = unknown, Name extends string = string>
  extends ServiceBase<Options>,
    Pick<SimulatedSystem<Options>, "node" | "simulation">,
    Pick<LockstepSystem<Options>, "lockstep" | "hasPeers">,
    Pick<
      ContainerSystem<Options>,
      | "install"
      | "image"
      | "compose"
      | "failoverMs"
      | "bootTimeoutMs"
      | "syncsDirectories"
      | "durableBoot"
      | "clientDefaults"
    > {
  /** Returns what one node runs. It must have no side effects. */
  program?(node: ServiceNodeContext<Options, Name>): Program;
}

/** A service that fits into any system, because its options are independent of the system's. */
export type SharedService = Pick<ServiceDefinition, "name" | "replicas" | "ports">;

/**
 * Describes a system under test: what its nodes run, and how workloads talk to it. Export the result from a file and
 * pass that file as `--system`, or list it in {@link defineConfig}.
 *
 * @example
 * export default defineSystem({
 *   name: "shop",
 *   services: {
 *     db: postgres(),
 *     api: {
 *       replicas: 2,
 *       ports: [8080],
 *       program: ({ services }) => ({ command: ["node", "api.js"], env: { DATABASE_URL: services.db.url } }),
 *     },
 *   },
 *   clients: {
 *     counter: ({ http }) => ({ add: (amount) => http.post("/add", { amount }), read: () => http.get("/total") }),
 *   },
 * });
 */
export function defineSystem<
  Options = Record<never, never>,
  Name extends string = string,
  Connection = unknown,
>(system: SystemDescription<Options, Name, Connection>): SystemDefinition<Options>;
export function defineSystem<Options = Record<never, never>>(
  system: SystemDefinition<Options>,
): SystemDefinition<Options>;
export function defineSystem(given: object): SystemDefinition {
  const system = given as Omit<SystemDefinition, "clients"> & Partial<SystemDefinition>;
  const { services, clients } = system;
  if (system.protocol) raftOf(system);
  const named = Object.entries(services ?? {}).map(([name, service]) => [name, normalized(service)]);
  const whole = {
    ...withQuorum(normalized(system)),
    ...(isObject(services) && { services: Object.fromEntries(named) }),
    ...(isObject(system.defaults) && { defaults: nested(system.defaults) as PlanInput }),
    clients: clients ?? {},
  };
  return withComposeServices(withConnections(withHttp(withNamedErrors(whole))));
}

const SWITCHES: readonly string[] = ["restart", "syncsDirectories", "durable"];

/** Takes fields as untyped code gives them: `failoverMs` as in YAML, digits from `process.env`, and `isCi && value`. */
function normalized<Definition>(definition: Definition): Definition {
  if (!isObject(definition)) return definition;
  const numeric = (value: unknown): unknown =>
    typeof value === "string" && /^\d+$/.test(value) ? Number(value) : value;
  const { ports, replicas, bootTimeoutMs } = definition;
  const failoverMs = numeric(definition.failoverMs);
  const absent = Object.keys(definition).filter(
    (field) => definition[field] === false && !SWITCHES.includes(field),
  );
  const changed = {
    ...Object.fromEntries(absent.map((field) => [field, undefined])),
    ...(typeof failoverMs === "number" && failoverMs > 0 && { failoverMs: () => failoverMs }),
    ...(Array.isArray(ports) && !ports.every(Number.isInteger) && { ports: ports.map(numeric) }),
    ...(typeof replicas === "string" && { replicas: numeric(replicas) }),
    ...(typeof bootTimeoutMs === "string" && { bootTimeoutMs: numeric(bootTimeoutMs) }),
  };
  return Object.keys(changed).length === 0 ? definition : { ...definition, ...changed };
}

/**
 * Describes a service that has options of its own, or that several systems share. Any other service can be a plain
 * object in the `services` of {@link defineSystem}.
 *
 * @example
 * const cache = defineService({
 *   name: "cache",
 *   options: z.object({ megabytes: z.number().default(64) }),
 *   ports: [11211],
 *   program: ({ listen, options }) => ({ command: ["memcached", "-l", listen, "-m", options.megabytes] }),
 * });
 */
export function defineService<Options = Record<never, never>>(
  service: ServiceDefinition<Options>,
): SharedService {
  return service;
}
