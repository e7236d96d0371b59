/**
 * What a node lets an observer see of its inside, at the moment it happens: `NodeOptions.observer`. The node's journal
 * is written from here. An observer changes nothing.
 */
import type { Bytes, LeaseId } from "../../../workloads/etcd/client/request.ts";
import type { Applied, Command } from "../kv/command.ts";
import type { Store } from "../kv/store.ts";
import type {
  Configuration,
  Entry,
  HardState,
  Index,
  LogStorage,
  Message,
  RaftCore,
  Ready,
  Term,
} from "../raft/message.ts";
import type { ClientMessage, ServerMessage } from "./protocol.ts";

/** A state, to be compared with those of other nodes. */
export type Hashed = Pick<Store, "hash" | "digests" | "auth" | "revision" | "contents">;

export interface NodeObserver {
  /** The node has recovered from its disk and is about to let its core take the first step. */
  started(start: {
    readonly core: RaftCore;
    readonly storage: LogStorage;
    readonly hard: HardState;
    readonly applied: Index;
    readonly state: Hashed;
  }): void;
  /** Right after `takeReady`, before anything in the batch is sent, written or applied. */
  ready(ready: Ready): void;
  /** The core has just advanced its commit index, in the middle of a step. */
  commitAdvanced(): void;
  /**
   * The bytes of an append were handed to the disk: it is durable once the first `end` bytes of `path` are.
   * Called in the order of the appends.
   */
  written(append: NonNullable<Ready["append"]>, path: string, end: number): void;
  /** A message of a peer's, before raft steps it. */
  received(message: Message): void;
  /** A message leaves the node, or is stepped by its own core. */
  sent(message: Message): void;
  /** A client's command is about to be handed to raft, as this data. */
  proposed(command: Command, data: Uint8Array): void;
  /** The state machine has applied the command of an entry; `applied` follows. */
  commandApplied(entry: Entry, command: Command, applied: Applied): void;
  /** The state machine has applied an entry, be there a command in it or not. */
  applied(entry: Entry, state: Store): void;
  /** The state machine was replaced by that of a snapshot from another member. */
  restored(index: Index, state: Hashed): void;
  configurationApplied(index: Index, configuration: Configuration): void;
  /** Just before `core.readIndex(context)`. */
  readRequested(context: number, again: boolean): void;
  /** A write, the entry at (index, term), is about to be acknowledged to its client. */
  acknowledged(index: Index, term: Term): void;
}

/** What a node lets an observer of progress see: its inputs, its outputs and its time. `NodeOptions.progress`. */
export interface ProgressObserver {
  /** Before the node does anything in a tick. */
  tick(): void;
  /** A message of a peer's, before raft steps it. */
  received(message: Message): void;
  sent(message: Message): void;
  /** A client has connected. */
  accepted(connection: { readonly buffered: number }): SessionObserver;
  /** A grant or a keepalive has given the lease its full life. */
  renewed(id: LeaseId): void;
}

export interface SessionObserver {
  received(message: ClientMessage): void;
  sent(message: ServerMessage): void;
  closed(): void;
}

/** What a node holds on behalf of its clients. */
export interface Holdings {
  readonly watches: number;
  /** For each waiter for a lock, the key that it waits for. */
  readonly awaited: readonly Bytes[];
}
