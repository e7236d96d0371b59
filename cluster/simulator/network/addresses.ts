/** IP addresses, names, ports and directories of a simulated cluster. */
import { isIP } from "node:net";
import type { Nanos } from "../../../core/history/op.ts";
import { hostNames } from "../../../core/plan/services.ts";
import { altered } from "../../../core/scope.ts";
import type { OpenPort } from "../../services/boot.ts";
import type { Remarks } from "../world/remarks.ts";
import { CLIENTS, type SimulatedNetwork } from "./network.ts";
import type { Name } from "./socket.ts";

/** TEST-NET-3 of RFC 5737: no real host has such an address. */
export const SUBNET = "203.0.113";
export const LOOPBACK = "127.0.0.1";
const LOOPBACK_6 = "::1";
const CLIENTS_NUMBER = 254;
const FIRST_EPHEMERAL = 32_768;
const EPHEMERAL_PORTS = 28_232;

/** The address of the node at this position of the cluster, counted from 0. */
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

/** The address that a sender reaches by naming `address`: a wildcard stands for loopback. */
export function destinationOf(address: string): string {
  return address === "0.0.0.0" ? LOOPBACK : address === "::" ? LOOPBACK_6 : address.replace(/^::ffff:/, "");
}

export type Transport = "tcp" | "udp";

export interface Route {
  readonly host: string;
  readonly port: string;
}

/** The simulator's name of a port on the interface that has `address`: "tcp/80", or on loopback "tcp/80@lo4". */
function portAt(transport: Transport, port: number, address: string): string {
  return `${transport}/${port}${isLocal(address) ? `@lo${isIP(destinationOf(address))}` : ""}`;
}

/** The ports that a socket takes by binding to `address`, one on each interface that the address covers. */
export function portsAt(transport: Transport, port: number, address: string, ipv6Only = false): string[] {
  const ipv4 = [addressAt(0), LOOPBACK];
  const wildcards: { readonly [address: string]: string[] } = {
    "0.0.0.0": ipv4,
    "::": [...(ipv6Only ? [] : ipv4), LOOPBACK_6],
  };
  return (wildcards[address] ?? [address]).map((each) => portAt(transport, port, each));
}

/** A TCP port at which a host listens. */
export interface Listening {
  readonly port: number;
  /** Whether another node has connected to it. */
  readonly isOfPeers: boolean;
}

/** A port is named with its protocol: "tcp/80", "udp/53@lo4", "tcp/80@127.0.0.2", "unix/PATH". */
export class Addresses {
  readonly #network: SimulatedNetwork;
  readonly #remarks: Remarks;
  readonly #ofHosts = new Map<string, string>();
  readonly #ofNames = new Map<string, string>();
  readonly #hosts = new Map<string, string>();
  /** The hosts that have ever listened on each port, with the addresses that they have bound. */
  readonly #owners = new Map<string, Map<string, Set<string>>>();
  /** The hosts and ports that other nodes have connected to, as in "n1 tcp/80". */
  readonly #ofPeers = new Set<string>();
  readonly #ephemerals = new Map<string, number>();
  readonly #standIns = new Map<string, URL>();
  readonly #exposed = new Map<string, readonly number[] | "all">();

