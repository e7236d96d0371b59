/** Finds the dependencies between services: those that are declared, or else the addresses that each program reads. */
import { unlessThrown } from "../../core/attempt.ts";
import type { NodeId } from "../../core/history/op.ts";
import { suggestion } from "../../core/plan/names.ts";
import type { ServiceAddresses } from "../../core/plan/services.ts";
import { optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { SystemOfServices } from "./definition.ts";
import type { NumberedPeer, Program, ServiceNodeContext } from "./program.ts";
import type { Service } from "./services.ts";

type Graph = Map<string, string[]>;

/** Returns the dependencies of each service, which have no cycle. Throws UsageError. */
export function dependenciesOf(
  services: readonly Service[],
  system: SystemOfServices,
  addresses: ServiceAddresses,
): ReadonlyMap<string, readonly string[]> {
  const names = services.map(({ name }) => name);
  const graph: Graph = new Map(names.map((name) => [name, []]));
  const declared = (name: string) => system.services?.[name]?.dependsOn;
  for (const name of names)
    for (const other of declared(name) ?? []) {
      if (!names.includes(other))
        throw new UsageError(
          `service ${name} depends on ${other}, which is unknown; ${suggestion(other, names)}`,
        );
      if (reaches(graph, other, name))
        throw new UsageError(`services ${name} and ${other} depend on each other; remove one dependsOn`);
      graph.get(name)?.push(other);
    }
  // Of two services that read each other's address, the one that is declared first starts first.
  for (const service of services.toReversed())
    if (declared(service.name) === undefined)
      for (const other of addressesRead(service, addresses))
        if (!reaches(graph, other, service.name)) graph.get(service.name)?.push(other);
  return graph;
}

/** Those of its `dependencies` for which the program of a service has the address of every node. */
export function whollyKnown(
  service: Service,
  dependencies: readonly string[],
  addresses: ServiceAddresses,
): readonly string[] {
  if (dependencies.length === 0) return [];
  const words = wordsOfProgram(service, addresses, 0);
  return dependencies.filter((name) => addresses[name]?.nodes.every(({ address }) => words.has(address)));
}

/** The nodes whose addresses the program of `node` has, in the order in which it has them. */
export function addressedBy(service: Service, node: NodeId, addresses: ServiceAddresses): readonly NodeId[] {
  const all = Object.values(addresses).flatMap(({ nodes }) => nodes);
  return [...wordsOfProgram(service, addresses, service.nodes.indexOf(node))].flatMap(
    (word) => all.find(({ address }) => address === word)?.name ?? [],
  );
}

function wordsOfProgram(service: Service, addresses: ServiceAddresses, position: number): Set<string> {
  return new Set(programText(service, addresses, position).split(/\\[nrt]|[^\w-]/));
}

function reaches(graph: Graph, from: string, to: string): boolean {
  return from === to || (graph.get(from) ?? []).some((next) => reaches(graph, next, to));
}

function addressesRead(service: Service, addresses: ServiceAddresses): Set<string> {
  const read = new Set<string>();
  const services = new Proxy(addresses, {
    get(target, name: string) {
      if (Object.hasOwn(target, name)) read.add(name);
      return target[name];
    },
  });
  programText(service, services);
  return read;
}

/** The program of the node at this position, as JSON. */
function programText(service: Sampled, services: ServiceAddresses, position = 0): string {
  return unlessThrown(() => JSON.stringify(sampleProgram(service, services, position) ?? null), "");
}

type Sampled = Pick<Service, "definition" | "nodes" | "plan">;

/** The program of the node at this position, with names in place of addresses. Undefined if there is none. */
export function sampleProgram(
  { definition, nodes: names, plan }: Sampled,
  services: ServiceAddresses,
  position: number,
): Program | undefined {
  const nodes = names.map((name, i) => ({ name, id: i + 1, address: name })) as [NumberedPeer];
  const node = nodes[position] as NumberedPeer;
  try {
    return (definition as { program?(node: ServiceNodeContext): Program }).program?.({
      ...node,
      listen: node.address,
      directory: "/node",
      nodes,
      founding: true,
      backend: plan.place === "docker" ? "docker" : "processes",
      options: optionsOf(definition, plan),
      plan,
      services,
    });
  } catch {
    // The backend calls the program again, and reports what is wrong with it.
    return undefined;
  }
}
