/** The fields with which a system declares its services. Each backend declares the fields for how their nodes run. */
import type { NodeId } from "../../core/history/op.ts";
import type { ServiceNodes, ServiceTls, StandIn } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
import type { ServiceContext, SystemBase } from "../../core/system.ts";
import type { RealSystem } from "./program.ts";

/** What a service has beyond the fields that it shares with a system. */
export interface ServiceSettings<Options = unknown> {
  /** How many nodes run it; 1 by default. `--set NAME.replicas=3` changes it. */
  readonly replicas?: number | undefined;
  /** Values for the service's `options`, unless a plan sets others. */
  readonly settings?: Partial<Options>;
  /** The services that must be ready before it first starts. By default, those whose address its `program` reads. */
  readonly dependsOn?: readonly string[] | undefined;
  /**
   * If true, a node that exits by itself is restarted after a second, and the exit is not reported as a crash. If
   * false, Faultline gives no node such a restart. By default, a node gets the restart only if it may have found a
   * dependency down: the node was started before the cluster had recovered from its faults, it exited within ten
   * seconds, and its service depends on another service or uses `startsAfter`.
   */
  readonly restart?: boolean | undefined;
  /**
   * "majority" if the service serves while a minority of its nodes is gone or cut off; "all" by default. A caller that is
   * given the addresses of all its nodes must then go on serving too.
   */
  readonly quorum?: "all" | "majority" | undefined;
  /** A path that responds to GET with 2xx once the node serves, or a function that resolves then. */
  readonly ready?: string | { probe(context: ServiceContext<Options>): Promise<unknown> }["probe"];
  /**
   * The port that client libraries assume for this kind of server, such as 5432 for PostgreSQL. In the simulator, on
   * `docker` and on `processes`, this port replaces the first of `ports`. The service keeps its original port if a
   * server of this machine occupies the usual port.
   */
  readonly usualPort?: number;
  /** Returns the URL that a driver connects to; `http://ADDRESS:PORT` by default, or `https://…` with `tls`. */
  url?(node: { readonly address: string; readonly port: number; readonly options: Options }): string;
  /**
   * Returns what a client needs, if the first port speaks TLS with these options. `http`, `ready` and the built-in clients
   * then use it. `{}` is enough for a server that asks for no certificate.
   */
  tls?(options: Options): Partial<ServiceTls> | undefined;
  /**
   * Abilities that the service lacks, each with a reason. Faults that need one skip the service: `{ disks: "it is a
   * managed service" }`.
   */
  readonly lacks?: ServiceNodes["lacks"];
  /**
   * Whether the plan uses the service, which it calls `name`, only to see what the other services do.
   *
   * @hidden
   */
  observesIn?(plan: Plan, name: string): boolean;
  /** Returns the service that replaces this one in the simulator, at the same ports. */
  simulatedAs?(options: Options): ServiceBase;
  /** In a service that `simulatedAs` returns, this tells the report which program replaces which. */
  readonly standIn?: StandIn;
}

export interface ServiceBase<Options = unknown>
  extends ServiceSettings<Options>,
    Pick<SystemBase<Options>, "options" | "check" | "remarks" | "leads">,
    Pick<RealSystem<Options>, "admin" | "versions" | "logs"> {
  /**
   * Prepares the service, for example by creating a schema. Faultline calls this function with the context of the
   * service's first node, when all nodes of the service have started. If the promise rejects, Faultline retries until
   * the boot times out, so the function must be safe to repeat.
   */
  setup?(context: ServiceContext<Options>): Promise<unknown>;
  /**
   * The key under which the service's own options appear in the `plan` that its functions get. With the name "cache",
   * the options are in `plan.cache`. The default is the service's key in `services`.
   */
  readonly name?: string;
  /** TCP ports that a node listens on. A node is up when the first accepts connections. */
  readonly ports?: readonly number[];
}

export interface SystemOfServices<Options = unknown>
  extends SystemBase<Options>,
    Pick<ServiceSettings<Options>, "tls"> {
  /** The system's services, by name. A system without them is one service, whose nodes are n1, n2, … */
  readonly services?: { readonly [name: string]: ServiceBase };
  /**
   * The service that clients connect to. The default is the last user-defined service that has a port and on which no
   * other depends.
   */
  readonly entry?: string;
  /** Returns the names of the nodes, for a system with its own `places` whose nodes are not called n1, n2, … */
  nodeNames?(plan: Plan): readonly NodeId[];
}
