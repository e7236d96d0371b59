/** UDP, over the datagrams that guests use too. */
import type { Nanos } from "../../../../../core/history/op.ts";
import type { DatagramPort } from "../../../../../core/runtime/runtime.ts";
import { destinationOf, isLocal } from "../../../network/addresses.ts";
import { type Datagram, isMulticast, isSame, LARGEST_DATAGRAM, UDP } from "../../../network/datagram.ts";
import type { Name } from "../../../network/socket.ts";
import { E, ERR, fail, HUP, IN, ints, NOTHING, OUT, RDHUP, unsupported } from "../abi.ts";
import type { Envelope } from "../files/file.ts";
import { NAME_SERVER, resolve } from "./dns.ts";
import { InternetSocket } from "./internet.ts";
import { OPTION } from "./options.ts";
import { AF_INET6, SHUT_RD, SHUT_WR } from "./socket.ts";

/** Linux's default buffer holds about so many small datagrams. */
const MOST_WAITING = 256;
const [IPPROTO_IP, IP_PKTINFO, IPPROTO_IPV6, IPV6_PKTINFO, INTERFACE] = [0, 8, 41, 50, 1];

export class UdpSocket extends InternetSocket {
  #remote: Name | undefined;
  #port: DatagramPort<Datagram> | undefined;
  #inputEnded = false;
  #outputEnded = false;
  readonly #inbox: Datagram[] = [];

  override get name(): Buffer {
    return this.#remote ? this.encode(this.#sourceFor(this.#remote)) : super.name;
  }

  get peerName(): Buffer | undefined {
    return this.#remote && this.encode(this.#remote);
  }

  override get unread(): number {
    return this.#inbox[0]?.data.length ?? 0;
  }

  connect(name: Buffer): number {
    const to = name[0] === 0 ? undefined : this.decode(name);
    if (to) this.#sourceFor(to);
    this.#remote = to && { ...to, address: destinationOf(to.address) };
    return 0;
  }

  shutdown(how: number): void {
    this.#inputEnded ||= how !== SHUT_WR;
    this.#outputEnded ||= how !== SHUT_RD;
    this.changed();
    if (!this.#remote) fail(E.ENOTCONN);
  }

  override poll(): number {
    const input = this.#inputEnded ? IN | RDHUP : this.#inbox.length > 0 ? IN : 0;
    return input | OUT | (this.error ? ERR : 0) | (this.#inputEnded && this.#outputEnded ? HUP : 0);
  }

  override read(_most: number, envelope: Envelope): Buffer | undefined {
    if (this.error) fail(this.takeError());
    const datagram = envelope.peeks ? this.#inbox[0] : this.#inbox.shift();
    envelope.name = datagram && this.encode(datagram.from);
    envelope.control = datagram && this.#packetInfo(datagram.from);
    return datagram?.data ?? (this.#inputEnded && this.blocks ? NOTHING : undefined);
  }

  override write(data: Buffer, { name }: Envelope): number {
    const { runtime, computer } = this.kernel;
    const to = name ? this.decode(name) : (this.#remote ?? fail(E.EDESTADDRREQ));
    if (isMulticast(to.address)) unsupported("UDP broadcast or multicast");
    if (data.length > LARGEST_DATAGRAM) fail(E.EMSGSIZE);
    if (this.error || this.#outputEnded) fail(this.takeError() || E.EPIPE);
    const from = this.#sourceFor(to);
    if (to.address === NAME_SERVER.address && to.port === NAME_SERVER.port) {
      const response = resolve(data, this.addresses, this.kernel.runtime.node);
      if (response) this.#receive({ data: response, from: to });
      return data.length;
    }
    const route = this.addresses.route(runtime.node, "udp", to.port, to.address);
    if (route === undefined) return data.length;
    const getsErrors =
      this.#remote || this.option(OPTION.receiveErrors) || this.option(OPTION.receiveErrors6);
    const refused = getsErrors
      ? (after: Nanos) => void runtime.timer(after, () => this.#refused())
      : undefined;
    computer.wire.sent(runtime.node, route.host, data);
    this.#port?.send(`${route.host}:${route.port}`, { data, from, refused });
    const roundTrip = refused && this.addresses.refusalOf(runtime.node, route.host, route.port);
    if (roundTrip !== undefined) refused?.(roundTrip);
    this.changed(OUT);
    computer.called("send", route.host);
    return data.length;
  }

  override close(): void {
    super.close();
    this.addresses.close(
      this.kernel.runtime.node,
      this.ports.filter((port) => this.boundTo(port).length === 0),
    );
  }

  protected override take(name?: Name): Name {
    const { node, network } = this.kernel.runtime;
    const local = super.take(name);
    this.addresses.opened(node, "udp", local);
    this.addresses.close(node, this.ports);
    for (const port of this.ports)
      this.#port = network.bind(port, UDP, (_, datagram) => {
        const receiver = this.boundTo(port).findLast(
          (each) => !each.#remote || isSame(each.#remote, datagram.from),
        );
        if (receiver) receiver.#receive(datagram);
        else datagram.refused?.(0);
      });
    return local;
  }

  #sourceFor({ address: to }: Name): Name {
    if (to.includes(":") && !isLocal(to)) fail(E.ENETUNREACH);
    const { address, port } = this.local ?? this.take();
    return {
      address: this.addresses.sourceOf(this.kernel.runtime.node, address, to) ?? fail(E.EINVAL),
      port,
    };
  }

  /** Tells a server on all addresses which of them to respond from. */
  #packetInfo(sender: Name): Buffer | undefined {
    if (!this.option(OPTION.packetInfo) && !this.option(OPTION.packetInfo6)) return undefined;
    const own = this.encode(this.#sourceFor(sender));
    if (this.option(OPTION.packetInfo6))
      return Buffer.concat([ints(36, 0, IPPROTO_IPV6, IPV6_PKTINFO), own.subarray(8, 24), ints(INTERFACE)]);
    const address = own.readInt32LE(this.family === AF_INET6 ? 20 : 4);
    return ints(28, 0, IPPROTO_IP, IP_PKTINFO, INTERFACE, address, address);
  }

  #receive(datagram: Datagram): void {
    if (this.#inbox.length < MOST_WAITING) this.#inbox.push(datagram);
    this.changed(IN);
  }

  #refused(): void {
    this.error = E.ECONNREFUSED;
    this.changed(ERR);
  }
}
