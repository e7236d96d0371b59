/**
 * The stall points of a connection to another machine. A stall holds all that arrives on the connection, in its order,
 * as the loss of a packet does. Nothing is lost between two processes of one machine, so their connections have no points.
 */
import type { StreamSocket } from "../../network/socket.ts";
import type { Asker } from "./askers.ts";
import type { StallPoints } from "./points.ts";

export class ConnectionPoints {
  readonly #points: StallPoints;
  readonly #kernel: StreamSocket;
  /** The code that has called `connect` or `listen`. */
  readonly #opener: Asker;
  readonly #isAccepted: boolean;
  /** The code that has sent the latest request. */
  #requester: Asker | undefined;
  /** Whether no data has arrived since that request. */
  #awaitsResponse = false;
  /** Whether an HTTP client names the requests. It may write one within the call that makes another. */
  #isHttp = false;

  constructor(points: StallPoints, kernel: StreamSocket, opener: Asker) {
    this.#points = points;
    this.#kernel = kernel;
    this.#opener = opener;
    this.#isAccepted = kernel.end !== undefined;
  }

  /** An HTTP client has chosen this connection for a request. */
  requested(asker: Asker | undefined): void {
    this.#isHttp = true;
    this.#requester = asker;
  }

  wrote(): void {
    if (this.#isAccepted) return;
    this.#awaitsResponse = true;
    if (this.#isHttp) return;
    const own = this.#points.asker();
    this.#requester = own && (() => own() ?? this.#opener());
  }

  holdsConnect(resume: () => void): boolean {
    return this.#holds("connect", this.#opener, resume);
  }

  holdsRead(resume: () => void): boolean {
    if (typeof this.#kernel.inbox[0] === "string") return false;
    const requester = this.#awaitsResponse ? this.#requester : undefined;
    this.#awaitsResponse = false;
    return this.#holds(requester ? "response" : "receive", requester ?? this.#opener, resume);
  }

  /** Only a write that has found the kernel's buffers full has to wait for the peer. */
  holdsWrite(resume: () => void): boolean {
    return this.#holds("drain", this.#requester ?? this.#opener, resume);
  }

  #holds(call: string, asker: Asker, resume: () => void): boolean {
    const { end, process, isClosed } = this.#kernel;
    const isRemote = end !== undefined && end.peer !== process.runtime.node;
    return isRemote && !isClosed && this.#points.holds(call, asker, resume);
  }
}
