/** Many connections over one pair of streams. Each connection is a CONNECT request of HTTP/2 (RFC 9113, 8.5). */
import http2 from "node:http2";
import net from "node:net";
import type { Duplex } from "node:stream";
import { splice } from "./splice.ts";

/** Megabytes that a session may use, which has the traffic of a whole run. */
const SESSION_MEMORY = 1_000;

/** The far end, which opens the connections that `Connections` asks for. */
export function serveConnections(streams: Duplex): void {
  http2
    .createServer({ maxSessionMemory: SESSION_MEMORY })
    .on("stream", (stream: http2.ServerHttp2Stream, { ":authority": authority = "" }) => {
      const [, host = "", port] = /^\[?(.*?)\]?:(\d+)$/.exec(authority) ?? [];
      const socket = net.connect({ host, port: Number(port), noDelay: true, allowHalfOpen: true });
      const refuse = ({ code }: NodeJS.ErrnoException): void => {
        if (!stream.closed) stream.respond({ ":status": 502, code }, { endStream: true });
      };
      stream.on("error", () => {}).once("close", () => socket.destroy());
      socket.once("error", refuse).once("connect", () => {
        if (stream.closed) return;
        socket.off("error", refuse);
        stream.respond();
        splice(stream, socket);
      });
    })
    .emit("connection", streams);
}

export class Connections {
  readonly #session: http2.ClientHttp2Session;

  constructor(streams: Duplex) {
    // Its streams fail with it.
    this.#session = http2.connect("http://gate", { createConnection: () => streams }).on("error", () => {});
  }

  /** Rejects as `connect` would. */
  dial(address: string, port: number, signal?: AbortSignal): Promise<Duplex> {
    return new Promise((resolve, reject) => {
      const refuse = (code: unknown): void =>
        reject(
          Object.assign(new Error(`connect ${code} ${address}:${port}`), {
            code,
            syscall: "connect",
            address,
            port,
          }),
        );
      const host = net.isIPv6(address) ? `[${address}]` : address;
      const stream = this.#session.request({ ":method": "CONNECT", ":authority": `${host}:${port}` });
      // What was written before the socket closed is still delivered.
      signal?.addEventListener("abort", () => {
        if (stream.readableFlowing === null) stream.destroy();
      });
      stream.on("error", () => {}).once("close", () => refuse("ENETUNREACH"));
      stream.once("response", ({ ":status": status, code }) => {
        if (status === 200) return resolve(stream);
        refuse(code);
        stream.destroy();
      });
    });
  }

  close(): void {
    this.#session.destroy();
  }
}
