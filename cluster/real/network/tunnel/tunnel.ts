/**
 * A tunnel to nodes that the tester has no route to. Connections are carried through a pair of streams, such as those
 * of Docker's API or of ssh, so no port has to be open. `gate.ts` is the other end.
 */
import { once } from "node:events";
import net from "node:net";
import type { Duplex } from "node:stream";
import { freeNetwork } from "../addresses.ts";
import { Connections } from "./connections.ts";
import { type Dial, redirect } from "./redirect.ts";
import { splice } from "./splice.ts";

export class Tunnel {
  readonly #connections: Connections;
  readonly #hosts: readonly string[];
  /** Loopback addresses that stand for hosts. */
  readonly #aliases = new Map<string, string>();
  readonly #servers: net.Server[] = [];
  #restore = (): void => {};

  private constructor(gate: Duplex, hosts: readonly string[]) {
    this.#connections = new Connections(gate);
    this.#hosts = hosts;
  }

  /** `gate` are the standard streams of the program, `hosts` the nodes' addresses. */
  static async open(gate: Duplex, hosts: readonly string[], ports: readonly number[]): Promise<Tunnel> {
    const tunnel = new Tunnel(gate, hosts);
    await tunnel.#alias(ports);
    const dials = hosts.flatMap((host) => {
      const dial: Dial = (port, signal) => tunnel.#connections.dial(host, port, signal);
      return [host, tunnel.reach(host)].map((name) => [name, dial] as const);
    });
    tunnel.#restore = await redirect(new Map(dials));
    return tunnel;
  }

  /** Where the tester finds a node. Other programs find it there too, if it has an alias. */
  reach(host: string): string {
    return this.#aliases.get(host) ?? host;
  }

  /** A command of this machine, with a port of 127.0.0.1 for each `address:port` that it could not reach. */
  async reroute(words: readonly string[]): Promise<string[]> {
    const endpoints = /\b(\d+\.\d+\.\d+\.\d+):(\d+)/g;
    const local = new Map<string, string>();
    for (const [endpoint, host = "", port] of words.join(" ").matchAll(endpoints))
      if (this.#hosts.includes(host))
        local.set(endpoint, `127.0.0.1:${await this.#listen("127.0.0.1", 0, host, Number(port))}`);
    return words.map((word) => word.replace(endpoints, (endpoint) => local.get(endpoint) ?? endpoint));
  }

  close(): void {
    this.#restore();
    this.#connections.close();
    for (const server of this.#servers) server.close();
  }

  /** Linux has all of 127.0.0.0/8, macOS only 127.0.0.1. */
  async #alias(ports: readonly number[]): Promise<void> {
    const numbers = this.#hosts.map((_, i) => i + 1);
    const network = ports.length > 0 && (await freeNetwork(numbers, ports).catch(() => false));
    if (network === false) return;
    for (const [i, host] of this.#hosts.entries()) {
      const alias = `${network}.${numbers[i]}`;
      this.#aliases.set(host, alias);
      for (const port of ports) await this.#listen(alias, port, host, port);
    }
  }

  /** Returns the port it listens on. */
  async #listen(here: string, localPort: number, host: string, port: number): Promise<number> {
    const server = net.createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      const closed = new AbortController();
      socket.on("error", () => {}).once("close", () => closed.abort());
      this.#connections.dial(host, port, closed.signal).then(
        (far) => splice(socket, far),
        () => socket.destroy(),
      );
    });
    this.#servers.push(server);
    await once(server.listen({ port: localPort, host: here, exclusive: true }), "listening");
    return (server.address() as net.AddressInfo).port;
  }
}
