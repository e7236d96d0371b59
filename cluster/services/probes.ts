/** Readiness probes that need no driver. In the simulator, their sockets are simulated. */

import { get } from "node:http";
import { get as getSecurely } from "node:https";
import { connect, type Socket } from "node:net";
import { connect as connectSecurely } from "node:tls";
import { httpOptionsOf, tlsOf } from "../../core/cluster/endpoint.ts";
import type { ServiceContext } from "../../core/system.ts";

export type Probe = (context: ServiceContext) => Promise<void>;

/** Resolves if a GET of `path` has a status of 2xx. */
export function respondsAt(path: string): Probe {
  return (context) =>
    new Promise((resolve, reject) => {
      const { address: host, port, timeoutMs: timeout, endpoint } = context;
      const tls = tlsOf(context);
      const options = {
        host,
        port,
        path: (endpoint?.path ?? "") + path,
        timeout,
        ...tls,
        ...httpOptionsOf(endpoint),
      };
      const request = (tls ? getSecurely : get)({ ...options, agent: false }, (response) => {
        const { statusCode = 0, headers } = response;
        const isReady = statusCode >= 200 && statusCode < 300;
        const settle = (body?: Buffer): void => {
          request.destroy();
          if (isReady) resolve();
          else
            reject(new Error(`GET ${path} has the status ${statusCode}${body ? `: ${excerpt(body)}` : ""}`));
        };
        // A service often gives the reason only in the body.
        if (isReady || !/json|plain/.test(headers["content-type"] ?? "")) settle();
        else response.once("data", settle).once("close", settle);
      });
      request.on("error", reject).on("timeout", () => request.destroy(new Error(`GET ${path} timed out`)));
    });
}

/**
 * Makes a readiness probe that sends `request` over TCP, and resolves if the first bytes of the reply match `expected`.
 *
 * @example
 * const cache = defineService({ ports: [6379], ready: replies("PING\r\n", /^\+PONG/) });
 */
export function replies(request: Uint8Array | string, expected: RegExp): Probe {
  const ask = (socket: Socket): Promise<void> => {
    socket.once("connect", () => socket.write(request));
    return new Promise<void>((resolve, reject) => {
      socket.on("error", reject).once("timeout", () => reject(new Error("it did not reply")));
      socket.once("close", () => reject(new Error("it closed the connection")));
      socket.once("data", (bytes: Buffer) => {
        if (expected.test(bytes.toString("latin1"))) resolve();
        else reject(new Error(`it replied ${excerpt(bytes)}`));
      });
    }).finally(() => socket.destroy());
  };
  return (context) => {
    const { address: host, port, timeoutMs: timeout } = context;
    const [tls, plainly] = [tlsOf(context), () => ask(connect({ host, port, timeout }))];
    if (tls === undefined) return plainly();
    // Some protocols, such as those of SQL, begin in plain text and then switch to TLS.
    return ask(connectSecurely({ host, port, timeout, ...tls })).catch((error: unknown) =>
      plainly().catch(() => Promise.reject(error)),
    );
  };
}

/** Resolves if the port accepts a connection. */
export function accepts(host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port }, () => {
      socket.destroy();
      resolve();
    }).on("error", reject);
  });
}

function excerpt(bytes: Buffer): string {
  return bytes
    .toString("latin1")
    .replace(/[^ -~]+/g, " ")
    .trim()
    .slice(0, 200);
}
