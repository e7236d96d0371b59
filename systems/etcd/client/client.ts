/**
 * A client of one member of whatever speaks etcd's API: what is asked is sent once, over one connection, which is made
 * with the first request and again with the next after it broke. Nobody else is asked, and nothing is tried again but a
 * request that was refused for lack of a token.
 */

import * as grpc from "@grpc/grpc-js";
import type { EndpointTls } from "../../../core/cluster/endpoint.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { CONNECT } from "../../../core/runtime/connectable.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import {
  type Answer,
  ApiError,
  type KvRequest,
  type KvResponse,
  type Watch,
  type WatchHandlers,
} from "../../../workloads/etcd/client/api.ts";
import type { Caller, WatchCreateRequest } from "../../../workloads/etcd/client/request.ts";
import { AUTH_NOT_ENABLED } from "../../../workloads/etcd/conformance/model/errors.ts";
import type { ServerApi } from "../../../workloads/etcd/watch/lapse-client.ts";
import { NOT_SENT } from "../errors.ts";
import { toText } from "../protocol/bytes.ts";
import {
  type AuthenticateResponse,
  AuthService,
  MaintenanceService,
  WatchService,
} from "../protocol/generated/rpc.ts";
import {
  callOf,
  campaignCall,
  isSpecial,
  keepAliveCall,
  leaderCall,
  lockCall,
  type Method,
  type Special,
  snapshotCall,
  type UnaryCall,
} from "./calls.ts";
import {
  type CallHandle,
  type CallOptions,
  type CallStream,
  type Channel,
  openChannel,
  type Status,
} from "./channel.ts";
import { toHeader, withDefaults } from "./convert.ts";
import { failureOf, isDisconnection } from "./failure.ts";
import { PlainChannel } from "./plain/channel.ts";
import { fromCreate, WatchStream } from "./watch.ts";

export interface EtcdClientOptions {
  /** For one request, whatever the member does; Infinity for no limit but the member's own. */
  readonly timeout: Nanos;
  /**
   * The password of every user. With it the client logs in as the caller of a request, or as root where a request
   * without one is refused; users that it adds with none and with `noPassword` get this one.
   */
  readonly password?: string | undefined;
  /** Whom a request without a caller is sent as, from the first one on. The user "" never has a token. */
  readonly user?: string | undefined;
  readonly tls?: EndpointTls | undefined;
  /** Whether the member is in the simulator. Without `tls`, the client then does without grpc-js, which is quicker. */
  readonly isSimulated?: boolean | undefined;
}

export const ROOT = "root";

/** Refusals for lack of a valid token: nothing was applied, so the request can be sent again. */
const UNIDENTIFIED: ReadonlySet<string> = new Set([
  "etcdserver: user name is empty",
  "etcdserver: invalid auth token",
  // A JWT is good only until permissions change.
  "etcdserver: revision of auth store is old",
]);

type StreamMethod<Q, A> = Omit<Method<Q, A>, "requestDeserialize"> & { readonly requestStream?: boolean };

/** A server that loses power between accepting and greeting sends no reset, and a channel would wait for it forever. */
const LONGEST_HANDSHAKE_MS = 5_000;

const bytesOf = (bytes: Buffer): Buffer => bytes;

/** A method whose messages are encoded and decoded by its caller. */
function undecoded(path: string): StreamMethod<Buffer, Buffer> {
  return { path, requestSerialize: bytesOf, responseDeserialize: bytesOf };
}

function metadataOf(token: string | undefined): grpc.Metadata {
  const metadata = new grpc.Metadata();
  if (token !== undefined) metadata.set("token", token);
  return metadata;
}

function deadlineIn(timeout: Nanos): CallOptions {
  return timeout === Number.POSITIVE_INFINITY ? {} : { deadline: Date.now() + timeout / MILLISECOND };
}

/** Creates a watch of a key that nobody writes. */
function idleWatchCall(): { readonly path: string; readonly request: Buffer } {
  const { path, requestSerialize } = WatchService.watch;
  const createRequest = fromCreate({ key: "unwritten" });
  return { path, request: requestSerialize({ requestUnion: { $case: "createRequest", createRequest } }) };
}

