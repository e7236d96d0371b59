/** Unix sockets of all three types. They stay within the node, and deliver at once. */
import { E, ERR, fail, HUP, IN, NOTHING, OUT, RDHUP } from "../abi.ts";
import { discard, type Envelope, type Passed } from "../files/file.ts";
import type { Thread } from "../thread.ts";
import { AF_UNIX, SHUT_RD, SHUT_WR, SOCK_DGRAM, Socket } from "./socket.ts";

/** The default of SO_SNDBUF, and what each write takes of it besides its bytes. */
const [BUFFER, OVERHEAD] = [212_992, 768];
const UNNAMED = Buffer.from([AF_UNIX, 0]);

interface Message {
  bytes: Buffer;
  passed: readonly Passed[] | undefined;
  readonly sender: UnixSocket;
  readonly cost: number;
}

export class UnixSocket extends Socket {
  /** The process that has made the other end, or for a listener its own. */
  peerPid = 0;
  #name: Buffer | undefined;
  #key: string | undefined;
  #peer: UnixSocket | undefined;
  readonly #inbox: Message[] = [];
  /** The cost of what it has sent and nobody has read. */
  #inFlight = 0;
  #inputEnded = false;
  #outputEnded = false;
  #isClosed = false;

  get name(): Buffer {
    return this.#name ?? UNNAMED;
  }

  get peerName(): Buffer | undefined {
    return this.#peer?.name;
  }

