/** Proxies between the clients and the endpoints, for link faults. */
import { randomInt } from "node:crypto";
import type { NodeId } from "../../core/history/op.ts";
import { ProxiedLinks } from "../processes/loopback.ts";
import type { Address } from "./targets.ts";

export interface Proxies {
  readonly links: ProxiedLinks;
  /** In the order of the targets. */
  readonly fronts: readonly Address[];
}

/**
 * Each proxy has its own loopback address and the port of its endpoint, for clients that know only their `address`. It
 * takes any free port if that one is taken or privileged, and on macOS, which has only 127.0.0.1.
 */
export async function openProxies(targets: ReadonlyMap<NodeId, Address>): Promise<Proxies> {
  const network = `127.${randomInt(1, 255)}.${randomInt(0, 255)}`;
  const open = async (
    keepsPort: boolean,
    hostOf = (i: number): string => `${network}.${i + 1}`,
  ): Promise<Proxies> => {
    const routes = [...targets].map(([node, { host, port }], i) => ({
      node,
      front: { host: hostOf(i), port: keepsPort ? port : 0 },
      back: { host, port },
    }));
    const links = await ProxiedLinks.open({ routes });
    return {
      links,
      fronts: routes.map(({ front }, i) => ({ host: front.host, port: links.ports[i] as number })),
    };
  };
  return open(true)
    .catch(() => open(false))
    .catch(() => open(false, () => "127.0.0.1"));
}
