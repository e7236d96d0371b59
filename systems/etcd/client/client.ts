/**
 * A client of one member of whatever speaks etcd's API: what is asked is sent once, over one connection, which is made
 * with the first request and anew with the next after it broke. Nobody else is asked, and nothing is tried again but a
 * request that was refused for lack of a token.
 */

import * as grpc from "@grpc/grpc-js";
import type { Nanos } from "../../../core/history/op.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import {
  ApiError,
  type KvApi,
  type KvRequest,
  type KvResponse,
  type KvResponses,
  type Watch,
  type WatchHandlers,
} from "../../../workloads/etcd/api.ts";
import type { Caller, ResponseHeader, WatchCreateRequest } from "../../../workloads/etcd/request.ts";
import { toText } from "../protocol/bytes.ts";
import { AuthService, LeaseService, WatchService } from "../protocol/generated/rpc.ts";
import {
  callOf,
  campaignCall,
  isSpecial,
  lockCall,
  type Method,
  type Special,
  type UnaryCall,
} from "./calls.ts";
import { toHeader } from "./convert.ts";
import { failureOf, isDisconnection } from "./failure.ts";
import { Logins } from "./logins.ts";
import { ClientWatch } from "./watch.ts";

/** A connection of its own for every client, and failure rather than another attempt. */
const OPTIONS: grpc.ClientOptions = {
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.max_receive_message_length": -1,
  "grpc.max_send_message_length": -1,
};

export interface EtcdClientOptions {
  /** For one request, whatever the member does; Infinity for no limit but the member's own. */
  readonly timeout: Nanos;
  /**
   * The password of every user. With it the client logs in as the caller of a request, or as root where a request
   * without one is refused; users that it adds without a password get this one.
   */
  readonly password?: string;
}

type User = Exclude<Caller, "member">;

const bytesOf = (bytes: Buffer): Buffer => bytes;

export class EtcdClient implements KvApi {
  readonly #address: string;
  readonly #timeout: number;
  readonly #calls = new Set<{ cancel(): void }>();
  readonly #password: string | undefined;
  readonly #logins: Logins | undefined;
  #connection: grpc.Client | undefined;
  #closed = false;

  /** `address` is "host:port". Nothing is sent yet. */
  constructor(address: string, { timeout, password }: EtcdClientOptions) {
    this.#address = address;
    this.#timeout = timeout / MILLISECOND;
    this.#password = password;
    this.#logins =
      password === undefined ? undefined : new Logins((user) => this.#authenticate(user, password));
  }

  async request<R extends KvRequest>(request: R, caller?: Caller): Promise<KvResponse<R["kind"]>> {
    if (caller !== undefined && (caller === "member" || this.#logins === undefined))
      throw new ApiError("FAILED_PRECONDITION", "this client has no user to speak for", true);
    const sent = this.#withPassword(request);
    const answer = isSpecial(sent)
      ? await this.#special(sent, caller)
      : await this.#call(callOf(sent), caller);
    return answer as KvResponse<R["kind"]>;
  }

  /** Calls a method that the api has no request for. Rejects with ApiError. */
  async ask<Q, A>(method: Method<Q, A>, request: Q): Promise<A> {
    return method.responseDeserialize(
      await this.#unaryAs(undefined, method.path, method.requestSerialize(request)),
    );
  }

  watch(request: WatchCreateRequest, handlers: WatchHandlers): Watch {
    const { path, requestSerialize, responseDeserialize } = WatchService.watch;
    const connection = this.#open();
    const stream = connection.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    this.#follow(connection, stream);
    return new ClientWatch(stream, request, handlers);
  }

  close(): void {
    this.#closed = true;
    for (const call of this.#calls) call.cancel();
    this.#connection?.close();
    this.#connection = undefined;
  }

  /** Throws ApiError once it is closed. */
  #open(): grpc.Client {
    if (this.#closed) throw new ApiError("CANCELLED", "context canceled", true);
    this.#connection ??= new grpc.Client(this.#address, grpc.credentials.createInsecure(), OPTIONS);
    return this.#connection;
  }

  /** Remembers a call as long as it lasts. */
  #follow(
    connection: grpc.Client,
    call: grpc.ClientUnaryCall | grpc.ClientDuplexStream<never, unknown>,
  ): void {
    this.#calls.add(call);
    call.on("status", (ended: grpc.StatusObject) => {
      this.#calls.delete(call);
      if (ended.code === grpc.status.OK || !isDisconnection(failureOf(ended))) return;
      // grpc-js would wait before it connects again, longer each time.
      connection.close();
      if (this.#connection === connection) this.#connection = undefined;
    });
  }

  get #callOptions(): grpc.CallOptions {
    return this.#timeout === Number.POSITIVE_INFINITY ? {} : { deadline: Date.now() + this.#timeout };
  }

  #withPassword(request: KvRequest): KvRequest {
    const password = this.#password;
    return request.kind === "user-add" && request.noPassword && password !== undefined
      ? { ...request, password, noPassword: false }
      : request;
  }

  async #authenticate(name: string, password: string): Promise<string> {
    const { path, requestSerialize, responseDeserialize } = AuthService.authenticate;
    return responseDeserialize(await this.#unary(path, requestSerialize({ name, password }))).token;
  }

  #unaryAs(user: User | undefined, path: string, request: Buffer): Promise<Buffer> {
    return (
      this.#logins?.send(user && toText(user.user), (token) => this.#unary(path, request, token)) ??
      this.#unary(path, request)
    );
  }

  async #unary(path: string, request: Buffer, token?: string): Promise<Buffer> {
    const metadata = new grpc.Metadata();
    if (token !== undefined) metadata.set("token", token);
    const connection = this.#open();
    return new Promise((resolve, reject) => {
      const done: grpc.requestCallback<Buffer> = (error, answer) => {
        if (error !== null) reject(failureOf(error));
        else resolve(answer as Buffer);
      };
      this.#follow(
        connection,
        connection.makeUnaryRequest(path, bytesOf, bytesOf, request, metadata, this.#callOptions, done),
      );
    });
  }

