/** Links between members whose faults come from a firewall on the bridge between them. */

import type { Clients, LinkFault, LinkHandle } from "../../../core/cluster.ts";
import type { Json, NodeId } from "../../../core/history/op.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import { turns } from "../../turns.ts";
import type { Outage, RealLinkHandle, RealLinks } from "../machines.ts";
import type { TookEffect } from "../runtime.ts";
import { type AddressPairs, type Firewall, packetsOf, unable } from "./firewall.ts";
import { LIST_LISTENERS, LIST_SOCKETS, type Listening, peersIn, portsIn } from "./sockets.ts";

/** Packet faults other than loss. */
export interface Detour {
  /** Puts fault `id` in force beside all others. */
  add(id: number, pairs: AddressPairs, fault: LinkFault, listening: Listening): Promise<void>;
  /** Ends it, if there is one of this number, and gives what it did to how many packets. */
  remove(id: number): Promise<{ readonly [effect: string]: number }>;
}

/** Where the members' traffic passes. */
export interface Switch {
  readonly firewall: Firewall;
  readonly detour?: Detour;
  address(node: NodeId): string;
  /** The tester's own address, as members see it. */
  readonly tester: string;
  /**
   * Runs nft where the bridge is, once for each list of words, and returns what it prints. All calls take one round trip
   * together. One word of many commands is one transaction.
   */
  nft(...calls: readonly (readonly string[])[]): Promise<string>;
  /**
   * Ends every connection between a member and an address, or all that it has, with a reset. Returns how many sockets
   * that were.
   */
  reset(node: NodeId, address?: string): Promise<number>;
  /** Runs a command in the network of a member, and returns what it prints. */
  runBeside(node: NodeId, words: readonly string[]): Promise<string>;
}

export class FirewallLinks implements RealLinks, Clients, Outage {
  readonly #switch: Switch;
  readonly #active: number[] = [];
  /** Healed faults, whose chains and counters are deleted when the next fault begins. */
  #healed: number[] = [];
  #next = 1;
  /** How many faults are active or about to begin. */
  #unhealed = 0;
  #isClosed = false;
  /** Changes are applied one at a time, since each one lists all active faults. */
  readonly #change = turns();

  constructor(where: Switch) {
    this.#switch = where;
  }

  async inject(
    pairs: readonly (readonly [from: NodeId, to: NodeId])[],
    fault: LinkFault,
  ): Promise<RealLinkHandle> {
    const address = (end: NodeId): string =>
      end === CLIENTS ? this.#switch.tester : this.#switch.address(end);
    // Only the ports of the senders tell their requests from their replies. Clients listen nowhere.
    const isOfConnections = fault.aim !== undefined || fault.refuse === true;
    const senders = new Set(pairs.flatMap(([from]) => (isOfConnections && from !== CLIENTS ? from : [])));
    const ports = await Promise.all(
      [...senders].map(
        async (node) => [address(node), portsIn(await this.#switch.runBeside(node, LIST_LISTENERS))] as const,
      ),
    );
    return this.#inject(
      pairs.map(([from, to]) => [address(from), address(to)]),
      fault,
      Object.fromEntries(ports),
    );
  }

  async silence(node: NodeId, others: readonly NodeId[]): Promise<LinkHandle> {
    const own = this.#switch.address(node);
    const all = [...others.map((other) => this.#switch.address(other)), this.#switch.tester];
    return this.#inject(
      all.flatMap((address) => [[own, address] as const, [address, own] as const]),
      { cut: true },
    );
  }

  stall(node: NodeId): Promise<LinkHandle> {
    return this.#inject([[this.#switch.address(node), this.#switch.tester]], { hold: true });
  }

  async hangUp(node: NodeId): Promise<void> {
    await this.#switch.reset(node);
  }

  /** Refuses further faults. Returns whether all faults have been healed. */
  close(): boolean {
    this.#isClosed = true;
    return this.#unhealed === 0;
  }

  async #inject(
    addresses: AddressPairs,
    fault: LinkFault,
    listening: Listening = {},
  ): Promise<RealLinkHandle> {
    const { firewall, detour } = this.#switch;
    const beyond = unable(fault);
    if (beyond !== undefined && detour === undefined)
      throw new Error(`a firewall cannot do this to links: ${beyond}`);
    if (addresses.length === 0) return { heal: async () => ({ dropped: 0 }) };
    if (this.#isClosed) throw new Error("the run has ended");
    const id = this.#next++;
    this.#unhealed++;
    await this.#change(async () => {
      const deletions = this.#healed.map((old) => firewall.forget(old)).join("");
      await this.#switch.nft([deletions + firewall.add(id, addresses, fault, this.#active)]);
      this.#healed = [];
      this.#active.push(id);
      if (beyond !== undefined) await detour?.add(id, addresses, fault, listening);
    });
    let healed: ReturnType<LinkHandle["heal"]> | undefined;
    return {
      heal: (tookEffect) => {
        healed ??= this.#change(() => this.#heal(id, tookEffect)).catch((error: unknown) => {
          healed = undefined;
          throw error;
        });
        return healed;
      },
    };
  }

  async #heal(id: number, tookEffect?: TookEffect): ReturnType<LinkHandle["heal"]> {
    const { firewall, detour } = this.#switch;
    const effects = await detour?.remove(id);
    const others = this.#active.filter((other) => other !== id);
    const dropped = packetsOf(await this.#switch.nft([firewall.leave(others)], firewall.askCounter(id)));
    tookEffect?.();
    this.#active.splice(0, this.#active.length, ...others);
    this.#healed.push(id);
    this.#unhealed--;
    return { dropped, ...effects };
  }

  async reset(a: NodeId, b: NodeId): Promise<Json> {
    return { sockets: await this.#switch.reset(a, this.#switch.address(b)) };
  }

  async resetClients(node: NodeId): Promise<Json> {
    return { sockets: await this.#switch.reset(node, this.#switch.tester) };
  }

  async peersOf(node: NodeId, others: readonly NodeId[]): Promise<readonly NodeId[]> {
    const addresses = peersIn(await this.#switch.runBeside(node, LIST_SOCKETS));
    return addresses.flatMap((address) => others.filter((other) => this.#switch.address(other) === address));
  }
}
