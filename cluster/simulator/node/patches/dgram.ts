/** Gives Node's UDP sockets the simulator's datagrams. */
import { subscribe } from "node:diagnostics_channel";
import { isIP } from "node:net";
import type { Nanos } from "../../../../core/history/op.ts";
import type { DatagramPort } from "../../../../core/runtime/runtime.ts";
import { errno } from "../../files/constants.ts";
import { type Datagram, isMulticast, isSame, LARGEST_DATAGRAM, UDP } from "../../network/datagram.ts";
import { current, type Method, symbolOf } from "../current.ts";
import { NetworkHandle, OWNER } from "./tcp.ts";

/** libuv reads up to so many datagrams in one turn, also those that arrive meanwhile. */
const BURST = 32;
/** The default size of a socket's buffers, and the most that a program may ask for. */
const BUFFER = 212_992;
const LEAST_BUFFERS = { receive: 2_304, send: 4_608 };
/** libuv's flags for `reuseAddr` and `reusePort`. */
const REUSE = 4 | 256;
const IPV6_ONLY = 1;
/** Settings without an effect on unicast within one subnet. */
const IGNORED = [
  "recvStart",
  "recvStop",
  "setBroadcast",
  "setTTL",
  "setMulticastTTL",
  "setMulticastLoopback",
];
const MULTICAST = ["addMembership", "addSourceSpecificMembership", "setMulticastInterface"];

class UdpHandle extends NetworkHandle {
  /** Set by Node. */
  onmessage: ((size: number, handle: UdpHandle, data?: Buffer, from?: object) => void) | undefined;
  readonly #buffers = { receive: BUFFER, send: BUFFER };
  #port: DatagramPort<Datagram> | undefined;
  #names: readonly string[] = [];
  readonly #inbox: (() => void)[] = [];
  readonly #within = this.loop.keepContext();
  #burst = { phase: -1, reads: 0 };

  bind(address: string, wanted: number | undefined, flags = 0): number {
    const { runtime, surroundings } = this.loop;
    const { addresses } = surroundings;
    const port = Number(wanted) || addresses.ephemeralPort(runtime.node);
    if (!addresses.canBind(runtime.node, address)) return -errno.EADDRNOTAVAIL;
    const names = addresses.portsOf(runtime.node, "udp", port, address, (flags & IPV6_ONLY) !== 0);
    if (names.some((name) => addresses.isOpen(runtime.node, name)))
      return flags & REUSE
        ? this.loop.refuse("reuseAddr or reusePort to share a UDP port", "give each socket its own")
        : -errno.EADDRINUSE;
    this.local = { address, port };
    if (!this.loop.alive) return 0;
    this.#names = names;
    addresses.opened(runtime.node, "udp", this.local);
    this.loop.handles.add(this);
    const receive = ({ data, from, refused }: Datagram): void => {
      const { remote } = this;
      if (this.#port === undefined || (remote !== undefined && !isSame(remote, from)))
        return void refused?.(0);
      const sender = { address: from.address, family: `IPv${isIP(from.address)}`, port: from.port };
      this.#within(() => this.onmessage?.(data.length, this, Buffer.from(data), this.loop.adopt(sender)));
    };
    for (const name of names)
      this.#port = runtime.network.bind(name, UDP, (_, datagram) => {
        if (this.#inbox.push(() => receive(datagram)) === 1) this.#wake(this.loop.ahead > 0);
      });
    return 0;
  }

  #wake(isBusy: boolean): void {
    const { phase, reads } = this.#burst;
    if (isBusy && phase === this.loop.phaseBegan && reads < BURST) this.loop.queue("present", this.#read);
    else this.loop.run(this.#read);
  }

  readonly #read = (): void => {
    const phase = this.loop.phaseBegan;
    const receive = this.#inbox.shift();
    this.#burst = { phase, reads: phase === this.#burst.phase ? this.#burst.reads + 1 : 1 };
    if (this.#inbox.length > 0) this.#wake(true);
    receive?.();
  };

  connect(address: string, port: number): number {
    this.remote = { address, port };
    return 0;
  }

  disconnect(): number {
    this.remote = undefined;
    return 0;
  }

  /** One more than the bytes sent tells Node that it is done. */
  send(_request: unknown, parts: Uint8Array[], _count: number, ...target: unknown[]): number {
    const { address, port } = this.remote ?? { port: Number(target[0]), address: String(target[1]) };
    const { runtime, surroundings } = this.loop;
    const { addresses } = surroundings;
    if (isMulticast(address)) this.refuseMulticast();
    const data = Buffer.concat(parts);
    if (data.length > LARGEST_DATAGRAM) return -errno.EMSGSIZE;
    const source = addresses.sourceOf(runtime.node, this.local?.address, address);
    if (source === undefined) return -errno.EINVAL;
    const route = addresses.route(runtime.node, "udp", port, address);
    if (route !== undefined && this.#port !== undefined) {
      const { host } = route;
      const from = { address: source, port: this.local?.port ?? 0 };
      surroundings.sent(runtime.node, host, data);
      const refused = this.remote && this.#refusal();
      this.#port.send(`${host}:${route.port}`, { data, from, refused });
      const roundTrip = refused && addresses.refusalOf(runtime.node, host, route.port);
      if (roundTrip !== undefined) refused?.(roundTrip);
      this.loop.called("send", host);
    }
    return data.length + 1;
  }

  #refusal(): (after: Nanos) => void {
    const report = (): void => this.#within(() => this.#port && this.onmessage?.(-errno.ECONNREFUSED, this));
    return (after) => this.loop.timer(after, () => this.loop.run(report));
  }

  refuseMulticast(): never {
    return this.loop.refuse("UDP broadcast or multicast", "pass the addresses of its peers to the program");
  }

  /** Gets it if `size` is 0. Linux doubles what is set, within limits. */
  bufferSize(size: number, ofReceiving: boolean): number {
    const side = ofReceiving ? "receive" : "send";
    if (size > 0) {
      this.loop.ignored(ofReceiving ? "SO_RCVBUF" : "SO_SNDBUF");
      this.#buffers[side] = Math.max(LEAST_BUFFERS[side], 2 * Math.min(size, BUFFER));
    }
    return this.#buffers[side];
  }

  getSendQueueSize(): number {
    return 0;
  }

  getSendQueueCount(): number {
    return 0;
  }

  close(): void {
    this.release();
  }

  release(): void {
    const { surroundings, runtime, handles } = this.loop;
    surroundings.addresses.close(runtime.node, this.#names);
    this.#names = [];
    this.#port = undefined;
    handles.delete(this);
  }
}

export function patchDgram(): void {
  for (const name of IGNORED) Reflect.set(UdpHandle.prototype, name, () => 0);
  for (const name of MULTICAST) Reflect.set(UdpHandle.prototype, name, UdpHandle.prototype.refuseMulticast);
  // Node announces each socket at the end of its constructor, before the real handle has a descriptor.
  subscribe("udp.socket", (message) => {
    if (current.loop === undefined) return;
    const { socket } = message as { readonly socket: object };
    const state = Reflect.get(socket, symbolOf(socket, "state symbol")) as {
      handle: { close(): void; lookup?: Method };
    };
    const real = state.handle;
    real.close();
    state.handle = Object.assign(new UdpHandle(current.loop), {
      lookup: real.lookup as Method,
      [OWNER]: socket,
    });
  });
}
