/** What stands in for libuv's handle under Node's own `net.Server`. */
import { type Code, StreamSocket, TCP } from "../../network/socket.ts";
import type { EventLoop } from "../event-loop.ts";
import { NetworkHandle, TcpHandle } from "./tcp.ts";
import { unixPort } from "./unix.ts";

/** The handle that Node gets for a new connection. */
type Client = { close(): void };

export class ServerHandle extends NetworkHandle {
  /** Set by Node. */
  onconnection: ((error: number, client: Client) => void) | undefined;
  /** The primary of a cluster replaces it. */
  admit = (loop: EventLoop, socket: StreamSocket): Client =>
    new TcpHandle(loop, socket).openedBy(this.#listener);
  /** Empty unless it is open. */
  #ports: readonly string[] = [];
  /** The path, if it is a Unix socket. */
  #path: string | undefined;
  readonly #backlog: Client[] = [];
  #backlogLimit = Infinity;
  readonly #listener = this.loop.stalls?.asker();
  readonly #within = this.loop.keepContext();

  /** `port` is -1 for a Unix socket, whose path is `address`. */
  open(address: string | null, port: number, ipv6Only: boolean): Code | undefined {
    const { runtime, surroundings } = this.loop;
    const { addresses } = surroundings;
    const ports =
      port === -1 ? this.#bindPath(address ?? "") : this.#bindPort(address ?? "::", port, ipv6Only);
    if (typeof ports === "string") return ports;
    if (ports.some((name) => addresses.isOpen(runtime.node, name))) return "EADDRINUSE";
    if (!this.loop.alive) return undefined;
    this.#ports = ports;
    if (this.local !== undefined) addresses.opened(runtime.node, "tcp", this.local);
    this.loop.handles.add(this);
    for (const name of ports)
      runtime.network.listen(name, TCP, (connection) => {
        const socket = new StreamSocket(this.loop);
        const handlers = socket.accept(connection, this.local);
        if (this.#backlog.length > this.#backlogLimit) this.loop.ignored("the backlog of listen");
        if (this.#backlog.push(this.admit(this.loop, socket)) === 1) this.loop.run(this.#accept);
        return handlers;
      });
    return undefined;
  }

  /** libuv accepts one connection in each turn. */
  readonly #accept = (): void => {
    const client = this.#backlog.shift() as Client;
    if (this.#backlog.length > 0) this.loop.queue("poll", this.#accept);
    if (this.#ports.length === 0) client.close();
    else this.#within(() => this.onconnection?.(0, client));
  };

  #bindPort(address: string, port: number, ipv6Only: boolean): string[] | Code {
    const { runtime, surroundings } = this.loop;
    const { addresses } = surroundings;
    this.local = { address, port: port || addresses.ephemeralPort(runtime.node) };
    return addresses.canBind(runtime.node, address)
      ? addresses.portsOf(runtime.node, "tcp", this.local.port, address, ipv6Only)
      : "EADDRNOTAVAIL";
  }

  #bindPath(path: string): string[] | Code {
    this.#path = path;
    // Node gives the path as the address of a server whose handle has no name.
    Object.assign(this, { getsockname: undefined });
    const bound = unixPort(this.loop, path, "bind");
    return "code" in bound ? bound.code : [bound.port];
  }

  listen(backlog = Infinity): number {
    this.#backlogLimit = backlog;
    return 0;
  }

  fchmod(): number {
    return 0;
  }

  finish(): void {
    this.close();
  }

  close(): void {
    const path = this.#ports.length === 0 ? undefined : this.#path;
    if (path !== undefined) unixPort(this.loop, path, "unlink");
    this.release();
  }

  release(): void {
    this.loop.surroundings.addresses.close(this.loop.runtime.node, this.#ports);
    this.#ports = [];
    this.loop.handles.delete(this);
  }
}
