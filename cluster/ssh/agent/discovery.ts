/** Finds at which of their addresses the other hosts are reached, on the port that the overlay will use. */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import type { HostCalls } from "../protocol.ts";

const ATTEMPTS = 25;
const PAUSE_MS = 200;

export class Discovery {
  readonly #socket: Socket;
  readonly #port: number;
  /** By the mark of a host, the first address that it has answered at. */
  readonly #found = new Map<string, string>();
  #heard = (): void => {};
  #closed: Promise<void> | undefined;

  private constructor(socket: Socket, mark: string, port: number) {
    this.#socket = socket.on("error", () => {});
    this.#port = port;
    socket.on("message", (message, from) => {
      const [kind, whose = "", address = ""] = message.toString().split(" ");
      if (kind === "ping" && whose === mark) socket.send(`pong ${mark} ${address}`, from.port, from.address);
      if (kind !== "pong" || this.#found.has(whose)) return;
      this.#found.set(whose, address);
      this.#heard();
    });
  }

  /** The kernel takes a moment to close the port of an earlier run. */
  static async open(mark: string, port: number): Promise<Discovery> {
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const socket = createSocket("udp4");
      try {
        await once(socket.bind(port), "listening");
        return new Discovery(socket, mark, port);
      } catch {
        socket.close();
        await delay(PAUSE_MS);
      }
    }
    throw new Error(`UDP port ${port} is in use; choose another by --set ssh.udpPort=PORT`);
  }

  async find(peers: Parameters<HostCalls["findPeers"]>[0]): Promise<(string | null)[]> {
    const unheard = (): typeof peers => peers.filter(({ mark }) => !this.#found.has(mark));
    for (let attempt = 0; attempt < ATTEMPTS && unheard().length > 0 && !this.#closed; attempt++) {
      for (const { mark, addresses } of unheard())
        for (const address of addresses) this.#socket.send(`ping ${mark} ${address}`, this.#port, address);
      await new Promise<void>((resolve) => {
        this.#heard = () => unheard().length === 0 && resolve();
        setTimeout(resolve, PAUSE_MS);
      });
    }
    return peers.map(
      ({ mark, addresses }) => addresses.find((each) => each === this.#found.get(mark)) ?? null,
    );
  }

  close(): Promise<void> {
    this.#closed ??= new Promise((resolve) => this.#socket.close(resolve));
    return this.#closed;
  }
}
