/** What comes out of a tunnel: a header of VXLAN (RFC 7348, section 5), one of Ethernet, and a packet. */

const ETHER_TYPE = 8 + 12;
const PACKET = ETHER_TYPE + 2;
const IPV4 = 0x0800;
/** Fields of IPv4's header (RFC 791, section 3.1), and its length without options. */
const IP = { length: 2, fragment: 6, protocol: 9, source: 12, destination: 16, end: 20 };
/** "More fragments" and the offset of this one. */
const FRAGMENTED = 0x3fff;
const TCP = 6;
const UDP = 17;
/** Where their headers have the checksum. */
const CHECKSUM: { readonly [protocol: number]: number } = { [TCP]: 16, [UDP]: 6 };

/** The IPv4 packet in a frame, as a view of the same bytes; undefined if it holds anything else. */
export function packetOf(frame: Buffer): Buffer | undefined {
  if (frame.length < PACKET + IP.end || frame.readUInt16BE(ETHER_TYPE) !== IPV4) return undefined;
  return frame.subarray(PACKET, PACKET + Math.max(IP.end, frame.readUInt16BE(PACKET + IP.length)));
}

export function addressesOf(packet: Buffer): readonly [from: string, to: string] {
  return [
    packet.subarray(IP.source, IP.destination).join("."),
    packet.subarray(IP.destination, IP.end).join("."),
  ];
}

/**
 * Writes the checksum of TCP or UDP (RFC 1071). A kernel leaves that to the network card, and between virtual devices
 * it only notes beside the packet that it is still to do. The note does not come along into a process, so the receiver
 * would take the packet for damaged. Fragments are left alone: their sum was made before they were cut.
 */
export function finishChecksum(packet: Buffer): void {
  const protocol = packet.readUInt8(IP.protocol);
  const field = CHECKSUM[protocol];
  const segment = packet.subarray(4 * (packet.readUInt8(0) & 0x0f));
  if (field === undefined || segment.length < field + 2) return;
  if ((packet.readUInt16BE(IP.fragment) & FRAGMENTED) !== 0) return;
  segment.writeUInt16BE(0, field);
  const pseudoHeader = sumOf(packet.subarray(IP.source, IP.end)) + protocol + segment.length;
  // Ones' complement has two zeros. This gives 0xffff, which is right for both: to UDP, 0 says that there is no sum.
  segment.writeUInt16BE(0xffff - ((pseudoHeader + sumOf(segment)) % 0xffff), field);
}

/** Of words of 16 bits, the last filled up with zeros. */
function sumOf(bytes: Buffer): number {
  let sum = 0;
  for (let i = 0; i < bytes.length; i += 2) sum += ((bytes[i] as number) << 8) | (bytes[i + 1] ?? 0);
  return sum;
}
