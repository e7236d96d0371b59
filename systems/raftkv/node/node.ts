/**
 * One member of the cluster: a raft core, a store, and what connects them. Every event (a tick, a message, a finished
 * write) is put into the core or the store; then `#pump` does what the core wants done, in its order: persist, send,
 * apply. All I/O goes through the runtime, so the same code runs in the simulator and on real machines.
 */

import type { Nanos } from "../../../core/history/op.ts";
import { type Disk, MILLISECOND, type NodeRuntime } from "../../../core/runtime/runtime.ts";
import type { ResponseHeader, Revision } from "../../../workloads/etcd/client/request.ts";
import { Store } from "../kv/store.ts";
import { DEFAULT_MAX_TXN_OPS } from "../kv/validate.ts";
import { WatchHub } from "../kv/watch.ts";
import { CorruptLogError } from "../raft/log.ts";
import type { HardState, Index, MemberId, Message, RaftCore, Snapshot } from "../raft/message.ts";
import { createRaft } from "../raft/raft.ts";
import { Applier } from "./applier.ts";
import type { Append } from "./batch.ts";
import { FAREWELL_MS, successorOf } from "./departure.ts";
import { Host } from "./host.ts";
import type { NodeLog } from "./log.ts";
import { type Member, Membership } from "./membership.ts";
import type { Holdings, NodeObserver } from "./observer.ts";
import { type Limits, limitsOf, type NodeOptions } from "./options.ts";
import { Peers } from "./peers.ts";
import type { PeerMessage } from "./protocol.ts";
import { complete, nothingRecovered, type Recovered, recover } from "./recovery.ts";
import { Requests } from "./requests.ts";
import { PROGRESS_TICKS, Server } from "./server.ts";
import { framesOf } from "./snapshot-format.ts";
import type { State } from "./state.ts";
import { NodeStorage, type Received } from "./storage.ts";
import { WalError } from "./wal.ts";

/** A turn takes a few batches; a core whose state is damaged may go on forever. */
const MAX_BATCHES_PER_TURN = 100_000;
/** No cluster gets this far between two messages: half a century of elections, one each second. */
const MAX_TERM_JUMP = 2 ** 31;
const DEFAULT_WATCH_BUFFER = 64;
/** Beside `maxAppliedPerTurn`, for large entries. */
const MAX_APPLIED_BYTES_PER_TURN = 2 << 20;

/** What a node with these options finds on its disk; gives way now and then. Throws WalError. */
export function recoverNode(disk: Disk, options: NodeOptions): Generator<void, Recovered> {
  const { clusterId, member, join, bug } = options;
  const members = options.members.map(({ id, node, learner = false }) => ({ id, node, learner }));
  return recover(disk, { clusterId, member, members, join, bug });
}

export class Node {
  readonly raft: RaftCore;
  /** The durable log, as raft reads it. */
  readonly log: NodeLog;
  readonly member: MemberId;
  readonly #runtime: NodeRuntime;
  readonly #options: NodeOptions;
  readonly #limits: Limits;
  readonly #observer: NodeObserver | undefined;
  readonly #state: State;
  readonly #storage: NodeStorage;
  readonly #peers: Peers;
  readonly #host: Host;
  readonly #hub: WatchHub;
  readonly #applier: Applier;
  readonly #server: Server;
  readonly #clusterName: string;
  readonly #memberName: string;
  /** Why this member must not start, if so. */
  #refused: string | undefined;
  #started = false;
  #scheduled = false;
  /** When the next tick is to come, if none has been late. */
  #tickDue: Nanos = 0;
  #leader: MemberId = 0;
  #leaderChanges = 0;
  /** Ticks left to a member once it is removed, for the others to learn of it. */
  #farewell: number;