  constructor(network: SimulatedNetwork, nodes: readonly string[], remarks: Remarks) {
    this.#network = network;
    this.#remarks = remarks;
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

  /** The address of a name; undefined if there is none. A host that asks (`from`) is subject to moves. */
  lookUp(name: string, from?: string): string | undefined {
    if (isIP(name) !== 0) return name;
    const plain = name.toLowerCase().replace(/\.$/, "");
    const address = plain === "localhost" ? LOOPBACK : this.#ofNames.get(plain);
    if (address === undefined && from !== undefined && /\.[a-z]+$/.test(plain))
      this.#remarks.omit(
        altered(
          "calls to outside hosts",
          `${from} looked up ${plain}, but the simulator has no outside hosts; a Node program can name a stand-in in its \`hosts\`.`,
        ),
      );
    const host = address && this.hostAt(address);
    return (from && host && this.#network.moves.lookUp(from, host)) || address;
  }

  /** From now on, these names resolve to the host too, unless they are taken. */
  alias(host: string, names: readonly string[]): void {
    for (const name of names.map((each) => each.toLowerCase()))
      if (!this.#ofNames.has(name)) this.#ofNames.set(name, this.of(host));
  }

  /** From now on, `from` reaches these URLs in place of the outside hosts. */
  redirect(from: string, urls: { readonly [name: string]: string }): void {
    for (const [name, url] of Object.entries(urls)) this.#standIns.set(`${from} ${name}`, new URL(url));
  }

  /** From now on, a TCP socket at one of these ports of the host's loopback is reachable from outside too. */
  expose(host: string, ports: readonly number[] | "all"): void {
    this.#exposed.set(host, ports);
  }

  /** Like `portsAt`, for a socket of this host. */
  portsOf(host: string, transport: Transport, port: number, address: string, ipv6Only: boolean): string[] {
    const isExposed = transport === "tcp" && this.#exposes(host, port);
    if (this.#isAlias(host, address))
      return [`${transport}/${port}@${address}`, ...(isExposed ? [`${transport}/${port}`] : [])];
    return portsAt(transport, port, isExposed && address === LOOPBACK ? "0.0.0.0" : address, ipv6Only);
  }

  #exposes(host: string, port: number): boolean {
    const ports = this.#exposed.get(host);
    return ports === "all" || ports?.includes(port) === true;
  }

  /** Nodes that are written for one machine may share a port, and differ in addresses such as 127.0.0.2. */
  #isAlias(host: string, address: string): boolean {
    return this.#exposed.has(host) && address.startsWith("127.") && address !== LOOPBACK;
  }

  #hasWildcard(host: string, port: string): boolean {
    const bound = this.#owners.get(port)?.get(host);
    return bound !== undefined && (bound.has("0.0.0.0") || bound.has("::"));
  }

  standInFor(name: string, from: string): { readonly host: string; readonly port: number } | undefined {
    const url = this.#standIns.get(`${from} ${name.toLowerCase()}`);
    return url && { host: url.hostname, port: Number(url.port || 80) };
  }

  hostAt(address: string): string | undefined {
    const plain = address.replace(/^::ffff:/, "");
    return this.#hosts.get(plain) ?? this.#network.moves.hostAt(plain);
  }

