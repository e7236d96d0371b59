/** etcd's API as it is on the wire, for whoever compares responses field by field. */
import {
  type CallOptions,
  ChannelCredentials,
  type ClientOptions,
  Metadata,
  type ServiceError,
} from "@grpc/grpc-js";
import * as pb from "../protocol/generated/rpc.ts";
import type { Method } from "./calls.ts";
import { CHANNEL_OPTIONS } from "./channel.ts";

export type Headers = { readonly [name: string]: string };
export type Stub<C> = new (address: string, credentials: ChannelCredentials, options: ClientOptions) => C;

/** The server's certificate is checked against `name`, whatever its address. */
export interface Security {
  readonly credentials: ChannelCredentials;
  readonly name: string;
}

/** A method of a generated service. */
export interface WireMethod<Q, A> extends Method<Q, A> {
  readonly requestStream: boolean;
  requestDeserialize(bytes: Buffer): Q;
}

/** A client of a generated class, for whoever serves at the address. */
export function clientOf<C>(kind: Stub<C>, address: string, security?: Security): C {
  if (security === undefined) return new kind(address, ChannelCredentials.createInsecure(), CHANNEL_OPTIONS);
  const options = { ...CHANNEL_OPTIONS, "grpc.ssl_target_name_override": security.name };
  return new kind(address, security.credentials, options);
}

/** A message with its fields' defaults. */
export function message<T>(type: { decode(bytes: Uint8Array): T }, fields: Partial<T> = {}): T {
  return { ...type.decode(new Uint8Array()), ...fields };
}

export function metadataOf(entries: Headers): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(entries)) metadata.set(name, value);
  return metadata;
}

type Unary<Request, Response> = (
  request: Request,
  metadata: Metadata,
  options: Partial<CallOptions>,
  callback: (error: ServiceError | null, response: Response) => void,
) => unknown;

/** Calls a unary method, which rejects with gRPC's error. */
export function call<Request, Response>(
  client: object,
  method: Unary<Request, Response>,
  request: Request,
  metadata: Headers = {},
): Promise<Response> {
  return new Promise((resolve, reject) => {
    method.call(client, request, metadataOf(metadata), {}, (error, response) => {
      if (error === null) resolve(response);
      else reject(error);
    });
  });
}

/** The clients of one server. */
export class Clients {
  readonly kv: pb.KVClient;
  readonly lease: pb.LeaseClient;
  readonly watch: pb.WatchClient;
  readonly auth: pb.AuthClient;
  readonly cluster: pb.ClusterClient;
  readonly maintenance: pb.MaintenanceClient;
  /** The token of each user. */
  readonly tokens = new Map<string, string>();

  constructor(address: string, security?: Security) {
    this.kv = clientOf(pb.KVClient, address, security);
    this.lease = clientOf(pb.LeaseClient, address, security);
    this.watch = clientOf(pb.WatchClient, address, security);
    this.auth = clientOf(pb.AuthClient, address, security);
    this.cluster = clientOf(pb.ClusterClient, address, security);
    this.maintenance = clientOf(pb.MaintenanceClient, address, security);
  }

  /** What to send along as a user. */
  as(user: string): Headers {
    const token = this.tokens.get(user);
    return token === undefined ? {} : { token };
  }

  async logIn(name: string, password: string): Promise<pb.AuthenticateResponse> {
    this.tokens.delete(name);
    const response = await this.send(pb.AuthService.authenticate, { name, password });
    this.tokens.set(name, response.token);
    return response;
  }

  /** A unary method of any service. Fields that are left out have their defaults. */
  send<Q, A>(method: WireMethod<Q, A>, fields: NoInfer<Partial<Q>> = {}, user = ""): Promise<A> {
    const { path, requestSerialize, responseDeserialize } = method;
    const [request, metadata] = [complete(method, fields), metadataOf(this.as(user))];
    return new Promise((resolve, reject) => {
      this.kv.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        metadata,
        (error, response) => (error === null ? resolve(response as A) : reject(error)),
      );
    });
  }

  /** The responses of a stream, until they are `enough` or it ends. */
  stream<Q, A>(
    method: WireMethod<Q, A>,
    requests: NoInfer<readonly Partial<Q>[]>,
    enough: (responses: readonly A[]) => boolean,
    user = "",
  ): Promise<A[]> {
    const { path, requestSerialize, responseDeserialize, requestStream } = method;
    const metadata = metadataOf(this.as(user));
    const stream = this.kv.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
    for (const fields of requests) stream.write(complete(method, fields));
    if (!requestStream) stream.end();
    const responses: A[] = [];
    return new Promise((resolve, reject) => {
      stream.on("error", reject).on("end", () => resolve(responses));
      stream.on("data", (response: A) => {
        responses.push(response);
        if (!enough(responses)) return;
        resolve([...responses]);
        stream.cancel();
      });
    });
  }

  close(): void {
    const { kv, lease, watch, auth, cluster, maintenance } = this;
    for (const client of [kv, lease, watch, auth, cluster, maintenance]) client.close();
  }
}

function complete<Q>(method: WireMethod<Q, unknown>, fields: Partial<Q>): Q {
  return { ...method.requestDeserialize(Buffer.alloc(0)), ...fields };
}
