/** Gives Node's sockets and servers the simulator's handles. `http` and all that builds on `net` then work as they are. */
import net from "node:net";
import tls from "node:tls";
import { getSystemErrorMap } from "node:util";
import { SUBNET } from "../../network/addresses.ts";
import { current, intercept, wrap } from "../current.ts";
import type { Asker } from "../stalls/askers.ts";
import { ServerHandle } from "./server.ts";
import { OWNER, systemError, TcpHandle } from "./tcp.ts";

interface NodeSocket extends net.Socket {
  _handle: unknown;
  _sockname: unknown;
  _peername: unknown;
  _undestroy(): void;
  _unrefTimer(): void;
  _reset(): void;
}

interface NodeServer extends net.Server {
  _handle: unknown;
}

type Options = { readonly [option: string]: unknown };
type Normalized = [options: Options, callback: unknown];
type Listening = [
  address: string | null,
  port: number | null,
  number,
  number,
  descriptor: unknown,
  flags?: number,
];

/** Flags of libuv's. */
const IPV6_ONLY = 1;
const REUSE_PORT = 2;

/** For the socket under a TLS socket, the code that has connected the latter. */
const openers = new WeakMap<object, Asker | undefined>();

const normalize = Reflect.get(net, "_normalizeArgs") as (args: unknown[]) => Normalized;

export function patchNet(): void {
  const socket = net.Socket.prototype as NodeSocket;
  wrap(
    socket,
    "connect",
    (real) =>
      function (...args) {
        const normalized = Array.isArray(args[0]) ? (args[0] as Normalized) : normalize(args);
        const [options] = normalized;
        const { loop } = current;
        if (loop === undefined)
          return String(options.host).startsWith(`${SUBNET}.`)
            ? this.destroy(escaped())
            : real.apply(this, args);
        if (this.destroyed) this._undestroy();
        this._sockname = this._peername = null;
        // The handle of a TLS socket connects a socket of its own.
        const opener = openers.get(this) ?? loop.stalls?.asker();
        if (this instanceof tls.TLSSocket) openers.set(Object(Object(this._handle).socket), opener);
        else this._handle = Object.assign(new TcpHandle(loop).openedBy(opener), { [OWNER]: this });
        const standIn = loop.surroundings.addresses.standInFor(String(options.host), loop.runtime.node);
        // Trying several addresses would make real handles.
        normalized[0] = { ...options, ...standIn, autoSelectFamily: false };
        return real.call(this, normalized);
      },
  );
  wrap(
    socket,
    "_writeGeneric",
    (real) =>
      function (many, data, encoding, done) {
        if (!(this._handle instanceof TcpHandle) || this.connecting)
          return real.call(this, many, data, encoding, done);
        const chunks = (many ? data : [{ chunk: data, encoding }]) as {
          chunk: string;
          encoding: BufferEncoding;
        }[];
        const parts = chunks.map(({ chunk, encoding }) => Buffer.from(chunk, encoding));
        Object.assign(this, { _pendingData: null, _pendingEncoding: "" })._unrefTimer();
        return this._handle.write(
          parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts),
          done as () => void,
        );
      },
  );
  intercept(socket, "resetAndDestroy", function (_, args, real) {
    if (!(this._handle instanceof TcpHandle) || this._handle.kernel.isUnix) return real.apply(this, args);
    if (this.connecting) this.once("connect", () => this._reset());
    else this._reset();
    return this;
  });
  patchListening();
}

function patchListening(): void {
  intercept(net.Server.prototype as NodeServer, "_listen2", function (loop, args, real) {
    const [address, port, , , descriptor, flags = 0] = args as Listening;
    if (typeof descriptor === "number") loop.refuse("a server on a file descriptor", "listen on a port");
    // A worker of a cluster has got its handle from the primary.
    if (this._handle) return real.apply(this, args);
    const handle = new ServerHandle(loop);
    const code = handle.open(address, port ?? 0, (flags & IPV6_ONLY) !== 0);
    if (code === undefined) {
      this._handle = handle;
      return real.apply(this, args);
    }
    if (code === "EADDRINUSE" && flags & REUSE_PORT)
      loop.refuse("reusePort to share a port", "share it through cluster, or give each server its own");
    const where = { address: address ?? "::", port };
    const [, text] = [...getSystemErrorMap().values()].find(([name]) => name === code) ?? [];
    const error = systemError(code, "listen", `: ${text} ${where.address}${port === -1 ? "" : `:${port}`}`);
    return process.nextTick(() => this.emit("error", loop.adopt(Object.assign(error, where))));
  });
}

function escaped(): Error {
  return new Error(
    "a client reached for a simulated node outside the simulation: it has awaited something real, such as a file or import(); do that when its module is loaded",
  );
}
