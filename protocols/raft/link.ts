/** What one node has asked of another, over all their connections. It finds the requests of one-way replies. */
import type { Nanos } from "../../core/history/op.ts";
import type { Floor } from "./elections.ts";
import type { Held } from "./followers.ts";
import { type Append, endOf, type Reply, type Request, type Snapshot, type Vote } from "./messages.ts";
import { laterOf, type Position, START } from "./position.ts";

/** A request, with what bound its receiver when it was sent. */
export interface Call {
  readonly request: Request;
  readonly time: Nanos;
  readonly floor: Floor | undefined;
  readonly held: Held | undefined;
}

export class Link {
  /** The last requests of the highest term that the sender's last process has used. */
  readonly latest: { vote?: Vote; append?: Append } = {};
  /** The most recent entry that was sent. */
  last: Position = START;
  readonly #processes = { vote: 0, append: 0 };
  /** The requests with entries in the latest term, by their last index. */
  readonly #byEnd = new Map<number, Call>();
  /** The highest index of any request, and whether a `matchIndex` was higher and so must count otherwise. */
  #reach = -1;
  #overshoots = false;
  #snapshot: Snapshot | undefined;

  add(call: Call, process: number): void {
    const { request } = call;
    if (request.kind === "snapshot") {
      this.#snapshot = request;
      this.#reach = Math.max(this.#reach, request.index);
    }
    if (request.kind !== "vote" && request.kind !== "append") return;
    const { kind, term } = request;
    const known = this.latest[kind]?.term ?? 0;
    if (process === this.#processes[kind] && term < known) return;
    this.#processes[kind] = process;
    if (kind === "vote") {
      // What may be a reply does not replace the request of its term.
      if (term !== known || request.isCertain || request.last.term > 0) this.latest.vote = request;
      return;
    }
    this.latest.append = request;
    this.#reach = Math.max(this.#reach, endOf(request));
    if (term !== known) this.#byEnd.clear();
    const last = request.entries.at(-1);
    if (last === undefined) {
      // Its reply has the same index as that to the last entries.
      const known = this.#byEnd.get(endOf(request));
      if (known)
        this.#byEnd.set(endOf(request), {
          ...known,
          request: { ...(known.request as Append), commit: request.commit },
        });
      return;
    }
    this.#byEnd.set(last.index, call);
    this.last = laterOf(this.last, last);
  }

  /** The call that a connection has paired with a reply. On a stream, the reply may be that of an earlier connection. */
  checked(reply: Reply, call: Call | undefined, isStream: boolean): Call | undefined {
    const request = call?.request;
    if (request?.kind !== "vote" && request?.kind !== "append") return undefined;
    return isStream && reply.term > 0 && reply.term < request.term ? undefined : call;
  }

  /** A request whose last entry the reply acknowledges by its `matchIndex`. */
  endingAt({ term, matchIndex }: Reply): Call | undefined {
    if (!matchIndex || term !== this.latest.append?.term) return undefined;
    this.#overshoots ||= matchIndex > this.#reach;
    return this.#overshoots ? undefined : this.#byEnd.get(matchIndex);
  }

  /** The snapshot that the reply confirms. Some stores reply to one as to entries. */
  restoredBy({ to, isOk, term, matchIndex = -1 }: Reply, call: Call | undefined): Snapshot | undefined {
    const snapshot = call ? call.request : this.#snapshot;
    if (snapshot?.kind !== "snapshot" || !snapshot.isLast || !isOk || term > (snapshot.term || term))
      return undefined;
    if (!call && to !== "snapshot" && matchIndex < snapshot.index) return undefined;
    this.#snapshot = undefined;
    return snapshot;
  }
}
