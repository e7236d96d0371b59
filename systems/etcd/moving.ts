/**
 * Clients that have a connection to every member, as etcd's own client has, and leave a member that is dead or cut off.
 * No request is sent twice. The requests and watches that a client leaves behind end with an error, which the history
 * records, and the workload decides what to attempt again.
 */
import type { NodeId } from "../../core/history/op.ts";
import type { Mover, Routed } from "../../core/runner/mover.ts";
import { CONNECT, type Connectable, connectAhead } from "../../core/runtime/connectable.ts";
import type { Runtime } from "../../core/runtime/runtime.ts";
import {
  ApiError,
  type KvApi,
  type KvRequest,
  type KvResponse,
  type Watch,
  type WatchHandlers,
} from "../../workloads/etcd/client/api.ts";
import type { Caller, WatchCreateRequest } from "../../workloads/etcd/client/request.ts";
import { CONNECTION_LOST, CONNECTION_REFUSED } from "./errors.ts";
import { MemberHealth } from "./member-health.ts";

type ApiOf = (node: NodeId) => KvApi;

export class MovingClients implements Mover<KvApi> {
  readonly clients = new Set<MovingClient>();
  /** Undefined while the clients stay with their own members. */
  health: MemberHealth | undefined;
  readonly #nodes: readonly NodeId[];
  readonly #apiOf: ApiOf;
  readonly #runtime: Runtime;
  #down: readonly NodeId[] = [];

  constructor(nodes: readonly NodeId[], apiOf: ApiOf, runtime: Runtime) {
    this.#nodes = nodes;
    this.#apiOf = apiOf;
    this.#runtime = runtime;
  }

  async start(): Promise<void> {
    if (this.health !== undefined) return;
    const apis = new Map(this.#nodes.map((node) => [node, this.#apiOf(node)]));
    this.health = new MemberHealth(apis, this.#runtime, () => this.#review());
    await this.health.start();
  }

  stop(): void {
    this.health?.close();
    this.health = undefined;
    this.#review();
  }

  open(home: NodeId, apiOf: ApiOf, servedBy: (node: NodeId) => void): Routed<KvApi> {
    const first = this.#nodes.indexOf(home);
    const order = [...this.#nodes.slice(first), ...this.#nodes.slice(0, first)];
    const client = new MovingClient(this, order, apiOf, servedBy);
    this.clients.add(client);
    return { api: client, route: () => client.route() };
  }

  #review(): void {
    const down = this.#nodes.filter((node) => this.health?.rankOf(node) === 0);
    const hasReturned = this.health !== undefined && this.#down.some((node) => !down.includes(node));
    this.#down = down;
    for (const client of [...this.clients]) {
      client.review();
      if (hasReturned) void connectAhead(client);
    }
  }
}

class MovingClient implements KvApi, Connectable {
  readonly #all: MovingClients;
  /** The members in the order in which the client prefers them, beginning with its own. */
  readonly #order: readonly NodeId[];
  readonly #apiOf: ApiOf;
  readonly #servedBy: (node: NodeId) => void;
  readonly #apis = new Map<NodeId, KvApi>();
  /** The requests and watches that are open at the current member. */
  readonly #open = new Set<object>();
  #node: NodeId;
  #isClosed = false;

  constructor(all: MovingClients, order: readonly NodeId[], apiOf: ApiOf, servedBy: (node: NodeId) => void) {
    this.#all = all;
    this.#order = order;
    this.#apiOf = apiOf;
    this.#servedBy = servedBy;
    this.#node = order[0] as NodeId;
  }

  /** A client goes back to its own member once that has recovered, unless it would have to give up a watch for that. */
  route(): NodeId {
    const best = this.#best();
    if (this.#open.size === 0) this.#node = best;
    return this.#node;
  }

  /** Leaves the current member if another member is in a better state. */
  review(): void {
    const [{ health }, best, left] = [this.#all, this.#best(), this.#node];
    if (best === left || (health && health.rankOf(best) === health.rankOf(left))) return;
    this.#node = best;
    this.#open.clear();
    this.#apis.get(left)?.close();
    this.#apis.delete(left);
  }

  [CONNECT](): Promise<unknown> {
    const reachable = this.#order.filter((node) => this.#all.health?.rankOf(node) !== 0);
    return Promise.all(reachable.map((node) => connectAhead(this.#at(node))));
  }

  async request<R extends KvRequest>(request: R, caller?: Caller): Promise<KvResponse<R["kind"]>> {
    const [node, pending] = [this.#node, {}];
    this.#open.add(pending);
    try {
      const response = await this.#at(node).request(request, caller);
      this.#servedBy(node);
      return response;
    } catch (error) {
      if (error instanceof ApiError && [CONNECTION_LOST, CONNECTION_REFUSED].includes(error.message))
        this.#all.health?.lost(node);
      throw error;
    } finally {
      this.#open.delete(pending);
    }
  }

  watch(request: WatchCreateRequest, handlers: WatchHandlers, caller?: Caller): Watch {
    const own: WatchHandlers = {
      response: (response) => handlers.response(response),
      ended: (reason) => {
        this.#open.delete(own);
        handlers.ended(reason);
      },
    };
    this.#open.add(own);
    return this.#at(this.#node).watch(request, own, caller);
  }

  close(): void {
    this.#isClosed = true;
    this.#all.clients.delete(this);
    for (const api of this.#apis.values()) api.close();
  }

  #best(): NodeId {
    const { health } = this.#all;
    return this.#order.reduce((best, node) =>
      health && health.rankOf(node) > health.rankOf(best) ? node : best,
    );
  }

  #at(node: NodeId): KvApi {
    const api = this.#apis.get(node) ?? this.#apiOf(node);
    this.#apis.set(node, api);
    if (this.#isClosed) api.close();
    return api;
  }
}
