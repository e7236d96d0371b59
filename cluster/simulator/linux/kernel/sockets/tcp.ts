/** TCP as programs call it, over the sockets that guests use too. */
import {
  type Connection,
  type ConnectionHandlers,
  MILLISECOND,
  SECOND,
} from "../../../../../core/runtime/runtime.ts";
import { type Segment, StreamSocket, TCP } from "../../../network/socket.ts";
import { DEFAULT_KEEP_ALIVE } from "../../../network/tcp.ts";
import { E, ERESTARTSYS, ERR, fail, HUP, IN, NOTHING, OUT, RDHUP } from "../abi.ts";
import type { Envelope } from "../files/file.ts";
import { EARLY_BYTES, UNSURE } from "../sure.ts";
import type { Blocking } from "../thread.ts";
import { InternetSocket } from "./internet.ts";
import { OPTION } from "./options.ts";
import { SHUT_RD, SHUT_WR } from "./socket.ts";

/** As Linux numbers them. */
export const TCP_STATE = { ESTABLISHED: 1, SYN_SENT: 2, FIN_WAIT2: 5, CLOSE: 7, CLOSE_WAIT: 8, LISTEN: 10 };

export class TcpSocket extends InternetSocket {
  #stream: StreamSocket | undefined;
  /** "closed" after a reset, a timeout or a refusal. */
  #state: "fresh" | "connecting" | "open" | "closed" = "fresh";
  /** Whether `connect` has yet to return the outcome of its attempt. */
  #owesOutcome = false;
  #gotFin = false;
  #inputEnded = false;
  #outputEnded = false;
  /** Only a writer that has found no room is told when there is some. */
  #wasFull = false;
  /** How many bytes can still be read after both directions were shut down. */
  #left = Infinity;
  /** Whether a process may count on its room. */
  #hasPromised = false;

  override get name(): Buffer {
    return this.#stream?.local ? this.encode(this.#stream.local) : super.name;
  }

  get peerName(): Buffer | undefined {
    return this.#stream?.remote && this.encode(this.#stream.remote);
  }

  override get isConnected(): boolean {
    return this.#state === "open" && !(this.#gotFin && this.#outputEnded);
  }

