/** A cluster that somebody else runs, as the runner and the faults see it. */
import net from "node:net";
import tls from "node:tls";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import type { Abilities, Cluster } from "../../core/cluster.ts";
import type { Nanos, NodeId, Process } from "../../core/history/op.ts";
import { patienceOf } from "../../core/plan/patience.ts";
import type { ServiceAddresses, ServiceNodes } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { type ClientContext, optionsOf, type ServiceContext, type SystemBase } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { RealRuntime } from "../real/runtime.ts";
import { LeaderSearch, newestClaim, termOf } from "../services/admin/leaders.ts";
import { bounded } from "../services/admin/requests.ts";
import { entryOf, serviceAt } from "../services/services.ts";
import type { AttachedSystem } from "./definition.ts";
import type { Layout } from "./layout.ts";

const PAUSE: Nanos = 250 * MILLISECOND;
const LEADER_TIMEOUT: Nanos = 2 * SECOND;
const SETUP_TIMEOUT: Nanos = 30 * SECOND;

type Endpoints = ReadonlyMap<NodeId, Endpoint>;

export interface ClusterParts<Api> {
  readonly plan: Plan;
  readonly system: AttachedSystem;
  readonly layout: Layout;
  /** The tester's own requests never pass a proxy. */
  readonly direct: Endpoints;
  readonly ofClients: Endpoints;
  readonly can: Abilities;
  readonly runtime: RealRuntime;
  connect(context: ClientContext): Api;
  /** Is called whenever a node that should come back fails its probe. */
  noteFailure(node: NodeId): void;
}

export class AttachedCluster<Api> implements Cluster<Api> {
  readonly nodes: readonly NodeId[];
  readonly services: readonly ServiceNodes[] | undefined;
  readonly entry: readonly NodeId[];
  readonly can: Abilities;
  readonly search: LeaderSearch = new LeaderSearch();
  readonly #errors = new Map<NodeId, string>();
  readonly #parts: ClusterParts<Api>;
  /** No service's `setup` runs: it migrates or configures a server that Faultline has started. */
  readonly #hooks: { readonly [Hook in "setup" | "ready" | "leads"]: SystemBase[Hook] };

