/** etcd's Watch service: any number of watches on one stream, numbered by the client or by the stream. */
import type { WatchResponse } from "../../../workloads/etcd/client/api.ts";
import type { WatchCreateRequest, WatchEvent } from "../../../workloads/etcd/client/request.ts";
import { toBytes } from "../../etcd/protocol/bytes.ts";
import type * as pb from "../../etcd/protocol/generated/rpc.ts";
import { DUPLICATE_WATCH, ErrCompacted } from "../kv/errors.ts";
import { FROM_KEY } from "../kv/interval.ts";
import { fromHeader } from "./convert.ts";
import type { MemberClient, MemberConnection } from "./member.ts";
import { goCode, type Handlers, RpcError, type StreamCall } from "./rpc.ts";
import { sharedEvent, sharedHeader } from "./watch-events.ts";

/** Of a watch that never came to be, and of progress that speaks for all watches of a stream. */
const NO_WATCH = -1n;
/** Responses that wait for a slow reader at most, and then some in the member. */
export const HIGH_WATER = 32;

export interface WatchOptions {
  /** Bytes of keys and values in a fragment, unless a single event has more. */
  readonly fragmentBytes: number;
}

export function watchHandlers(member: MemberClient, options: WatchOptions): Handlers<typeof pb.WatchService> {
  return {
    watch(call) {
      new WatchStream(member, call, options);
    },
  };
}

class WatchStream {
  readonly #member: MemberClient;
  readonly #call: StreamCall<pb.WatchRequest, pb.WatchResponse>;
  readonly #session: MemberConnection;
  readonly #options: WatchOptions;
  /** The client's numbers by the session's, and the other way round. */
  readonly #clientIds = new Map<number, bigint>();
  readonly #sessionIds = new Map<bigint, number>();
  /** The session's numbers of watches whose responses may come in fragments. */
  readonly #fragmented = new Set<number>();
  /** The client's numbers of watches that a compaction has ended: in use, as in etcd, until they are cancelled too. */
  readonly #compacted = new Set<bigint>();
  /** For each creation that the member has yet to confirm, the reasons of the refusals that must follow it. */
  readonly #unconfirmed: string[][] = [];
  #lastId = 0;
  #nextClientId = 0n;

