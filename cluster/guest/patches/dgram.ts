/** Gives Node's UDP sockets the simulator's datagrams. */
import { subscribe } from "node:diagnostics_channel";
import { constants } from "node:os";
import type { DatagramPort } from "../../../core/runtime/runtime.ts";
import { isLocal, LOOPBACK } from "../addresses.ts";
import { current, type Method, symbolOf } from "../current.ts";
import { byReference, type Name, NetworkHandle, OWNER } from "./tcp.ts";

export interface Datagram {
  readonly data: Buffer;
  readonly from: Name;
}

const UDP = byReference<Datagram>("udp");
const LARGEST = 65_507;
const { errno } = constants;
/** Settings without an effect here. */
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
  onmessage: ((size: number, handle: UdpHandle, data: Buffer, from: object) => void) | undefined;
  #port: DatagramPort<Datagram> | undefined;

  bind(address: string, wanted: number | undefined): number {
    const { runtime, surroundings } = this.loop;
    const { addresses } = surroundings;
    const port = wanted || addresses.ephemeralPort(runtime.node);
    if (!addresses.canBind(runtime.node, address)) return -errno.EADDRNOTAVAIL;
    if (addresses.isOpen(runtime.node, `udp/${port}`)) return -errno.EADDRINUSE;
    this.local = { address, port: Number(port) };
    if (!this.loop.alive) return 0;
    addresses.opened(runtime.node, `udp/${port}`);
    this.loop.handles.add(this);
    const receive = this.loop.bound(({ data, from }: Datagram) => {
      const { remote } = this;
      if (this.#port === undefined || (remote !== undefined && remote.port !== from.port)) return;
      const sender = { address: from.address, family: "IPv4", port: from.port };
      this.onmessage?.(data.length, this, Buffer.from(data), this.loop.adopt(sender));
    });
    this.#port = runtime.network.bind(`udp/${port}`, UDP, (_, datagram) =>
      this.loop.run(() => receive(datagram)),
    );
    return 0;
  }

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
    if (address.endsWith(".255") || /^2(2[4-9]|3\d)\./.test(address)) this.refuseMulticast();
    const data = Buffer.concat(parts);
    if (data.length > LARGEST) return -errno.EMSGSIZE;
    const host = addresses.route(runtime.node, address, `udp/${port}`);
    if (host !== undefined && this.#port !== undefined) {
      const from = {
        address: isLocal(address) ? LOOPBACK : addresses.of(runtime.node),
        port: this.local?.port ?? 0,
      };
      surroundings.sent(runtime.node, host, data);
      this.#port.send(`${host}:udp/${port}`, { data, from });
      this.loop.called("send", host ?? "");
    }
    return data.length + 1;
  }

  refuseMulticast(): never {
    return this.loop.refuse("UDP broadcast or multicast", "pass the addresses of its peers to the program");
  }

  bufferSize(): number {
    return 212_992;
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
    if (this.#port !== undefined) surroundings.addresses.close(runtime.node, `udp/${this.local?.port}`);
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
