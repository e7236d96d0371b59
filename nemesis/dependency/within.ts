/**
 * Gives a service the faults that it has as a system. A fault that needs an ability of single services, such as their
 * `admin`, gets a view of the cluster in which that service's replicas are the only nodes. So it runs unchanged.
 */
import type { Cluster } from "../../core/cluster.ts";
import { allUnfinished, type Fault, type Injector, type Unfinished } from "../../core/fault.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Json } from "../../core/history/op.ts";
import { providedBy, type ServiceNodes, servicesFor } from "../../core/plan/services.ts";
import type { Random } from "../../core/runtime/random.ts";

/** The services that have the fault's abilities, and enough replicas for it. */
export function hostsOf({ needs, leastNodes }: Fault, services: readonly ServiceNodes[]): ServiceNodes[] {
  return (servicesFor(needs, services) ?? []).filter(({ nodes }) => nodes.length >= leastNodes);
}

/** The service of a target such as "db", "db:one" or "db-1"; undefined for a general one. */
export function serviceNamedBy(
  target: Json | undefined,
  services: readonly ServiceNodes[],
): ServiceNodes | undefined {
  const [named = ""] = typeof target === "string" ? target.split(":") : [];
  return services.find(({ name, nodes }) => name === named || nodes.includes(named));
}

/** Returns `fault` itself if the backend provides all that it needs. `target` is the plan's. */
export function withinService(fault: Fault, services: readonly ServiceNodes[], target?: string): Fault {
  if (providedBy(services, fault.needs).length === 0) return fault;
  const targeted = serviceNamedBy(target, services);
  const hosts = targeted === undefined ? hostsOf(fault, services) : [targeted];
  return {
    ...fault,
    schedule: (options) =>
      fault.schedule({ ...options, nodes: hosts.flatMap(({ nodes }) => nodes), services: hosts }),
    open(cluster, runtime, calls) {
      const injectors = hosts.map(
        (host) => [host, fault.open(viewOf(cluster, host), runtime, calls)] as const,
      );
      return new ServiceInjector(
        new Map(injectors),
        services,
        runtime.random.fork(`service of ${fault.name}`),
      );
    },
  };
}

function viewOf(cluster: Cluster<unknown>, { name, nodes }: ServiceNodes): Cluster<unknown> {
  return {
    nodes,
    services: cluster.services,
    can: { ...cluster.can, ...cluster.canIn?.(name) },
    api: (...client) => cluster.api(...client),
    leaders: async () => (await cluster.leaders()).filter((node) => nodes.includes(node)),
    ...(cluster.search && { search: cluster.search }),
    ready: (some) => cluster.ready(some),
    stop: () => cluster.stop(),
  };
}

/** Each start goes to the service that its `target` names, or else to a random one. */
class ServiceInjector implements Injector {
  readonly #injectors: ReadonlyMap<ServiceNodes, Injector>;
  readonly #services: readonly ServiceNodes[];
  readonly #random: Random;
  #active: Injector | undefined;

  constructor(
    injectors: ReadonlyMap<ServiceNodes, Injector>,
    services: readonly ServiceNodes[],
    random: Random,
  ) {
    this.#injectors = injectors;
    this.#services = services;
    this.#random = random;
  }

  async invoke(f: string, value: Json): Promise<Json> {
    if (faultCall(f).verb === "heal") return (await this.#active?.invoke(f, value)) ?? null;
    const { target, round = 0 } = fields(value);
    const service =
      serviceNamedBy(target, this.#services) ??
      this.#random.fork(Number(round)).pick([...this.#injectors.keys()]);
    const injector = this.#injectors.get(service);
    if (injector === undefined) throw new Error(`it cannot hit service ${service.name}`);
    if (injector !== this.#active) await this.heal();
    this.#active = injector;
    return { service: service.name, ...fields(await injector.invoke(f, value)) };
  }

  async heal(): Promise<Json> {
    return (await this.#active?.heal()) ?? null;
  }

  async settle(): Promise<void> {
    for (const injector of this.#injectors.values()) await injector.settle?.();
  }

  observed(): Promise<unknown> | undefined {
    return this.#active?.observed?.();
  }

  lateError(): string | undefined {
    return [...this.#injectors.values()].flatMap((injector) => injector.lateError?.() ?? [])[0];
  }

  isIneffective(): boolean {
    return [...this.#injectors.values()].some((injector) => injector.isIneffective?.());
  }

  unfinished(): Unfinished | undefined {
    return allUnfinished([...this.#injectors.values()].map((injector) => injector.unfinished?.()));
  }

  hits(): number {
    return [...this.#injectors.values()].reduce((sum, injector) => sum + injector.hits(), 0);
  }

  idle(): number {
    return [...this.#injectors.values()].reduce((sum, injector) => sum + injector.idle(), 0);
  }
}
