/** What stands in for libuv's handle under Node's own `net.Server`. */
import { type Code, NetworkHandle, TCP, TcpHandle } from "./tcp.ts";

export class ServerHandle extends NetworkHandle {
  /** Set by Node. */
  onconnection: ((error: number, client: TcpHandle) => void) | undefined;
  #port: string | undefined;

  /** `port` is -1 for a Unix socket, whose path is `address`. */
  open(address: string | null, port: number): Code | undefined {
    const { runtime, surroundings } = this.loop;
    const { addresses } = surroundings;
    if (port !== -1) {
      this.local = { address: address ?? "::", port: port || addresses.ephemeralPort(runtime.node) };
      if (!addresses.canBind(runtime.node, this.local.address)) return "EADDRNOTAVAIL";
    }
    const name = this.local ? `tcp/${this.local.port}` : `unix/${address?.replaceAll(":", "%3A")}`;
    // Node gives the path of a server whose handle has no name.
    if (port === -1) Object.assign(this, { getsockname: undefined });
    if (addresses.isOpen(runtime.node, name)) return "EADDRINUSE";
    if (!this.loop.alive) return undefined;
    this.#port = name;
    addresses.opened(runtime.node, name);
    this.loop.handles.add(this);
    runtime.network.listen(name, TCP, (connection) => {
      const client = new TcpHandle(this.loop);
      const handlers = client.accept(connection, this.local);
      this.loop.run(() => (this.#port === undefined ? client.close() : this.onconnection?.(0, client)));
      return handlers;
    });
    return undefined;
  }

  listen(): number {
    return 0;
  }

  fchmod(): number {
    return 0;
  }

  close(): void {
    this.release();
  }

  release(): void {
    if (this.#port !== undefined) this.loop.surroundings.addresses.close(this.loop.runtime.node, this.#port);
    this.#port = undefined;
    this.loop.handles.delete(this);
  }
}
