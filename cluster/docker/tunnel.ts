/**
 * The way to members that have no address in the tester's own network, because their daemon is on another machine:
 * whoever connects to an address of this machine that stands for one is carried there through the daemon, to which
 * nothing but its API has to be open. `gate.ts` is the other end.
 */
import { once } from "node:events";
import http2 from "node:http2";
import net from "node:net";
import { type Duplex, pipeline } from "node:stream";
import type { NodeId } from "../../core/history/op.ts";
import { freeNetwork } from "../real/addresses.ts";

export interface Ends {
  /** Where members are. */
  readonly members: ReadonlyMap<NodeId, string>;
  readonly ports: readonly number[];
}

export class Tunnel {
  readonly #session: http2.ClientHttp2Session;
  readonly #addresses = new Map<NodeId, string>();
  readonly #servers: net.Server[] = [];

  private constructor(gate: Duplex) {
    this.#session = http2.connect("http://gate", { createConnection: () => gate });
  }

  /** `gate` are the standard streams of the program. */
  static async open(gate: Duplex, { members, ports }: Ends): Promise<Tunnel> {
    const tunnel = new Tunnel(gate);
    const hosts = [...members.keys()].map((_, i) => i + 1);
    const network = await freeNetwork(hosts, ports);
    for (const [i, [node, there]] of [...members].entries()) {
      const here = `${network}.${hosts[i]}`;
      tunnel.#addresses.set(node, here);
      for (const port of ports) await tunnel.#listen(here, there, port);
    }
    return tunnel;
  }

  async #listen(here: string, there: string, port: number): Promise<void> {
    const server = net.createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      const stream = this.#session.request({ ":method": "CONNECT", ":authority": `${there}:${port}` });
      pipeline(socket, stream, socket, () => {});
    });
    this.#servers.push(server);
    await once(server.listen({ port, host: here, exclusive: true }), "listening");
  }

  /** Where the tester finds a member. */
  address(node: NodeId): string {
    const address = this.#addresses.get(node);
    if (address === undefined) throw new Error(`no member is called ${node}`);
    return address;
  }

  close(): void {
    this.#session.destroy();
    for (const server of this.#servers) server.close();
  }
}
