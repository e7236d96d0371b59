/**
 * The packet relay: a process that receives delayed packets through a tunnel (VXLAN, RFC 7348) and sends them back into
 * it when they are due. Arguments: the address to listen at, and that of the tunnel's other end. It prints its port,
 * then a reply to each line of its input: a fault to inject, or the number of one to heal.
 */
import { createSocket } from "node:dgram";
import { argv, stdin, stdout } from "node:process";
import { createInterface } from "node:readline";
import type { LinkFault } from "../../../core/cluster.ts";
import { busyShare } from "../host/thread-times.ts";
import { ConnectionFaults } from "./connections.ts";
import type { AddressPairs } from "./firewall.ts";
import { addressesOf, finishChecksum, packetOf, resetsFor, segmentOf } from "./frame.ts";
import { PacketFaults } from "./packets.ts";
import type { Listening } from "./sockets.ts";

/** IANA's port of VXLAN, where the kernel listens. */
const TUNNEL_PORT = 4789;
/** A burst must find room while this process waits for its turn. */
const BUFFER = 8 * 1024 * 1024;
/** A relay that works or waits for a processor for more of its time is itself the narrowest part of a link. */
const MOST_BUSY = 0.8;

export type Order =
  | {
      readonly id: number;
      readonly pairs: AddressPairs;
      readonly fault: LinkFault;
      readonly listening: Listening;
    }
  | { readonly id: number; readonly over: true };

interface Waiting {
  readonly at: number;
  /** When it arrives unless it is part of a late request or reply. */
  readonly usual: number;
  readonly addresses: readonly [from: string, to: string];
  readonly frame: Buffer;
}

const [, , own, tunnel] = argv as [string, string, string, string];
const faults = new PacketFaults();
const connections = new ConnectionFaults();
/** Frames under way, in the order of their arrival. */
const waiting: Waiting[] = [];
/** By fault: how busy this process has been since the fault began. */
const busy = new Map<number, () => number>();
let timer: NodeJS.Timeout | undefined;

const socket = createSocket({ type: "udp4", recvBufferSize: BUFFER, sendBufferSize: BUFFER });
socket.on("message", (frame) => {
  const packet = packetOf(frame);
  if (packet === undefined) return;
  const now = performance.now();
  const addresses = addressesOf(packet);
  const { at, copies, altered } = faults.fate(...addresses, now, packet.length);
  const segment = segmentOf(packet);
  const until = segment === undefined ? now : connections.fate(...addresses, segment, now);
  finishChecksum(packet);
  // The last byte is payload, if there is any. The checksum is of before, so the receiver throws the packet away.
  if (altered) packet.writeUInt8(packet.readUInt8(packet.length - 1) ^ 0x55, packet.length - 1);
  if (until !== "reset")
    for (let copy = 0; copy < copies; copy++)
      enqueue({ at: Math.max(at, until), frame, usual: at, addresses });
  else if (segment !== undefined)
    for (const reset of resetsFor(frame, segment)) enqueue({ at, frame: reset, usual: at, addresses });
  deliver();
});

function enqueue(frame: Waiting): void {
  waiting.splice(waiting.findLastIndex(({ at }) => at <= frame.at) + 1, 0, frame);
}

/** Returns the fault's effects. The delayed requests and replies of links without such a fault are released. */
function heal(id: number): { readonly [effect: string]: number } {
  const effects = { ...faults.remove(id), ...connections.remove(id) };
  for (const frame of waiting.splice(0))
    enqueue(connections.isDelaying(...frame.addresses) ? frame : { ...frame, at: frame.usual });
  deliver();
  const isOverloaded = "limited" in effects && Number(busy.get(id)?.()) > MOST_BUSY;
  busy.delete(id);
  return isOverloaded ? { ...effects, relayOverloaded: 1 } : effects;
}

/** Sends what is due, and comes back for the next. */
function deliver(): void {
  const now = performance.now();
  const later = waiting.findIndex(({ at }) => at > now);
  for (const { frame } of waiting.splice(0, later < 0 ? waiting.length : later))
    socket.send(frame, TUNNEL_PORT, tunnel);
  clearTimeout(timer);
  const [next] = waiting;
  if (next !== undefined) timer = setTimeout(deliver, next.at - now);
}

socket.bind(0, own, () => {
  stdout.write(`${socket.address().port}\n`);
  createInterface(stdin)
    .on("line", (line) => {
      const order = JSON.parse(line) as Order;
      if ("fault" in order) {
        faults.add(order.id, order.pairs, order.fault);
        connections.add(order.id, order.pairs, order.fault, order.listening);
        busy.set(order.id, busyShare());
      }
      stdout.write(`${JSON.stringify("over" in order ? heal(order.id) : {})}\n`);
    })
    .on("close", () => socket.close());
});
