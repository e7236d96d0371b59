/** What the parser of one protocol does for one connection. */
import type { Decoded } from "./decoded.ts";

export type Side = "client" | "server";

/** A request, as its responses refer to it. */
export type Request = Pick<Decoded, "protocol" | "operation" | "exchange" | "isRoutine">;

export interface RequestDetails extends Pick<Decoded, "protocol" | "operation"> {
  readonly text: string;
  readonly isRoutine?: boolean;
  /** The HTTP/2 stream that it opens. */
  readonly stream?: number | undefined;
}

/** Where a parser puts each message when its last byte has been read. */
export interface Output {
  request(details: RequestDetails): Request;
  /** `to` is only a protocol if the server was not asked. */
  response(to: Request | Decoded["protocol"], text: string, isError?: boolean): void;
  /** What belongs to the connection and to no exchange. */
  note(text: string): void;
}

export interface Parser {
  /** Takes bytes from the front of those that `side` has sent. Returns how many: 0 to wait for more. Throws on nonsense. */
  read(side: Side, bytes: Buffer): number;
  /** Another protocol follows. */
  readonly isOver?: boolean;
}
