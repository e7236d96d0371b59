/**
 * Puts each node on the loopback interface, at its own address in 127.0.0.0/8, which Linux always has. Only root may
 * disturb the traffic there, so proxies between the nodes inject the faults that they can.
 */

import { once } from "node:events";
import { Worker } from "node:worker_threads";
import type { LinkFault, LinkHandle, Links } from "../../core/cluster.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { program } from "../installation.ts";
import { reapAbandoned } from "../real/host/reap.ts";
import { freeNetwork } from "../real/network/addresses.ts";
import { turns } from "../turns.ts";
import type { Fabric } from "./fabric.ts";

/** Ports that a server on the wildcard address is likely to occupy. */
const PROBED = [2379, 2380];
/** The last byte of addresses: those that members are known by, and those behind the proxies. */
const FIRST = 1;
const BEHIND = 101;

export interface Fronts {
  /** The mark of the run whose processes the nodes are. Without one, every caller counts as a client. */
  readonly mark?: string;
  /** Where callers look for a node, and where it is. A front's port 0 stands for any that is free. */
  readonly routes: readonly Route[];
}

export interface Route {
  readonly node: NodeId;
  readonly front: Socket;
  /** Only the tester's user is let through to a Unix socket. */
  readonly back: Socket | { readonly path: string };
}

/** The Unix socket at which a node listens in place of a port. */
export interface PrivateSocket {
  readonly port: number;
  readonly path: string;
}

interface Socket {
  readonly host: string;
  readonly port: number;
}

/** The reply to an order: the counts of its effects. */
export type Effects = { readonly [effect: string]: number };

export type Order =
  | {
      readonly kind: "inject";
      readonly id: number;
      readonly pairs: readonly (readonly [from: NodeId, to: NodeId])[];
      readonly fault: LinkFault;
    }
  | { readonly kind: "heal"; readonly id: number }
  | { readonly kind: "reset"; readonly between: readonly [NodeId, NodeId] };

/**
 * `ports` are those that members listen at; unless they are `proxied`, links are left alone. Ends members of runs whose
 * reaper is gone as well.
 */
export async function loopback(
  nodes: readonly NodeId[],
  mark: string,
  ports: readonly number[] | undefined,
  proxied: boolean = ports !== undefined,
  sockets: ReadonlyMap<NodeId, PrivateSocket> = new Map(),
): Promise<Fabric> {
  await reapAbandoned([], async () => {});
  const hosts = [FIRST, BEHIND].flatMap((first) => nodes.map((_, i) => first + i));
  const network = await freeNetwork(hosts, ports ?? PROBED);
  const at = (first: number) => (node: NodeId) => `${network}.${first + nodes.indexOf(node)}`;
  const address = at(FIRST);
  const listen = (node: NodeId): string => sockets.get(node)?.path ?? at(proxied ? BEHIND : FIRST)(node);
  const routes = nodes.flatMap((node): Route[] => {
    const [host, socket] = [address(node), sockets.get(node)];
    if (socket) return [{ node, front: { host, port: socket.port }, back: { path: socket.path } }];
    return ((proxied && ports) || []).map((port) => ({
      node,
      front: { host, port },
      back: { host: listen(node), port },
    }));
  });
  const links = routes.length > 0 ? await ProxiedLinks.open({ mark, routes }) : undefined;
  return {
    address,
    listen,
    inside: (_, command) => command,
    ...(proxied && links && { links }),
    close: async () => links?.close(),
  };
}

export class ProxiedLinks implements Links {
  /** Of the fronts, in the order of the routes. */
  ports: readonly number[] = [];
  readonly #proxies: Worker;
  #next = 0;
  /** Orders are answered one after the other. */
  readonly #inTurn = turns();

  private constructor(fronts: Fronts) {
    this.#proxies = new Worker(program("cluster/processes/proxies"), { workerData: fronts });
  }

  static async open(fronts: Fronts): Promise<ProxiedLinks> {
    const links = new ProxiedLinks(fronts);
    [links.ports] = await once(links.#proxies, "message");
    return links;
  }

  async inject(
    pairs: readonly (readonly [from: NodeId, to: NodeId])[],
    fault: LinkFault,
  ): Promise<LinkHandle> {
    const id = this.#next++;
    await this.#ask({ kind: "inject", id, pairs, fault });
    let effects: Promise<Effects> | undefined;
    return {
      heal: () => {
        effects ??= this.#ask({ kind: "heal", id });
        return effects;
      },
    };
  }

  reset(a: NodeId, b: NodeId): Promise<Json> {
    return this.#ask({ kind: "reset", between: [a, b] });
  }

  resetClients(node: NodeId): Promise<Json> {
    return this.reset(node, CLIENTS);
  }

  async close(): Promise<void> {
    await this.#proxies.terminate();
  }

  #ask(order: Order): Promise<Effects> {
    return this.#inTurn(async () => {
      this.#proxies.postMessage(order);
      const [effects] = await once(this.#proxies, "message");
      return effects as Effects;
    });
  }
}
