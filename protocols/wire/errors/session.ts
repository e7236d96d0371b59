/** Which errors a server could reply with on one connection, and how to make it do so. */
import type { Commit } from "../commits/commit.ts";
import type { Side } from "../parser.ts";

/** An error from a gateway, which does not pass the request on, and closes the connection. */
interface Interception {
  readonly reply: Buffer;
}

/** An error that the caller gets in place of what the server sends. */
export interface Replacement {
  /**
   * What the server gets in place of the request's last frame: something that leaves it in the state that the error
   * would. Without a substitute, the server applies the request.
   */
  readonly substitute?: Buffer;
  /**
   * Is given the server's frames until it returns what the caller gets in place of one. `isReply` says whether the frame
   * completes a reply to the request.
   */
  replace(frame: Buffer, isReply: boolean): Buffer | undefined;
  /** Whether the connection is closed after it. */
  readonly closes?: boolean;
  /** Whether it is a state of the server, which the rest of a pipeline meets too. */
  readonly lasts?: boolean;
}

export type Failure = Interception | Replacement;
export type Failures = { readonly [error: string]: () => Failure };

export interface SentRequest {
  /** The whole statement, the path of a gRPC method, or else the operation. */
  readonly source: string;
  /** The last frame of the request. */
  readonly frame: Buffer;
  /** The HTTP/2 stream that it opens. */
  readonly stream?: number | undefined;
  /** Whether all earlier requests have their replies, and no byte of this one has arrived. */
  readonly isAlone: boolean;
}

export interface Session {
  /** To be called with every request. */
  request(request: SentRequest): Failures;
  /** Where the last request commits writes of SQL, if it does so and can be held there. */
  readonly commit?: Commit | undefined;
  /** Whether a frame belongs to the message before it. */
  isTrailer?(side: Side, frame: Buffer): boolean;
  /** Makes the server act as a standby of `primary` on this connection. */
  demote?(primary: { readonly host: string; readonly port: number }): void;
  /** What the caller has used since the demotion that may still have reported a primary, such as "a stored function". */
  readonly loophole?: string | undefined;
  /**
   * Requests that change the session's state, and go to the server ahead of this frame of the caller. `hide` removes
   * their replies.
   */
  aside?(frame: Buffer, isAlone: boolean): Buffer | undefined;
  /** What is sent of the bytes that the server writes. */
  hide?(bytes: Buffer): Buffer;
  /** What arrives in place of a frame, if that differs. */
  rewrite?(side: Side, frame: Buffer): Buffer | undefined;
}

/** The name of something that no server has. It may appear in a server's log. */
export const INJECTED = "error_injected_by_faultline";
/** The failure of a request that a demoted session refuses. No fault chooses it: it always happens. */
export const STANDBY = "standby";

export function failuresOf<Error extends string>(
  possible: { readonly [error in Error]?: boolean },
  failure: (error: Error) => Failure,
): Failures {
  const errors = (Object.keys(possible) as Error[]).filter((error) => possible[error]);
  return Object.fromEntries(errors.map((error) => [error, () => failure(error)]));
}

/** The caller gets `reply` in place of the server's reply to `substitute`, which contains `echo`. */
export function substituted(substitute: Buffer, echo: string, reply: Buffer): Replacement {
  return { substitute, replace: (frame, isReply) => (isReply && frame.includes(echo) ? reply : undefined) };
}
