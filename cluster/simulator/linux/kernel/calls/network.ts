/** Making and connecting sockets, and their options. */
import { MICROSECOND } from "../../../../../core/runtime/runtime.ts";
import { E, IN, ints, NOTHING, O_CLOEXEC, O_NONBLOCK, USER } from "../abi.ts";
import { HARMLESS_OPTIONS, nameIfIgnored } from "../ignored.ts";
import { OPTION } from "../sockets/options.ts";
import { AF_INET, AF_INET6, AF_UNIX, SOCK_DGRAM, SOCK_STREAM, Socket } from "../sockets/socket.ts";
import { TcpSocket } from "../sockets/tcp.ts";
import { UdpSocket } from "../sockets/udp.ts";
import { UnixSocket } from "../sockets/unix.ts";
import { TCP_SOCKET } from "../sure.ts";
import { type Blocking, type Handler, type Handlers, PASS, type Result, type Thread } from "../thread.ts";
import { openPair } from "./descriptors.ts";
import { onFile, ready } from "./io.ts";

const [TYPE_BITS, SHUT_RDWR] = [0xf, 2];
const [IPPROTO_TCP, IPPROTO_UDP, IPPROTO_IPV6] = [6, 17, 41];
const TCP_INFO_BYTES = 232;
/** In seconds. */
const LONGEST_KEEP_ALIVE = 32_767;

export function onSocket(
  handler: (
    thread: Thread,
    socket: Socket,
    ...args: [number, number, number, number, number]
  ) => Result | Blocking,
): Handler {
  return onFile((thread, file, ...args) =>
    file instanceof Socket ? handler(thread, file, ...args) : -E.ENOTSOCK,
  );
}

/** Writes as much of a name as fits, and its whole length. */
export function writeName(thread: Thread, name: Buffer | undefined, out: number, length: number): 0 {
  if (out === 0) return 0;
  thread.write(out, (name ?? NOTHING).subarray(0, thread.int(length)));
  return thread.write(length, ints(name?.length ?? 0));
}

/** The host need not have IPv6. */
function openSocket(thread: Thread, socket: Socket, flags: number): number {
  const family = socket.family === AF_UNIX ? AF_UNIX : AF_INET;
  const fd = thread.open(socket, flags, thread.perform("socket", family, socket.type | flags));
  if (socket instanceof TcpSocket) thread.process.sure.kinds[fd] = TCP_SOCKET;
  return fd;
}

function* accept(thread: Thread, listener: Socket, out: number, length: number, flags: number): Blocking {
  if (listener.type === SOCK_DGRAM) return -E.EOPNOTSUPP;
  if (flags & ~(O_NONBLOCK | O_CLOEXEC)) return -E.EINVAL;
  if (listener.backlog?.length === 0 && !(yield* ready(thread, listener, IN))) return -E.EAGAIN;
  const socket = listener.backlog?.[0];
  if (socket === undefined) return -E.EINVAL;
  writeName(thread, socket.peerName, out, length);
  const fd = openSocket(thread, socket, flags);
  if (fd >= 0) listener.backlog?.shift();
  return fd;
}

/** Undefined if the placeholder knows it. */
function optionOf(
  thread: Thread,
  fd: number,
  socket: Socket,
  level: number,
  name: number,
): Buffer | undefined {
  const key = 1_000 * level + name;
  if (key === OPTION.error) return ints(socket.takeError());
  if (key === OPTION.isListening) return ints(socket.backlog ? 1 : 0);
  if (key === OPTION.family) return ints(socket.family);
  if (key === OPTION.peerCredentials && socket instanceof UnixSocket) return ints(socket.peerPid, USER, USER);
  if (key === OPTION.tcpInfo && socket instanceof TcpSocket) {
    thread.kernel.ignored("TCP_INFO beyond its state");
    return Buffer.concat([ints(socket.state)], TCP_INFO_BYTES);
  }
  if (level === IPPROTO_IPV6 && socket.family === AF_INET6) return ints(socket.option(key));
  // The placeholder of an accepted socket has inherited nothing, and the usual options are set on none.
  const value = socket.options.get(key);
  if (value) thread.perform("setsockopt", fd, level, name, value, value.length);
  return undefined;
}

