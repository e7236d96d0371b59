/** The services of a plan, and the names of their nodes. The plan alone determines them, so a stored run needs no code. */

import { z } from "zod";
import { viewOf } from "../cluster/views.ts";
import type { Ability } from "../cluster.ts";
import type { NodeId } from "../history/op.ts";
import type { PlanInput } from "../plan.ts";

/** A service as faults see it. */
export interface ServiceNodes {
  readonly name: string;
  readonly nodes: readonly NodeId[];
  /** The services that this one connects to. They are ready before it first starts. */
  readonly dependsOn: readonly string[];
  /** The services in `dependsOn` for which this service's program is given the address of every node. */
  readonly knowsAllOf?: readonly string[];
  /**
   * The nodes of other services whose addresses the program of `node` is given, in the order in which it gets them.
   *
   * @hidden
   */
  addressedBy?(node: NodeId): readonly NodeId[];
  /** "majority" if it serves while a minority of its nodes is broken. */
  readonly quorum?: "all" | "majority" | undefined;
  /** True if the service declares `leads`, so that Faultline can ask which of its nodes is the leader. */
  readonly hasLeader?: boolean;
  /** The abilities that the backend has for other services but not for this one, each with the reason. */
  readonly lacks?: { readonly [ability: string]: string | undefined };
  /**
   * The abilities, such as taking snapshots, that come from this service's own `admin`, `versions` and events. A fault
   * that uses such an ability acts on the nodes of this service only.
   */
  readonly abilities?: readonly Ability[];
  readonly standIn?: StandIn | undefined;
  /**
   * True for a mock that only shows the workload what the other services do.
   *
   * @hidden
   */
  readonly isObserver?: boolean;
}

export const StandInFields = z.object({ by: z.string(), of: z.string() });
/** Which program runs in place of which, where a backend cannot run a service's own. */
export interface StandIn extends Readonly<z.infer<typeof StandInFields>> {}
export const StandIn: z.ZodType<StandIn> = StandInFields;

/** The addresses of a service's nodes. */
export interface ServiceAddress {
  /** The host of the first node. `port` and `url` also belong to that node. */
  readonly address: string;
  /** The first of the service's `ports`; 0 if it has none. */
  readonly port: number;
  /** What a driver connects to, such as `postgres://…`; by default `http://ADDRESS:PORT`, or `https://…` with `tls`. */
  readonly url: string;
  /** The URL of each node. */
  readonly urls: readonly string[];
  /** Each node, with the other host names by which its peers know it, if it has any. */
  readonly nodes: readonly {
    readonly name: NodeId;
    readonly address: string;
    readonly aliases?: readonly string[];
    /** Its ports by those at which its Compose file publishes them. */
    readonly published?: { readonly [port: string]: number };
  }[];
  /** What a client needs if the service speaks TLS. */
  readonly tls?: ServiceTls | undefined;
}

/** What a client needs for a service that speaks TLS. The first three are texts in PEM, or empty. */
export interface ServiceTls {
  /** The authority of the server's certificate. Without one, Faultline's clients accept any certificate. */
  readonly ca: string;
  /** The client's certificate. */
  readonly cert: string;
  /** The private key of `cert`. */
  readonly key: string;
  /** The name that clients ask for (SNI). */
  readonly servername?: string | undefined;
}

export type ServiceAddresses<Name extends string = string> = { readonly [name in Name]: ServiceAddress };

type Sized = Pick<PlanInput, "services">;

/**
 * Returns the names of the nodes of a system without services.
 *
 * @example
 * nodeNames(3); // ["n1", "n2", "n3"]
 */
export function nodeNames(count: number): NodeId[] {
  return Array.from({ length: count }, (_, i) => `n${i + 1}`);
}

/** api-1, api-2, … */
export function replicaNames(service: string, replicas = 1): NodeId[] {
  return Array.from({ length: replicas }, (_, i) => `${service}-${i + 1}`);
}

/** All nodes of a plan, service by service. */
export function nodesOf({ nodes, services }: Sized & { readonly nodes: number }): NodeId[] {
  if (services === undefined) return nodeNames(nodes);
  return Object.entries(services).flatMap(([name, { replicas }]) => replicaNames(name, replicas));
}

/** The names that resolve to a node: its own, and for the first replica that of its service. */
export function hostNames(node: NodeId): string[] {
  return node.endsWith("-1") ? [node, node.slice(0, -2)] : [node];
}

/** The number that a node's name ends with: 2 for n2 and for api-2. */
export function replicaNumber(node: NodeId): number {
  return Number(/\d+$/.exec(node)?.[0]);
}

/** The services into which a fault that has these `needs` can be injected. */
export function servicesFor(
  needs: readonly string[],
  services: readonly ServiceNodes[] | undefined,
): readonly ServiceNodes[] | undefined {
  const own = providedBy(services, needs);
  return services?.filter(
    ({ lacks, abilities }) =>
      needs.every((ability) => lacks?.[ability] === undefined) &&
      own.every((ability) => abilities?.includes(ability)),
  );
}

/** The nodes and services that a fault may hit. A fault that hides the system tests nothing, so `aim` has to name an observer. */
export function withoutObserver<
  Whole extends {
    readonly nodes: readonly NodeId[];
    readonly services?: readonly ServiceNodes[] | undefined;
  },
>(whole: Whole, aim = ""): Whole {
  const { nodes, services = [] } = whole;
  const observer = services.find(({ isObserver }) => isObserver);
  if (observer === undefined || services.length === 1) return whole;
  if (aim.split(/[^\w.-]+/).some((word) => word === observer.name || observer.nodes.includes(word)))
    return whole;
  return viewOf(whole, {
    nodes: nodes.filter((node) => !observer.nodes.includes(node)),
    services: services
      .filter((each) => each !== observer)
      .map((each) => ({ ...each, dependsOn: each.dependsOn.filter((name) => name !== observer.name) })),
  } as unknown as Partial<Whole>);
}

/** Those of `needs` that single services provide, and not the backend. */
export function providedBy(
  services: readonly ServiceNodes[] | undefined,
  needs: readonly string[],
): Ability[] {
  const provided = new Set(services?.flatMap(({ abilities = [] }) => abilities));
  return [...provided].filter((ability) => needs.includes(ability));
}

/** `plan` with another number of replicas of one service. */
export function withReplicas<Given extends Sized>(plan: Given, service: string, replicas: number): Given {
  const services = { ...plan.services, [service]: { ...plan.services?.[service], replicas } };
  return { ...plan, services, nodes: nodesOf({ nodes: 0, services }).length };
}

/** A text with the names that the user gave the nodes. What is quoted or in a path is no node, and stays. */
export function withNodeNames(text: string, names: { readonly [node: NodeId]: string } = {}): string {
  return text.replace(/(?<![\w"/.-])n\d+(?![\w"/-])/g, (node) => names[node] ?? node);
}
