/** One gRPC connection to one member. */
import type { Readable } from "node:stream";
import * as grpc from "@grpc/grpc-js";
import type { EndpointTls } from "../../../core/cluster/endpoint.ts";
import { securityOf } from "./security.ts";

export type Status = Pick<grpc.StatusObject, "code" | "details">;

export interface CallOptions {
  /** A time of `Date.now`. */
  readonly deadline?: number;
}

export interface CallHandle {
  cancel(): void;
  on(event: "status", listener: (status: Status) => void): unknown;
}

/** Gives the responses. At its end it emits "error" with the status unless that is OK, and then "status". */
export interface CallStream<Q> extends Readable {
  write(request: Q): unknown;
  end(): unknown;
  cancel(): void;
}

/** What is used of the client of grpc-js. */
export interface Channel {
  makeUnaryRequest(
    path: string,
    serialize: (request: Buffer) => Buffer,
    deserialize: (answer: Buffer) => Buffer,
    request: Buffer,
    metadata: grpc.Metadata,
    options: CallOptions,
    done: (error: Status | null, answer?: Buffer) => void,
  ): CallHandle;
  makeBidiStreamRequest<Q, A>(
    path: string,
    serialize: (request: Q) => Buffer,
    deserialize: (response: Buffer) => A,
    metadata: grpc.Metadata,
    options: CallOptions,
  ): CallStream<Q>;
  /** Connects, and calls `done` once calls can be sent, or the attempt is given up. */
  waitForReady(deadline: number, done: () => void): void;
  close(): void;
}

/** A connection of its own for every client, and failure rather than another attempt. */
export const CHANNEL_OPTIONS: grpc.ClientOptions = {
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.max_receive_message_length": -1,
  "grpc.max_send_message_length": -1,
};

/** `address` is "host:port". Nothing is sent yet. */
export function openChannel(address: string, secure?: EndpointTls): Channel {
  // Without the scheme, a host that is called unix or dns would be taken for one.
  const target = `dns:${address}`;
  const { credentials, options } = securityOf(secure);
  return new grpc.Client(target, credentials, { ...CHANNEL_OPTIONS, ...options });
}