/** Whether Linux is sure to accept an int for a TCP socket, which saves asking it. clock.c knows these too. */
function isUsual(thread: Thread, level: number, name: number, address: number): boolean {
  const key = name >= 0 && name < 1_000 ? 1_000 * level + name : undefined;
  if (key === OPTION.reuseAddress || key === OPTION.keepAlive || key === HARMLESS_OPTIONS.TCP_NODELAY)
    return true;
  if (key !== OPTION.keepIdle && key !== OPTION.keepInterval) return false;
  const seconds = thread.int(address);
  return seconds >= 1 && seconds <= LONGEST_KEEP_ALIVE;
}

export const network: Handlers = {
  socket(thread, family, flags, protocol) {
    const [{ kernel }, type] = [thread, flags & TYPE_BITS];
    if (family === AF_UNIX) return thread.open(new UnixSocket(kernel, family, type), flags);
    if (family !== AF_INET && family !== AF_INET6)
      return kernel.refuse(`a socket of family ${family}`, "EAFNOSUPPORT");
    if (type !== SOCK_STREAM && type !== SOCK_DGRAM)
      return kernel.refuse(`a socket of type ${type}`, "EPERM");
    if (protocol !== 0 && protocol !== (type === SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP))
      return kernel.refuse(`a socket of protocol ${protocol}`, "EPROTONOSUPPORT");
    return openSocket(
      thread,
      new (type === SOCK_STREAM ? TcpSocket : UdpSocket)(kernel, family, type),
      flags,
    );
  },
  socketpair(thread, family, flags, _protocol, out) {
    if (family !== AF_UNIX) return -E.EOPNOTSUPP;
    const socket = new UnixSocket(thread.kernel, family, flags & TYPE_BITS);
    return openPair(thread, [socket, socket.pair(thread.process.pid)], out, flags);
  },
  bind: onSocket((thread, socket, name, length) => {
    socket.bind(thread.read(name, length | 0), thread);
    return 0;
  }),
  listen: onSocket((thread, socket, backlog) => {
    socket.listen(thread);
    socket.backlogLimit = backlog >>> 0;
    return 0;
  }),
  accept: onSocket((thread, socket, out, length) => accept(thread, socket, out, length, 0)),
  accept4: onSocket(accept),
  connect: onSocket((thread, socket, name, length) => socket.connect(thread.read(name, length | 0), thread)),
  shutdown: onSocket((_, socket, how) => {
    if (how >>> 0 > SHUT_RDWR) return -E.EINVAL;
    socket.shutdown(how);
    return 0;
  }),
  getsockname: onSocket((thread, socket, out, length) => writeName(thread, socket.name, out, length)),
  getpeername: onSocket((thread, socket, out, length) =>
    socket.isConnected ? writeName(thread, socket.peerName, out, length) : -E.ENOTCONN,
  ),
  getsockopt: onSocket((thread, socket, level, name, out, length) => {
    const value = optionOf(thread, thread.task.argument(0), socket, level, name);
    return value ? writeName(thread, value.subarray(0, thread.int(length)), out, length) : PASS;
  }),
  setsockopt: onSocket((thread, socket, level, name, value, length) => {
    const key = 1_000 * level + name;
    const isKnown =
      (level === IPPROTO_IPV6 && socket.family === AF_INET6) ||
      (socket instanceof TcpSocket && length === 4 && isUsual(thread, level, name, value));
    const result = isKnown ? 0 : thread.perform();
    if (result < 0) return result;
    const bytes = thread.read(value, length | 0);
    const ignored = nameIfIgnored(key, bytes);
    if (ignored !== undefined) thread.kernel.ignored(ignored);
    if (bytes.length === 0) return 0;
    if (key === OPTION.readTimeout) socket.readTimeout = thread.time(value, MICROSECOND) || Infinity;
    if (key === OPTION.writeTimeout) socket.writeTimeout = thread.time(value, MICROSECOND) || Infinity;
    // The options of IP may be given as one byte.
    socket.setOption(key, bytes.length < 4 ? ints(bytes[0] as number) : bytes);
    return 0;
  }),
};
