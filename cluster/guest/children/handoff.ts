/** A connection on its way from the primary of a cluster to a worker. */
import type { Connection, ConnectionHandlers } from "../../../core/runtime/runtime.ts";
import { End } from "../../simulated/stream.ts";
import type { EventLoop, Handle } from "../event-loop.ts";
import type { Admission } from "../patches/server.ts";
import { type Name, type Segment, TcpHandle } from "../patches/tcp.ts";

/** What all descriptors of the connection share. */
interface Waiting {
  readonly connection: Connection<Segment>;
  readonly server: Name | undefined;
  /** What has happened to it before a worker took it. */
  readonly missed: ((handlers: ConnectionHandlers<Segment>) => void)[];
  descriptors: number;
  handlers: ConnectionHandlers<Segment> | undefined;
}

/** One descriptor of a connection that nobody reads yet. Closing the last one closes the connection. */
export class Handoff implements Handle {
  readonly #waiting: Waiting;
  /** Undefined within a pipe. */
  #loop: EventLoop | undefined;
  #isOpen = true;

  private constructor(waiting: Waiting) {
    this.#waiting = waiting;
    waiting.descriptors++;
  }

  static admit(loop: EventLoop, connection: Connection<Segment>, server: Name | undefined): Admission {
    const waiting: Waiting = { connection, server, missed: [], descriptors: 0, handlers: undefined };
    const pass = (event: Waiting["missed"][number]): void =>
      void (waiting.handlers === undefined ? waiting.missed.push(event) : event(waiting.handlers));
    return {
      client: new Handoff(waiting).receivedBy(loop),
      handlers: {
        message: (segment) => pass((handlers) => handlers.message(segment)),
        closed: (reason) => pass((handlers) => handlers.closed?.(reason)),
      },
    };
  }

  duplicate(): Handoff {
    return new Handoff(this.#waiting);
  }

  receivedBy(loop: EventLoop): this {
    this.#loop = loop;
    loop.handles.add(this);
    return this;
  }

  /** Makes it a socket of the process that has received it. */
  accept(): TcpHandle {
    const waiting = this.#waiting;
    const handle = new TcpHandle(this.#loop as EventLoop);
    waiting.handlers = handle.accept(waiting.connection, waiting.server);
    for (const event of waiting.missed.splice(0)) event(waiting.handlers);
    this.close();
    return handle;
  }

  holds(): boolean {
    return false;
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#loop?.handles.delete(this);
    const { connection, handlers, missed } = this.#waiting;
    if (--this.#waiting.descriptors === 0 && handlers === undefined && connection instanceof End)
      connection.close(missed.length > 0);
  }

  release(): void {
    this.close();
  }
}