  constructor(parts: ClusterParts<Api>) {
    const { plan, system, layout, can } = parts;
    const { definition, nodes, name } = entryOf(layout.services);
    this.nodes = [...layout.targets.keys()];
    this.services = plan.services && layout.services;
    this.entry = nodes;
    this.can = can;
    this.#parts = parts;
    const isOwn = system.services?.[name]?.options === undefined;
    const { ready, leads } = isOwn ? definition : system;
    const { tenancy } = system;
    this.#hooks = {
      ready: tenancy?.ready ?? ready,
      leads: tenancy?.leads ?? leads,
      setup: (tenancy ?? system).setup,
    };
  }

  api(node: NodeId, process?: Process, servedBy?: (node: NodeId) => void): Api {
    const { plan, ofClients, connect } = this.#parts;
    const context = this.#context(ofClients, node, Math.round(plan.timeout * SECOND), process);
    return connect({ ...context, ...(servedBy && { servedBy }) });
  }

  /** Only a second attempt allows for a slow system, since it waits as long for a node that hangs. */
  async leaders(): Promise<readonly NodeId[]> {
    const longest = patienceOf(this.#parts.plan, LEADER_TIMEOUT);
    const leading = await this.#leading(LEADER_TIMEOUT);
    if (leading.length > 0 || longest <= LEADER_TIMEOUT) return leading;
    this.search.vacancies++;
    return this.#leading(longest);
  }

  #leading(timeout: Nanos): Promise<readonly NodeId[]> {
    return this.search.among(this.entry, async (node) => {
      const term = termOf(await this.send(node, this.#hooks.leads, timeout));
      if (term !== undefined) this.#parts.runtime.traceAt(node, "seen-leading", { term });
      return term;
    });
  }

  apparentLeader(): Promise<NodeId | undefined> {
    return newestClaim(this.entry, (node) => this.send(node, this.#hooks.leads, LEADER_TIMEOUT));
  }

  async ready(nodes: readonly NodeId[]): Promise<void> {
    const { runtime, noteFailure } = this.#parts;
    const probe = (node: NodeId): Promise<void> =>
      this.serves(node).then(
        () => void this.#errors.delete(node),
        (error: unknown) => {
          this.#errors.set(node, error instanceof Error ? error.message : String(error));
          noteFailure(node);
          throw error;
        },
      );
    await Promise.all(nodes.map((node) => retried(runtime, () => probe(node))));
  }

  whyUnready(node: NodeId): string | undefined {
    return this.#errors.get(node);
  }

  /** Rejects with the reason why the node does not serve. */
  async serves(node: NodeId): Promise<void> {
    if (this.entry.includes(node) && this.#hooks.ready !== undefined)
      await this.send(node, this.#hooks.ready);
    else await this.accepts(node);
  }

  /** Rejects unless a connection opens. Built-in clients may negotiate TLS in their own protocol. */
  accepts(node: NodeId): Promise<void> {
    const { direct, plan, system } = this.#parts;
    const { address: host, port, tls: secure, url } = direct.get(node) as Endpoint;
    const options = { host, port, timeout: 1_000 * plan.timeout };
    const isTls = secure !== undefined && system.tenancy === undefined && url.startsWith("https:");
    const socket = isTls ? tls.connect({ ...options, ...secure }) : net.connect(options);
    return new Promise<void>((resolve, reject) => {
      socket.on("error", reject).once("timeout", () => reject(new Error("connecting timed out")));
      socket.once(isTls ? "secureConnect" : "connect", resolve);
    }).finally(() => socket.destroy());
  }

  async setUp(): Promise<void> {
    await this.send(this.entry[0] as NodeId, this.#hooks.setup, patienceOf(this.#parts.plan, SETUP_TIMEOUT));
  }

  async stop(): Promise<void> {
    this.#parts.runtime.stop();
  }

  /** Makes a request of the tester's own. */
  send<T>(
    node: NodeId,
    request: ((context: ServiceContext) => Promise<T>) | undefined,
    timeout = Math.max(LEADER_TIMEOUT, Math.round(this.#parts.plan.timeout * SECOND)),
  ): Promise<T | undefined> {
    const { direct, runtime } = this.#parts;
    return bounded(runtime, timeout, async () => request?.(this.#context(direct, node, timeout)));
  }

  #context(endpoints: Endpoints, node: NodeId, timeout: Nanos, process?: Process): ServiceContext {
    const { plan, system, layout, runtime } = this.#parts;
    const { name, nodes } = serviceAt(layout.services, node);
    const at = (each: NodeId): Endpoint => endpoints.get(each) ?? missing(`node ${each}`);
    const endpoint = at(node);
    const services: Record<string, ServiceAddresses[string]> = {};
    for (const each of Object.keys(system.services ?? {}))
      Object.defineProperty(services, each, { configurable: true, get: () => missing(`service ${each}`) });
    for (const service of layout.services) {
      const { address, port, url } = at(service.nodes[0] as NodeId);
      const all = service.nodes.map((each) => ({ name: each, address: at(each).address }));
      const value = { address, port, url, urls: service.nodes.map((each) => at(each).url), nodes: all };
      Object.defineProperty(services, service.name, { enumerable: true, value });
    }
    return {
      ...{ node, nodes, service: name, services, plan, process, runtime, timeout, endpoint },
      address: endpoint.address,
      port: endpoint.port,
      addressOf: (each) => at(each).address,
      endpoints: nodes.map(at),
      timeoutMs: Math.ceil(timeout / MILLISECOND),
      options: optionsOf(system, plan),
      network: undefined,
    };
  }
}

/** Calls `attempt` until it resolves, at least twice. After `limit`, rejects with its last error. */
export async function retried(
  runtime: RealRuntime,
  attempt: () => Promise<void>,
  limit = Infinity,
): Promise<void> {
  const deadline = runtime.clock.monotonic() + limit;
  for (let isFirst = true; ; isFirst = false, await wait(runtime, PAUSE)) {
    try {
      return await attempt();
    } catch (error) {
      if (!isFirst && runtime.clock.monotonic() >= deadline) throw error;
    }
  }
}

function missing(what: string): never {
  throw new UsageError(`a client requests ${what}, which has no endpoint; add one as SERVICE=URL`);
}
