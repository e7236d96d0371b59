/** The fields with which a system declares its services. Each backend declares the fields for how their nodes run. */
import type { NodeId } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { ServiceNodes, StandIn } from "../../core/services.ts";
import type { ServiceContext, SystemBase } from "../../core/system.ts";

/** What a service has beyond the fields that it shares with a system. */
export interface ServiceSettings<Options = unknown> {
  /** How many nodes run it; 1 by default. `--set NAME.replicas=3` changes it. */
  readonly replicas?: number | undefined;
  /** Values of its `options`, unless a plan sets others. */
  readonly settings?: Partial<Options>;
  /** The services that must be ready before it first starts. By default, those whose address its `program` reads. */
  readonly dependsOn?: readonly string[] | undefined;
  /**
   * A supervisor starts a node again a second after it has ended by itself, and that is no finding. By default this
   * holds only for a node that ends while it starts during a fault, since its dependencies may be down.
   */
  readonly restart?: boolean | undefined;
  /** A path that responds to GET with 2xx once the node serves, or a function that resolves then. */
  readonly ready?: string | { probe(context: ServiceContext<Options>): Promise<unknown> }["probe"];
  /** What a driver connects to; `http://ADDRESS:PORT` by default. */
  url?(node: { readonly address: string; readonly port: number; readonly options: Options }): string;
  /** Faults that need one of these abilities pass over it, for the reason given: `{ disks: "it is a managed service" }`. */
  readonly lacks?: ServiceNodes["lacks"];
  /** What runs in its place in the simulator, at the same ports. */
  simulatedAs?(options: Options): ServiceBase;
  /** Of what `simulatedAs` returns: for the report to say. */
  readonly standIn?: StandIn;
}

export interface ServiceBase<Options = unknown>
  extends ServiceSettings<Options>,
    Pick<SystemBase<Options>, "options" | "check" | "leads"> {
  /** Runs once, against the first node, when the service's nodes are up. Tried again if it rejects. */
  setup?(context: ServiceContext<Options>): Promise<unknown>;
  /** Of a service with `options`: the field under which its functions find them in their `plan`. */
  readonly name?: string;
  /** TCP ports that a node listens on. A node is up when the first accepts connections. */
  readonly ports?: readonly number[];
}

export interface SystemOfServices<Options = unknown> extends SystemBase<Options> {
  /** By name. A system without them is one service, whose nodes are n1, n2, … */
  readonly services?: { readonly [name: string]: ServiceBase };
  /** The service that clients connect to. By default the last of the user's own that has a port and serves no other. */
  readonly entry?: string;
  /** For a system with `places` of its own whose nodes are not called n1, n2, … */
  nodeNames?(plan: Plan): readonly NodeId[];
}