  override get unread(): number {
    if (this.backlog) fail(E.EINVAL);
    return this.#inbox
      .slice(0, this.type === SOCK_DGRAM ? 1 : undefined)
      .reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /** Makes the other end of a connection. */
  pair(pid: number): UnixSocket {
    const other = new UnixSocket(this.kernel, this.family, this.type);
    other.#peer = this;
    other.peerPid = this.peerPid = pid;
    this.#peer = other;
    return other;
  }

  /** Linux binds the placeholder, which makes the socket's file. */
  bind(name: Buffer, thread: Thread): void {
    const result = thread.perform();
    if (result < 0) fail(-result);
    const end = name.indexOf(0, 2);
    if (name.length === 2)
      this.#name = Buffer.from(`\x01\0\0${this.kernel.randomBytes(3).toString("hex").slice(1)}`);
    else this.#name = end === 2 ? name : Buffer.concat([name], (end < 0 ? name.length : end) + 1);
    this.#key = keyOf(this.#name, thread);
    this.kernel.unixSockets.set(this.#key, this);
  }

  override listen({ process }: Thread): void {
    if (this.type === SOCK_DGRAM) fail(E.EOPNOTSUPP);
    if (this.#name === undefined || this.#peer) fail(E.EINVAL);
    this.backlog ??= [];
    this.peerPid = process.pid;
  }

  connect(name: Buffer, thread: Thread): number {
    const target = this.#find(name, thread);
    if (this.type === SOCK_DGRAM) {
      this.#peer = target;
      return 0;
    }
    if (!target.backlog || target.#inputEnded) return -E.ECONNREFUSED;
    if (this.#peer || this.backlog) return this.#peer ? -E.EISCONN : -E.EINVAL;
    const accepted = this.pair(thread.process.pid);
    accepted.#name = target.#name;
    this.peerPid = target.peerPid;
    target.backlog.push(accepted);
    target.changed(IN);
    return 0;
  }

  shutdown(how: number): void {
    const [reading, writing] = [how !== SHUT_WR, how !== SHUT_RD];
    this.#end(reading, writing);
    if (this.#peer && this.type !== SOCK_DGRAM) this.#peer.#end(writing, reading);
  }

  override poll(): number {
    const input = this.#inputEnded ? IN | RDHUP : (this.backlog ?? this.#inbox).length > 0 ? IN : 0;
    const isLoose = this.type !== SOCK_DGRAM && !this.#peer && !this.backlog;
    const hangUp = isLoose || (this.#inputEnded && this.#outputEnded) ? HUP : 0;
    return input | hangUp | (!this.backlog && this.#isWritable ? OUT : 0) | (this.error ? ERR : 0);
  }

  override read(most: number, envelope: Envelope): Buffer | undefined {
    const { keepsBoundaries } = this;
    if (this.type !== SOCK_DGRAM && !this.#peer) fail(keepsBoundaries ? E.ENOTCONN : E.EINVAL);
    if (this.error && (keepsBoundaries || this.#inbox.length === 0)) fail(this.takeError());
    if (this.#inbox.length === 0)
      return this.#inputEnded && (this.type !== SOCK_DGRAM || this.blocks) ? NOTHING : undefined;
    const parts: Buffer[] = [];
    let left = most;
    for (const message of [...this.#inbox]) {
      const { bytes, passed, sender } = message;
      const part = keepsBoundaries ? bytes : bytes.subarray(0, left);
      parts.push(part);
      left -= part.length;
      envelope.name = sender.#name;
      if (!envelope.peeks) {
        envelope.passed = passed;
        message.passed = undefined;
        message.bytes = bytes.subarray(part.length);
        if (message.bytes.length === 0) this.#shift();
      }
      if (keepsBoundaries || passed || left === 0) break;
    }
    return Buffer.concat(parts);
  }

  override write(all: Buffer, envelope: Envelope): number | undefined {
    const { name, thread, passed } = envelope;
    if (this.keepsBoundaries && this.error) fail(this.takeError());
    if (this.#outputEnded) fail(E.EPIPE);
    if (this.type === SOCK_DGRAM && !name && !this.#peer) this.changed(OUT);
    const target =
      name && this.type === SOCK_DGRAM ? this.#find(name, thread) : (this.#peer ?? fail(E.ENOTCONN));
    if (this.keepsBoundaries && all.length > BUFFER - 32) fail(E.EMSGSIZE);
    if (this.type === SOCK_DGRAM && (target.#isClosed || target.#inputEnded)) this.changed(OUT);
    if (target.#isClosed) {
      this.#peer = undefined;
      while (this.#inbox.length > 0) this.#shift();
      fail(E.ECONNREFUSED);
    }
    if (target.#inputEnded) fail(E.EPIPE);
    if (all.length === 0 && !this.keepsBoundaries) return 0;
    if (this.#inFlight >= BUFFER) return undefined;
    const bytes = this.keepsBoundaries ? all : all.subarray(0, BUFFER / 6);
    const cost = bytes.length + OVERHEAD;
    this.#inFlight += cost;
    envelope.passed = undefined;
    target.#inbox.push({ bytes, passed, sender: this, cost });
    target.changed(IN);
    return bytes.length;
  }

  override close(isRefused = false): void {
    super.close();
    this.#isClosed = true;
    if (this.#key !== undefined) this.kernel.unixSockets.delete(this.#key);
    for (const waiting of (this.backlog ?? []) as UnixSocket[]) waiting.close(true);
    if (this.#peer && this.type !== SOCK_DGRAM) {
      if (isRefused || this.#inbox.length > 0) this.#peer.error = E.ECONNRESET;
      this.#peer.#end(true, true);
    }
    while (this.#inbox.length > 0) this.#shift();
  }

  get #isWritable(): boolean {
    return this.#inFlight <= BUFFER / 4;
  }

  #end(input: boolean, output: boolean): void {
    this.#inputEnded ||= input;
    this.#outputEnded ||= output;
    this.changed();
  }

  #shift(): void {
    const { sender, cost, passed } = this.#inbox.shift() as Message;
    discard(passed);
    sender.#inFlight -= cost;
    if (sender.#isWritable) sender.changed(OUT);
  }

  #find(name: Buffer, thread: Thread): UnixSocket {
    if (name.length <= 2 || name.readUInt16LE() !== AF_UNIX) fail(E.EINVAL);
    const target = this.kernel.unixSockets.get(keyOf(name, thread)) ?? fail(E.ECONNREFUSED);
    return target.type === this.type ? target : fail(E.EPROTOTYPE);
  }
}

/** An abstract name, or the inode of a path. So a socket follows a rename, and those of the host are out of reach. */
function keyOf(name: Buffer, thread: Thread): string {
  if (name[2] === 0) return name.toString("latin1");
  const stat = Buffer.alloc(144);
  const result = thread.perform("stat", Buffer.concat([name.subarray(2)], name.length), stat);
  return result < 0 ? fail(-result) : stat.toString("hex", 0, 16);
}
