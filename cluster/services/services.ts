/**
 * The services of one run. Every backend runs services, and a system that declares none counts as one service. Each
 * service sees the plan as if it were the whole system, so a system's definition works as a service unchanged.
 */

import type { NodeId } from "../../core/history/op.ts";
import { suggestion } from "../../core/plan/names.ts";
import { nodesOf, replicaNames, type ServiceAddresses, type ServiceNodes } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
import { type ClientContext, optionsOf, type ServiceContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { providedAbilities } from "./admin/provided.ts";
import type { ServiceBase, ServiceSettings, SystemOfServices } from "./definition.ts";
import { addressedBy, dependenciesOf, sampleProgram, whollyKnown } from "./dependencies.ts";
import { type Layout, layoutOf } from "./layout.ts";
import { isPortFree } from "./ports.ts";
import { respondsAt } from "./probes.ts";
import { declaredTls } from "./tls/declaration.ts";

export interface Service<System = SystemOfServices> extends ServiceNodes {
  /** For messages: "service api", or "system etcd" if it is the only one. */
  readonly label: string;
  readonly definition: System & Pick<ServiceBase, "ports" | "usualPort" | "url" | "tls" | "restart">;
  /** The plan with the service's replicas as `nodes`, and its options under the name of its definition. */
  readonly plan: Plan;
  /** Whether clients connect to this service. */
  readonly isEntry: boolean;
  /** How its nodes differ, which their programs say. */
  layout?(): Layout;
}

const known = new WeakMap<Plan, WeakMap<object, readonly Service[]>>();

/** Returns the services in the order of their nodes. `plan` must have passed `withServices`. Throws UsageError. */
export function servicesOf<System extends SystemOfServices>(
  system: System,
  plan: Plan,
): readonly Service<System>[] {
  const { name, services: declared } = system;
  if (declared === undefined) {
    const label = `system ${name}`;
    const nodes = system.nodeNames?.(plan) ?? nodesOf(plan);
    const service = { name, label, definition: system, plan, nodes, dependsOn: [], isEntry: true };
    return [withLayout(service, () => addressesOf([service], (node) => node))];
  }
  const ofPlan = known.get(plan) ?? new WeakMap();
  known.set(plan, ofPlan);
  if (!ofPlan.has(system)) ofPlan.set(system, namedServices(system, plan));
  return ofPlan.get(system) as readonly Service<System>[];
}

export function serviceAt<Each extends ServiceNodes>(services: readonly Each[], node: NodeId): Each {
  const found = services.length === 1 ? services[0] : services.find(({ nodes }) => nodes.includes(node));
  if (found === undefined) throw new Error(`no node is called ${node}`);
  return found;
}

export function entryOf<System>(services: readonly Service<System>[]): Service<System> {
  return services.find(({ isEntry }) => isEntry) as Service<System>;
}

export function portsOf(services: readonly Service[]): number[] {
  return [...new Set(services.flatMap((service) => service.nodes.flatMap((node) => portsAt(service, node))))];
}

/** The ports of one node. Clients connect to the first. */
export function portsAt({ definition, layout }: Service, node: NodeId): readonly number[] {
  return layout?.().get(node)?.ports ?? definition.ports ?? [];
}

const layouts = new WeakMap<Plan, WeakMap<object, Layout>>();

/** The programs are called at the first use. Servers in lock-step and nodes written for the simulator are all alike. */
function withLayout<Each extends Service>(service: Each, addresses: () => ServiceAddresses): Each {
  const { definition, nodes, plan } = service;
  const { program, lockstep, node, simulation } = Object(definition);
  if (program === undefined || (lockstep ?? node ?? simulation?.attach) !== undefined) return service;
  const layout = (): Layout => {
    const ofPlan = layouts.get(plan) ?? new WeakMap();
    if (!ofPlan.has(definition)) {
      const programs = nodes.map((name, i) => [name, sampleProgram(service, addresses(), i)] as const);
      layouts.set(plan, ofPlan.set(definition, layoutOf(definition.ports ?? [], new Map(programs))));
    }
    return ofPlan.get(definition) as Layout;
  };
  return { ...service, layout };
}

/** The definitions of a system's services as a backend finds them, or the system itself. */
export function definitionsOf<System extends SystemOfServices>(
  system: System,
): readonly (Omit<System, "name"> & Pick<ServiceSettings, "simulatedAs">)[] {
  return system.services === undefined ? [system] : (Object.values(system.services) as unknown as System[]);
}

export function addressesOf(
  services: readonly Service[],
  addressOf: (node: NodeId) => string,
): ServiceAddresses {
  const entries = services.map((service) => {
    const { name, nodes: names, definition, plan } = service;
    const ports = names.map((node) => portsAt(service, node)[0] ?? 0);
    const nodes = names.map((node) => {
      const { aliases = [], published } = service.layout?.().get(node) ?? {};
      return {
        name: node,
        address: addressOf(node),
        ...(aliases.length > 0 && { aliases }),
        ...(published && { published }),
      };
    });
    const tls = declaredTls(service);
    const urls = nodes.map(({ address }, i) => {
      const port = ports[i] as number;
      return (
        definition.url?.({ address, port, options: optionsOf(definition, plan) }) ??
        `${tls ? "https" : "http"}://${address}:${port}`
      );
    });
    const [port = 0] = ports;
    return [name, { address: nodes[0]?.address, port, url: urls[0], urls, nodes, ...(tls && { tls }) }];
  });
  return Object.fromEntries(entries);
}

/** The context for the clients and probes of one node of the service. */
export function contextIn(
  service: Service,
  services: ServiceAddresses,
  context: ClientContext,
): ServiceContext {
  return { ...context, service: service.name, port: portsAt(service, context.node)[0] ?? 0, services };
}

function namedServices(system: SystemOfServices, plan: Plan): readonly Service[] {
  const plain = Object.entries(system.services ?? {}).map(([name, service]) =>
    atUsualPort(serviceOf(name, service, system, plan)),
  );
  const addresses = addressesOf(plain, (node) => node);
  const dependencies = dependenciesOf(plain, system, addresses);
  const linked = plain.map((service) => {
    const dependsOn = dependencies.get(service.name) ?? [];
    const knowsAllOf = whollyKnown(service, dependsOn, addresses);
    return withLayout(
      { ...service, dependsOn, knowsAllOf, addressedBy: (node) => addressedBy(service, node, addresses) },
      () => addresses,
    );
  });
  const entry = chooseEntry(linked, system);
  return linked.map((service) => (service === entry ? asEntry(service, system, plan) : service));
}

/** A server gets the port that drivers assume, unless this machine has a server there. */
function atUsualPort(service: Service): Service {
  const { usualPort, ports = [] } = service.definition;
  if (usualPort === undefined || !isPortFree(usualPort, service.plan.place)) return service;
  return { ...service, definition: { ...service.definition, ports: [usualPort, ...ports.slice(1)] } };
}

function serviceOf(name: string, given: ServiceBase, system: SystemOfServices, whole: Plan): Service {
  const { replicas = 1, ...settings } = whole.services?.[name] ?? {};
  const isReplaced = whole.place === "simulated" && !whole.linuxPrograms?.includes(name);
  const standIn = isReplaced ? given.simulatedAs?.(settings) : undefined;
  const { ready, ...service } =
    standIn === undefined
      ? given
      : { ...(given.url && { url: given.url }), ...(given.tls && { tls: given.tls }), ...standIn };
  const lacks = (given.lacks ?? service.lacks) && { ...service.lacks, ...given.lacks };
  // A service without options of its own has the system's.
  const hasOwn = service.options !== undefined;
  const identity = hasOwn
    ? { name: service.name ?? name }
    : { name: system.name, ...(system.options && { options: system.options }) };
  const options = hasOwn && { [identity.name]: standIn === undefined ? settings : (standIn.settings ?? {}) };
  const probe = typeof ready === "string" ? respondsAt(ready) : ready;
  const nodes = replicaNames(name, replicas);
  const plan = { ...withVersionsOf(name, nodes, whole), nodes: replicas, ...options };
  // The events that a system declares itself concern all its nodes.
  const hasOwnEvents = Object(system).clientEvents ?? Object(system).simulation?.events;
  return {
    name,
    label: `service ${name}`,
    definition: { ...service, ...identity, ...(probe && { ready: probe }) },
    plan,
    nodes,
    dependsOn: [],
    quorum: given.quorum,
    hasLeader: Object(service).leads !== undefined,
    ...(lacks && { lacks }),
    abilities: providedAbilities(service, plan).filter((ability) => ability !== "events" || !hasOwnEvents),
    isEntry: false,
    standIn: standIn?.standIn,
    ...(given.observesIn?.(whole, name) && { isObserver: true }),
  };
}

/** The plan without the versions of other services. */
function withVersionsOf(name: string, nodes: readonly NodeId[], whole: Plan): Plan {
  const { upgrade, nodeVersions = {}, ...rest } = whole;
  const own = Object.entries(nodeVersions).filter(([node]) => nodes.includes(node));
  return {
    ...rest,
    ...(upgrade?.service === name && { upgrade }),
    ...(own.length > 0 && { nodeVersions: Object.fromEntries(own) }),
  };
}

function chooseEntry(services: readonly Service[], { name, entry }: SystemOfServices): Service {
  if (entry !== undefined) {
    const names = services.map((service) => service.name);
    if (names.includes(entry)) return services[names.indexOf(entry)] as Service;
    throw new UsageError(
      `system ${name} has no service ${entry} for its clients; ${suggestion(entry, names)}`,
    );
  }
  const listening = services.filter(({ definition }) => definition.ports?.[0] !== undefined);
  // A built-in service has options of its own, and is there to be used by the others.
  const own = listening.filter(({ definition }) => definition.name === name);
  const outermost = own.filter((each) => !own.some(({ dependsOn }) => dependsOn.includes(each.name)));
  return (outermost.at(-1) ?? listening.at(-1) ?? services.at(-1)) as Service;
}

/** Adds the system's own `setup` and `ready` to the service that its clients connect to. */
function asEntry(service: Service, system: SystemOfServices, plan: Plan): Service {
  const own = service.definition;
  const ofSystem = (context: ServiceContext): ServiceContext => ({
    ...context,
    plan,
    options: optionsOf(system, plan),
  });
  const inTurn = (hook: "setup" | "ready") =>
    system[hook] && {
      async [hook](context: ServiceContext): Promise<void> {
        await own[hook]?.(context);
        await system[hook]?.(ofSystem(context));
      },
    };
  return { ...service, isEntry: true, definition: { ...own, ...inTurn("setup"), ...inTurn("ready") } };
}

/** The nodes whose disks are written back before the load. */
export function durablyBooted(services: readonly Service[]): NodeId[] {
  return services.flatMap(({ definition, nodes }) =>
    "durableBoot" in definition && definition.durableBoot ? nodes : [],
  );
}