  get state(): number {
    if (this.backlog) return TCP_STATE.LISTEN;
    if (this.#state === "connecting") return TCP_STATE.SYN_SENT;
    if (!this.isConnected) return TCP_STATE.CLOSE;
    return this.#gotFin
      ? TCP_STATE.CLOSE_WAIT
      : this.#outputEnded
        ? TCP_STATE.FIN_WAIT2
        : TCP_STATE.ESTABLISHED;
  }

  override get unread(): number {
    return this.backlog
      ? fail(E.EINVAL)
      : Math.min(
          this.#left,
          this.#arrived.reduce((sum, { length }) => sum + length, 0),
        );
  }

  /** For SIOCOUTQ. */
  get unacknowledged(): number {
    return this.backlog ? fail(E.EINVAL) : (this.#stream?.end?.tcp?.unacknowledged ?? 0);
  }

  /** All that has arrived, if that is no more than one piece of bytes. */
  get waiting(): Buffer | undefined {
    const inbox = this.#stream?.inbox ?? [];
    const first = inbox[0] ?? NOTHING;
    return inbox.length <= 1 && typeof first === "object" ? first : undefined;
  }

  /** Whether it takes `EARLY_BYTES` at once. If so, it clears `Process.sure` when that ends. */
  promiseRoom(): boolean {
    this.#hasPromised ||= this.#isRoomy();
    return this.#hasPromised;
  }

  override listen(): void {
    if (this.#state !== "fresh") fail(E.EINVAL);
    if (this.backlog) return;
    const { runtime, tcpRandom } = this.kernel;
    const local = this.local ?? this.take();
    if (this.conflicts(this.ports)) fail(E.EADDRINUSE);
    this.backlog = [];
    this.addresses.opened(runtime.node, "tcp", local);
    for (const port of this.ports.filter((each) => !this.addresses.isOpen(runtime.node, each)))
      runtime.network.listen(port, TCP, (connection) => {
        const listeners = this.#listenersAt(port);
        return (listeners.length > 0 ? tcpRandom.pick(listeners) : this).#admit(connection);
      });
  }

  *connect(name: Buffer): Blocking {
    if (this.backlog || (this.#state !== "fresh" && !this.#owesOutcome)) return -E.EISCONN;
    const isFirst = this.#state === "fresh";
    if (isFirst) {
      const { address, port } = this.decode(name);
      const stream = this.#newStream();
      stream.local = this.local;
      const code = stream.connect(address, port);
      if (code !== undefined) return -E[code];
      this.#state = "connecting";
      this.#owesOutcome = true;
    }
    const until = (): boolean => this.#state !== "connecting";
    const deadline = this.kernel.now + this.writeTimeout;
    if (!until() && !(this.blocks && (yield { until, deadline, interrupt: ERESTARTSYS })))
      return isFirst ? -E.EINPROGRESS : -E.EALREADY;
    this.#owesOutcome = false;
    if (this.#state === "open") return 0;
    this.#state = "fresh";
    this.#stream = undefined;
    this.#inputEnded = this.#outputEnded = this.#gotFin = false;
    return -(this.takeError() || E.ECONNABORTED);
  }

  override setOption(key: number, value: Buffer): void {
    super.setOption(key, value);
    this.#configure();
  }

  override poll(): number {
    if (this.backlog) return this.backlog.length > 0 ? IN : 0;
    if (this.#state === "fresh") return OUT | HUP;
    if (this.#state === "connecting") return 0;
    const input = this.#inputEnded ? IN | RDHUP : this.#stream?.isReadable ? IN : 0;
    const output = this.#outputEnded || this.#stream?.isWritable ? OUT : 0;
    this.#wasFull ||= output === 0;
    return input | output | (this.#inputEnded && this.#outputEnded ? HUP : 0) | (this.error ? ERR : 0);
  }

  override read(wanted: number, { peeks }: Envelope): Buffer | undefined {
    const most = Math.min(wanted, this.#left);
    const stream = this.#stream;
    if (stream === undefined || this.#state === "fresh") return fail(E.ENOTCONN);
    if (typeof stream.inbox[0] !== "object" || this.#left === 0) {
      if (this.error && !this.#gotFin) fail(this.takeError());
      return this.#inputEnded ? NOTHING : undefined;
    }
    if (peeks) return Buffer.concat(this.#arrived).subarray(0, most);
    let bytes = stream.read(most) as Buffer;
    // Programs take a short read to mean that nothing is left.
    while (bytes.length < most && typeof stream.inbox[0] === "object")
      bytes = Buffer.concat([bytes, stream.read(most - bytes.length) as Buffer]);
    this.#left -= bytes.length;
    if (stream.end) this.kernel.computer.read(stream.end, this.kernel.current?.task);
    return bytes;
  }

  override write(bytes: Buffer): number | undefined {
    const stream = this.#stream;
    if (this.#state === "connecting") return undefined;
    if (stream?.end === undefined || this.#outputEnded) return fail(this.takeError() || E.EPIPE);
    if (bytes.length === 0) return 0;
    const { bytesSent } = stream;
    const taken = stream.write(bytes);
    this.#reviewPromise();
    // A write to a peer that has closed succeeds, and draws the reset.
    if (stream.isBroken) this.#break(typeof taken === "string" ? E[taken] : E.EPIPE);
    if (typeof taken === "string") return fail(this.takeError());
    this.#wasFull ||= taken < bytes.length;
    if (taken > 0 && !stream.isBroken) {
      this.kernel.computer.wrote(stream.end, stream.bytesSent - bytesSent, this.kernel.current?.task);
      this.kernel.computer.called("send", stream.end.peer);
    }
    return taken || undefined;
  }

  shutdown(how: number): void {
    this.changed();
    if (this.backlog) {
      if (how !== SHUT_WR) this.#stopListening();
    } else if (this.#state === "connecting") {
      this.#stream?.close(true);
      this.#break(E.ECONNRESET);
    } else {
      if (!this.isConnected) fail(E.ENOTCONN);
      if (how !== SHUT_RD && !this.#outputEnded) this.#stream?.shutdown();
      this.#outputEnded ||= how !== SHUT_RD;
      this.#inputEnded ||= how !== SHUT_WR;
      this.#reviewPromise();
      if (this.#inputEnded && this.#outputEnded) this.#left = this.unread;
      if (this.#outputEnded && !this.#gotFin) this.linger();
    }
  }

  override close(): void {
    super.close();
    if (this.#state === "open" && !this.#gotFin && this.unread === 0) this.linger();
    if (this.backlog) this.#stopListening();
    this.#stream?.close(
      this.option(OPTION.linger) !== 0 && this.options.get(OPTION.linger)?.readInt32LE(4) === 0,
    );
  }

  get #arrived(): Buffer[] {
    return this.#stream?.inbox.filter((item) => typeof item === "object") ?? [];
  }

  #isRoomy(): boolean {
    return this.#state === "open" && !this.#outputEnded && this.#stream?.takesQuietly(EARLY_BYTES) === true;
  }

  #reviewPromise(): void {
    if (!this.#hasPromised || this.#isRoomy()) return;
    this.#hasPromised = false;
    for (const process of this.kernel.processes)
      for (const [fd, description] of process.descriptors)
        if (description === this) process.sure.kinds[fd] = UNSURE;
  }

  #listenersAt(port: string): this[] {
    return this.boundTo(port).filter(({ backlog }) => backlog);
  }

  #stopListening(): void {
    for (const waiting of this.backlog as TcpSocket[]) waiting.#stream?.close(true);
    this.backlog = undefined;
    this.addresses.close(
      this.kernel.runtime.node,
      this.ports.filter((port) => this.#listenersAt(port).length === 0),
    );
  }

  #admit(connection: Connection<Segment>): ConnectionHandlers<Segment> {
    const socket = new TcpSocket(this.kernel, this.family, this.type);
    for (const [key, value] of this.options) socket.options.set(key, value);
    socket.readTimeout = this.readTimeout;
    socket.writeTimeout = this.writeTimeout;
    socket.local = this.local;
    socket.ports = this.ports;
    socket.#state = "open";
    const stream = socket.#newStream();
    const handlers = stream.accept(connection, this.local);
    if (this.backlog && this.backlog.length > this.backlogLimit) this.kernel.ignored("the backlog of listen");
    // The listener may have closed while a pause held the connection back.
    if (this.backlog) this.backlog.push(socket);
    else stream.close(true);
    this.changed(IN);
    return handlers;
  }

  #newStream(): StreamSocket {
    const { runtime, computer, tcpRandom } = this.kernel;
    const stream = new StreamSocket({
      runtime,
      surroundings: computer.wire,
      tcpRandom,
      timer: (delay, fire) => runtime.timer(delay, fire),
    });
    stream.translates = true;
    stream.events = {
      connected: (code) => {
        this.#state = "open";
        if (code === undefined) this.changed();
        else this.#break(E[code]);
      },
      arrived: () => {
        this.#reviewPromise();
        const last = stream.inbox.at(-1);
        if (typeof last === "object" && this.#inputEnded && this.#outputEnded) this.#refuse(stream);
        else if (typeof last !== "string") this.changed(this.#outputEnded ? undefined : IN);
        else if (last !== "FIN") this.#break(E[last]);
        else if (stream.wasReset && this.isConnected) this.#break(E.EPIPE);
        else if (!this.#gotFin || this.#wasFull) {
          this.#gotFin = this.#inputEnded = true;
          this.changed();
        }
      },
      drained: () => {
        if (!this.#wasFull || !stream.isWritable) return;
        this.#wasFull = false;
        this.changed(OUT);
      },
    };
    this.#stream = stream;
    this.#configure();
    return stream;
  }

  /** Bytes that arrive after both directions were shut down reset the connection. */
  #refuse(stream: StreamSocket): void {
    stream.close(true);
    this.#break(E.ECONNRESET);
  }

  #break(error: number): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    this.error = error;
    this.#inputEnded = this.#outputEnded = true;
    this.#reviewPromise();
    this.changed();
  }

  #configure(): void {
    const keepAlive = {
      idle: this.option(OPTION.keepIdle) * SECOND || DEFAULT_KEEP_ALIVE.idle,
      interval: this.option(OPTION.keepInterval) * SECOND || DEFAULT_KEEP_ALIVE.interval,
      count: this.option(OPTION.keepCount) || DEFAULT_KEEP_ALIVE.count,
    };
    this.#stream?.configure({
      keepAlive: this.option(OPTION.keepAlive) === 0 ? undefined : keepAlive,
      userTimeout: this.option(OPTION.userTimeout) * MILLISECOND || undefined,
      synRetries: this.option(OPTION.synRetries) || undefined,
    });
  }
}
