/** What stands in for libuv's handle under Node's own `net.Server`. */
import type { Connection, ConnectionHandlers } from "../../../core/runtime/runtime.ts";
import type { EventLoop } from "../event-loop.ts";
import { type Code, type Name, NetworkHandle, type Segment, TCP, TcpHandle } from "./tcp.ts";
import { type Bound, filesFor, unixPort } from "./unix.ts";

/** A new connection: the handle that Node gets, and what takes its events. */
export interface Admission {
  readonly client: { close(): void };
  readonly handlers: ConnectionHandlers<Segment>;
}

function admit(loop: EventLoop, connection: Connection<Segment>, server: Name | undefined): Admission {
  const client = new TcpHandle(loop);
  return { client, handlers: client.accept(connection, server) };
}

export class ServerHandle extends NetworkHandle {
  /** Set by Node. */
  onconnection: ((error: number, client: Admission["client"]) => void) | undefined;
  /** The primary of a cluster replaces it. */
  admit = admit;
  #port: string | undefined;
  /** Of a Unix socket. */
  #path: string | undefined;

  /** `port` is -1 for a Unix socket, whose path is `address`. */
  open(address: string | null, port: number): Code | undefined {
    const { runtime, surroundings } = this.loop;
    const { addresses } = surroundings;
    const bound = port === -1 ? this.#bindPath(address ?? "") : this.#bindPort(address ?? "::", port);
    if ("code" in bound) return bound.code;
    const name = bound.port;
    if (addresses.isOpen(runtime.node, name)) return "EADDRINUSE";
    if (!this.loop.alive) return undefined;
    this.#port = name;
    addresses.opened(runtime.node, name);
    this.loop.handles.add(this);
    runtime.network.listen(name, TCP, (connection) => {
      const { client, handlers } = this.admit(this.loop, connection, this.local);
      this.loop.run(() => (this.#port === undefined ? client.close() : this.onconnection?.(0, client)));
      return handlers;
    });
    return undefined;
  }

  #bindPort(address: string, port: number): Bound {
    const { runtime, surroundings } = this.loop;
    const { addresses } = surroundings;
    this.local = { address, port: port || addresses.ephemeralPort(runtime.node) };
    return addresses.canBind(runtime.node, address)
      ? { port: `tcp/${this.local.port}` }
      : { code: "EADDRNOTAVAIL" };
  }

  #bindPath(path: string): Bound {
    this.#path = path;
    // Node gives the path as the address of a server whose handle has no name.
    Object.assign(this, { getsockname: undefined });
    return unixPort(this.loop, path, "bind");
  }

  listen(): number {
    return 0;
  }

  fchmod(): number {
    return 0;
  }

  finish(): void {
    this.close();
  }

  close(): void {
    const path = this.#port === undefined ? undefined : this.#path;
    if (path !== undefined) filesFor(this.loop, path)?.unlink(path);
    this.release();
  }

  release(): void {
    if (this.#port !== undefined) this.loop.surroundings.addresses.close(this.loop.runtime.node, this.#port);
    this.#port = undefined;
    this.loop.handles.delete(this);
  }
}