  async #call<R>(
    { path, request, answer }: UnaryCall<R>,
    user: User | undefined,
  ): Promise<R & { readonly header: ResponseHeader }> {
    const { header, response } = answer(await this.#unaryAs(user, path, request));
    return { ...response, header: toHeader(header) };
  }

  /** One request and all that comes back, of a method with a stream of answers. */
  async #stream<Q, A>(method: Method<Q, A>, request: Q): Promise<readonly A[]> {
    const { path, requestSerialize, responseDeserialize } = method;
    const connection = this.#open();
    const stream = connection.makeBidiStreamRequest<Q, A>(
      path,
      (message) => requestSerialize(message),
      (bytes) => responseDeserialize(bytes),
      this.#callOptions,
    );
    this.#follow(connection, stream);
    stream.write(request);
    stream.end();
    const answers: A[] = [];
    return new Promise((resolve, reject) => {
      stream.on("data", (answer: A) => answers.push(answer));
      stream.on("error", (error: grpc.ServiceError) => reject(failureOf(error)));
      stream.on("end", () => resolve(answers));
    });
  }

  async #special(
    request: Special,
    user: User | undefined,
  ): Promise<KvResponses[Special["kind"]] & { readonly header: ResponseHeader }> {
    switch (request.kind) {
      case "lease-keep-alive": {
        const [answer] = await this.#stream(LeaseService.leaseKeepAlive, { ID: BigInt(request.id) });
        // The stream ended well, with nothing said: nobody knows whether the lease was renewed.
        if (answer === undefined) throw new ApiError("UNKNOWN", "a keep-alive without an answer", false);
        return {
          kind: request.kind,
          id: request.id,
          ttl: Number(answer.TTL),
          header: toHeader(answer.header),
        };
      }
      case "lock":
        return this.#lock(request, user);
      case "authenticate":
        throw new ApiError("UNIMPLEMENTED", "only members record tokens", true);
    }
  }

  /** etcd's Lock does not say which revision the ownership began with, so that is asked for. */
  async #lock(
    request: Extract<Special, { readonly kind: "lock" }>,
    user: User | undefined,
  ): Promise<KvResponse<"lock">> {
    if (request.value !== undefined) return this.#call(campaignCall(request, request.value), user);
    const { key } = await this.#call(lockCall(request), user);
    const { kvs, header } = await this.request({ kind: "range", key }, user).catch((error: unknown) => {
      // The lock is held, however sure it is that this read failed.
      throw error instanceof ApiError ? new ApiError(error.code, error.message, false) : error;
    });
    const [owner] = kvs;
    if (owner === undefined) throw new ApiError("UNKNOWN", "mutex: session is expired", true);
    return { kind: "lock", key, revision: owner.createRevision, header };
  }
}
