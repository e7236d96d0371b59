/** The calls and connections between nodes, as faults see them while they happen. */
import type { Nanos, NodeId } from "../../history/op.ts";
import type { Decoded } from "./decoded.ts";

/** The TCP traffic between nodes. */
export interface Traffic {
  /** Calls `listener` within each write that completes a request. The function returned ends it. */
  subscribe(listener: (call: WireCall) => void): () => void;
  /** Like `subscribe`, for the requests of clients. */
  subscribeToClients(listener: (call: WireCall) => void): () => void;
  /** The open connections that have carried bytes, oldest first. */
  connections(): readonly WireConnection[];
  /**
   * The nodes to which `node` has written on connections that it had dialled, the latest first. Unlike the other methods,
   * this one also works for a fault that does not need the ability `traffic`.
   *
   * @hidden
   */
  calledBy?(node: NodeId): readonly NodeId[];
  /**
   * Gives the names of a node a new address. Returns the nodes that had looked one up: their connections to it are
   * reset, and the old address refuses them.
   */
  move(node: NodeId): readonly NodeId[];
}

/** A request or a reply that has been sent, and has not arrived yet. */
export interface WireMessage {
  readonly text: string;
  /** Its bytes that are still on the way. */
  readonly bytes: Uint8Array;
  /** Resets the connection in its place. */
  lose(): void;
  /** Holds it back, and all that follows it. The function returned releases it. */
  hold(): () => void;
  /** Delivers it in two pieces, the first of so many bytes. */
  split(byte: number): void;
  /** Closes the connection cleanly after so many of its bytes, which may be none. */
  cut(byte: number): void;
}

/** The reply to a {@link WireCall}. */
export interface WireReply extends WireMessage {
  readonly isError: boolean;
}

/** A request. In a protocol that is not understood ("tcp"), it is the first write of each of the caller's turns. */
export interface WireCall extends WireMessage {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly protocol: Decoded["protocol"] | "tcp";
  /** The request without its values. */
  readonly operation: string;
  /** The `operation` of the request before it on its connection, which tells one kind of transaction from another. */
  readonly previousOperation?: string | undefined;
  /** Whether it only sets the connection up or keeps it alive. */
  readonly isRoutine: boolean;
  /** The errors that the real server could reply with, such as "503", "40001" or "OOM". */
  readonly errors: readonly string[];
  /**
   * Replies with one of `errors`. The request is not applied, and its transaction is aborted, unless the error's name
   * ends in "-applied". `took` is called if the error is really sent, with whether the server has applied the request.
   */
  fail(error: string, took?: (isApplied: boolean) => void): void;
  /**
   * Keeps the SQL transaction that this request commits from committing, after its writes are done. It is missing if the
   * request commits no writes, or cannot be held. The function returned lets the transaction commit, and says how long
   * its writes have waited for that. Once the server has shown that no write is committed, the function returns 0.
   */
  readonly holdCommit?: (() => () => Nanos) | undefined;
  /** Calls `listener` within the write that completes the first reply. */
  onReply(listener: (reply: WireReply) => void): void;
  /**
   * Like `onReply`, but the body of an HTTP response need only have begun. `hangUp` closes the connection after that write.
   *
   * @hidden
   */
  onFirstReply?(listener: (hangUp: () => void) => void): void;
}

/** An open connection that `from` has dialled. */
export interface WireConnection {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly protocol: WireCall["protocol"];
  /** How long it has carried nothing, not even a keepalive probe of either end. */
  readonly idle: Nanos;
  readonly isDemoted: boolean;
  /**
   * Whether `from` has asked for a watch or a subscription on it.
   *
   * @hidden
   */
  readonly hasWatch?: boolean;
  /** Lets nothing through, in silence. After the function returned is called, an end that sends gets a reset. */
  drop(): () => void;
  /** Makes the server act as a standby on this connection. Returns false if its protocol has no such state. */
  demote(): boolean;
  /** Resets both ends. */
  reset(): void;
}

/** What a run omits if a demoted connection may still have reported a primary. */
export const EXACT_STANDBY = "an exact standby";