/** Methods that return a promise reject with ApiError. */
export class EtcdClient implements ServerApi {
  /** By user. A client without a `password` sends what is here, and never logs in by itself. */
  readonly tokens = new Map<string, string>();
  readonly #timeout: Nanos;
  readonly #calls = new Set<{ cancel(): void }>();
  readonly #password: string | undefined;
  readonly #user: string | undefined;
  readonly #openChannel: () => Channel;
  /** Watch streams that were opened in this turn, by user. */
  readonly #opening = new Map<string, WatchStream>();
  #connection: Channel | undefined;
  #openedAtMs = 0;
  #closed = false;

  /** `address` is "host:port". Nothing is sent yet. */
  constructor(address: string, { timeout, password, user, tls, isSimulated }: EtcdClientOptions) {
    // The package loads grpc-js at its first use, which must not count towards the latency of a request.
    void grpc.Client;
    this.#timeout = timeout;
    this.#password = password;
    this.#user = user;
    this.#openChannel = () => (isSimulated && !tls ? new PlainChannel(address) : openChannel(address, tls));
  }

  /** A client with a user also logs in. */
  async [CONNECT](): Promise<void> {
    const connection = this.#connect();
    await new Promise<unknown>((done) =>
      connection.waitForReady(Date.now() + LONGEST_HANDSHAKE_MS, done as () => void),
    );
    await this.#as(undefined, async () => undefined);
  }