  constructor(
    member: MemberClient,
    call: StreamCall<pb.WatchRequest, pb.WatchResponse>,
    options: WatchOptions,
  ) {
    this.#member = member;
    this.#call = call;
    this.#options = options;
    this.#session = member.local.dial({
      message: (message) => {
        if (message.kind === "watch-response") this.#deliver(message.id, message.response);
      },
      closed: () => call.end(new RpcError("UNAVAILABLE", "etcdserver: server stopped")),
    });
    call.onDrain = () => this.#session.resume();
    // One after the other, so that watches begin in the order of their requests.
    let last: Promise<void> | undefined;
    call.onRequest = (request) => {
      if (!member.local.node.store.auth.enabled) this.#handle(request);
      else last = (last ?? Promise.resolve()).then(() => this.#handleGuarded(request));
    };
    // Like etcd's, the stream lives on when its client has nothing more to ask.
    call.onEnd = () => {};
    call.onCancel(() => this.#session.close());
  }

  #handle({ requestUnion }: pb.WatchRequest): void {
    if (requestUnion?.$case === "createRequest") this.#create(requestUnion.createRequest);
    else if (requestUnion?.$case === "cancelRequest") this.#cancel(requestUnion.cancelRequest.watchId);
    else if (requestUnion?.$case === "progressRequest") this.#requestProgress();
  }

  /** A watch needs the right to read, once, when it begins. */
  async #handleGuarded(request: pb.WatchRequest): Promise<void> {
    const { requestUnion } = request;
    if (requestUnion?.$case === "createRequest") {
      const { key, rangeEnd } = intervalOf(requestUnion.createRequest);
      try {
        const { caller } = await this.#member.caller(this.#call);
        const refusal = this.#member.local.node.store.permit({ kind: "range", key, rangeEnd }, caller);
        if (refusal !== undefined) throw RpcError.of(refusal);
      } catch (error) {
        this.#refuse(cancelReason(RpcError.from(error)));
        return;
      }
    }
    this.#handle(request);
  }

  #create(request: pb.WatchCreateRequest): void {
    if (request.startRevision < 0n) {
      this.#refuse(ErrCompacted.message);
      return;
    }
    const { key, rangeEnd } = intervalOf(request);
    if (rangeEnd !== "" && rangeEnd !== FROM_KEY && key >= rangeEnd) {
      this.#refuse("mvcc: watcher range is empty");
      return;
    }
    const clientId = this.#claimId(request.watchId);
    if (clientId === undefined) {
      this.#refuse(DUPLICATE_WATCH);
      return;
    }
    const id = ++this.#lastId;
    this.#clientIds.set(id, clientId);
    this.#sessionIds.set(clientId, id);
    const { progressNotify, prevKv, fragment } = request;
    if (fragment) this.#fragmented.add(id);
    const filters: NonNullable<WatchCreateRequest["filters"]>[number][] = [];
    if (request.filters.includes(0)) filters.push("no-put");
    if (request.filters.includes(1)) filters.push("no-delete");
    const startRevision = Number(request.startRevision);
    const watch = { key, rangeEnd, startRevision, progressNotify, prevKv, fragment, filters };
    this.#unconfirmed.push([]);
    // Its permission has been checked.
    this.#session.send({ kind: "watch", id, request: watch, caller: "member" });
  }

  /** Undefined if it is in use. */
  #claimId(wanted: bigint): bigint | undefined {
    const inUse = (id: bigint) => this.#sessionIds.has(id) || this.#compacted.has(id);
    if (wanted !== 0n) return inUse(wanted) ? undefined : wanted;
    while (inUse(this.#nextClientId)) this.#nextClientId++;
    return this.#nextClientId++;
  }

  /** A refusal has no watch id, so clients match it to its request by its place among the creations. */
  #refuse(cancelReason: string): void {
    const waiting = this.#unconfirmed.at(-1);
    if (waiting === undefined) this.#deliverEnd(NO_WATCH, true, cancelReason);
    else waiting.push(cancelReason);
  }

  /** What the member does not say: it knows no such watch. */
  #deliverEnd(watchId: bigint, created: boolean, cancelReason: string): void {
    this.#call.send({
      header: fromHeader(this.#member.local.node.header()),
      watchId,
      created,
      canceled: true,
      compactRevision: 0n,
      cancelReason,
      fragment: false,
      events: [],
    });
  }

  #cancel(clientId: bigint): void {
    if (this.#compacted.delete(clientId)) this.#deliverEnd(clientId, false, "");
    const id = this.#sessionIds.get(clientId);
    if (id !== undefined) this.#session.send({ kind: "watch-cancel", id });
  }

  #requestProgress(): void {
    this.#session.send({ kind: "watch-progress", ids: [...this.#clientIds.keys()] });
  }

  #deliver(id: number, response: WatchResponse): void {
    const clientId = this.#clientIds.get(id);
    if (clientId === undefined) return;
    const { events } = response;
    const pieces = this.#fragmented.has(id) ? fragments(events, this.#options.fragmentBytes) : [events];
    if (response.kind === "canceled") {
      this.#clientIds.delete(id);
      this.#fragmented.delete(id);
      this.#sessionIds.delete(clientId);
      if (response.compactRevision > 0) this.#compacted.add(clientId);
    }
    for (const piece of pieces)
      this.#call.send({
        header: sharedHeader(response.header),
        watchId: response.requested ? NO_WATCH : clientId,
        created: response.kind === "created",
        canceled: response.kind === "canceled",
        compactRevision: BigInt(response.compactRevision),
        cancelReason: response.cancelReason,
        fragment: response.fragment || piece !== pieces.at(-1),
        events: piece.map(sharedEvent),
      });
    if (response.kind === "created")
      for (const reason of this.#unconfirmed.shift() ?? []) this.#deliverEnd(NO_WATCH, true, reason);
    if (this.#call.buffered > HIGH_WATER) this.#session.pause();
  }
}

/** Cuts events so that each piece has at most `limit` bytes, or a single event. */
function fragments(events: readonly WatchEvent[], limit: number): readonly (readonly WatchEvent[])[] {
  const pieces: WatchEvent[][] = [[]];
  let bytes = 0;
  for (const event of events) {
    const { kv, prevKv } = event;
    const size = kv.key.length + kv.value.length + (prevKv?.key.length ?? 0) + (prevKv?.value.length ?? 0);
    bytes += size;
    if (bytes <= limit || pieces.at(-1)?.length === 0) pieces.at(-1)?.push(event);
    else {
      pieces.push([event]);
      bytes = size;
    }
  }
  return pieces;
}

function intervalOf({ key, rangeEnd }: pb.WatchCreateRequest): { key: string; rangeEnd: string } {
  return { key: key.length === 0 ? FROM_KEY : toBytes(key), rangeEnd: toBytes(rangeEnd) };
}

/** etcd puts whole errors of gRPC, as Go writes them, into a reason. */
function cancelReason({ code, message }: RpcError): string {
  return `rpc error: code = ${goCode(code)} desc = ${message}`;
}
