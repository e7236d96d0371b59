/** What the parser of one protocol does for one connection. */

import type { Decoded } from "../../core/cluster/traffic/decoded.ts";
import type { MessageFields } from "../../core/result.ts";

export type Side = "client" | "server";

/** A request, as its responses refer to it. */
export type Request = Pick<Decoded, "protocol" | "operation" | "exchange" | "isRoutine">;

export interface RequestDetails extends Pick<Decoded, "protocol" | "operation"> {
  readonly text: string;
  /** The whole statement, with its secrets; or the path of a gRPC method. */
  readonly source?: string | undefined;
  readonly isRoutine?: boolean;
  /** The HTTP/2 stream that it opens. */
  readonly stream?: number | undefined;
  /** Its text as data. */
  readonly fields?: MessageFields | undefined;
}

/** A piece of what the programs have sent, without the framing of its protocol. */
export interface Content {
  readonly protocol: "http" | "grpc" | "tcp";
  readonly side: Side;
  /** The same within a connection for a request and its responses. */
  readonly stream: number;
  /** The path of the request; empty for "tcp". */
  readonly route: string;
  /** A whole message of gRPC, and otherwise any part of a body. */
  readonly bytes: Buffer;
  /** Whether it belongs to a response with the status of an error. */
  readonly isError?: boolean;
  readonly isCompressed?: boolean;
  readonly headers?: readonly (readonly [name: string, value: string])[];
}

/** Where a parser puts each message when its last byte has been read. */
export interface Output {
  request(details: RequestDetails): Request;
  /** `to` is just the protocol if the server sent the message without a request. */
  response(to: Request | Decoded["protocol"], text: string, isError?: boolean, fields?: MessageFields): void;
  /** What belongs to the connection and to no exchange. */
  note(text: string, fields?: MessageFields): void;
  /** Is called before the message that the content belongs to is complete. */
  readonly content?: ((content: Content) => void) | undefined;
}

export interface Parser {
  /**
   * Consumes bytes from the front of those that `side` has sent, and returns how many; 0 waits for more. Throws if they
   * are malformed.
   */
  read(side: Side, bytes: Buffer): number;
  /** Whether the client has no unfinished request, in a protocol in which it also sends other frames. */
  readonly isBetweenRequests?: boolean;
  /** Whether the connection has switched to another protocol. */
  readonly isOver?: boolean;
}
