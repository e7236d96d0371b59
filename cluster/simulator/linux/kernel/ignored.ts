/** What the kernel accepts without its effect. A run names those that its programs have used. */
import { OPTION } from "./sockets/options.ts";

/** With what happens instead. */
const IGNORED_FLAGS = {
  O_DIRECT: "no alignment is required, and a pipe keeps no boundaries",
  O_ASYNC: "no SIGIO is sent",
  MSG_MORE: "the bytes are sent at once",
  MSG_ERRQUEUE: "the queue of errors is always empty",
  IP_FREEBIND: "a foreign address is refused all the same",
  "SO_LINGER with a timeout": "`close` returns at once",
  "SIOCOUTQ outside TCP": "it gives 0",
  SIOCOUTQNSD: "it gives 0",
  "TCP_INFO beyond its state": "the counters are 0",
  "the backlog of listen": "further connections are kept too; it is named once they exceed it",
  "control messages": "all but passed descriptors are dropped when they are sent",
};

/** A key of these, or the name or the numbers of a socket option. */
export type Ignored =
  keyof typeof IGNORED_FLAGS | keyof typeof IGNORED_OPTIONS | `socket option ${number} of level ${number}`;

/** These socket options change nothing that a program can observe in the simulator. */
export const HARMLESS_OPTIONS = {
  // Nothing waits for a delayed acknowledgement, a queue or a congestion window.
  TCP_NODELAY: 6_001,
  TCP_QUICKACK: 6_012,
  TCP_CONGESTION: 6_013,
  TCP_FASTOPEN: 6_023,
  SO_PRIORITY: 1_012,
  SO_BUSY_POLL: 1_046,
  IP_TOS: 1,
  IPV6_TCLASS: 41_067,
  // There are no routers, and ports do not run out.
  IP_TTL: 2,
  IPV6_UNICAST_HOPS: 41_016,
  SO_DONTROUTE: 1_005,
  IP_BIND_ADDRESS_NO_PORT: 24,
  // To send urgent data, a broadcast or a multicast ends the run.
  SO_OOBINLINE: 1_010,
  SO_BROADCAST: 1_006,
  IP_MULTICAST_IF: 32,
  IP_MULTICAST_TTL: 33,
  IP_MULTICAST_LOOP: 34,
  IP_MULTICAST_ALL: 49,
  IPV6_MULTICAST_IF: 41_017,
  IPV6_MULTICAST_HOPS: 41_018,
  IPV6_MULTICAST_LOOP: 41_019,
  IPV6_MULTICAST_ALL: 41_029,
};

/** The names of the common options that have no effect. Any other goes by its numbers. */
const IGNORED_OPTIONS = {
  SO_SNDBUF: 1_007,
  SO_RCVBUF: 1_008,
  SO_PASSCRED: 1_016,
  SO_RCVLOWAT: 1_018,
  SO_BINDTODEVICE: 1_025,
  SO_TIMESTAMP: 1_029,
  SO_TIMESTAMPNS: 1_035,
  SO_TIMESTAMPING: 1_037,
  SO_MAX_PACING_RATE: 1_047,
  SO_ZEROCOPY: 1_060,
  IP_MTU_DISCOVER: 10,
  IP_ADD_MEMBERSHIP: 35,
  TCP_MAXSEG: 6_002,
  TCP_CORK: 6_003,
  TCP_LINGER2: 6_008,
  TCP_DEFER_ACCEPT: 6_009,
  TCP_WINDOW_CLAMP: 6_010,
  TCP_NOTSENT_LOWAT: 6_025,
  TCP_FASTOPEN_CONNECT: 6_030,
  UDP_CORK: 17_001,
  UDP_SEGMENT: 17_103,
  UDP_GRO: 17_104,
};

const SILENT = new Set<number>([...Object.values(OPTION), ...Object.values(HARMLESS_OPTIONS)]);
const NAMES = new Map(Object.entries(IGNORED_OPTIONS).map(([name, key]) => [key, name as Ignored]));
/** With these, zero asks for the least or the slowest. With the others it is the default. */
const SIZES = [IGNORED_OPTIONS.SO_SNDBUF, IGNORED_OPTIONS.SO_RCVBUF, IGNORED_OPTIONS.SO_MAX_PACING_RATE];

/** The option's name if this value would have an effect on Linux and has none here. */
export function nameIfIgnored(key: number, value: Buffer): Ignored | undefined {
  if (key === OPTION.linger)
    return value.readInt32LE(0) !== 0 && value.readInt32LE(4) !== 0 ? "SO_LINGER with a timeout" : undefined;
  if (SILENT.has(key) || (value.every((byte) => byte === 0) && !SIZES.includes(key))) return undefined;
  return NAMES.get(key) ?? `socket option ${key % 1_000} of level ${Math.floor(key / 1_000)}`;
}