  /** The host and the port that `from` reaches at an address; undefined if there is no such host. */
  route(from: string, transport: Transport, number: number, address: string): Route | undefined {
    const [plain, destination] = [`${transport}/${number}`, destinationOf(address)];
    const host = isLocal(address) ? this.#ownerOf(plain, destination, from) : this.hostAt(address);
    if (host === undefined) return undefined;
    if (host !== from && from !== CLIENTS) this.#ofPeers.add(`${host} ${plain}`);
    if (this.#isAlias(host, destination) && !this.#hasWildcard(host, plain))
      return { host, port: `${plain}@${destination}` };
    const port = portAt(transport, number, address);
    if (!isLocal(address) && this.#network.moves.isStale(from, host, destination))
      return { host, port: `${port}@${destination}` };
    if (!this.isOpen(host, port)) this.#explainRefusal(host, transport, number, address);
    else if (isLocal(address) && host !== from && from !== CLIENTS)
      this.#remarkOnLoopback(from, host, transport, { address, port: number });
    return { host, port };
  }

  /** `ports` cannot list a UDP port or one that Linux has chosen, and a datagram may be a mere reply. */
  #remarkOnLoopback(from: string, host: string, transport: Transport, { address, port }: Name): void {
    const isDeclared = this.#exposed.has(host) || (transport === "udp" && this.#exposed.has(from));
    if (isDeclared && (transport === "udp" || this.#exposes(host, port) || this.isEphemeral(host, port)))
      return;
    const remedy = isDeclared
      ? `add ${port} to the ports of ${host}`
      : "give the program the addresses of its peers";
    this.#remarks.add(
      "shared loopback",
      `${from} reached ${host} at ${address} port ${port}, which works only where nodes share one network interface; ${remedy}.`,
    );
  }

  /**
   * The name under which a socket that listens at `server` sees a peer. An exposed socket sees Faultline's clients on
   * loopback, as it would in a shell, at ports below those of the nodes' own connections. Other nodes keep their
   * addresses, since a server may call them back there.
   */
  seenBy(server: Name, peer: Name): Name {
    const isRelayed = server.address.startsWith("127.") && peer.address === this.of(CLIENTS);
    return isRelayed ? { address: LOOPBACK, port: 2 * FIRST_EPHEMERAL - 1 - peer.port } : peer;
  }

  /** Many programs put all nodes on localhost, each with a port or an address of its own: what only one host has ever opened is that host's. */
  #ownerOf(port: string, address: string, from: string): string {
    const owners = [...(this.#owners.get(port) ?? [])];
    const exact = this.#hasWildcard(from, port) ? [] : owners.filter(([, bound]) => bound.has(address));
    const [owner = from, ...others] = (exact.length === 1 ? exact : owners).map(([host]) => host);
    return others.length === 0 ? owner : from;
  }

  /** The sender's address in what a socket of `host` sends to `address`; undefined if it is bound to loopback and cannot. */
  sourceOf(host: string, bound: string | undefined, address: string): string | undefined {
    if (bound === undefined || bound === "0.0.0.0" || bound === "::")
      return !isLocal(address) ? this.of(host) : isIP(destinationOf(address)) === 6 ? LOOPBACK_6 : LOOPBACK;
    return isLocal(bound) && !isLocal(address) && this.hostAt(address) !== host ? undefined : bound;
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

  /** The TCP ports at which the host listens now, on any interface. */
  openPorts(host: string): OpenPort[] {
    const { listeners } = this.#network.endpoint(host);
    const ports = [...listeners.keys()].flatMap((name) => /^tcp\/(\d+)/.exec(name)?.[1] ?? []);
    return [...new Set(ports)].map((port) => ({
      port: Number(port),
      isOnlyOnLocalhost: !listeners.has(`tcp/${port}`),
    }));
  }

  /** After how long `from` learns that nobody listens at a port of `to`; undefined if somebody does, or it never learns. */
  refusalOf(from: string, to: string, port: string): Nanos | undefined {
    const network = this.#network;
    const [near, far] = [network.endpoint(from), network.endpoint(to)];
    const [there, back] = [network.link(near, far), network.link(far, near)];
    if (this.isOpen(to, port) || !far.powered || there.blocked || back.blocked) return undefined;
    return there.latency() + back.latency();
  }

  opened(host: string, transport: Transport, { port: number, address }: Name): void {
    const port = `${transport}/${number}`;
    const owners = this.#owners.get(port) ?? new Map<string, Set<string>>();
    this.#owners.set(port, owners.set(host, (owners.get(host) ?? new Set<string>()).add(address)));
  }

  /** The TCP ports at which clients can reach the host now, in ascending order. Ports that Linux has chosen are left out. */
  listening(host: string): Listening[] {
    return this.openPorts(host)
      .filter(({ port, isOnlyOnLocalhost }) => !isOnlyOnLocalhost && !this.isEphemeral(host, port))
      .map(({ port }) => ({ port, isOfPeers: this.#ofPeers.has(`${host} tcp/${port}`) }))
      .sort((a, b) => a.port - b.port);
  }

  /** Whether `ephemeralPort` has given this port to the host. */
  isEphemeral(host: string, port: number): boolean {
    return port >= FIRST_EPHEMERAL && port < FIRST_EPHEMERAL + (this.#ephemerals.get(host) ?? 0);
  }

  close(host: string, ports: readonly string[]): void {
    const { listeners, receivers } = this.#network.endpoint(host);
    for (const port of ports) if (!listeners.delete(port)) receivers.delete(port);
  }

  /** A refusal looks the same whether or not the port is open on another interface, so the run says if it is. */
  #explainRefusal(host: string, transport: Transport, number: number, address: string): void {
    const bound = [this.of(host), LOOPBACK, LOOPBACK_6].filter((each) =>
      this.isOpen(host, portAt(transport, number, each)),
    );
    if (bound.length === 0) return;
    const exposure = this.#exposed.has(host)
      ? `${number} to its ports`
      : "exposesLocalhost: true to its program";
    const remedy = isLocal(address)
      ? `use ${bound[0]} to reach it`
      : `let it listen on the \`listen\` address that \`program\` is given, or on 0.0.0.0${transport === "tcp" && bound.includes(LOOPBACK) ? `, or add ${exposure}` : ""}`;
    this.#remarks.add(
      `bound ${transport}/${number}`,
      `${host} listens on ${transport.toUpperCase()} port ${number} only at ${bound.join(" and ")}, so it cannot be reached at ${address}; ${remedy}.`,
    );
  }
}