  /**
   * Goes on from what was recovered from the disk, or recovers it now, and starts once what it has read is durable.
   * Exits if it cannot trust its disk.
   */
  constructor(runtime: NodeRuntime, options: NodeOptions, known?: Recovered) {
    this.#runtime = runtime;
    this.#options = options;
    this.#limits = limitsOf(options);
    this.#observer = options.observer;
    this.member = options.member;
    this.#clusterName = String(options.clusterId);
    this.#memberName = String(options.member);
    this.#farewell = 2 * options.electionTicks;

    const recovered = known ?? this.#recover();
    const { snapshot, hard } = recovered;
    const applied = snapshot?.meta.index ?? 0;
    const state: State = {
      store: snapshot?.store ?? new Store({ bug: options.bug }),
      membership: new Membership(snapshot?.members ?? []),
      applied,
      snapshotIndex: applied,
      appliedBytes: 0,
    };
    this.#state = state;
    this.#storage = new NodeStorage(runtime, options, recovered, {
      state,
      raft: () => this.raft,
      durable: this.#durable,
    });
    this.log = this.#storage.log;
    this.raft = this.#createRaft(hard);
    this.#peers = new Peers(runtime, this.#peersOptions());
    this.#peers.update(state.membership.list());
    this.#host = new Host(runtime, options, {
      raft: this.raft,
      peers: this.#peers,
      state,
      incarnation: this.#storage.incarnation,
      schedule: () => this.#schedule(),
    });
    this.#hub = new WatchHub(state.store, {
      bug: options.bug,
      maxEventsPerResponse: options.watchMaxEvents,
      isPaced: Boolean(options.watchSyncInterval),
    });
    this.#applier = new Applier(runtime, state, this.#host, this.#hub, options.observer);
    this.#server = this.#createServer();
    if (this.#refused !== undefined) runtime.exit(this.#refused);
    else this.#storage.open(recovered, () => this.#start(hard));
  }

  get store(): Store {
    return this.#state.store;
  }

  /** Last index the store has applied. */
  get applied(): Index {
    return this.#state.applied;
  }

  /** Last index whose entry, or a snapshot in its place, is truly on disk. */
  get durableIndex(): Index {
    return this.#storage.durableIndex;
  }

  get snapshotIndex(): Index {
    return this.#state.snapshotIndex;
  }

  /** Whether it has recovered and takes part. */
  get started(): boolean {
    return this.#started;
  }

  members(): readonly Member[] {
    return this.#state.membership.list();
  }

  /** The leader's id as far as this member knows; 0 for none. */
  get leader(): MemberId {
    return this.raft.leader;
  }

  /** How often it has learnt of a leader. */
  get leaderChanges(): number {
    return this.#leaderChanges;
  }

  get proposals(): { readonly pending: number; readonly failed: number } {
    return this.#host.proposals;
  }

  get leases(): { readonly renewed: number; readonly expired: number } {
    return this.#host.leases.counts;
  }

  get learner(): boolean {
    return this.raft.configuration.learners.includes(this.member);
  }

  /** Watches of this member's clients. */
  get watches(): number {
    return this.#server.watches;
  }

  sendsSnapshot(member: MemberId): boolean {
    return this.#peers.sendsSnapshot(member);
  }

  holdings(): Holdings {
    return { watches: Math.max(this.#hub.size, this.watches), awaited: this.#host.locks.awaited() };
  }

  /** As in a response given now. */
  header(): ResponseHeader {
    return this.#header(this.#state.store.revision);
  }

  /** Takes a snapshot now, unless one is being taken or nothing has changed since the last. */
  snapshotNow(): void {
    if (this.#started && this.applied > this.snapshotIndex) this.#storage.takeSnapshot();
  }

  /** The state up to the last entry applied, in frames. */
  snapshot(): Iterable<Uint8Array> {
    return framesOf(this.#storage.stateNow());
  }

  /**
   * Prepares for a graceful stop as the real server does: it answers the requests that are under way, and then hands its
   * leadership over. It calls `done` once, when the process may end.
   */
  depart(done: () => void): void {
    const handOver = once(() => {
      const to = successorOf(this.raft, this.member);
      if (to === undefined) return done();
      const end = once(done);
      // Raft itself gives a transfer up after an election timeout.
      this.#runtime.timer(this.#options.electionTicks * this.#options.tick, end);
      this.#host.leaderRequests.ask({ kind: "transfer-leader", to }, end);
      this.#schedule();
    });
    // The last response is sent in the middle of a turn, and a transfer must not begin there.
    this.#server.drain(() => this.#runtime.defer(handOver));
    this.#runtime.timer(FAREWELL_MS * MILLISECOND, handOver);
  }

  // Start

  #recover(): Recovered {
    try {
      return complete(recoverNode(this.#runtime.disk, this.#options));
    } catch (error) {
      if (!(error instanceof WalError)) throw error;
      this.#refused = error.message;
      return nothingRecovered();
    }
  }

  #createRaft(hard: HardState): RaftCore {
    const options = this.#options;
    const random = this.#runtime.random.fork("election");
    return createRaft({
      id: options.member,
      storage: this.log,
      hard,
      applied: this.#state.applied,
      electionTicks: options.electionTicks,
      heartbeatTicks: options.heartbeatTicks,
      preVote: options.preVote,
      checkQuorum: options.checkQuorum,
      readMode: options.readMode,
      maxBytesPerMessage: this.#limits.maxBytesPerMessage,
      maxEntriesPerMessage: options.maxEntriesPerMessage,
      maxInflightMessages: options.maxInflightMessages,
      maxUncommittedBytes: this.#limits.maxUncommittedBytes,
      maxCommittedBytesPerReady: this.#limits.maxBytesPerMessage,
      stepDownOnRemoval: true,
      disableProposalForwarding: false,
      random: (bound) => random.below(bound),
      trace: (event) => {
        if (event.kind === "commit-advanced") this.#observer?.commitAdvanced();
        // These happen with every request; who needs them looks at the core.
        if (event.kind !== "commit-advanced" && event.kind !== "read-confirmed")
          this.#runtime.trace(event.kind, event);
      },
      bug: options.bug,
    });
  }

  #peersOptions(): ConstructorParameters<typeof Peers>[1] {
    return {
      clusterId: this.#options.clusterId,
      self: this.member,
      transport: this.#options.peerTransport,
      bug: this.#options.bug,
      believable: (term) => term <= this.raft.term + MAX_TERM_JUMP,
      received: (message) => this.#received(message),
      receive: (term) => (term < this.raft.term ? undefined : this.#storage.receive()),
      arrived: (reception, decoded, from, term) => {
        const snapshot = this.#storage.arrived(reception, decoded);
        this.#step({ type: "snapshot", from, to: this.member, term, snapshot });
        this.#schedule();
      },
      interrupted: (reception, reason) => {
        this.#runtime.trace("snapshot-interrupted", { reason });
        this.#storage.discard(reception);
      },
      unreachable: (member) => this.raft.reportUnreachable(member),
      snapshotReported: (member, delivered) => {
        this.raft.reportSnapshot(member, delivered);
        this.#schedule();
      },
    };
  }

  #createServer(): Server {
    const options = this.#options;
    const requests = new Requests(this.#runtime, this.#host, {
      electionTimeout: options.electionTicks * options.tick,
      maxTxnOps: options.maxTxnOps ?? DEFAULT_MAX_TXN_OPS,
      quotaBytes: options.quotaBytes ?? 0,
      strictPermissions: options.strictPermissions ?? true,
    });
    return new Server({
      hub: this.#hub,
      requests,
      leaderRequests: this.#host.leaderRequests,
      watchBuffer: options.watchBuffer ?? DEFAULT_WATCH_BUFFER,
      progressTicks: options.progressTicks ?? PROGRESS_TICKS,
      progress: options.progress,
      header: (revision) => this.#header(revision),
      // The loop keeps its rhythm, but needs no timer while all watches are synced.
      atNextSync: (sync) => {
        const interval = options.watchSyncInterval as Nanos;
        this.#runtime.timer(interval - (this.#runtime.clock.monotonic() % interval), sync);
      },
      schedule: () => this.#schedule(),
      trace: (kind) => this.#runtime.trace(kind),
    });
  }

  #start(hard: HardState): void {
    this.#started = true;
    this.#observer?.started({
      core: this.raft,
      storage: this.log,
      hard,
      applied: this.#state.applied,
      state: this.#state.store,
    });
    this.#peers.start();
    this.#server.start(this.#runtime);
    this.#runtime.timer(this.#options.tick, this.#tick);
    this.#tickDue = this.#runtime.clock.monotonic() + this.#options.tick;
    // A single voter need not wait for an election timeout.
    const { voters, votersOutgoing } = this.raft.configuration;
    if (voters.length === 1 && voters[0] === this.member && votersOutgoing.length === 0) this.raft.campaign();
    this.#options.started?.();
    this.#schedule();
  }

  // Inputs

  readonly #tick = (): void => {
    this.#runtime.timer(this.#options.tick, this.#tick);
    this.#options.progress?.tick();
    this.#mindSleep();
    this.#tickDue += this.#options.tick;
    this.raft.tick();
    if (this.#options.bug !== "requests-never-expire")
      this.#host.deadlines.check(this.#runtime.clock.monotonic());
    this.#host.reads.tick();
    this.#host.leaderRequests.tick();
    this.#host.leases.tick();
    this.#peers.tick();
    this.#server.tick();
    if (this.#applier.removed && --this.#farewell <= 0) {
      this.#runtime.exit("removed from the cluster");
      return;
    }
    this.#schedule();
  };

  /** Whoever was frozen may hear of reads before its next tick, and take a lease for valid that is long over. */
  #mindSleep(): void {
    if (this.#options.readMode !== "lease") return;
    const now = this.#runtime.clock.monotonic();
    if (now - this.#tickDue <= this.#options.tick / 4) return;
    this.#tickDue = now;
    this.raft.overslept();
  }

  #received(message: PeerMessage): void {
    this.#mindSleep();
    switch (message.type) {
      case "hello":
        return;
      case "ask-leader":
      case "leader-answer":
        this.#host.leaderRequests.received(message);
        break;
      default:
        this.#step(message);
        this.#scheduleIfDue();
        return;
    }
    this.#schedule();
  }

  #step(message: Message): void {
    this.#observer?.received(message);
    this.#options.progress?.received(message);
    try {
      this.raft.step(message);
    } catch (error) {
      if (!(error instanceof CorruptLogError && this.#options.hasLostData?.())) throw error;
      this.#runtime.exit(`what is durable here contradicts what the cluster says: ${error.message}`);
    }
  }

  readonly #durable = (append: Append): void => {
    if (append.snapshot !== undefined) this.#restore(append.snapshot);
    this.log.append(append.entries);
    for (const message of append.afterSync) {
      if (message.to === this.member) {
        this.#observer?.sent(message);
        this.raft.step(message);
      } else this.#send(message);
    }
    this.raft.storageAppended(append.ack);
    if (append.snapshot === undefined) this.#scheduleIfDue();
    else this.#schedule();
  };

  /** Replaces everything by a snapshot of the leader's, which is durable here. */
  #restore({ meta, data }: Snapshot): void {
    this.log.restore({ meta, data: undefined });
    this.#applier.restore(data as Received, this.#server.watches);
    this.#storage.release(meta.index);
    this.#host.reads.applied(meta.index);
  }

  // Work

  /** Lets `#pump` run once after this event, however much happens in it. */
  #schedule(): void {
    if (this.#scheduled || !this.#started) return;
    this.#scheduled = true;
    this.#runtime.defer(this.#pump);
  }

  /** After what gives raft something to do only now and then. */
  #scheduleIfDue(): void {
    if (this.raft.hasReady() || this.#host.proposals.waiting || this.#host.reads.waiting) this.#schedule();
  }

  readonly #pump = (): void => {
    this.#scheduled = false;
    this.#mindSleep();
    const { raft } = this;
    const entries = this.#state.applied + this.#limits.maxAppliedPerTurn;
    const bytes = this.#state.appliedBytes + MAX_APPLIED_BYTES_PER_TURN;
    for (let batches = 0; ; batches++) {
      if (batches > MAX_BATCHES_PER_TURN) throw new Error("raft's core hands out work without end");
      this.#host.proposals.flush();
      this.#host.reads.flush();
      if (!raft.hasReady()) break;
      const ready = raft.takeReady();
      this.#observer?.ready(ready);
      if (ready.soft !== undefined) this.#roleChanged(ready.soft.leader);
      for (const message of ready.messages) this.#send(message);
      if (ready.append !== undefined) this.#storage.persist(ready.append);
      if (ready.committed.length > 0) {
        this.#applier.apply(ready.committed);
        this.#storage.snapshotIfDue();
      }
      for (const read of ready.readStates)
        this.#host.reads.confirmed(read.context, read.index, this.#state.applied);
      if (this.#state.applied > entries || this.#state.appliedBytes > bytes) {
        this.#scheduled = true;
        this.#runtime.timer(0, this.#pump);
        break;
      }
    }
    this.#storage.discardUnused();
    this.#server.deliver();
  };

  #send(message: Message): void {
    this.#observer?.sent(message);
    this.#options.progress?.sent(message);
    this.#peers.send(message);
  }

  #roleChanged(leader: MemberId): void {
    if (this.raft.role !== "leader") this.#host.leases.demote();
    if (leader === this.#leader) return;
    this.#leader = leader;
    if (leader !== 0) {
      this.#leaderChanges++;
      this.#host.reads.retry();
    }
    this.#host.proposals.leaderChanged();
    this.#host.leaderRequests.leaderChanged(leader);
  }

  #header(revision: Revision): ResponseHeader {
    return {
      clusterId: this.#clusterName,
      memberId: this.#memberName,
      revision,
      raftTerm: this.raft.term,
    };
  }
}

function once(action: () => void): () => void {
  let isDone = false;
  return () => {
    if (isDone) return;
    isDone = true;
    action();
  };
}
