/** IP addresses, names, ports and directories of a simulated cluster. */
import { isIP } from "node:net";
import type { Nanos } from "../../core/history/op.ts";
import { hostNames } from "../../core/services.ts";
import { CLIENTS, type SimulatedNetwork } from "../simulated/network.ts";

/** TEST-NET-3 of RFC 5737: no real host has such an address. */
export const SUBNET = "203.0.113";
export const LOOPBACK = "127.0.0.1";
const CLIENTS_NUMBER = 254;
const FIRST_EPHEMERAL = 32_768;
const EPHEMERAL_PORTS = 28_232;

/** Of the node at this position of the cluster, from 0. */
export function addressAt(position: number): string {
  return `${SUBNET}.${position + 1}`;
}

/** Where a host's disk is mounted. */
export function directoryOf(host: string): string {
  return `/faultline/${host}`;
}

/** Loopback and wildcard addresses. */
export function isLocal(address: string): boolean {
  return address.startsWith("127.") || ["0.0.0.0", "::", "::1", "::ffff:127.0.0.1"].includes(address);
}

/** A port is named with its protocol: "tcp/80", "udp/53", "unix/PATH". */
export class Addresses {
  readonly #network: SimulatedNetwork;
  readonly #ofHosts = new Map<string, string>();
  readonly #ofNames = new Map<string, string>();
  readonly #hosts = new Map<string, string>();
  /** The hosts that have ever listened on each port. */
  readonly #owners = new Map<string, Set<string>>();
  readonly #ephemerals = new Map<string, number>();

  constructor(network: SimulatedNetwork, nodes: readonly string[]) {
    this.#network = network;
    for (const [i, node] of nodes.entries()) this.#ofHosts.set(node, addressAt(i));
    this.#ofHosts.set(CLIENTS, `${SUBNET}.${CLIENTS_NUMBER}`);
    for (const [host, address] of this.#ofHosts) this.#hosts.set(address, host);
    for (const node of nodes)
      for (const name of hostNames(node)) this.#ofNames.set(name.toLowerCase(), this.of(node));
    this.#ofNames.set(CLIENTS, this.of(CLIENTS));
  }

  of(host: string): string {
    return this.#ofHosts.get(host) ?? LOOPBACK;
  }

  /** The address of a name; undefined if there is none. */
  lookUp(name: string): string | undefined {
    if (isIP(name) !== 0) return name;
    const plain = name.toLowerCase().replace(/\.$/, "");
    return plain === "localhost" ? LOOPBACK : this.#ofNames.get(plain);
  }

  hostAt(address: string): string | undefined {
    return this.#hosts.get(address.replace(/^::ffff:/, ""));
  }

  /**
   * The host that `from` reaches at an address. Many programs put all nodes on localhost, each with a port of its own:
   * a port that only one host has ever opened is that host's.
   */
  route(from: string, address: string, port: string): string | undefined {
    if (!isLocal(address)) return this.hostAt(address);
    const [owner = from, ...others] = this.#owners.get(port) ?? [];
    return others.length === 0 ? owner : from;
  }

  ephemeralPort(host: string): number {
    const count = this.#ephemerals.get(host) ?? 0;
    this.#ephemerals.set(host, count + 1);
    return FIRST_EPHEMERAL + (count % EPHEMERAL_PORTS);
  }

  canBind(host: string, address: string): boolean {
    return isLocal(address) || this.hostAt(address) === host;
  }

  /** Whether a process of the host listens there. */
  isOpen(host: string, port: string): boolean {
    const { listeners, receivers } = this.#network.endpoint(host);
    return listeners.has(port) || receivers.has(port);
  }

  /** After how long `from` learns that nobody listens at a port of `to`; undefined if somebody does, or it never learns. */
  refusalOf(from: string, to: string, port: string): Nanos | undefined {
    const network = this.#network;
    const [near, far] = [network.endpoint(from), network.endpoint(to)];
    const [there, back] = [network.link(near, far), network.link(far, near)];
    if (this.isOpen(to, port) || !far.powered || there.blocked || back.blocked) return undefined;
    return there.latency() + back.latency();
  }

  opened(host: string, port: string): void {
    this.#owners.set(port, (this.#owners.get(port) ?? new Set<string>()).add(host));
  }

  close(host: string, port: string): void {
    const { listeners, receivers } = this.#network.endpoint(host);
    listeners.delete(port);
    receivers.delete(port);
  }
}
