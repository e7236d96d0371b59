/** The watches of one gRPC stream. The stream is closed when the last of them has ended. */
import type { ServiceError } from "@grpc/grpc-js";
import type { Watch, WatchHandlers, WatchResponse } from "../../../workloads/etcd/client/api.ts";
import type { WatchCreateRequest } from "../../../workloads/etcd/client/request.ts";
import { fromBytes } from "../protocol/bytes.ts";
import type * as pb from "../protocol/generated/rpc.ts";
import type { CallStream } from "./channel.ts";
import { toEvent, toHeader } from "./convert.ts";
import { failureOf } from "./failure.ts";

const FILTERS = { "no-put": 0, "no-delete": 1 } as const;
/** The watch id of a requested progress notification, which applies to all watches of the stream. */
const ALL_WATCHES = -1n;

type WatchCall = CallStream<pb.WatchRequest>;

interface Entry {
  readonly handlers: WatchHandlers;
  /** The stream's number of it; undefined until it was created. */
  id: bigint | undefined;
  /** Whether it was cancelled before it had an id. */
  unwanted: boolean;
}

export class WatchStream {
  #call: WatchCall | undefined;
  /** Requests made before there was a call. */
  readonly #unsent: pb.WatchRequest[] = [];
  /** Watches that have not ended, in the order of their requests, which is that of the responses to them. */
  readonly #entries = new Set<Entry>();

  attach(call: WatchCall): void {
    this.#call = call;
    call.on("data", (response: pb.WatchResponse) => this.#received(response));
    call.on("error", (error: ServiceError) => this.end(failureOf(error).message));
    call.on("end", () => this.end("the stream ended"));
    for (const request of this.#unsent.splice(0)) call.write(request);
  }

  add(request: WatchCreateRequest, handlers: WatchHandlers): Watch {
    const entry: Entry = { handlers, id: undefined, unwanted: false };
    this.#entries.add(entry);
    this.#send(entry, { $case: "createRequest", createRequest: fromCreate(request) });
    return {
      requestProgress: () => this.#send(entry, { $case: "progressRequest", progressRequest: {} }),
      cancel: () => this.#cancel(entry),
      stall: (stalled) => void (stalled ? this.#call?.pause() : this.#call?.resume()),
    };
  }

  /** Ends all watches. */
  end(reason: string): void {
    for (const entry of this.#entries) this.#end(entry, reason);
  }

  #send(entry: Entry, requestUnion: pb.WatchRequest["requestUnion"]): void {
    if (!this.#entries.has(entry)) return;
    if (this.#call === undefined) this.#unsent.push({ requestUnion });
    else this.#call.write({ requestUnion });
  }

  #cancel(entry: Entry): void {
    if (entry.id === undefined) entry.unwanted = true;
    else this.#send(entry, { $case: "cancelRequest", cancelRequest: { watchId: entry.id } });
  }

  #received(message: pb.WatchResponse): void {
    const response = toResponse(message);
    for (const entry of this.#addressees(message, response.requested)) {
      if (response.kind === "created") entry.id = message.watchId;
      entry.handlers.response(response);
      if (response.kind === "canceled") this.#end(entry, response.cancelReason || "canceled");
      else if (response.kind === "created" && entry.unwanted) this.#cancel(entry);
    }
    if (this.#entries.size === 0) this.#call?.cancel();
  }

  #addressees({ created, watchId }: pb.WatchResponse, all: boolean): Entry[] {
    const entries = [...this.#entries];
    if (created) return entries.filter(({ id }) => id === undefined).slice(0, 1);
    // A notification for all may overtake a creation. As in etcd's own client, it is not for that watch.
    return entries.filter(({ id }) => (all ? id !== undefined : id === watchId));
  }

  #end(entry: Entry, reason: string): void {
    if (this.#entries.delete(entry)) entry.handlers.ended(reason);
  }
}

export function fromCreate(request: WatchCreateRequest): pb.WatchCreateRequest {
  return {
    key: fromBytes(request.key),
    rangeEnd: fromBytes(request.rangeEnd ?? ""),
    startRevision: BigInt(request.startRevision ?? 0),
    progressNotify: request.progressNotify ?? false,
    filters: (request.filters ?? []).map((filter) => FILTERS[filter]),
    prevKv: request.prevKv ?? false,
    watchId: BigInt(request.watchId ?? 0),
    fragment: request.fragment ?? false,
  };
}

function toResponse(message: pb.WatchResponse): WatchResponse {
  const { created, canceled, events } = message;
  return {
    header: toHeader(message.header),
    kind: canceled ? "canceled" : created ? "created" : events.length > 0 ? "events" : "progress",
    events: events.map(toEvent),
    fragment: message.fragment,
    requested: message.watchId === ALL_WATCHES && !created && !canceled,
    compactRevision: Number(message.compactRevision),
    cancelReason: message.cancelReason,
  };
}
