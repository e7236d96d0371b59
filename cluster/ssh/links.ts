/** Links between nodes on several hosts. The host of a packet's sender injects the fault, so each packet meets it once. */
import type { Clients, LinkFault, LinkHandle, Links } from "../../core/cluster.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { Outage } from "../real/machines.ts";
import type { Host } from "./hosts.ts";
import type { Pairs } from "./protocol.ts";

export class RemoteLinks implements Links, Clients, Outage {
  /** Whether several hosts have counted the requests or replies for one `nth`, each by itself. */
  hasSplitCount = false;
  readonly #hostOf: (node: NodeId) => Host;

  constructor(hostOf: (node: NodeId) => Host) {
    this.#hostOf = hostOf;
  }

  async inject(pairs: Pairs, fault: LinkFault): Promise<LinkHandle> {
    // A client's packets begin on the host of their node.
    const senders = pairs.map(([from, to]) => this.#hostOf(from === CLIENTS ? to : from));
    const parts = await Promise.all(
      [...new Set(senders)].map(async (host) => {
        const own = pairs.filter((_, i) => senders[i] === host);
        return { host, id: await host.channel.call("injectLinks", own, fault) };
      }),
    );
    this.hasSplitCount ||= parts.length > 1 && fault.aim?.nth !== undefined;
    let healed: ReturnType<LinkHandle["heal"]> | undefined;
    return {
      async heal() {
        if (healed !== undefined) return healed;
        const sum: { [effect: string]: number } = { dropped: 0 };
        for (const effects of await Promise.all(
          parts.map(({ host, id }) => host.channel.call("healLinks", id)),
        ))
          for (const [effect, count] of Object.entries(effects)) sum[effect] = (sum[effect] ?? 0) + count;
        healed = Promise.resolve(sum);
        return sum;
      },
    };
  }

  silence(node: NodeId, others: readonly NodeId[]): Promise<LinkHandle> {
    const pairs = [...others, CLIENTS].flatMap((other) => [[node, other] as const, [other, node] as const]);
    return this.inject(pairs, { cut: true });
  }

  stall(node: NodeId): Promise<LinkHandle> {
    return this.inject([[node, CLIENTS]], { hold: true });
  }

  async hangUp(node: NodeId): Promise<void> {
    await this.#hostOf(node).channel.call("hangUp", node, null);
  }

  async reset(a: NodeId, b: NodeId): Promise<Json> {
    return { sockets: await this.#hostOf(a).channel.call("hangUp", a, b) };
  }

  resetClients(node: NodeId): Promise<Json> {
    return this.reset(node, CLIENTS);
  }

  peersOf(node: NodeId, others: readonly NodeId[]): Promise<readonly NodeId[]> {
    return this.#hostOf(node).channel.call("peersOf", node, others);
  }
}
