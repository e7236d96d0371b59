/**
 * A member's door for etcd's clients: gRPC and HTTP on the same port. HTTP/2's connection preface tells them apart;
 * under TLS the client has chosen by ALPN.
 */
import http from "node:http";
import net from "node:net";
import type tls from "node:tls";
import { PREFACE } from "../../../protocols/http2/frames.ts";
import { HealthService } from "../../etcd/protocol/generated/health.ts";
import { AuthService } from "../../etcd/protocol/generated/rpc.ts";
import { Credentials, type TlsFiles } from "../live/credentials.ts";
import { FAREWELL_MS } from "../node/departure.ts";
import { authHandlers } from "./auth.ts";
import { Authentication } from "./authentication.ts";
import { type Exchange, http1Exchange, http2Exchange } from "./exchange.ts";
import { gateway, notFound } from "./gateway.ts";
import { GrpcCarrier } from "./grpc.ts";
import { healthHandlers } from "./health.ts";
import { requireLeader } from "./leader-required.ts";
import { type LocalMember, MemberClient } from "./member.ts";
import { EdgeMetrics } from "./metrics.ts";
import { monitoring } from "./monitoring.ts";
import { type Bound, bind } from "./rpc.ts";
import { MAX_REQUEST_BYTES, storeServices } from "./services.ts";

export interface Listening {
  /** A port of 0 finds a free one. */
  readonly listen: readonly { readonly host: string; readonly port: number }[];
  readonly tls?: TlsFiles;
}

export interface EdgeOptions extends Listening {
  /** Name of a planted bug. */
  readonly bug?: string;
  /** Where to serve clients without TLS, if `listen` has it. */
  readonly plain?: Listening;
  /** Where to serve monitors, and nobody else. */
  readonly monitors?: Listening;
  /** The size limit of a request, in bytes; etcd's by default. */
  readonly maxRequestBytes?: number;
  /** The member's quota, for those who ask; 0 for none. */
  readonly quotaBytes?: number;
  /** What etcd's --auth-token takes; "simple" by default. */
  readonly authToken?: string;
  /** Seconds for which a simple token lasts unused; 300 by default. */
  readonly authTokenTtl?: number | undefined;
  /** How much work hashing a password is, 4 to 31; 10 by default. */
  readonly bcryptCost?: number;
}

export interface Edge {
  /** Where it listens, in the order of the options: for clients, then for monitors. */
  readonly ports: readonly number[];
  /** Takes no more requests, and waits a while until those under way are answered. */
  close(): Promise<void>;
}

const BCRYPT_COST = 10;
const BEGINNING = PREFACE.toString("latin1");
/** Bytes of it with which no request of HTTP/1 begins. */
const TELLING = 3;
/** How long a client may take to say its first bytes. */
const PATIENCE_MS = 10_000;

/** Serves etcd's API for a member. Rejects if it cannot listen. */
export async function serveEtcd(local: LocalMember, options: EdgeOptions): Promise<Edge> {
  const { maxRequestBytes = MAX_REQUEST_BYTES } = options;
  const authentication = new Authentication(local, options.authToken, options.authTokenTtl, options.bug);
  const member = new MemberClient(local, authentication);
  const metrics = new EdgeMetrics(local);
  const guard = requireLeader(local, options.bug);
  const services = [
    ...storeServices(member, maxRequestBytes, options.quotaBytes ?? 0),
    ...bind(
      AuthService,
      authHandlers(member, authentication, { bcryptCost: options.bcryptCost ?? BCRYPT_COST }),
    ),
  ].map(guard.around);
  const methods = [...services, ...bind(HealthService, healthHandlers(local))];
  for (const { method } of methods) metrics.declare(method);
  const doors: Door[] = [];
  const ports: number[] = [];
  const open = async (
    { listen, tls }: Listening,
    served: readonly Bound[],
    otherwise: (exchange: Exchange) => void,
  ): Promise<void> => {
    const credentials = tls && new Credentials(tls, local.log);
    const serve = monitoring(member, metrics, otherwise);
    const carrier = new GrpcCarrier(served, {
      maxRequestBytes,
      certificatesNameUsers: tls?.clientCertAuth === true,
      metrics,
      other: (stream, fields) => serve(http2Exchange(stream, fields)),
    });
    const web = http.createServer((request, response) => serve(http1Exchange(request, response)));
    const door = new Door(carrier, web, credentials);
    doors.push(door);
    for (const { host, port } of listen) ports.push(await door.listen(host, port));
  };
  let closed: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    guard.close();
    await Promise.all(doors.map((door) => door.close()));
    member.close();
  };
  try {
    const json = gateway(methods, { maxRequestBytes, metrics });
    await open(options, methods, json);
    if (options.plain !== undefined) await open(options.plain, methods, json);
    if (options.monitors !== undefined) await open(options.monitors, [], notFound);
  } catch (error) {
    await close();
    throw error;
  }
  return {
    ports,
    close: () => {
      closed ??= close();
      return closed;
    },
  };
}

class Door {
  readonly #carrier: GrpcCarrier;
  readonly #web: http.Server;
  readonly #credentials: Credentials | undefined;
  readonly #servers: net.Server[] = [];
  readonly #sockets = new Set<net.Socket>();

  constructor(carrier: GrpcCarrier, web: http.Server, credentials: Credentials | undefined) {
    this.#carrier = carrier;
    this.#web = web;
    this.#credentials = credentials;
  }

  listen(host: string, port: number): Promise<number> {
    const server = this.#credentials?.serve({ ALPNProtocols: ["h2", "http/1.1"] }) ?? net.createServer();
    this.#servers.push(server);
    server.on("connection", (socket: net.Socket) => {
      this.#sockets.add(socket);
      socket.on("close", () => this.#sockets.delete(socket));
      // Whoever serves the connection has listeners of its own; until then a broken one is no news.
      socket.on("error", () => socket.destroy());
      if (this.#credentials === undefined) this.#sniff(socket);
    });
    server.on("secureConnection", (socket: tls.TLSSocket) => {
      socket.on("error", () => socket.destroy());
      if (socket.alpnProtocol === "h2") this.#carrier.accept(socket, Buffer.alloc(0));
      else this.#web.emit("connection", socket);
    });
    return new Promise((resolve, reject) => {
      server.once("error", reject);
      server.listen(port, host, () => {
        server.off("error", reject);
        resolve((server.address() as net.AddressInfo).port);
      });
    });
  }

  /** Takes no more connections, and waits a while for those there are to end. */
  async close(): Promise<void> {
    this.#carrier.leave();
    for (const server of this.#servers) server.close();
    this.#web.closeIdleConnections();
    const ended = [...this.#sockets].map((socket) => new Promise((resolve) => socket.once("close", resolve)));
    const late = setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, FAREWELL_MS);
    await Promise.all(ended);
    clearTimeout(late);
  }

  #sniff(socket: net.Socket): void {
    socket.setNoDelay(true);
    socket.setTimeout(PATIENCE_MS, () => socket.destroy());
    let first = Buffer.alloc(0);
    const listen = (piece: Buffer): void => {
      first = Buffer.concat([first, piece]);
      const start = first.toString("latin1", 0, TELLING);
      if (start.length < TELLING && BEGINNING.startsWith(start)) return;
      socket.off("data", listen);
      socket.setTimeout(0);
      socket.removeAllListeners("timeout");
      if (BEGINNING.startsWith(start)) {
        this.#carrier.accept(socket, first);
        return;
      }
      socket.pause();
      this.#web.emit("connection", socket);
      socket.unshift(first);
      process.nextTick(() => socket.resume());
    };
    socket.on("data", listen);
  }
}