  /** `timeout` replaces the client's own, for a request that is one message each way. */
  async request<R extends KvRequest>(
    request: R,
    caller?: Caller,
    timeout?: Nanos,
  ): Promise<KvResponse<R["kind"]>> {
    if (caller !== undefined && (caller === "member" || this.#password === undefined))
      throw new ApiError("FAILED_PRECONDITION", "this client has no user to speak for", true);
    const sent = this.#withPassword(request);
    const user = caller && toText(caller.user);
    const answer = isSpecial(sent)
      ? await this.#special(sent, user)
      : await this.#call(callOf(sent), user, timeout);
    return answer as KvResponse<R["kind"]>;
  }

  /** Calls any unary method, with its messages as they are on the wire. Fields that are left out have their defaults. */
  async ask<Q, A>(method: Method<Q, A>, fields: NoInfer<Partial<Q>> = {}, user?: string): Promise<A> {
    const request = method.requestSerialize(withDefaults({ decode: method.requestDeserialize }, fields));
    return method.responseDeserialize(
      await this.#as(user, (token) => this.#unary(method.path, request, metadataOf(token))),
    );
  }

  /**
   * The responses of a stream, until it ends or they are `enough`, which may also take them out of the list, or throw.
   * With `patience` the call has no deadline, and each response has that long.
   */
  stream<Q, A>(
    method: StreamMethod<Q, A>,
    requests: NoInfer<readonly Q[]>,
    enough: (responses: A[]) => boolean,
    user?: string,
    patience?: Nanos,
  ): Promise<A[]> {
    return this.#as(user, async (token) => {
      const stream = this.open(method, metadataOf(token), patience === undefined ? this.#timeout : undefined);
      for (const request of requests) stream.write(request);
      if (method.requestStream !== true) stream.end();
      const responses: A[] = [];
      let stalled: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve, reject) => {
        const stop = (error?: unknown): void => {
          if (error === undefined) resolve();
          else reject(error);
          stream.off("data", hear).cancel();
        };
        const hear = (response: A): void => {
          stalled?.refresh();
          responses.push(response);
          try {
            if (enough(responses)) stop();
          } catch (error) {
            stop(error);
          }
        };
        if (patience !== undefined)
          stalled = setTimeout(
            stop,
            patience / MILLISECOND,
            new ApiError("DEADLINE_EXCEEDED", "the stream stalled", false),
          );
        stream.on("data", hear).on("end", resolve);
        stream.on("error", (error: grpc.ServiceError) => reject(failureOf(error)));
      }).finally(() => clearTimeout(stalled));
      return responses;
    });
  }

  /** A bare stream, which ends with the client. Throws ApiError once that is closed. */
  open<Q, A>(
    { path, requestSerialize, responseDeserialize }: StreamMethod<Q, A>,
    metadata = new grpc.Metadata(),
    timeout: Nanos = Number.POSITIVE_INFINITY,
  ): CallStream<Q> {
    const connection = this.#connect();
    const stream = connection.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      metadata,
      deadlineIn(timeout),
    );
    this.#follow(connection, stream);
    return stream;
  }

  /** Keeps the token for the user's requests. */
  async logIn(name: string, password: string): Promise<AuthenticateResponse> {
    this.tokens.delete(name);
    const response = await this.ask(AuthService.authenticate, { name, password }, "");
    this.tokens.set(name, response.token);
    return response;
  }

  watch(request: WatchCreateRequest, handlers: WatchHandlers, caller?: Caller): Watch {
    const user = typeof caller === "object" ? toText(caller.user) : (this.#user ?? "");
    const shared = request.watchId === undefined ? undefined : this.#opening.get(user);
    if (shared !== undefined) return shared.add(request, handlers);
    const watches = new WatchStream();
    if (request.watchId === undefined && user === "") watches.attach(this.open(WatchService.watch));
    else void this.#attachLater(watches, user);
    return watches.add(request, handlers);
  }

  holdStream(...[kind, { opened, ended }]: Parameters<ServerApi["holdStream"]>): void {
    const { path, request } = kind === "watch" ? idleWatchCall() : keepAliveCall("1");
    const hold = async (): Promise<void> => {
      const metadata = metadataOf(await this.#newToken(ROOT));
      metadata.set("hasleader", "true");
      const stream = this.open(undecoded(path), metadata);
      stream.write(request);
      return new Promise((resolve, reject) => {
        stream.once("data", opened);
        stream.on("error", (error: grpc.ServiceError) => reject(failureOf(error)));
        stream.on("end", resolve);
      });
    };
    hold().then(
      () => ended("the stream ended"),
      (error: Error) => ended(error.message),
    );
  }

  async requireLeader(): Promise<string> {
    const { path, request } = callOf({ kind: "status" });
    const metadata = metadataOf(undefined);
    metadata.set("hasleader", "true");
    return String(
      MaintenanceService.status.responseDeserialize(await this.#unary(path, request, metadata)).leader,
    );
  }

  async issueToken(name: string): Promise<string> {
    return (await this.ask(AuthService.authenticate, { name, password: this.#password ?? "" }, "")).token;
  }

  async readWith(token: string, key: string): Promise<void> {
    const { path, request } = callOf({ kind: "range", key, serializable: true });
    await this.#unary(path, request, metadataOf(token));
  }

  close(): void {
    this.#closed = true;
    for (const call of this.#calls) call.cancel();
    this.#connection?.close();
    this.#connection = undefined;
  }

  /** A stream cannot log in again, so it begins with a new token. */
  async #attachLater(watches: WatchStream, user: string): Promise<void> {
    this.#opening.set(user, watches);
    await Promise.resolve();
    this.#opening.delete(user);
    try {
      watches.attach(
        this.open(WatchService.watch, metadataOf(user === "" ? undefined : await this.#newToken(user))),
      );
    } catch (error) {
      watches.end((error as Error).message);
    }
  }

  /** Throws ApiError once it is closed. */
  #connect(): Channel {
    if (this.#closed) throw new ApiError("CANCELLED", "context canceled", true);
    if (this.#connection === undefined) this.#openedAtMs = Date.now();
    this.#connection ??= this.#openChannel();
    return this.#connection;
  }

  /** Remembers a call as long as it lasts. */
  #follow(connection: Channel, call: CallHandle): void {
    this.#calls.add(call);
    call.on("status", (ended) => {
      this.#calls.delete(call);
      if (ended.code === grpc.status.OK) return;
      const failure = failureOf(ended);
      const isStuck = failure.message === NOT_SENT && Date.now() - this.#openedAtMs >= LONGEST_HANDSHAKE_MS;
      if (!isStuck && !isDisconnection(failure)) return;
      // grpc-js would wait before it connects again, longer each time.
      connection.close();
      if (this.#connection === connection) this.#connection = undefined;
    });
  }

  #withPassword(request: KvRequest): KvRequest {
    const password = this.#password;
    return request.kind === "user-add" &&
      request.password === "" &&
      request.noPassword &&
      password !== undefined
      ? { ...request, password, noPassword: false }
      : request;
  }

  /** Undefined without a password, and while authentication is off. */
  async #newToken(user: string): Promise<string | undefined> {
    if (this.#password === undefined) return undefined;
    try {
      return (await this.logIn(user, this.#password)).token;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.message === AUTH_NOT_ENABLED) return undefined;
      // Whatever became of the login, the request that it was for has not been sent.
      throw new ApiError(error.code, error.message, true);
    }
  }

  /** A request without any user is the tester's own: it has no token until the cluster demands one, and then root's. */
  async #as<A>(caller: string | undefined, send: (token: string | undefined) => Promise<A>): Promise<A> {
    const user = caller ?? this.#user;
    const name = user ?? ROOT;
    if (this.#password === undefined || name === "") return await send(this.tokens.get(name));
    const token = this.tokens.get(name) ?? (user === undefined ? undefined : await this.#newToken(name));
    try {
      return await send(token);
    } catch (error) {
      if (!(error instanceof ApiError && error.definite && UNIDENTIFIED.has(error.message))) throw error;
      return send(await this.#newToken(name));
    }
  }

  async #unary(
    path: string,
    request: Buffer,
    metadata: grpc.Metadata,
    timeout = this.#timeout,
  ): Promise<Buffer> {
    const connection = this.#connect();
    return new Promise((resolve, reject) => {
      const done = (error: Status | null, answer?: Buffer): void => {
        if (error !== null) reject(failureOf(error));
        else resolve(answer as Buffer);
      };
      this.#follow(
        connection,
        connection.makeUnaryRequest(path, bytesOf, bytesOf, request, metadata, deadlineIn(timeout), done),
      );
    });
  }

  async #call<R>(
    { path, request, answer }: UnaryCall<R>,
    user: string | undefined,
    timeout?: Nanos,
  ): Promise<Answer<R>> {
    const { header, response } = answer(
      await this.#as(user, (token) => this.#unary(path, request, metadataOf(token), timeout)),
    );
    return { ...response, header: toHeader(header) };
  }

  /** One request of a method with a stream of responses. After `most` of them the call is cancelled. */
  async #callStream<R>(
    { path, request, answer }: UnaryCall<R>,
    user: string | undefined,
    most?: number,
  ): Promise<readonly [Answer<R>, ...Answer<R>[]]> {
    const messages = await this.stream(undecoded(path), [request], ({ length }) => length === most, user);
    const [first, ...rest] = messages
      .map(answer)
      .map(({ header, response }) => ({ ...response, header: toHeader(header) }));
    // It is unknown whether the lease was renewed.
    if (first === undefined) throw new ApiError("UNKNOWN", "the stream ended without a response", false);
    return [first, ...rest];
  }

  async #special(request: Special, user: string | undefined): Promise<KvResponse<Special["kind"]>> {
    switch (request.kind) {
      case "lease-keep-alive":
        return (await this.#callStream(keepAliveCall(request.id), user))[0];
      case "leader":
        if (request.observe !== true) return this.#call(leaderCall(request), user);
        return (await this.#callStream(leaderCall(request), user, 1))[0];
      case "snapshot": {
        const chunks = await this.#callStream(snapshotCall(), user, request.chunks);
        return { ...chunks[0], bytes: chunks.reduce((sum, { bytes }) => sum + bytes, 0) };
      }
      case "lock":
        return this.#lock(request, user);
      case "authenticate":
        throw new ApiError("UNIMPLEMENTED", "only members record tokens", true);
    }
  }

  /** etcd's Lock does not name the key's create revision, so the key is read. No result of that read undoes the grant. */
  async #lock(
    request: Extract<Special, { readonly kind: "lock" }>,
    user: string | undefined,
  ): Promise<KvResponse<"lock">> {
    if (request.value !== undefined) return this.#call(campaignCall(request, request.value), user);
    const { key, header } = await this.#call(lockCall(request), user);
    const read = this.#call(callOf({ kind: "range", key }), user) as Promise<KvResponse<"range">>;
    const found = await read.catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
    });
    return { kind: "lock", key, revision: found?.kvs[0]?.createRevision ?? 0, header };
  }
}
